import { expect, test } from 'vitest';
import { stringVector } from '../../test/string-vector.ts';
import { SortBackoff } from './sort-backoff.ts';

const ROWS = 1000;
const column = (rows: number, distinct: number) =>
  stringVector(Array.from({ length: rows }, (_, row) => `v${row % distinct}`));

/** The numbers of those blocks of distinct values that are tried. */
function triedBlocks(backoff: SortBackoff, count: number, succeeds: boolean, rows = ROWS) {
  const tried: number[] = [];
  for (let block = 0; block < count; block++)
    backoff.attempt(column(rows, rows), rows, () => {
      tried.push(block);
      return succeeds;
    });
  return tried;
}

test('attempts that keep failing become rare, but never end', () => {
  expect(triedBlocks(new SortBackoff(), 60, false)).toEqual([0, 1, 3, 7, 15, 31, 47]);
});

test('a block of repeating values is always tried, and its success ends the skipping', () => {
  const backoff = new SortBackoff();
  triedBlocks(backoff, 16, false);
  expect(backoff.attempt(column(ROWS, 10), ROWS, () => true)).toBe(true);
  expect(triedBlocks(backoff, 3, true)).toEqual([0, 1, 2]);
});

test('short blocks are always tried, and their failures skip no other block', () => {
  const backoff = new SortBackoff();
  expect(triedBlocks(backoff, 20, false, 100)).toHaveLength(20);
  expect(triedBlocks(backoff, 2, true)).toEqual([0, 1]);
});
