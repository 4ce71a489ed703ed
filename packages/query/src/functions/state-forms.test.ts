/** The forms of partial states on which the dnodes of two releases must agree. */
import { createHash } from 'node:crypto';
import { SqlType, vectorValue, type TagValue } from '@tdnode/common';
import { expect, test } from 'vitest';
import { makeVector } from '../../test/array-scan.ts';
import type { Aggregator } from './aggregator.ts';
import { findFunction } from './table.ts';

const { BIGINT, BINARY, DOUBLE } = SqlType;

function aggregatorOf(name: string, type: SqlType, values: readonly TagValue[]): Aggregator {
  const flags = { isWhole: false, tracksRow: false, carries: false };
  const call = { name, type, input: 0, parameters: [], ticksPerSecond: 1000, ...flags };
  const aggregator = findFunction(name)!.create(call);
  const range = { ts: Float64Array.from(values.keys()), from: 0, to: values.length };
  aggregator.grow(1);
  aggregator.add(0, makeVector(type, values), range, 0);
  return aggregator;
}

function bytesOfState(aggregator: Aggregator): Uint8Array {
  return vectorValue(aggregator.partial(1)[0]!, 0) as Uint8Array;
}

test('the JSON of mode has infinities', () => {
  const state = bytesOfState(aggregatorOf('mode', DOUBLE, [Infinity, Infinity]));
  expect(JSON.parse(Buffer.from(state).toString())).toEqual([[Infinity, 2]]);
});

test.each<[SqlType, (i: number) => TagValue, string]>([
  [BINARY, (i) => Buffer.from(`v${i}`), 'f3602e94d588e339'],
  [DOUBLE, (i) => i / 4 - 9, 'ca8ca3b303954b19'],
  [BIGINT, (i) => BigInt(i) ** 5n, 'd3c278da31fb2f97'],
])('hyperloglog sets the same registers in every release, for type %i', (type, valueAt, digest) => {
  const values = Array.from({ length: 3000 }, (_, i) => valueAt(i));
  const state = bytesOfState(aggregatorOf('hyperloglog', type, values));
  expect(createHash('sha256').update(state).digest('hex').slice(0, 16)).toBe(digest);
});
