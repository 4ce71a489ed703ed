/** Round-trips every type through apache-arrow. */
import { SqlType, f64Vector, type Batch, type Vector } from '@tdnode/common';
import { tableFromIPC } from 'apache-arrow';
import { expect, test } from 'vitest';
import { ArrowRows } from './arrow-rows.ts';

const none = Number.NaN;
const text = (bytes: Uint8Array, ends: number[], nulls: number): Vector => ({
  kind: 'str',
  offsets: Uint32Array.of(0, ...ends),
  bytes,
  nulls: Uint8Array.of(nulls),
  nullCount: -1,
});

/** Name, type, three input values, and the values read back. */
const cases: readonly (readonly [string, SqlType, Vector, unknown[]])[] = [
  ['Bool', SqlType.BOOL, f64Vector(Float64Array.of(1, none, 0)), [true, null, false]],
  ['Int8', SqlType.TINYINT, f64Vector(Float64Array.of(-5, none, 5)), [-5, null, 5]],
  ['Uint8', SqlType.UTINYINT, f64Vector(Float64Array.of(200, none, 5)), [200, null, 5]],
  ['Int16', SqlType.SMALLINT, f64Vector(Float64Array.of(-300, none, 5)), [-300, null, 5]],
  ['Uint32', SqlType.UINT, f64Vector(Float64Array.of(4e9, none, 5)), [4e9, null, 5]],
  [
    'Int64',
    SqlType.BIGINT,
    f64Vector(Float64Array.of(-(2 ** 40), none, 5)),
    [-(2n ** 40n), null, 5n],
  ],
  [
    'Uint64',
    SqlType.UBIGINT,
    { kind: 'i64', data: BigInt64Array.of(-2n, -1n, 5n), unsigned: true, nullCount: -1 },
    [2n ** 64n - 2n, null, 5n],
  ],
  ['Float32', SqlType.FLOAT, f64Vector(Float64Array.of(1.5, none, 5)), [1.5, null, 5]],
  ['Float64', SqlType.DOUBLE, f64Vector(Float64Array.of(0.1, none, 5)), [0.1, null, 5]],
  [
    'Timestamp<MILLISECOND, UTC>',
    SqlType.TIMESTAMP,
    f64Vector(Float64Array.of(1.7e12, none, 5)),
    [1.7e12, null, 5],
  ],
  [
    'Binary',
    SqlType.VARBINARY,
    text(Uint8Array.of(0xff), [1, 1, 1], 2),
    [Uint8Array.of(0xff), null, Uint8Array.of()],
  ],
  ['Utf8', SqlType.NCHAR, text(Buffer.from('é'), [2, 2, 2], 2), ['é', null, '']],
  ['Utf8', SqlType.BINARY, text(Buffer.from('AéB'), [3, 4, 4], 4), ['Aé', 'B', null]],
];

test('round-trips every type, including NULL', () => {
  const columns = cases.map(([, type], i) => ({ name: `c${i}`, type, bytes: 8 }));
  const format = new ArrowRows({ kind: 'rows', columns, precision: 'ms', batches: [] });
  const batch: Batch = { rows: 3, columns: cases.map(([, , vector]) => vector) };
  const parts = [format.prefix];
  for (const rows of [3, 0, 3]) {
    format.begin({ ...batch, rows });
    expect(format.hasMore()).toBe(rows > 0);
    const out = new Uint8Array(format.nextRowBytes());
    expect(format.encode(out.subarray(1), 0)).toBe(0);
    parts.push(out.subarray(0, format.encode(out, 0)));
  }
  const table = tableFromIPC(Buffer.concat([...parts, format.suffix()]));
  expect(table.schema.fields.map(({ type }) => String(type))).toEqual(cases.map(([name]) => name));
  for (const [i, [name, , , values]] of cases.entries())
    expect([...table.getChildAt(i)!], name).toEqual([...values, ...values]);
});

test.each([
  ['an invalid byte', text(Uint8Array.of(0x41, 0xff, 0x42), [2, 3, 3], 4)],
  ['a character that is split between two values', text(Buffer.from('中'), [1, 3, 3], 4)],
])('refuses %s', (_, vector) => {
  const columns = [{ name: 's', type: SqlType.BINARY, bytes: 8 }];
  const format = new ArrowRows({ kind: 'rows', columns, precision: 'ms', batches: [] });
  expect(() => format.begin({ rows: 3, columns: [vector] })).toThrow('not UTF-8');
});
