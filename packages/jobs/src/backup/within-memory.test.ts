import { setImmediate } from 'node:timers/promises';
import { Account, ResourcePool } from '@tdnode/common';
import { expect, test } from 'vitest';
import { forEachWithinMemory } from './within-memory.ts';

const MIB = 1024 * 1024;
const ITEMS = [1, 2, 3, 4, 5, 6];
const PARALLELISM = { maxAtOnce: 4, bytesEach: 16 * MIB };

test.each([
  [1, 1],
  [64, 2],
  [1024, 4],
])('a pool of %i MiB runs %i at once', async (mib, atOnce) => {
  const pool = ResourcePool.of({ queries: 0, buffers: mib * MIB, disk: 0 });
  const done: number[] = [];
  let peak = 0;
  await forEachWithinMemory(ITEMS, new Account(pool), PARALLELISM, async (item) => {
    peak = Math.max(peak, pool.takenBytes('buffers'));
    await setImmediate();
    done.push(item);
  });
  expect(done).toEqual(ITEMS);
  expect(peak).toBe(atOnce * PARALLELISM.bytesEach);
  expect(pool.takenBytes('buffers')).toBe(0);
});

test('after a failure, the running items finish and no more start', async () => {
  const done: number[] = [];
  const all = forEachWithinMemory(ITEMS, new Account(), PARALLELISM, async (item) => {
    if (item === 1) throw new Error('damaged');
    await setImmediate();
    done.push(item);
  });
  await expect(all).rejects.toThrow('damaged');
  expect(done).toEqual([2, 3, 4]);
});
