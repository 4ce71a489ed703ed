import { MS_PER_DAY } from '@tdnode/common';
import { PartitionSpan } from '@tdnode/tsdb';
import { expect, test } from 'vitest';
import { planRemoval, type RemovalLimit } from './plan-removal.ts';

const span = new PartitionSpan(1, 'ms');
const day = (count: number): number => count * MS_PER_DAY;
const METERS = 1;
const PUMPS = 2;

/** Each of the first four days has rows of these schemas from its start on. */
function plan(uids: number[], limits: Record<number, RemovalLimit>, cutoff = day(3)) {
  const parts = [0, 1, 2, 3].map((partition) => ({
    partition,
    to: day(partition + 1) - 1,
    version: 1,
    isComplete: true,
    oldest: new Map(uids.map((uid) => [uid, day(partition)])),
  }));
  const byUid = new Map(Object.entries(limits).map(([uid, limit]) => [Number(uid), limit]));
  const { partitions, deletes, removedBefore } = planRemoval(parts, byUid, span, cutoff);
  return {
    partitions,
    deletes: Object.fromEntries(deletes),
    removedBefore: Object.fromEntries(removedBefore),
  };
}

const until = (before: number): RemovalLimit => ({ before, overdueBefore: before });

test('partitions whose rows have all expired go as a whole', () => {
  expect(plan([METERS], { [METERS]: until(day(3)) })).toEqual({
    partitions: [0, 1, 2],
    deletes: {},
    removedBefore: { [METERS]: day(3) },
  });
});

test('a partition with unread rows stays, and so do the earlier ones', () => {
  expect(plan([METERS], { [METERS]: { ...until(day(3)), lastUnread: 1 } })).toMatchObject({
    partitions: [2],
    deletes: {},
  });
});

test('rows are deleted from a partition that another schema still needs', () => {
  expect(plan([METERS, PUMPS], { [METERS]: until(day(3)), [PUMPS]: until(day(1)) })).toEqual({
    partitions: [0],
    deletes: { [METERS]: { from: day(1), before: day(3) } },
    removedBefore: { [METERS]: day(3), [PUMPS]: day(1) },
  });
});

test("a dropped schema holds no partition, but none goes beyond the database's cut-off", () => {
  expect(plan([METERS], {}, day(2))).toEqual({
    partitions: [0, 1],
    deletes: {},
    removedBefore: {},
  });
});

test('a partition that has partly expired is rewritten only for overdue rows', () => {
  const deletesWith = (overdueBefore: number) =>
    plan([METERS], { [METERS]: { before: day(2.5), overdueBefore } }, day(2.5)).deletes;
  expect(deletesWith(day(2))).toEqual({});
  expect(deletesWith(day(2) + 1)).toEqual({ [METERS]: { from: day(2), before: day(2.5) } });
});
