/** A range of pairs, which is summed at once, gives the result of its rows taken one by one. */
import { SqlType, vectorValue, type TagValue } from '@tdnode/common';
import { expect, test } from 'vitest';
import { makeVector } from '../../test/array-scan.ts';
import { NO_DOUBLES } from './short-arrays.ts';
import { findFunction } from './table.ts';
import { bytesOf } from './value-lists.ts';

type Pair = readonly [y: number, x: number] | null;

const ROWS = 1000;

function resultsOf(
  name: string,
  pairAt: (row: number) => Pair,
): [together: TagValue, singly: TagValue] {
  const flags = { isWhole: false, tracksRow: false, carries: false };
  const type = SqlType.VARBINARY;
  const aggregator = findFunction(name)!.create({
    name,
    type,
    input: 0,
    parameters: [],
    ticksPerSecond: 1000,
    ...flags,
  });
  const pairs = Array.from({ length: ROWS }, (_, row) => pairAt(row));
  const input = makeVector(
    type,
    pairs.map((pair) => pair && bytesOf(Float64Array.from(pair))),
  );
  aggregator.grow(2);
  aggregator.add(0, input, { ts: NO_DOUBLES, from: 0, to: 300 }, 0);
  aggregator.add(0, input, { ts: NO_DOUBLES, from: 300, to: ROWS }, 0);
  aggregator.addRows!(input, { slots: new Int32Array(ROWS).fill(1), from: 0, to: ROWS });
  const result = aggregator.result(2);
  return [vectorValue(result, 0), vectorValue(result, 1)];
}

test.each<[string, (row: number) => Pair]>([
  ['values far from 0', (row) => [1e9 + (row % 7), 1.7e12 + row * 1000]],
  ['an outlier first', (row) => [row === 0 ? 1e9 : row % 7, row % 11]],
  [
    'NULL',
    (row) => (row % 3 === 0 ? null : [row % 5 === 1 ? NaN : row % 7, row % 4 === 0 ? NaN : row]),
  ],
])('%s', (_, pairAt) => {
  for (const name of ['regr_count', 'regr_avgx', 'regr_sxx', 'regr_syy', 'covar_pop']) {
    const [together, singly] = resultsOf(name, pairAt);
    expect(Number(together) / Number(singly), name).toBeCloseTo(1, 4);
  }
});

test.each<[string, (row: number) => Pair]>([
  ['a constant', (row) => [row, 0.1]],
  ['an infinity', (row) => [row, row === 500 ? Infinity : row]],
  ['no pairs', (row) => [row, NaN]],
])('%s has no correlation', (_, pairAt) => {
  expect(resultsOf('corr', pairAt)).toEqual([null, null]);
});
