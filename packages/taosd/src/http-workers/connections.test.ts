import { expect, test } from 'vitest';
import { ConnectionCounts } from './connections.ts';

test('new connections spread evenly over the open threads, with the main thread last', () => {
  const counts = new ConnectionCounts(3);
  const other = new ConnectionCounts(3, counts.cells);
  const enter = (open: readonly number[]): number => {
    const thread = counts.leastLoaded(open);
    counts.increment(thread);
    return thread;
  };
  expect(Array.from({ length: 6 }, () => enter([0, 1, 2]))).toEqual([2, 1, 0, 2, 1, 0]);
  other.decrement(1); // a decrement in one thread is visible to all
  expect(enter([0, 1, 2])).toBe(1);
  counts.reset(2);
  expect([enter([0, 1, 2]), enter([0, 1])]).toEqual([2, 1]);
});
