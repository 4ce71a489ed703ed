/** Tests that reservations never exceed the pool's size, and are released when a thread exits. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { SharedPool } from './shared-pool.ts';

const MIB = 1024 * 1024;

test('threads share one budget, and a released slot is reused', () => {
  const pool = SharedPool.ofSize(4 * MIB);
  const slot = pool.newSlot();
  const other = new SharedPool(slot);
  expect(pool.tryResize(0, 3 * MIB)).toBe(true);
  expect(other.tryResize(0, 2 * MIB)).toBe(false);
  expect(other.tryResize(0, MIB)).toBe(true);
  expect(pool.takenBytes).toBe(pool.sizeBytes);
  pool.releaseSlot(slot);
  expect(pool.takenBytes).toBe(3 * MIB);
  expect(pool.newSlot()).toEqual(slot);
});

test('releasing a slot also releases those of its child threads', () => {
  const pool = SharedPool.ofSize(4 * MIB);
  const worker = pool.newSlot();
  const merge = new SharedPool(worker).newSlot();
  const neighbour = pool.newSlot();
  for (const slot of [worker, merge, neighbour]) new SharedPool(slot).tryResize(0, MIB);
  pool.releaseSlot(worker);
  expect(pool.takenBytes).toBe(MIB);
});

test('usage returns to zero after any sequence of reservations is released', () => {
  const sizes = fc.array(fc.nat(3 * MIB), { maxLength: 20 });
  fc.assert(
    fc.property(fc.array(sizes, { maxLength: 5 }), (holders) => {
      const pool = SharedPool.ofSize(5 * MIB);
      const held = holders.map((steps) => {
        let before = 0;
        for (const bytes of steps) if (pool.tryResize(before, bytes)) before = bytes;
        return before;
      });
      expect(pool.takenBytes).toBeLessThanOrEqual(pool.sizeBytes);
      for (const bytes of held) pool.tryResize(bytes, 0);
      expect(pool.takenBytes).toBe(0);
    }),
  );
});
