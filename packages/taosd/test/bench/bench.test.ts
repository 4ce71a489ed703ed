/**
 * `npm run bench` fills a server, and its SQL and InfluxQL queries return the expected row counts.
 * `iot`, `analytics`, the fleets and `costs` check every value.
 */
import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { startTaosd } from '../harness.ts';

const PROGRAM = path.resolve(import.meta.dirname, '../../../../scripts/bench/main.mjs');

test('every schema is written, and queried with SQL and InfluxQL', async () => {
  const taosd = await startTaosd();
  try {
    const words = ['taos', 'influx'].map((kind) => `${kind}=${taosd.rest}`);
    const options = ['--turns', '1', '--scale', '0.01'];
    // Rejects with the program's output if it fails.
    const { stdout } = await promisify(execFile)(process.execPath, [PROGRAM, ...words, ...options]);
    expect(stdout.match(/newest five minutes +[\d.]+ ms .* ms /gu)).toHaveLength(4);
    const [iot, analytics, ...fleets] = stdout.split(/^(?:iot|analytics|fleet-\w+): /mu).slice(1);
    expect(iot!.match(/[\d.]+ ms /gu)).toHaveLength(12);
    expect(analytics!.match(/relative to DuckDB +[\d.]+ x/gu)).toHaveLength(4);
    expect(fleets.map((fleet) => fleet.match(/relative to DuckDB +[\d.]+ x/gu)?.length)).toEqual([
      3, 3, 3,
    ]);
    expect(stdout.match(/\d {2}(?:holds|MISSED)/gu)).toHaveLength(21);
    expect(stdout.match(/last 500 +[\d.]+ +[\d.]+$/gmu)).toHaveLength(4);
  } finally {
    await taosd.dispose();
  }
});

test('many series are written and counted, beside another build', async () => {
  const root = path.resolve(PROGRAM, '../../..');
  const words = ['series', '--hosts', '6', '--scrapes', '3', '--baseline', root];
  const { stdout } = await promisify(execFile)(process.execPath, [PROGRAM, ...words]);
  expect(stdout).toContain('3000 series');
  expect(stdout.match(/ [\d.]+ +[\d.]+ \([\d.]+\)$/gmu)).toHaveLength(5);
});

test('an idle pipe is timed beside a paused one, and copies every sample', async () => {
  const words = ['idle-pipe', '--warm-up', '5', '--seconds', '5'];
  const { stdout } = await promisify(execFile)(process.execPath, [PROGRAM, ...words]);
  expect(stdout.match(/^(?:paused|running)(?: +[\d.]+){3}$/gmu)).toHaveLength(2);
});

test('cold queries have the results of cached ones', async () => {
  const words = ['cold', '--scale', '0.002'];
  const { stdout } = await promisify(execFile)(process.execPath, [PROGRAM, ...words]);
  expect(stdout.match(/(?: +[\d.]+){4}$/gmu)).toHaveLength(14);
});

test('inserts are timed beside cold work in a cluster', async () => {
  const words = ['cold-cluster', '--scale', '0.002'];
  const { stdout } = await promisify(execFile)(process.execPath, [PROGRAM, ...words]);
  expect(stdout.match(/(?: +[\d.]+){6}$/gmu)).toHaveLength(5);
});

test.each([
  [[], 32],
  [['--memtable', '--small-tables', '--only', 'shares'], 2],
])("analysis queries have DuckDB's results, with the flags %j", async (flags, queries) => {
  const words = ['peers', '--scale', '0.01', '--turns', '1', ...flags];
  const { stdout } = await promisify(execFile)(process.execPath, [PROGRAM, ...words]);
  expect(stdout).toMatch(new RegExp(`^geometric mean of all ${queries} +[\\d.]+ `, 'mu'));
  expect(stdout).not.toContain('have not stayed in the memtable');
});
