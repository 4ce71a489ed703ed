/** The partial states that dnodes of release 0.5.0 and earlier send and expect, and those of 0.6.0 that retain values. */
import { createHash } from 'node:crypto';
import { SqlType, vectorValue, type TagValue } from '@tdnode/common';
import { expect, test } from 'vitest';
import { makeVector } from '../../test/array-scan.ts';
import type { Aggregator } from './aggregator.ts';
import { findFunction } from './table.ts';
import { numbersOf } from './value-lists.ts';

const { BIGINT, BINARY, DOUBLE } = SqlType;

/** Its call lacks `hasExactState` and `hasTypedState`, as in a mixed cluster. */
function aggregatorOf(name: string, type: SqlType, values: readonly TagValue[]): Aggregator {
  const flags = { isWhole: false, tracksRow: false, carries: false };
  const call = { name, type, input: 0, parameters: [], ticksPerSecond: 1000, ...flags };
  const aggregator = findFunction(name)!.create(call);
  const range = { ts: Float64Array.from(values.keys()), from: 0, to: values.length };
  aggregator.grow(1);
  aggregator.add(0, makeVector(type, values), range, 0);
  return aggregator;
}

function mergedWith(aggregator: Aggregator, state: readonly (number | string)[]): TagValue {
  const columns = state.map((value) =>
    typeof value === 'string'
      ? makeVector(BINARY, [Buffer.from(value)])
      : makeVector(DOUBLE, [value]),
  );
  aggregator.merge(0, columns, 0, 0);
  return vectorValue(aggregator.result(1), 0);
}

test.each<[string, SqlType, TagValue[], unknown[]]>([
  ['sum', DOUBLE, [1, 2], [3]],
  ['increase', DOUBLE, [1, 2], [3]],
  ['spread', BIGINT, [1n, 2n ** 60n + 1n], [1, 2 ** 60]],
  ['count distinct', DOUBLE, [-Infinity, 5, Infinity], [[-Infinity, 5, Infinity]]],
  ['count distinct', DOUBLE, [-0, null, 0], [[0]]],
  ['count distinct', BIGINT, [2n ** 60n, 7n, 2n ** 60n], [['i1152921504606846976', 7]]],
  ['count distinct', BINARY, [Uint8Array.of(233), Uint8Array.of(), null], [['té', 't']]],
  ['mode', DOUBLE, [Infinity, Infinity], [[[Infinity, 2]]]],
])('they can read the state of %s', (name, type, values, expected) => {
  const state = aggregatorOf(name, type, values)
    .partial(1)
    .map((column): unknown => {
      const value = vectorValue(column, 0);
      return value instanceof Uint8Array ? JSON.parse(Buffer.from(value).toString()) : value;
    });
  expect(state).toEqual(expected);
});

test.each<[string, SqlType, TagValue[], (number | string)[], number]>([
  ['sum', DOUBLE, [5], [NaN], 5],
  ['spread', BIGINT, [5, 7], [Infinity, -Infinity], 2],
  ['spread', DOUBLE, [5], [Infinity, Infinity], Infinity],
  ['count distinct', BINARY, [Uint8Array.of(233)], ['["té","tb"]'], 2],
  ['count distinct', BIGINT, [2n ** 60n], ['["i1152921504606846976",7]'], 2],
  ['count distinct', BIGINT, [2 ** 53], ['["i9007199254740992"]'], 1],
])('their state of %s is merged: %#', (name, type, values, state, expected) => {
  expect(mergedWith(aggregatorOf(name, type, values), state)).toBe(expected);
});

test.each([
  ['count distinct', '[5,null]'],
  ['mode', '[[null,2]]'],
])('an infinity whose sign they have lost fails %s', (name, state) => {
  expect(() => mergedWith(aggregatorOf(name, DOUBLE, [5]), [state])).toThrow('value out of range');
});

function bytesOfState(aggregator: Aggregator): Uint8Array {
  return vectorValue(aggregator.partial(1)[0]!, 0) as Uint8Array;
}

test('they get the values of a percentile as a list, however often these repeat', () => {
  const values = Array.from({ length: 5000 }, (_, i) => i % 3);
  expect([...numbersOf(bytesOfState(aggregatorOf('percentile', DOUBLE, values)))]).toEqual(values);
});

test.each<[SqlType, (i: number) => TagValue, string]>([
  [BINARY, (i) => Buffer.from(`v${i}`), 'f3602e94d588e339'],
  [DOUBLE, (i) => i / 4 - 9, 'ca8ca3b303954b19'],
  [BIGINT, (i) => BigInt(i) ** 5n, 'd3c278da31fb2f97'],
])('hyperloglog sets the same registers as theirs for type %i', (type, valueAt, digest) => {
  const values = Array.from({ length: 3000 }, (_, i) => valueAt(i));
  const state = bytesOfState(aggregatorOf('hyperloglog', type, values));
  expect(createHash('sha256').update(state).digest('hex').slice(0, 16)).toBe(digest);
});
