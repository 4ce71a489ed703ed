/** The limits of the parts as the process fills up and empties again. */
import { Account, ResourcePool, memoryCaps, silentLogger } from '@tdnode/common';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { MemoryGovernor } from './memory-governor.ts';

const MIB = 1024 ** 2;

function governed() {
  const caps = memoryCaps(1280 * MIB);
  const pool = ResourcePool.of({ ...caps, disk: 0 });
  const warnings: string[] = [];
  const trimmedAt: number[] = [];
  let resident = 0;
  const governor = new MemoryGovernor({
    caps,
    engines: 4,
    pool,
    clock: new ManualClock(),
    logger: { ...silentLogger, warn: (_module, text) => void warnings.push(text as string) },
    resident: () => resident * MIB,
    trimHeaps: () => void trimmedAt.push(resident),
  });
  const half = { memtables: 160 * MIB, caches: 40 * MIB, flushing: 0, largest: 0, writes: 0 };
  for (const engine of [0, 1]) governor.ledger.publish(engine, { ...half, vnodes: 1 });
  const limitsAt = (mebibytes: number) => {
    resident = mebibytes;
    governor.adjust();
    const { caches, memtables } = governor.ledger.limits;
    return [caches, memtables, pool.limitBytes('queries')].map((bytes) => bytes / MIB);
  };
  return { governor, pool, warnings, limitsAt, trimmedAt };
}

test('memtables and caches shrink first, then queries, each down to an eighth', () => {
  const { limitsAt, pool } = governed();
  new Account(pool).claim('queries').set(200 * MIB);
  expect(limitsAt(600)).toEqual([80, 320, 320]);
  expect(pool.pressure).toBe(0);
  expect(limitsAt(1056)).toEqual([40, 160, 232]);
  expect(pool.pressure).toBe(0.73);
  expect(limitsAt(1194)).toEqual([10, 40, 94]);
  expect(new Account(pool).claim('queries').trySet(30 * MIB)).toBe(false);
  expect(pool.limitBytes('buffers')).toBe(120 * MIB);
  expect(limitsAt(2000)).toEqual([10, 40, 40]);
  expect(limitsAt(700)).toEqual([80, 320, 320]);
  expect(new Account(pool).claim('queries').trySet(30 * MIB)).toBe(true);
});

test('heaps are trimmed at each step of a new peak, and always near the limit', () => {
  const { limitsAt, trimmedAt } = governed();
  for (const resident of [200, 600, 610, 400, 600, 620, 890, 890, 900, 900, 1400, 700])
    limitsAt(resident);
  expect(trimmedAt).toEqual([600, 620, 890, 900, 900, 1400]);
});

test('an exceeded limit is logged once, with the parts', () => {
  const { limitsAt, warnings } = governed();
  for (const resident of [1280, 1300, 1400]) limitsAt(resident);
  expect(warnings).toEqual([
    expect.stringContaining(
      '1280 MiB (memtables 320, caches 80, queries 0, buffers 0, writes 0, other 900',
    ),
  ]);
});
