/** DuckDB writes the files, and states their values. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import { afterAll, expect, test } from 'vitest';
import { importCsv } from '../../load/import-csv.ts';
import { load, setUp } from '../../testing/fake-import.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'parquet-'));
const instance = await DuckDBInstance.create(':memory:', {
  threads: '1',
  autoinstall_known_extensions: 'false',
});
const duckdb = await instance.connect();
afterAll(() => {
  duckdb.closeSync();
  instance.closeSync();
  rmSync(folder, { recursive: true });
});

async function parquetOf(select: string, options = 'compression snappy'): Promise<Buffer> {
  const file = path.join(folder, 'rows.parquet');
  await duckdb.run(`copy (${select}) to '${file}' (${options})`);
  return readFileSync(file);
}

const TS = "timestamptz '1970-01-01 00:00:01+00' as ts";
const MANY = `select make_timestamp_ns(1700000000000000001 + i * 999999937) as ts, hash(i) >> 1 as u,
  if(i % 7 = 0, null, i - 9007199254743000) as n, (i / 8 - 99)::decimal(20, 3) as d,
  if(i % 5 = 0, null, {s: nullif('é' || i % 3, 'é1')}) as g from range(4500) t(i)`;

test.each([
  ...['uncompressed', 'snappy', 'gzip', 'zstd', 'brotli', 'lz4'].map(
    (codec) => `compression ${codec}`,
  ),
  'parquet_version v2',
])('row groups with %s', async (option) => {
  const expected = await duckdb.runAndReadAll(
    `select concat('(', epoch_ns(ts), ',', u, ',', coalesce(n::text, 'NULL'), ',', rtrim(rtrim(d::text, '0'), '.'), ',', coalesce('''' || g.s || '''', 'NULL'), ')') from (${MANY})`,
  );
  const { rows } = await load(await parquetOf(MANY, `${option}, row_group_size 2048`), {
    schema: 'ts timestamp,u bigint,n bigint,d double,g_s binary 8',
    precision: 'ns',
  });
  expect(rows).toBe((expected.getRows() as string[][]).join(''));
});

test.each([
  ['true', 'bool', 'true'],
  ['(-128)::tinyint', 'bigint', '-128'],
  ['4294967295::uinteger', 'bigint', '4294967295'],
  ['18446744073709551614::ubigint', 'bigint unsigned', '18446744073709551614'],
  ['null::int', 'bigint', 'NULL'],
  ['21.1::float', 'float', '21.1'],
  ['2::double', 'double', '2'],
  ["'-0.0'::double", 'double', '-0.0'],
  ["'-inf'::float", 'float', "'-Infinity'"],
  ["'nan'::double", 'double', 'NULL'],
  ['-0.07::decimal(4, 2)', 'double', '-0.07'],
  ['1.234::decimal(38, 20)', 'double', '1.234'],
  ['1234567890123456.78::decimal(18, 2)', 'binary(32)', "'1234567890123456.78'"],
  ["'1.10'", 'binary(16)', "'1.10'"],
  ["' null\ufffd'", 'binary(16)', "' null\ufffd'"],
  ["'a'::enum('a')", 'binary(16)', "'a'"],
  [`'{"a": 1.0}'::json`, 'binary(16)', `'{"a": 1.0}'`],
  ["'\\xFF\\x00'::blob", 'varbinary(6)', String.raw`'\\xFF00'`],
  [
    "uuid '00112233-4455-6677-8899-aabbccddeeff'",
    'binary(64)',
    "'00112233-4455-6677-8899-aabbccddeeff'",
  ],
  ["time '08:30:00.00025'", 'binary(16)', "'08:30:00.000250'"],
  ["date '1970-01-02'", 'timestamp', '82800000000000'],
  ["timestamp_ns '1970-01-01 00:59:59.999999999'", 'timestamp', '-1'],
  ["timestamptz '1969-12-31 23:59:59.999999+00'", 'timestamp', '-1000'],
])('%s becomes a %s', async (value, type, literal) => {
  const file = await parquetOf(`select ${TS}, ${value} as v`);
  const { statements, rows } = await load(file, {
    schema: null,
    precision: 'ns',
    zone: 'Europe/Berlin',
  });
  expect(statements[0]).toContain(`(ts timestamp, v ${type})`);
  expect(rows).toBe(`(1000000000,${literal})`);
});

test.each(['[1]', 'map {1: 2}', '{a: 1, b: [2]}', 'interval 1 day'])(
  '%s is refused unless it is ignored',
  async (value) => {
    const file = await parquetOf(`select ${TS}, ${value} as x, 1 as v`);
    await expect(load(file)).rejects.toThrow("ignore='x'");
    expect((await load(file, { options: { ignore: 'x' } })).rows).toBe('(1000,1)');
  },
);

test('an empty file has no rows, and an infinite time refuses its row', async () => {
  expect(await load(await parquetOf(`select ${TS} limit 0`))).toMatchObject({ read: 0 });
  expect(await load(await parquetOf("select timestamp 'infinity' as ts, 1 as v"))).toMatchObject({
    refused: 1,
  });
});

test('a file that is cut off, or expands too far, is refused', async () => {
  const file = await parquetOf(
    `select ${TS}, repeat('x', 1000000) || i as s from range(34) t(i)`,
    'compression zstd',
  );
  await expect(load(file)).rejects.toThrow('max_expansion');
  await expect(load(file.subarray(0, -1))).rejects.toThrow('cut off or damaged');
});

test("the caller's decompressors replace the library's", async () => {
  const { job } = setUp(await parquetOf(`select ${TS}`, 'compression brotli'));
  const refuse = (): never => {
    throw new Error('the page is refused');
  };
  await expect(importCsv({ ...job, pageCodecs: { BROTLI: refuse } })).rejects.toThrow(
    'damaged: the page is refused',
  );
});
