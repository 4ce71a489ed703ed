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

test('a window of merged tables may end where the next one begins', () => {
  const recut = recutOf(true);
  expect(recut.choose([{ start: 0, end: 40 }], [])).toEqual([{ start: 0, end: 40 }]);
  expect([recut.isOverrun, recut.hasCovered(20, [])]).toEqual([false, true]);
});
