import { f64Vector, seededRandom } from '@tdnode/common';
import { expect, test } from 'vitest';
import { numberKeys } from './radix-sort.ts';
import { comparisonOf, inTurn } from './row-order.ts';
import { sortWithPauses } from './sort-with-pauses.ts';

const EDGES = [
  NaN,
  0,
  -0,
  1,
  -1,
  Infinity,
  -Infinity,
  Number.MIN_VALUE,
  -Number.MAX_VALUE,
  2 ** 53,
];

test.each([
  [false, false, 70_000],
  [true, false, 500],
  [false, true, 500],
  [true, true, 64],
])(
  'gives the order of comparisons (descending %s, NULLs high %s, %i rows)',
  async (descending, nullsHigh, length) => {
    const random = seededRandom(length);
    const value = () => EDGES[Math.floor(random.next() * 14)] ?? random.next() * 200 - 100;
    const vectors = [0, 1].map(() => f64Vector(Float64Array.from({ length }, value)));
    const keys = [
      { column: 0, descending, nullsHigh },
      { column: 1, descending: !descending },
    ];
    const compare = inTurn(keys.map((key, i) => comparisonOf(key, vectors[i]!)));
    const rows = Uint32Array.from({ length }, (_, row) => row);
    const expected = rows.toSorted(compare);
    await sortWithPauses(rows, { compare, numbers: numberKeys(keys, vectors) }, async () => {});
    expect(rows.join()).toBe(expected.join());
  },
);
