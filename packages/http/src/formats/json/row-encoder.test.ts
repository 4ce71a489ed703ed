/** Rows of every type, split over buffers of any size. */
import {
  SqlType,
  f64Vector,
  seededRandom,
  timeZone,
  type Batch,
  type StrVector,
} from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { RowEncoder } from './row-encoder.ts';

function strings(values: readonly (string | Uint8Array | null)[]): StrVector {
  const parts = values.map((v) => (v === null ? Buffer.alloc(0) : Buffer.from(v as string)));
  const offsets = new Uint32Array(values.length + 1);
  for (const [i, part] of parts.entries()) offsets[i + 1] = offsets[i]! + part.length;
  const nulls = new Uint8Array((values.length + 7) >> 3);
  for (const [i, v] of values.entries()) if (v === null) nulls[i >> 3]! |= 1 << (i & 7);
  return { kind: 'str', offsets, bytes: Buffer.concat(parts), nulls, nullCount: -1 };
}

const columns: ResultColumn[] = [
  { name: 'ts', type: SqlType.TIMESTAMP, bytes: 8 },
  { name: 'f', type: SqlType.FLOAT, bytes: 4 },
  { name: 'i', type: SqlType.INT, bytes: 4 },
  { name: 'bi', type: SqlType.BIGINT, bytes: 8 },
  { name: 'ub', type: SqlType.UBIGINT, bytes: 8 },
  { name: 'b', type: SqlType.BINARY, bytes: 20 },
];
const batch: Batch = {
  rows: 3,
  columns: [
    f64Vector(Float64Array.of(1_609_459_200_000, -1, Number.NaN)),
    f64Vector(Float64Array.of(0.1, Number.NaN, 1e38)),
    f64Vector(Float64Array.of(1, -2_147_483_647, Number.NaN)),
    {
      kind: 'i64',
      data: BigInt64Array.of(2n ** 63n - 1n, -(2n ** 63n), 5n),
      unsigned: false,
      nullCount: -1,
    },
    { kind: 'i64', data: BigInt64Array.of(-2n, -1n, 5n), unsigned: true, nullCount: -1 },
    strings(['a"\\\n\u0001', Uint8Array.of(0xff, 0x41), null]),
  ],
};

const expected = {
  local:
    '["2021-01-01 00:00:00.000",0.10000,1,9223372036854775807,18446744073709551614,"a\\"\\\\\\n\\u0001"],' +
    '["1969-12-31 23:59:59.999",null,-2147483647,null,null,"\ufffdA"],' +
    '[null,1.00000e+38,null,5,5,null]',
  epoch:
    '[1609459200000,0.10000,1,9223372036854775807,18446744073709551614,"a\\"\\\\\\n\\u0001"],' +
    '[-1,null,-2147483647,null,null,"\ufffdA"],[null,1.00000e+38,null,5,5,null]',
} as const;

test.each(['local', 'epoch'] as const)('all types, %s times', (form) => {
  const encoder = new RowEncoder(columns, 'ms', { form, zone: timeZone('UTC') });
  const out = new Uint8Array(4096);
  encoder.begin(batch);
  const end = encoder.encode(out, 0, batch.rows);
  expect(encoder.hasMore(batch.rows)).toBe(false);
  expect(Buffer.from(out.subarray(0, end)).toString()).toBe(expected[form]);
});

test('a full buffer ends a piece between two rows', () => {
  const encoder = new RowEncoder(columns, 'ms', { form: 'local', zone: timeZone('UTC') });
  encoder.begin(batch);
  let text = '';
  let pieces = 0;
  while (encoder.hasMore(batch.rows)) {
    const out = new Uint8Array(encoder.nextRowBytes());
    text += Buffer.from(out.subarray(0, encoder.encode(out, 0, batch.rows))).toString();
    pieces++;
  }
  expect(pieces).toBe(3);
  expect(text).toBe(expected.local);
});

