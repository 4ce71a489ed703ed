/** Subscribers that need a real dnode: the shell, and clients that alternate between two HTTP workers. */
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { until, sql } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { HttpStream, StreamRefusal, requestStream } from '../../../http/test/http-stream.ts';
import { TmqClient } from '../../../websocket/test/tmq-client.ts';
import { startTaosd, type Taosd } from '../harness.ts';
import { startTool, type RunningTool } from '../run-tool.ts';
import { ShellUser } from '../shell-harness.ts';

let taosd: Taosd;
let user: ShellUser;
const shells: RunningTool[] = [];

beforeAll(async () => {
  taosd = await startTaosd({ httpWorkers: 2, maxConnections: 40 });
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

async function open(query: Record<string, string> = {}, auth?: string): Promise<HttpStream> {
  const stream = await HttpStream.open(taosd.rest, { topic: 'all_rows', ...query }, { auth });
  onTestFinished(() => stream.close());
  return stream;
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

test('each HTTP worker streams, resumes the token of the other, and notices a revoke', async () => {
  await sql(taosd, "create user bob pass 'secret'");
  await sql(taosd, 'grant read on d.* to bob');
  const streams = [await open({}, 'bob:secret'), await open({}, 'bob:secret')];
  await sql(taosd, 'insert into d.a values (now - 3h, 6)');
  for (const stream of streams.toReversed()) {
    const resumed = await open({ resume: stream.start.token! });
    for (const one of [stream, resumed])
      expect(await one.rows(1)).toEqual([[expect.any(String), 6, 'a']]);
  }
  await sql(taosd, 'revoke read on d.* from bob');
  for (const stream of streams)
    expect(await stream.last()).toMatchObject({ type: 'failure', code: 771 });
});

test('the streams of all HTTP workers leave connections for statements', async () => {
  const streams: HttpStream[] = [];
  const isAdmitted = async (): Promise<boolean> => {
    try {
      streams.push(await open());
      return true;
    } catch (error) {
      if (error instanceof StreamRefusal && error.message.startsWith('421')) return false;
      throw error;
    }
  };
  while (await isAdmitted()) expect(streams.length).toBeLessThanOrEqual(20);
  expect(await sql(taosd, 'select server_status()')).toEqual([[1]]);
  for (const stream of streams) stream.close();
  await until(isAdmitted);
});

test('a consumer takes over what one on the other HTTP worker did not commit', async () => {
  const group = { group: 'g', topics: ['all_rows'], config: { 'auto.offset.reset': 'latest' } };
  const next = async (client: TmqClient) =>
    (await client.poll(120_000)).map(({ values }) => values[1]);
  const first = await TmqClient.subscribe(taosd, group);
  onTestFinished(() => first.close());
  await sql(taosd, 'insert into d.a values (now - 4h, 7)');
  expect(await next(first)).toEqual([7]);
  await first.commit();
  await sql(taosd, 'insert into d.a values (now - 5h, 8)');
  expect(await next(first)).toEqual([8]);
  const second = await TmqClient.subscribe(taosd, group);
  onTestFinished(() => second.close());
  first.close();
  expect(await next(second)).toEqual([8]);
});

test('a stopping server does not wait for a subscription, also one that is not read', async () => {
  await sql(taosd, 'create table d.wide (ts timestamp, s binary(10000))');
  const stalled = await requestStream(taosd.rest, { sql: 'select * from d.wide' });
  const rows = Array.from({ length: 80 }, (_, i) => `(now - ${i}m, '${'x'.repeat(10_000)}')`);
  const wide = await HttpStream.open(taosd.rest, { sql: 'select * from d.wide' });
  // 20 MB, which is more than sockets buffer.
  for (let i = 0; i < 25; i++) {
    await sql(taosd, `insert into d.wide values ${rows.join('')}`);
    await wide.rows(rows.length);
  }
  const shell = await subscribed();
  expect(await taosd.stop()).toBe(0);
  expect((await shell.result).out).toContain('Query interrupted');
  expect(await wide.last()).toMatchObject({ code: 20, detail: 'this dnode is stopping' });
  await expect(stalled.toArray()).rejects.toThrow('aborted');
});
