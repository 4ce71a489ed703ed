import { SqlType, f64Vector, storedNanoseconds, type StrVector, type Vector } from '@tdnode/common';
import { expect, test } from 'vitest';
import { readRawBlock } from './raw-block-reader.ts';
import { rawBlockOf } from './raw-block.ts';
import type { RowRange } from './raw-column.ts';

/** The NULL flags and the data of one column, after a trip through a block. */
function roundTrip(
  type: SqlType,
  vector: Vector,
  range: RowRange,
): { nulls: number[]; data: Buffer } {
  const block = rawBlockOf(
    { rows: range.to, columns: [vector] },
    [{ name: 'c', type, bytes: 8 }],
    range,
  );
  const { nulls, data } = readRawBlock(block)[0]!;
  return { nulls: [...nulls!], data: Buffer.from(data) };
}

function oneText(bytes: Uint8Array): StrVector {
  return {
    kind: 'str',
    offsets: Uint32Array.of(0, bytes.length),
    bytes,
    nulls: undefined,
    nullCount: 0,
  };
}

test('a range of rows has its own bitmap, and the same bytes from doubles as from 64-bit integers', () => {
  const values = [7, 7, 7, -1, null, 2 ** 53 - 1, -(2 ** 32), 0, 2 ** 31, 1, 2, null];
  const doubles = f64Vector(Float64Array.from(values, (value) => value ?? NaN));
  const data = BigInt64Array.from(values, (value) => BigInt(value ?? -(2 ** 63)));
  const expected = {
    nulls: values.slice(3).map((value) => (value === null ? 1 : 0)),
    data: Buffer.from(BigInt64Array.from(values.slice(3), (value) => BigInt(value ?? 0)).buffer),
  };
  const range = { from: 3, to: values.length };
  expect(roundTrip(SqlType.BIGINT, doubles, range)).toEqual(expected);
  expect(
    roundTrip(SqlType.BIGINT, { kind: 'i64', data, unsigned: false, nullCount: 2 }, range),
  ).toEqual(expected);
});

test('a stored nanosecond timestamp is written as ticks', () => {
  const ticks = 1_700_000_000_000_000_001n;
  const vector = f64Vector(Float64Array.of(storedNanoseconds(ticks)));
  expect(roundTrip(SqlType.TIMESTAMP, vector, { from: 0, to: 1 }).data.readBigInt64LE()).toBe(
    ticks,
  );
});

test.each([
  ['61c3a9e6b0b4f09f9880', 'aé水😀'],
  ['8061', '\uFFFDa'],
  ['e6b061', '\uFFFDa'],
  ['f7bfbfbfff', '\uFFFD\uFFFD'],
])('the NCHAR with the bytes %s reads as %s', (hex, text) => {
  const { data } = roundTrip(SqlType.NCHAR, oneText(Buffer.from(hex, 'hex')), { from: 0, to: 1 });
  expect(data.toString()).toBe(text);
});

test('a value that does not fit its 16-bit length is refused', () => {
  const vector = oneText(Buffer.alloc(16_384, 'a'));
  expect(() => roundTrip(SqlType.NCHAR, vector, { from: 0, to: 1 })).toThrow('value too long');
});
