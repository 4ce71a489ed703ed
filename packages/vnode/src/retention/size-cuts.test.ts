import { expect, test } from 'vitest';
import { SizeCuts } from './size-cuts.ts';

const UID = 7;
const hold = (from, offset) => [{ uid: UID, from, offset }];
const part = (version, oldest) => ({ version, oldest: new Map([[UID, oldest]]) });

test.each([
  ['no query', [], 100],
  ['a query of another table', [{ uid: 8, from: 0, offset: 0 }], 100],
  ['a query that is up to date', hold(500, 21), 100],
  ['a pending window', hold(60, 21), 60],
  ['an unread row', hold(500, 20), 40],
  ['two queries', [...hold(60, 21), ...hold(70, 21)], 60],
])('a cut at 100 with %s', (_, holds, allowed) => {
  const cuts = new SizeCuts();
  cuts.note(100, 30, holds);
  expect(cuts.allowed(UID, 100, holds, [part(10, 0), part(20, 40)])).toBe(allowed);
});

test('old rows that keep arriving delay each cut only until the query has read as far as its order', () => {
  const cuts = new SizeCuts();
  const memtable = [part(Infinity, 0)];
  const allowed = [1, 2, 3, 4, 5].map((round) => {
    // The query is two rounds behind.
    const holds = hold(Infinity, 10 * (round - 2) + 1);
    cuts.note(100 * round, 10 * round, holds);
    return cuts.allowed(UID, 100 * round, holds, memtable);
  });
  expect(allowed).toEqual([0, 0, 100, 200, 300]);
});
