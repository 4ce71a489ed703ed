import { ErrorCode, SharedPool } from '@tdnode/common';
import { expect, test } from 'vitest';
import { QueryMemory } from './query-memory.ts';

const MIB = 1024 * 1024;

test('large queries leave memory for small ones, and the total stays within the pool', () => {
  const pool = SharedPool.ofSize(80 * MIB);
  const query = (): QueryMemory => new QueryMemory(60 * MIB, pool);
  const [long, other] = [query().claim(), query().claim()];
  long.set(50 * MIB);
  expect(other.trySet(30 * MIB)).toBe(false);
  other.set(20 * MIB);
  const short = [1, 2, 3].map(() => query().claim());
  for (const claim of short) claim.set(3 * MIB);
  const refusal = { code: ErrorCode.QRY_NOT_ENOUGH_BUFFER };
  expect(() =>
    query()
      .claim()
      .set(3 * MIB),
  ).toThrow(expect.objectContaining(refusal));
  expect(pool.takenBytes).toBe(79 * MIB);
  long.set(0);
  query()
    .claim()
    .set(3 * MIB);
});

test('a rejected claim changes nothing, and releasing a query returns all its memory', () => {
  const pool = SharedPool.ofSize(80 * MIB);
  const memory = new QueryMemory(10 * MIB, pool);
  const [one, two] = [memory.claim(), memory.claim()];
  one.set(6 * MIB);
  expect(two.trySet(5 * MIB)).toBe(false);
  expect(two.trySet(4 * MIB)).toBe(true);
  expect(pool.takenBytes).toBe(10 * MIB);
  memory.release();
  expect(pool.takenBytes).toBe(0);
});
