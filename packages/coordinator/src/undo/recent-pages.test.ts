import { expect, test } from 'vitest';
import { A, B, STATES, batchOf, pageOf } from '../../test/undo-fakes.ts';
import { RecentPages } from './recent-pages.ts';

/** A page with these rows, each a table and a time. */
function page(...rows: [uid: number, time: number][]) {
  const batch = batchOf(rows.map(([, time]) => [time, 1, 2]));
  return { ...pageOf(...rows.map(([uid]) => uid)), batch };
}

test.each([
  ['later times', page([A, 21]), 'independent'],
  ['earlier times', page([A, 9], [B, 29]), 'independent'],
  ['the times of another table', page([B, 10], [B, 20]), 'independent'],
  ['the first time again', page([A, 10]), 'dependent'],
  ['the last time again', page([B, 31], [A, 20]), 'dependent'],
  ['times around the earlier ones', page([A, 21], [A, 9]), 'dependent'],
  ['the states of a rollup', page([STATES, 99]), 'dependent'],
])('a page with %s', (_, next, expected) => {
  const recent = new RecentPages(2);
  recent.add(page([A, 20], [B, 30], [A, 10]));
  expect(recent.add(next)).toBe(expected);
});

test('a page depends on all that can still be in flight, and on no others', () => {
  const recent = new RecentPages(3);
  const found = [1, 2, 1, 3, 2].map((time) => recent.add(page([A, time])) === 'dependent');
  expect(found).toEqual([false, false, true, false, false]);
});
