/** The statement `subscribe` on a real dnode: the shell streams it, and the APIs for complete results refuse it. */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { until, refusal, sql } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startTaosd, type Taosd } from '../harness.ts';
import { startTool, type RunningTool } from '../run-tool.ts';
import { ShellUser } from '../shell-harness.ts';
import { SocketClient } from '../../../websocket/test/websocket-client.ts';

let taosd: Taosd;
let user: ShellUser;
const shells: RunningTool[] = [];

beforeAll(async () => {
  taosd = await startTaosd();
  user = new ShellUser(taosd);
  await sql(taosd, 'create database d');
  await sql(taosd, 'create table d.m (ts timestamp, v int) tags (site int)');
  await sql(taosd, 'create table d.a using d.m tags (1)');
  await sql(taosd, 'create topic all_rows as stable d.m');
});
afterAll(async () => {
  for (const { child } of shells) child.kill('SIGKILL');
  user.dispose();
  await taosd.dispose();
});

function startShell(...words: string[]): RunningTool {
  const shell = startTool('taos', ['-c', path.join(taosd.dir, 'cfg'), ...words], user.home);
  shells.push(shell);
  return shell;
}

/** Resolves when the shell has printed the header of its result. */
async function subscribed(...words: string[]): Promise<RunningTool> {
  const shell = startShell(...words, '-s', 'subscribe select v from d.m');
  let out = '';
  shell.child.stdout!.on('data', (text: Buffer) => (out += text.toString()));
  await until(async () => out.includes('====='));
  return shell;
}

/** The ids of the running `subscribe` statements. */
async function running(): Promise<unknown[]> {
  const queries = await sql(taosd, 'show queries');
  return queries.filter((row) => String(row[6]).startsWith('subscribe')).map(([id]) => id);
}

test('a terminal shows the header at once, then every row, until Ctrl-C', async () => {
  const terminal = user.open();
  await terminal.readTo('taos> ');
  terminal.type('subscribe topic all_rows;\r');
  expect(await terminal.readTo('=====')).toMatch(/ts +\| +v +\| +tbname/);
  const rows = Array.from({ length: 150 }, (_, i) => `(now + ${i}s, ${7000 + i})`);
  await sql(taosd, `insert into d.a values ${rows.join(' ')}`);
  await terminal.readTo('7149 | a');
  await sql(taosd, 'insert into d.a values (now - 1h, 8000)');
  expect(await terminal.readTo('8000 | a')).not.toContain('tbname');
  terminal.type('\x03');
  await terminal.readTo('Query OK, 151 row(s) in set');
  await terminal.readTo('taos> ');
  await until(async () => (await running()).length === 0);
  expect(await terminal.enter('select count(*) from d.a;')).toContain('151');
});

test('a file gets the rows as they come', async () => {
  const shell = startShell('-s', 'subscribe select v from d.m >> live.csv');
  const file = path.join(user.home, 'live.csv');
  const holds = (text: string): Promise<void> =>
    until(async () => existsSync(file) && readFileSync(file, 'utf8') === text);
  await holds('v\n');
  await sql(taosd, 'insert into d.a values (now - 2h, 5)');
  await holds('v\n5\n');
  shell.child.kill('SIGINT');
  const { status, out, err } = await shell.result;
  expect({ status, err }).toEqual({ status: 130, err: '' });
  expect(out).toContain('Query OK, 1 row(s) in set');
});

test('a file that cannot be opened ends the subscription', async () => {
  const { err } = await user.run([], 'subscribe select v from d.m >> missing/live.csv');
  expect(err).toContain('failed to open file');
  await until(async () => (await running()).length === 0);
});

test('without any row, it ends on kill query, when its client dies, and with its password', async () => {
  const killed = await subscribed('--strict');
  await sql(taosd, `kill query ${String((await running())[0])}`);
  expect(await killed.result).toMatchObject({
    status: 1,
    out: expect.stringContaining('Query interrupted (Query terminated), 0 row(s)'),
  });
  const dying = await subscribed();
  expect(await running()).toHaveLength(1);
  dying.child.kill('SIGKILL');
  await until(async () => (await running()).length === 0);
  await sql(taosd, "create user ann pass 'secret'");
  await sql(taosd, 'grant read on d.* to ann');
  const refused = await subscribed('-u', 'ann', '-psecret');
  await sql(taosd, "alter user ann pass 'another'");
  expect((await refused.result).out).toContain('Query interrupted (Authentication failure)');
});

test('REST, Grafana and WebSocket queries point to /rest/subscribe', async () => {
  const statement = 'subscribe topic all_rows';
  for (const text of [statement, ' SUBSCRIBE select * from d.m', `/* live */ -- now\n${statement}`])
    expect(await refusal(taosd, text)).toContain('/rest/subscribe');
  const panels = JSON.stringify([{ refId: 'A', sql: statement }]);
  expect((await taosd.sql(panels, '/grafana/query')).desc).toContain('/rest/subscribe');
  const socket = await SocketClient.open(taosd.rest);
  await socket.request('conn', { user: 'root', password: 'taosdata' });
  const answer = await socket.request('query', { sql: statement });
  socket.close();
  expect(answer).toMatchObject({ code: 512, message: expect.stringContaining('/rest/subscribe') });
});

test('a stopping server does not wait for a subscription', async () => {
  const shell = await subscribed();
  expect(await taosd.stop()).toBe(0);
  expect((await shell.result).out).toContain('Query interrupted');
});
