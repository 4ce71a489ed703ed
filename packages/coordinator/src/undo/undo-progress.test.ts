import type { Undoable } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { UndoProgress } from './undo-progress.ts';

test.each([
  { tables: 2, rows: 50, isExact: true },
  { tables: 3, rows: 9000, isExact: false },
  { tables: 10_001, rows: 1, isExact: false },
])('no row that is left is forgotten, of $rows in $tables tables', ({ tables, rows, isExact }) => {
  const change = { vgIds: [2] } as unknown as Undoable;
  const left = Array.from(
    { length: tables * rows },
    (_, i) => [i % tables, ((i * 7919) % 100_003) * 2] as const,
  );
  const first = new UndoProgress(change);
  first.beginVgroup(2);
  for (const [uid, time] of left) first.leave(uid, time);
  first.endVgroup(2);
  const { remainders } = first;
  expect(remainders.flatMap(({ spans }) => spans).length).toBeLessThanOrEqual(10_000);
  const second = new UndoProgress({ ...change, remainders });
  second.beginVgroup(2);
  expect(left.filter(([uid, time]) => !second.isPending(uid, time))).toEqual([]);
  expect(left.every(([uid, time]) => !second.isPending(uid, time + 1))).toBe(isExact);
});
