/** Real processes: the reset of root's password, and the choice among several dataDir lines by the server and its offline commands. */
import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { until, sql } from '@tdnode/testkit';
import { afterEach, expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import type { Taosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';

const program = fileURLToPath(new URL('../../bin/taosd.mjs', import.meta.url));
const RESET = ['--reset-root-password'];
let cluster = new TestCluster();
afterEach(async () => {
  await cluster.dispose();
  cluster = new TestCluster();
});

function offline(dnode: Taosd, words: readonly string[], input = ''): SpawnSyncReturns<string> {
  return spawnSync(process.execPath, [program, '-c', path.join(dnode.dir, 'cfg'), ...words], {
    input,
    encoding: 'utf8',
  });
}

/** Whether the dnode accepts a password or token of root; undefined while it does not respond. */
async function accepts(dnode: Taosd, password: string): Promise<boolean | undefined> {
  const authorization = `Basic ${Buffer.from(`root:${password}`).toString('base64')}`;
  try {
    const response = await fetch(`${dnode.rest}/rest/sql`, {
      method: 'POST',
      body: 'show databases',
      headers: { authorization },
    });
    const text = await response.text();
    if (text.includes('"status":"succ"')) return true;
    return text.includes('"code":3,') ? false : undefined;
  } catch (error) {
    if (error instanceof TypeError) return undefined; // the port is not open yet
    throw error;
  }
}

async function newToken(dnode: Taosd, name: string, user: string): Promise<string> {
  return String((await sql(dnode, `create token ${name} from user ${user}`))[0]![0]);
}

function requestOf(dnode: Taosd): string {
  return path.join(dnode.dataDir, 'dnode/rootPasswordReset');
}

test("a reset replaces root's password and tokens once, and leaves other users alone", async () => {
  const dnode = await cluster.join();
  await sql(dnode, "create user app pass 'app'");
  const [rootToken, appToken] = [
    await newToken(dnode, 'admin', 'root'),
    await newToken(dnode, 'kept', 'app'),
  ];
  expect(await accepts(dnode, rootToken)).toBe(true);
  expect(offline(dnode, RESET, 'new\n')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('another taosd'),
  });
  await dnode.stop();
  for (const [input, message] of [
    ['', 'no password'],
    ['\n', 'has 0'],
    [`${'x'.repeat(256)}\n`, 'has 256'],
  ])
    expect(offline(dnode, RESET, input)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining(message!),
    });
  expect(fs.existsSync(requestOf(dnode))).toBe(false);

  fs.writeFileSync(requestOf(dnode), 'damaged');
  await expect(dnode.start()).rejects.toThrow('holds no password hash');

  const password = "it's \\ né";
  expect(offline(dnode, RESET, `${password}\n`).status).toBe(0);
  expect(fs.statSync(requestOf(dnode)).mode & 0o777).toBe(0o600);
  expect(fs.readFileSync(requestOf(dnode), 'utf8')).not.toContain(password);
  dnode.launch();
  await until(async () => (await accepts(dnode, 'taosdata')) !== undefined);
  const logins = ['taosdata', rootToken, password, appToken];
  expect(await Promise.all(logins.map((login) => accepts(dnode, login)))).toEqual([
    false,
    false,
    true,
    true,
  ]);
  expect(fs.existsSync(requestOf(dnode))).toBe(false);
  await waitForLog(dnode, 'tokens dropped: 1');
});

test('a folder without a dnode is refused and stays absent', async () => {
  const dnode = await cluster.add();
  expect(offline(dnode, RESET, 'new\n')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('holds no dnode'),
  });
  expect(fs.existsSync(dnode.dataDir)).toBe(false);
});

test('with three mnodes a reset waits for a majority, and then holds without the dnode that submitted it', async () => {
  const [a, b, c] = [await cluster.join(), await cluster.join(), await cluster.join()];
  await until(
    async () => (await sql(a, 'show mnodes')).filter((row) => row.includes('slave')).length === 2,
  );
  const token = await newToken(a, 'old', 'root');
  await Promise.all(cluster.dnodes.map((dnode) => dnode.stop()));
  expect(offline(c, RESET, 'recovered').status).toBe(0);
  c.launch();
  await waitForLog(c, 'is pending and will be retried');
  expect(fs.existsSync(requestOf(c))).toBe(true);
  a.launch();
  b.launch();
  await until(async () => !fs.existsSync(requestOf(c)));
  for (const dnode of [a, b, c])
    await until(async () => (await accepts(dnode, 'recovered')) === true);
  await c.stop('SIGKILL');
  for (const dnode of [a, b]) {
    await until(async () => (await accepts(dnode, 'taosdata')) === false);
    expect([await accepts(dnode, token), await accepts(dnode, 'recovered')]).toEqual([false, true]);
  }
});

test('the server and every offline command take the dataDir with the identity as primary, and refuse two of them', async () => {
  const dnode = await cluster.join();
  await sql(dnode, 'create database kept');
  await dnode.stop();
  const second = dnode.secondDataDir;
  fs.appendFileSync(path.join(dnode.dir, 'cfg/taos.cfg'), `dataDir ${second} 0 1\n`);
  const commands = [
    ['-C'],
    ['--check'],
    ['--repair'],
    ['--take-over', 'gone:6030', '--yes'],
    RESET,
  ];
  expect(offline(dnode, ['-C']).stdout).toContain(dnode.dataDir);
  expect(offline(dnode, ['--check']).stdout).toContain('mnode/');
  expect(offline(dnode, ['--take-over', 'gone:6030']).stderr).toContain('exactly one dnode');
  expect(fs.existsSync(second)).toBe(false);
  await dnode.start();
  expect((await sql(dnode, 'show databases')).map(([name]) => name)).toEqual(['kept']);
  await dnode.stop();
  expect(fs.readdirSync(second).sort()).toEqual(['dnode', 'vnode']);

  fs.cpSync(dnode.dataDir, second, { recursive: true });
  await expect(dnode.start()).rejects.toThrow('several dataDir folders');
  for (const words of commands)
    expect(offline(dnode, words)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('several dataDir folders'),
    });
});
