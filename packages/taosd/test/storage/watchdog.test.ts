/** A single server whose disk fails or hangs, or that runs out of file descriptors. */
import { execFileSync, spawnSync } from 'node:child_process';
import { until, sql, skipUnless } from '@tdnode/testkit';
import { expect, test, type TestContext } from 'vitest';
import { faultyTaosd, setDisk } from '../faulty-disk/faulty-disk.ts';
import { newTaosd, type Settings, type Taosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';

async function withRow(context: TestContext, settings: Settings = {}): Promise<Taosd> {
  const taosd = await newTaosd(settings, faultyTaosd(context));
  context.onTestFinished(() => taosd.dispose());
  await taosd.startOnFreePorts();
  await sql(taosd, 'create database d');
  await sql(taosd, 'create table d.t (ts timestamp, v int)');
  await sql(taosd, 'insert into d.t values (now, 1)');
  return taosd;
}

const check = async ({ rest }: Taosd, kind: string) => (await fetch(`${rest}/-/${kind}`)).status;

test('on a read-only disk a server is not ready, serves reads, and recovers', async (context) => {
  const taosd = await withRow(context);
  setDisk(taosd.dataDir, 'read-only');
  await waitForLog(taosd, `the disk of dataDir ${taosd.dataDir} has failed (EROFS`);
  expect([await check(taosd, 'ready'), await check(taosd, 'healthy')]).toEqual([503, 200]);
  expect(await sql(taosd, 'select v from d.t')).toEqual([[1]]);

  setDisk(taosd.dataDir, 'sound');
  await until(async () => (await check(taosd, 'ready')) === 200);
  await until(async () => (await taosd.sql('insert into d.t values (now, 2)')).status === 'succ');
});

test('a stuck server fails its health check, and exits even if its main thread hangs', async (context) => {
  const taosd = await withRow(context, { diskExitTimeout: 16 });
  setDisk(taosd.dataDir, 'sync hangs');
  await waitForLog(taosd, 'has stalled (no sync completed within 5 s)');
  await until(async () => (await check(taosd, 'healthy')) === 503);
  setDisk(taosd.dataDir, 'writes hang');
  await expect(taosd.sql('create database e')).rejects.toThrow();
  expect(await taosd.ended()).toBeNull();
  await waitForLog(taosd, 'has not answered for 16 s (diskExitTimeout): taosd exits');

  setDisk(taosd.dataDir, 'sound');
  await taosd.start();
  expect(await sql(taosd, 'select v from d.t')).toEqual([[1]]);
});

test('a server outlasts a time without free file descriptors', async (context) => {
  skipUnless(context, spawnSync('prlimit', ['--version']).status === 0, 'needs prlimit');
  const taosd = await withRow(context);
  const limitTo = (files: number) =>
    execFileSync('prlimit', [`--pid=${taosd.pid}`, `--nofile=${files}:`]);
  limitTo(3);
  await waitForLog(taosd, 'no file descriptor is free');
  limitTo(1024);
  await sql(taosd, 'flush database d');
  expect(await sql(taosd, 'select v from d.t')).toEqual([[1]]);
  expect(await taosd.finalLog()).not.toMatch(/internal error|has failed/);
});
