import { expect, test } from 'vitest';
import { StoredStarts } from './partition-cut.ts';
import { PartitionRecut } from './partition-recut.ts';

/** Windows are stored at 0, 20 and 40, and a row at 10 has changed. */
function recutOf(canShareTimes: boolean): PartitionRecut {
  const cut = { partition: 'a', from: 0, end: 40, historyEnd: -Infinity, canShareTimes };
  return new PartitionRecut(cut, new StoredStarts([0, 20, 40]), 10, () => undefined);
}

test('a window that reaches the end of its cut is not stored, and replaces none', () => {
  const recut = recutOf(false);
  expect(recut.choose([{ start: 0, end: 40 }], [])).toEqual([]);
  expect([recut.isOverrun, recut.hasCovered(20, [])]).toEqual([true, false]);
});

test.each([
  { when: 'before', lossAt: 42, hasLoss: true },
  { when: 'after', lossAt: 50, hasLoss: false },
])('a stored window ends at a new one, with a loss $when that', ({ lossAt, hasLoss }) => {
  const cut = { partition: 'a', from: 20, end: 99, historyEnd: -Infinity, canShareTimes: false };
  const recut = new PartitionRecut(cut, new StoredStarts([20, 40]), 40, () => undefined);
  const losses = [{ from: lossAt, to: lossAt + 1, at: 99 }];
  expect(recut.choose([{ start: 45, end: 46 }], losses)).toHaveLength(1);
  expect(recut.hasLoss(40, losses)).toBe(hasLoss);
});

test('a window of merged tables may end where the next one begins', () => {
  const recut = recutOf(true);
  expect(recut.choose([{ start: 0, end: 40 }], [])).toEqual([{ start: 0, end: 40 }]);
  expect([recut.isOverrun, recut.hasCovered(20, [])]).toEqual([false, true]);
});
