import { Account, ResourcePool } from '@tdnode/common';
import { expect, test } from 'vitest';
import { QueryMemory } from './query-memory.ts';

const MIB = 1024 * 1024;

test('a rejected claim changes nothing, and releasing a query returns all its memory', () => {
  const pool = ResourcePool.of({ queries: 80 * MIB, buffers: 0, disk: 0 });
  const memory = new QueryMemory(10 * MIB, new Account(pool));
  const [one, two] = [memory.claim(), memory.claim()];
  one.set(6 * MIB);
  expect(two.trySet(5 * MIB)).toBe(false);
  expect(two.trySet(4 * MIB)).toBe(true);
  expect(pool.takenBytes('queries')).toBe(10 * MIB);
  memory.release();
  expect(pool.takenBytes('queries')).toBe(0);
});
