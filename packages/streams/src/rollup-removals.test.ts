/** A state whose raw rows are gone cannot be computed again, so only a delete of its whole window removes it. */
import { expect, test } from 'vitest';
import { tumbling } from '../test/tumbling.ts';
import { removeStates } from './rollup-removals.ts';

const [SUPERTABLE, CHILD] = [1, 2];

/** Windows have 10 ms, and those from 100 on have their raw rows. Each removal is a table and a range of starts. */
async function removalsOf(changes: object): Promise<unknown[]> {
  const removals: unknown[] = [];
  const table = {
    firstStored: async ({ from }) => from,
    removeOf: async (source, { from, to }) => void removals.push([source, from, to]),
    removeAll: async ({ from, to }) => void removals.push(['all', from, to]),
  };
  const plan = { windows: tumbling(10) };
  const parts = { source: { uid: SUPERTABLE }, plan, planEnvironment: { precision: 'ms' }, table };
  const all = { deletes: [], hidden: [], wholeFrom: 100, ...changes };
  await removeStates(parts, all, new AbortController().signal);
  return removals;
}

test.each([
  [20, 39, [20, 39]],
  [21, 39, [30, 39]],
  [20, 38, [20, 29]],
  [21, 38, undefined],
  [-Infinity, 9, [0, 9]],
  [-Infinity, -1, undefined],
  [90, 99, [90, 99]],
  [90, Infinity, [90, 99]],
  [100, Infinity, undefined],
])('a delete from %d to %d removes the states in %j', async (from, to, range) => {
  const deletes = [CHILD, SUPERTABLE].map((uid) => ({ uid, from, to }));
  const expected = range === undefined ? [] : ['2', 'all'].map((table) => [table, ...range]);
  expect(await removalsOf({ deletes })).toEqual(expected);
});

test('outdated hidden windows are removed from all tables, without the window that follows', async () => {
  expect(await removalsOf({ hidden: [{ from: 10, end: 30 }] })).toEqual([['all', 10, 29]]);
});
