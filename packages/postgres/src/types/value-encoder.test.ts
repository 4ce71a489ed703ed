import {
  SqlType,
  f64Vector,
  seededRandom,
  shortestFloat,
  timeZone,
  type Vector,
} from '@tdnode/common';
import { expect, test } from 'vitest';
import type { ShapeColumn } from '../statements/statement.ts';
import { NULL_VALUE, ValueEncoder, announcedType, type Format } from './value-encoder.ts';

const numbers = (values: number[]): Vector => f64Vector(Float64Array.from(values));
const wide = (values: bigint[], unsigned = false): Vector => ({
  kind: 'i64',
  data: BigInt64Array.from(values),
  unsigned,
  nullCount: -1,
});

/** Each character is one byte. */
function strings(...values: string[]): Vector {
  const offsets = Uint32Array.from(
    { length: values.length + 1 },
    (_, i) => values.slice(0, i).join('').length,
  );
  return {
    kind: 'str',
    offsets,
    bytes: Buffer.from(values.join(''), 'latin1'),
    nulls: undefined,
    nullCount: 0,
  };
}

/** Binary values are given in hex. */
function encoded(
  type: SqlType,
  vector: Vector,
  format: Format = 'text',
  more: Partial<ShapeColumn> = {},
): (string | null)[] {
  const encoder = new ValueEncoder(
    { name: 'c', type, bytes: 8, ...more },
    'ms',
    timeZone('America/St_Johns'),
    format,
  );
  const rows = vector.kind === 'str' ? vector.offsets.length - 1 : vector.data.length;
  const out = Buffer.alloc(encoder.bind(vector, rows));
  let at = 0;
  return Array.from({ length: rows }, (_, row) => {
    const end = encoder.put(out, at, row);
    if (end === NULL_VALUE) return null;
    const bytes = out.subarray(at, end);
    at = end;
    return format === 'text'
      ? new TextDecoder('utf-8', { fatal: true }).decode(bytes)
      : bytes.toString('hex');
  });
}

test('floats have the shortest text that reads back', () => {
  const random = seededRandom(1);
  const values = Array.from({ length: 50_000 }, (_, i) =>
    Number((10 ** (random.next() * 18.9 - 4)).toPrecision(1 + (i % 20))),
  );
  for (let e = -3; e < 15; e++) values.push(10 ** e * (1 - 2 ** -53), 10 ** e * (1 + 2 ** -52));
  for (let e = -13; e < 50; e++) values.push(2 ** e, 2 ** e * (1 - 2 ** -53));
  expect(encoded(SqlType.DOUBLE, numbers(values))).toEqual(values.map(String));
  const singles = values.map(Math.fround).filter((value) => value < 1e6);
  const texts = encoded(SqlType.FLOAT, numbers(singles));
  expect(texts.map((text) => Math.fround(Number(text)))).toEqual(singles);
  expect(texts.filter((text, i) => text!.length > shortestFloat(singles[i]!).length)).toEqual([]);
  expect(encoded(SqlType.DOUBLE, numbers([-0, 1e15, 1.5e-5, -Infinity, NaN]))).toEqual([
    '-0',
    '1e+15',
    '1.5e-05',
    '-Infinity',
    null,
  ]);
});

test('integers are exact, or refused', () => {
  const values = [0n, -1n, 2n ** 31n, -(2n ** 31n), -(2n ** 32n), 10n ** 18n];
  expect(encoded(SqlType.BIGINT, wide([...values, -(2n ** 63n)]))).toEqual([
    ...values.map(String),
    null,
  ]);
  expect(encoded(SqlType.BIGINT, numbers(values.map(Number)))).toEqual(values.map(String));
  expect(encoded(SqlType.UBIGINT, wide([-2n, -1n], true))).toEqual(['18446744073709551614', null]);
  expect(encoded(SqlType.UBIGINT, numbers([20_000]), 'binary')).toEqual(['00010001000000000002']);
  expect(() => encoded(SqlType.SMALLINT, numbers([32_768]), 'binary')).toThrow(
    '32768 in column "c" is out of range',
  );
});

test('times are rounded down to microseconds', () => {
  const times = wide([-1n, 946_684_800_000_010_999n]);
  expect(encoded(SqlType.TIMESTAMP, times, 'text', { precision: 'ns' })).toEqual([
    '1969-12-31 20:29:59.999999-03:30',
    '1999-12-31 20:30:00.00001-03:30',
  ]);
  expect(encoded(SqlType.TIMESTAMP, times, 'binary', { precision: 'ns' })[1]).toBe(
    '000000000000000a',
  );
  expect(encoded(SqlType.TIMESTAMP, numbers([Date.parse('0001-01-01')]))).toEqual([
    '0001-12-31 20:29:08-03:30:52 BC',
  ]);
});

test('text is always UTF-8 without NUL', () => {
  expect(encoded(SqlType.BINARY, strings('a\0', '\xff\xff'))).toEqual(['a\ufffd', '\ufffd\ufffd']);
  expect(encoded(SqlType.BINARY, strings('\xc3', '\xa9'))).toEqual(['\ufffd', '\ufffd']);
  expect(encoded(SqlType.VARBINARY, strings('\0\xff', ''))).toEqual(['\\x00ff', '\\x']);
});

test('array text is announced and sent as an array', () => {
  expect(announcedType({ name: 'c', type: SqlType.BINARY, bytes: 9, isArray: true }).oid).toBe(
    1009,
  );
  expect(encoded(SqlType.BINARY, strings('{}', '{7,NULL}'), 'binary', { isArray: true })).toEqual([
    '000000000000000000000019',
    '00000001000000010000001900000002000000010000000137ffffffff',
  ]);
  expect(encoded(SqlType.BINARY, strings('{"a,"}'), 'binary', { isArray: true })).toEqual([
    '000000010000000000000019000000010000000100000002612c',
  ]);
});
