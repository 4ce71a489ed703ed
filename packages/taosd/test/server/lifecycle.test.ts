/** Startup, shutdown and startup errors of real processes, as seen from a terminal. */
import { spawn } from 'node:child_process';
import { appendFileSync, chmodSync, mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, expect, test } from 'vitest';
import { newTaosd, startTaosd, type Taosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';

const program = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../../bin/taosd.mjs');
const started: Taosd[] = [];

afterEach(async () => {
  for (const taosd of started.splice(0)) await taosd.dispose();
});

function keep(taosd: Taosd): Taosd {
  started.push(taosd);
  return taosd;
}

/** Runs a taosd that must exit by itself. */
function run(args: readonly string[]): Promise<{ code: number | null; output: string }> {
  const child = spawn(process.execPath, [program, ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: 120_000,
    killSignal: 'SIGKILL',
  });
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => (output += chunk));
  child.stderr.setEncoding('utf8').on('data', (chunk: string) => (output += chunk));
  return new Promise((resolve) => child.once('close', (code) => resolve({ code, output })));
}

const cfg = (taosd: Taosd): string => path.join(taosd.dir, 'cfg');

test.each(['SIGTERM', 'SIGINT'] as const)(
  '%s exits with 0 and keeps the written rows',
  async (signal) => {
    const taosd = keep(await startTaosd());
    await taosd.sql('create database d');
    await taosd.sql('create table d.t (ts timestamp, v int)');
    await taosd.sql('insert into d.t values (now, 1)');
    expect(await taosd.stop(signal)).toBe(0);
    await taosd.start();
    expect((await taosd.sql('select count(*) from d.t')).data).toEqual([[1]]);
  },
);

test('only its owner can read the generated cluster secret', async () => {
  const { dataDir } = keep(await startTaosd());
  expect(statSync(path.join(dataDir, 'dnode/secret.json')).mode & 0o777).toBe(0o600);
});

test('a second taosd on the same data reports it and exits', async () => {
  const taosd = keep(await startTaosd());
  const other = keep(await newTaosd({ dataDir: taosd.dataDir }));
  const { code, output } = await run(['-c', cfg(other)]);
  expect(code).not.toBe(0);
  expect(output).toContain(taosd.dataDir);
  expect((await taosd.sql('show databases')).status).toBe('succ');
});

test('kill -9 leaves no lock behind', async () => {
  const taosd = keep(await startTaosd());
  await taosd.stop('SIGKILL');
  await taosd.start();
  expect((await taosd.sql('show dnodes')).status).toBe('succ');
});

test('the error names a port that is in use', async () => {
  const taosd = keep(await newTaosd());
  const squatter = createServer().listen(taosd.port + 11, '0.0.0.0');
  await new Promise((resolve) => squatter.once('listening', resolve));
  const { code, output } = await run(['-c', cfg(taosd)]);
  squatter.close();
  expect(code).not.toBe(0);
  expect(output).toContain(String(taosd.port + 11));
});

test('the error names an fqdn that does not resolve', async () => {
  const taosd = keep(await newTaosd({ fqdn: 'no-such-host.invalid' }));
  const { code, output } = await run(['-c', cfg(taosd)]);
  expect(code).not.toBe(0);
  expect(output).toContain('no-such-host.invalid');
});

test('the error names a folder that cannot be created', async () => {
  const taosd = keep(await newTaosd());
  const below = path.join(cfg(taosd), 'taos.cfg', 'data');
  const other = keep(await newTaosd({ dataDir: below }));
  const { code, output } = await run(['-c', cfg(other)]);
  expect(code).not.toBe(0);
  expect(output).toContain(below);
});

test('an unknown parameter is a warning, and a wrong type prevents the start', async () => {
  const taosd = keep(await newTaosd());
  appendFileSync(path.join(cfg(taosd), 'taos.cfg'), 'maxVgroupPerDb 4\nblocks 2\n');
  await taosd.start();
  await taosd.stop();
  expect(taosd.output).toMatch(/maxVgroupPerDb.*maxVgroupsPerDb/s);
  expect(taosd.output).toMatch(/blocks/);
  appendFileSync(path.join(cfg(taosd), 'taos.cfg'), 'cache many\n');
  const { code, output } = await run(['-c', cfg(taosd)]);
  expect(code).not.toBe(0);
  expect(output).toMatch(/taos\.cfg.*cache.*many/s);
});

test('-V and -C print their output and exit with 0', async () => {
  const taosd = keep(await newTaosd());
  const version = await run(['-V']);
  expect(version.code).toBe(0);
  expect(version.output).toContain('2.1.2.0');
  const dump = await run(['-c', cfg(taosd), '-C']);
  expect(dump.code).toBe(0);
  expect(dump.output).toMatch(new RegExp(`serverPort:\\s+${taosd.port}`));
});

test('-C prints warnings and refuses a wrong type', async () => {
  const taosd = keep(await newTaosd({ maxVgroupPerDb: 4, days: 100_000 }));
  const dump = await run(['-c', cfg(taosd), '-C']);
  expect(dump.code).toBe(0);
  expect(dump.output).toMatch(/warning: .*taos\.cfg:\d+: maxVgroupPerDb: .*maxVgroupsPerDb/u);
  expect(dump.output).toMatch(/warning: .*taos\.cfg:\d+: days 100000: .*default 10 stays/u);
  expect(dump.output).toMatch(/days:\s+10\b/u);
  appendFileSync(path.join(cfg(taosd), 'taos.cfg'), 'cache many\n');
  const wrong = await run(['-c', cfg(taosd), '-C']);
  expect(wrong.code).not.toBe(0);
  expect(wrong.output).toMatch(/error: .*cache many/u);
});

test('SIGUSR1 makes the log verbose and SIGUSR2 rotates it; neither stops the server', async () => {
  const taosd = keep(await startTaosd());
  process.kill(taosd.pid, 'SIGUSR1');
  await waitForLog(taosd, 'debugFlag is 143');
  process.kill(taosd.pid, 'SIGUSR2');
  await waitForLog(taosd, 'SIGUSR2 received');
  expect((await taosd.sql('show dnodes')).status).toBe('succ');
  expect(await taosd.stop()).toBe(0);
  expect(readFileSync(path.join(taosd.logDir, 'taosdlog.1'), 'utf8')).toContain('SIGUSR2 received');
  expect(taosd.output).not.toContain('Debugger');
});

test('a missing configuration file prevents the start', async () => {
  const taosd = keep(await newTaosd());
  const empty = path.join(taosd.dir, 'none');
  mkdirSync(empty);
  chmodSync(empty, 0o700);
  rmSync(empty, { recursive: true });
  const { code, output } = await run(['-c', empty]);
  expect(code).not.toBe(0);
  expect(output).toContain(empty);
});
