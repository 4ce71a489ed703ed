/** What an idle server loads and how often it wakes, which decide its memory and CPU time. */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { newTaosd } from '../harness.ts';

test('a server loads libraries and starts threads at their first use, and sleeps', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-idle-'));
  const file = path.join(folder, 'loads');
  const taosd = await newTaosd({
    httpWorkers: 1,
    monitor: 0,
    timezone: 'UTC',
  });
  onTestFinished(async () => {
    await taosd.dispose();
    rmSync(folder, { recursive: true });
  });
  await taosd.startOnFreePorts();
  const restart = async () => {
    await taosd.stop();
    writeFileSync(file, '');
    const preload = path.join(import.meta.dirname, 'note-loads.mjs');
    await taosd.start(['env', `NODE_OPTIONS=--import=${preload}`, `LOADS_FILE=${file}`]);
    expect((await fetch(`${taosd.rest}/-/ready`)).status).toBe(200);
  };
  const lines = () => readFileSync(file, 'utf8').trim().split('\n');
  const always = ['taosd', 'commander', 'pino', 'papaparse', 'fastify', 'ws', 'watchdog-thread'];
  const loaded = () => lines().filter((one) => !one.startsWith('timers') && !always.includes(one));

  await restart();
  expect(loaded()).toEqual([]);
  await taosd.sql('create database d wal 1');
  await taosd.sql('create table d.t (ts timestamp, v int)');
  await taosd.sql('insert into d.t values (now, 1)');
  expect(loaded()).toEqual(['engine-thread']);

  await restart();
  expect(await taosd.sql('select v from d.t')).toMatchObject({ data: [[1]] });
  expect(loaded()).toEqual(['engine-thread']);
  await until(() => expect(lines().slice(-2).join()).toMatch(/^timers [0-5],timers [0-5]$/));
  await taosd.sql("select regexp_matches('a', 'a')");
  expect(loaded()).toEqual(['engine-thread', 're2js']);
  await taosd.sql('alter database d wal 2');
  await until(async () => {
    await taosd.sql('insert into d.t values (now, 2)');
    expect(loaded()).toEqual(['engine-thread', 're2js', 'journal-thread']);
  });
});

test("the main thread's bundle stays small: each byte takes about three of memory", () => {
  const bundle = path.resolve(import.meta.dirname, '../../../../dist/taosd.cjs');
  expect(statSync(bundle).size).toBeLessThan(4_500_000);
});
