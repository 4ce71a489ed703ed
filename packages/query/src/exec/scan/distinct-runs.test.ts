import { SqlType, vectorValue, type TagValue } from '@tdnode/common';
import { expect, test } from 'vitest';
import { makeVector } from '../../../test/array-scan.ts';
import { text } from '../../../test/world.ts';
import { DistinctRuns } from './distinct-runs.ts';

const SIZE = 600;

function dictionaryOf(valueAt: (code: number) => TagValue): ReturnType<typeof makeVector> {
  return makeVector(
    SqlType.BINARY,
    Array.from({ length: SIZE }, (_, code) => valueAt(code)),
  );
}

test('rows keep their values in a dictionary of the runs', () => {
  const runs = [text('a'), text(''), null, text('ab'), text('a'), text('b')];
  const values = dictionaryOf((code) => runs[Math.floor(code / 100)] ?? null);
  const codes = new Int32Array(900).map((_, row) => (row * 7) % SIZE);
  const column = DistinctRuns.of(values, SIZE)!.column(codes, codes.length);
  expect(column.size).toBe(runs.length);
  expect(Array.from(column.codes, (code) => vectorValue(column.values, code))).toEqual(
    Array.from(codes, (code) => vectorValue(values, code)),
  );
});

test('short runs are left alone', () => {
  const values = dictionaryOf((code) => text(String(code >> 1)));
  expect(DistinctRuns.of(values, SIZE)).toBeUndefined();
});