test('repeated adjacent strings encode correctly wherever a buffer ends', () => {
  const random = seededRandom(5);
  const words = [null, '', 'a', 'b', 'ab"', 'ba"', 'ä'];
  const rows = 200;
  const column = (): (string | null)[] => {
    const values: (string | null)[] = [];
    for (let word = words[0]!; values.length < rows; values.push(word))
      if (random.next() < 0.2) word = words[Math.floor(random.next() * words.length)]!;
    return values;
  };
  const texts = [column(), column(), column(), column()];
  const numbers = Array.from({ length: rows }, (_, i) => i);
  const vectors = texts.map((values) => strings(values));
  const heads = ['a', 'b', 'i', 'c', 'd'].map((name) => ({
    name,
    type: name === 'i' ? SqlType.INT : SqlType.BINARY,
    bytes: 8,
  }));
  const encoder = new RowEncoder(heads, 'ms', { form: 'local', zone: timeZone('UTC') });
  const columnsOf = [
    ...vectors.slice(0, 2),
    f64Vector(Float64Array.from(numbers)),
    ...vectors.slice(2),
  ];
  encoder.begin({ rows, columns: columnsOf });
  let json = '';
  while (encoder.hasMore(rows)) {
    const out = new Uint8Array(encoder.nextRowBytes() + Math.floor(random.next() * 2000));
    json += Buffer.from(out.subarray(0, encoder.encode(out, 0, rows))).toString();
  }
  const [a, b, c, d] = texts as [string[], string[], string[], string[]];
  expect(JSON.parse(`[${json}]`)).toEqual(numbers.map((i) => [a[i], b[i], i, c[i], d[i]]));
});

test.each(['json2', 'csv'] as const)('adjacent integers of any length: %s', (syntax) => {
  const values = [
    0,
    -0,
    9,
    10,
    99,
    100,
    999,
    1000,
    -1,
    65_535,
    2 ** 32,
    2 ** 32 + 5,
    -(2 ** 31),
    2 ** 53 - 1,
    NaN,
  ];
  const rows = values.length;
  const heads = ['a', 'b', 'c'].map((name) => ({ name, type: SqlType.BIGINT, bytes: 8 }));
  const encoder = new RowEncoder(heads, 'ms', { form: 'local', zone: timeZone('UTC') }, syntax);
  const turned = [...values.slice(5), ...values.slice(0, 5)];
  const vectors = [values, turned, values.toReversed()];
  encoder.begin({ rows, columns: vectors.map((data) => f64Vector(Float64Array.from(data))) });
  const out = new Uint8Array(4096);
  const text = Buffer.from(out.subarray(0, encoder.encode(out, 0, rows))).toString();
  const printed = (value: number): string =>
    value === value ? String(value) : syntax === 'csv' ? '' : 'null';
  const lines = values.map((_, row) => vectors.map((data) => printed(data[row]!)).join(','));
  expect(text).toBe(
    syntax === 'csv' ? `${lines.join('\r\n')}\r\n` : lines.map((line) => `[${line}]`).join(','),
  );
});

/** Encodes a BOOL and a string in a syntax other than 2.1.2's JSON. */
function written(syntax: 'json3' | 'csv', form: 'local' | 'rfc3339', zone: string): string {
  const heads: ResultColumn[] = [
    { name: 'ts', type: SqlType.TIMESTAMP, bytes: 8 },
    { name: 'b', type: SqlType.BOOL, bytes: 1 },
    { name: 's', type: SqlType.BINARY, bytes: 20 },
  ];
  const encoder = new RowEncoder(heads, 'ms', { form, zone: timeZone(zone) }, syntax);
  const times = f64Vector(Float64Array.of(1_609_459_200_000, 0, Number.NaN, 1));
  const words = f64Vector(Float64Array.of(1, 0, Number.NaN, 1));
  const texts = strings(['a "b",\r\n', '', null, 'Aé']);
  encoder.begin({ rows: 4, columns: [times, words, texts] });
  const out = new Uint8Array(4096);
  return Buffer.from(out.subarray(0, encoder.encode(out, 0, 4))).toString();
}

test('CSV quotes only where needed and distinguishes an empty string from NULL', () =>
  expect(written('csv', 'local', 'UTC')).toBe(
    '2021-01-01 00:00:00.000,true,"a ""b"",\r\n"\r\n1970-01-01 00:00:00.000,false,""\r\n,,\r\n1970-01-01 00:00:00.001,true,Aé\r\n',
  ));

test('the TDengine 3 format has true and false for BOOL, and RFC 3339 timestamps', () => {
  expect(written('json3', 'rfc3339', 'UTC')).toMatch(
    /^\["2021-01-01T00:00:00\.000Z",true,"a .+\],\["1970-01-01T00:00:00\.000Z",false,""\],\[null,null,null\],/u,
  );
  expect(written('json3', 'rfc3339', 'Asia/Kolkata')).toMatch(
    /^\["2021-01-01T05:30:00\.000\+05:30"/u,
  );
});
