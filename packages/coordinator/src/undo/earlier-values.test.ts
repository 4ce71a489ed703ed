import type { Cell } from '@tdnode/common';
import { expect, test } from 'vitest';
import { A, B, COLUMNS, batchOf, column, rowsOf } from '../../test/undo-fakes.ts';
import type { EarlierRows } from './earlier-rows.ts';
import { EarlierValues } from './earlier-values.ts';

/** Each row is a uid, a time and the values. Returns what the current rows become. */
function revert(
  before: Cell[][],
  after: Cell[][],
  current: Cell[][],
  columns = COLUMNS.slice(1),
): Cell[][] {
  const saved = {
    tables: before.map(([uid]) => ({ meta: { uid }, rows: 1 })),
    columns: COLUMNS,
    before: batchOf(before.map((row) => row.slice(1))),
    after: batchOf(after.map((row) => row.slice(1))),
  } as EarlierRows;
  const matches = batchOf(current.map(([uid, ...rest]) => [uid!, 2, 'name', ...rest]));
  const uids = Float64Array.from(current, ([uid]) => Number(uid));
  const times = Float64Array.from(current, ([, time]) => Number(time));
  const reverted = new EarlierValues(saved, columns).revert(matches, { uids, times });
  return rowsOf(reverted).map(([uid, , , time, ...values]) => [
    uid!,
    time!,
    ...values.slice(columns.length),
  ]);
}

test.each([
  { before: [1, 2], after: [5, 6], now: [5, 6], undone: [1, 2] },
  { before: [1, 2], after: [5, 6], now: [9, 6], undone: undefined },
  { before: [1, 2], after: [5, 6], now: [5, 9], undone: undefined },
  { before: [1, 2], after: [5, 6], now: [1, 2], undone: undefined },
  { before: [1, 2], after: [5, 2], now: [5, 9], undone: [1, 9] },
  { before: [1, 2], after: [1, 6], now: [1, 9], undone: undefined },
  { before: [null, 2], after: [0, null], now: [0, null], undone: [null, 2] },
  { before: [1, 2], after: [null, 2], now: [0, 2], undone: undefined },
])(
  'a row is undone if what the update changed is still as it left it: %j',
  ({ before, after, now, undone }) => {
    const rowsWith = (values?: Cell[]) => (values === undefined ? [] : [[A, 0, ...values]]);
    expect(revert(rowsWith(before), rowsWith(after), rowsWith(now))).toEqual(rowsWith(undone));
  },
);

test('a column that was added later keeps its value', () => {
  const columns = [...COLUMNS.slice(1), column('added', 4)];
  expect(revert([[A, 0, 1, 2]], [[A, 0, 5, 6]], [[A, 0, 5, 6, 7]], columns)).toEqual([
    [A, 0, 1, 2, 7],
  ]);
});

test('rows are matched by both table and time', () => {
  const before = [
    [A, 0, 1, 1],
    [A, 2, 2, 2],
    [B, 1, 3, 3],
  ];
  const after = before.map(([uid, time]) => [uid!, time!, 5, 5]);
  const current = [A, B].flatMap((uid) => [0, 1, 2].map((time) => [uid, time, 5, 5]));
  expect(revert(before, after, current)).toEqual(before);
});
