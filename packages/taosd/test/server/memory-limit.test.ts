/**
 * A real server with a small `memoryLimit`: many databases are written and queried at once, with more rows than fit.
 * `npm run bench:limits` checks its resident memory under the same load.
 */
import { ErrorCode } from '@tdnode/common';
import { until } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { newTaosd, startTaosd, type Taosd } from '../harness.ts';

const MIB = 1024 ** 2;
const LIMIT_MIB = 512;
const DATABASES = 40;
const ROUNDS = 20;
const ROWS = 100;
/** 320 MB in all, and no vnode reaches a third of `cache` × `blocks`. */
const TEXT_BYTES = 4000;
const START = 1_700_000_000_000;
const authorization = `Basic ${Buffer.from('root:taosdata').toString('base64')}`;
const databases = Array.from({ length: DATABASES }, (_, i) => `d${i}`);

let taosd: Taosd;
beforeAll(async () => void (taosd = await startTaosd({ memoryLimit: LIMIT_MIB })));
afterAll(() => taosd.dispose());

async function sql(text: string): Promise<readonly (readonly unknown[])[]> {
  const { status, code, desc, data = [] } = await taosd.sql(text);
  if (code === ErrorCode.VND_IS_FLOWCTRL) return sql(text); // a flush takes 20 s on an overloaded host
  if (status !== 'succ') throw new Error(`${text.slice(0, 60)}: ${desc}`);
  return data;
}

/** Row `n` has `n` in its first column. */
function rowsOf(round: number): string {
  const text = 'x'.repeat(TEXT_BYTES);
  const row = (n: number): string => `(${START + n},${n},'${text}')`;
  return Array.from({ length: ROWS }, (_, i) => row(round * ROWS + i)).join('');
}

async function totals(db: string): Promise<{ count: number; sum: number }> {
  const [row = [0, 0]] = await sql(`select count(*), sum(c0) from ${db}.t`);
  return { count: Number(row[0]), sum: Number(row[1]) };
}

/** By the server's own count; the memtables may have a quarter of the limit. */
async function expectWithinLimits(): Promise<void> {
  await until(async () => {
    const metrics = await taosd.metrics();
    expect(metrics['tdnode_memory_limit_bytes']).toBe(LIMIT_MIB * MIB);
    expect(metrics['tdnode_memory_used_bytes{part="other"}']).toBeGreaterThan(0);
    expect(metrics['tdnode_memory_used_bytes{part="memtables"}']).toBeLessThanOrEqual(
      (LIMIT_MIB / 4) * MIB,
    );
  });
}

const sumOf = (count: number): number => (count * Math.max(0, count - 1)) / 2;

test('writes and queries stay within the limit, and every row is there, also after a kill', async () => {
  for (const db of databases) {
    await sql(`create database ${db} keep 36500`);
    await sql(`create table ${db}.t (ts timestamp, c0 int, text binary(${TEXT_BYTES}))`);
  }
  let acknowledged = 0;
  const write = async (): Promise<void> => {
    for (let round = 0; round < ROUNDS; round++) {
      const rows = rowsOf(round);
      await Promise.all(databases.map((db) => sql(`insert into ${db}.t values ${rows}`)));
      acknowledged += ROWS;
    }
  };
  const read = async (): Promise<void> => {
    for (let i = 0; acknowledged < ROUNDS * ROWS; i++) {
      const [db, least] = [databases[i % DATABASES]!, acknowledged];
      const { count, sum } = await totals(db);
      expect(count).toBeGreaterThanOrEqual(least);
      expect(sum).toBe(sumOf(count));
      const top = await sql(`select c0 from ${db}.t where c0 < ${least} order by c0 desc limit 1`);
      expect(top).toEqual(least === 0 ? [] : [[least - 1]]);
    }
  };
  await Promise.all([write(), read()]);
  await expectWithinLimits();
  expect((await taosd.metrics())['tdnode_memory_early_flushes_total']).toBeGreaterThan(0);

  await taosd.stop('SIGKILL');
  await taosd.start();
  const count = ROUNDS * ROWS;
  for (const db of databases) expect(await totals(db)).toEqual({ count, sum: sumOf(count) });
  await expectWithinLimits();
});

test('the console receives the memory use of each part', async () => {
  const { body } = await fetch(`${taosd.rest}/events`, { headers: { authorization } });
  let text = '';
  for await (const chunk of body!)
    if ((text += Buffer.from(chunk).toString()).includes('\n')) break;
  const { memory, compaction } = JSON.parse(text.split('\n')[0]!).state;
  expect(Object.keys(memory).join()).toBe('total,memtables,caches,queries,buffers,writes,other');
  expect(compaction.backlog.bytes).toBeGreaterThanOrEqual(0);
  expect(memory.total.limit).toBe(LIMIT_MIB * MIB);
});

test('a limit too small for a server prevents the start', async () => {
  const tiny = await newTaosd({ memoryLimit: 64 });
  try {
    await expect(tiny.start()).rejects.toThrow('memoryLimit 64 must be 0 or at least 256');
  } finally {
    await tiny.dispose();
  }
});
