import { expect, test } from 'vitest';
import { narrowToMatches } from './nearest-matches.ts';

const ROWS = 200;
/** Row 0 matches nothing, and the matches of later rows are further apart. */
const matches = (left: number, right: number) => left > 0 && right % (7 * left) === 3;
const matchesIn = (left: number, from: number, to: number) =>
  Array.from({ length: to - from }, (_, i) => from + i).filter((right) => matches(left, right));

test.each([
  [1, true, 1],
  [1, false, 5],
  [3, true, 16],
  [3, false, 4096],
])('keeps the nearest %i, backwards %s, testing %i pairs at a time', (limit, isBackwards, size) => {
  const from = Int32Array.from({ length: 40 }, (_, row) => row);
  const to = new Int32Array(from.length).fill(ROWS);
  const steps = narrowToMatches(
    { from, to },
    {
      limit,
      isBackwards,
      size,
      test: (left, right) => Float64Array.from(left, (row, i) => Number(matches(row, right[i]!))),
    },
  );
  expect(Math.max(...steps)).toBeLessThanOrEqual(size);
  for (let row = 0; row < from.length; row++) {
    const all = matchesIn(row, row, ROWS);
    expect(matchesIn(row, from[row]!, to[row]!)).toEqual(
      isBackwards ? all.slice(-limit) : all.slice(0, limit),
    );
  }
});
