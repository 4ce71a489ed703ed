import { postgresTypes, seededRandom, type PostgresTypeName } from '@tdnode/common';
import type { Parameter } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { PostgresError } from '../wire/errors.ts';
import { decodeParameter } from './parameters.ts';

/** A type, its input (binary after `0x`), and the value or the SQLSTATE. */
const CASES: readonly (readonly [string, string, string])[] = [
  ['bool', ' YES', 'bool t'],
  ['bool', 'o', '22P02'],
  ['int2', '+007', 'integer 7'],
  ['int2', '32768', '22003'],
  ['int4', '1 or 1=1', '22P02'],
  ['int4', '0x0001', '22P03'],
  ['int8', '0x8000000000000001', 'integer -9223372036854775807'],
  ['float4', '0.1', 'float 0.10000000149011612'],
  ['float4', '16777217.0000000001', 'float 16777218'],
  ['float4', '-16777217', 'float -16777216'],
  ['float4', '1e39', '22003'],
  ['float8', '1e-400', '22003'],
  ['float8', '-inf', 'float -Infinity'],
  ['float8', '0x8000000000000000', 'float -0'],
  ['numeric', '18446744073709551614.00', 'integer 18446744073709551614'],
  ['numeric', '2.0', 'float 2.0'],
  ['numeric', '1.5.0', '22P02'],
  ['numeric', '0x0002000040000001000c1388', 'float -12.5'],
  ['numeric', '0x00010001000000000002', 'integer 20000'],
  ['numeric', '0x00000000c0000000', 'float NaN'],
  ['numeric', '0x00010000000000002710', '22P03'],
  ['text', '0xff', '22021'],
  ['text', 'a\0', '22021'],
  ['bytea', 'a\\\\\\377', 'bytes \\x615cff'],
  ['bytea', '\\x0', '22P02'],
  ['jsonb', '0x017b7d', 'text {}'],
  ['uuid', `0x${'ab'.repeat(16)}`, 'text abababab-abab-abab-abab-abababababab'],
  ['date', '2024-02-29 +08', 'timestamp 2024-02-29 00:00:00'],
  ['date', '2023-02-29', '22P02'],
  ['date', '0xffffffff', 'timestamp 1999-12-31 00:00:00'],
  ['timestamp', '2024-01-01T10:00+08', 'timestamp 2024-01-01 10:00:00'],
  ['timestamptz', '2024-01-01 10:00:00.5-03:30', 'timestamp 2024-01-01 13:30:00.5+00'],
  ['timestamptz', '0xffffffffffffffff', 'timestamp 1999-12-31 23:59:59.999999+00'],
  ['timestamptz', '0x7fffffffffffffff', '22008'],
  ['interval', '0x00000000000f4241ffffffff00000000', 'interval -1 days 1 seconds 1 microseconds'],
  ['_text', ' { a b ,"NULL",null,"\\"}",""}', 'text a b|text NULL|null|text "}|text '],
  ['_text', '{a,}', '22P02'],
  ['_text', '{"a}', '22P02'],
  ['_int4', '{{1}}', '0A000'],
  ['_int4', '0x00000001000000010000001700000002000000010000000400000007ffffffff', 'integer 7|null'],
  ['_int4', '0x0000000100000000000000177fffffff00000001', '54000'],
  ['_int4', '0x000000000000000000000019', '22P03'],
];

function printed(value: Parameter): string {
  if (value.type === 'array') return value.items.map(printed).join('|');
  return value.type === 'null' ? 'null' : `${value.type} ${value.text}`;
}

function decoded(type: string, input: string, change = (bytes: Buffer): Buffer => bytes): string {
  const { oid, arrayOid } = postgresTypes[type.replace('_', '') as PostgresTypeName];
  const isBinary = input.startsWith('0x');
  const bytes = change(isBinary ? Buffer.from(input.slice(2), 'hex') : Buffer.from(input));
  try {
    return printed(
      decodeParameter(type[0] === '_' ? arrayOid : oid, isBinary ? 'binary' : 'text', bytes),
    );
  } catch (error) {
    if (error instanceof PostgresError) return error.sqlState;
    throw error;
  }
}

test.each(CASES)('%s %j', (type, input, expected) => {
  expect(decoded(type, input)).toBe(expected);
});

test('damaged and pumped values are decoded or refused', () => {
  const random = seededRandom(1);
  const below = (n: number): number => Math.floor(random.next() * n);
  const damaged = (bytes: Buffer): Buffer => {
    const at = below(bytes.length);
    const patch =
      below(100) === 0
        ? Buffer.alloc(200_000, bytes.subarray(at, at + 1 + below(2)))
        : Buffer.alloc(below(3), below(256));
    return Buffer.concat([bytes.subarray(0, at), patch, bytes.subarray(at + 1)]);
  };
  for (const [type, input] of CASES)
    for (let round = 0; round < 100; round++)
      expect(() => decoded(type, input, damaged)).not.toThrow();
});
