/** The console's Parquet files, read by DuckDB. */
import { DuckDBInstance } from '@duckdb/node-api';
import { sql } from '@tdnode/testkit';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { startTaosd, type Taosd } from '../harness.ts';
import { CHROMIUM, ask, button, logIn, useBrowser } from './console-harness.ts';

const ROW_LIMIT = 4;
const MANY_ROWS = 70_000;

/** The type in TDnode, a literal, and the type and text of its value in DuckDB. */
const VALUES = [
  ['bool', 'true', 'BOOLEAN', 'true'],
  ['tinyint', '-127', 'TINYINT', '-127'],
  ['smallint', '-32767', 'SMALLINT', '-32767'],
  ['int', '-2147483647', 'INTEGER', '-2147483647'],
  ['bigint', '-9223372036854775807', 'BIGINT', '-9223372036854775807'],
  ['tinyint unsigned', '254', 'UTINYINT', '254'],
  ['smallint unsigned', '65534', 'USMALLINT', '65534'],
  ['int unsigned', '4294967294', 'UINTEGER', '4294967294'],
  ['bigint unsigned', '18446744073709551614', 'UBIGINT', '18446744073709551614'],
  ['float', '3.1415927', 'FLOAT', '3.1415927'],
  ['double', '0.30000000000000004', 'DOUBLE', '0.30000000000000004'],
  ['binary(9)', "'=1+1'", 'VARCHAR', '=1+1'],
  ['nchar(9)', "'北京 👍'", 'VARCHAR', '北京 👍'],
  ['nchar(9)', "''", 'VARCHAR', ''],
  ['varbinary(9)', String.raw`'\x00FF7F'`, 'BLOB', String.raw`\x00\xFF\x7F`],
] as const;

/** A time before 1970 and one after, in the unit of each precision. */
const TIMES = [
  ['ms', 'MILLIS', '-1234', '1700000000123'],
  ['us', 'MICROS', '-1234567', '1700000000123456'],
  ['ns', 'NANOS', '-1234567891', '1700000000123456789'],
] as const;

let taosd: Taosd;
const open = useBrowser(() => taosd);

beforeAll(async () => {
  if (CHROMIUM === undefined) return;
  taosd = await startTaosd({ restfulRowLimit: ROW_LIMIT });
  const columns = VALUES.map(([type], c) => `c${c} ${type}`);
  const literals = VALUES.map(([, literal]) => literal);
  await sql(taosd, 'create database d');
  await sql(taosd, `create table d.t (ts timestamp, ${columns.join()})`);
  await sql(taosd, `insert into d.t values (now - 1h, ${literals.join()})`);
  await sql(taosd, 'insert into d.t (ts) values (now - 4m) (now - 3m) (now - 2m) (now - 1m)');
  for (const [precision, , before, after] of TIMES) {
    await sql(taosd, `create database ${precision} precision '${precision}'`);
    await sql(taosd, `create table ${precision}.t (ts timestamp, moment timestamp)`);
    const values = [before, after, 'null', 'null', 'null'];
    const rows = values.map((value, i) => `(now - ${9 - i}m, ${value})`);
    await sql(taosd, `insert into ${precision}.t values ${rows.join(' ')}`);
  }
});
afterAll(() => taosd?.dispose());

async function visit(): Promise<Page> {
  const page = await open({ timezoneId: 'Europe/Berlin' }, '/#query');
  await logIn(page);
  return page;
}

/** Returns the path of the file. */
async function download(page: Page): Promise<string> {
  const downloading = page.waitForEvent('download');
  await button(page, 'Parquet').click();
  const file = await downloading;
  expect(file.suggestedFilename()).toBe('answer.parquet');
  return file.path();
}

async function exported(query: string): Promise<string> {
  const page = await visit();
  await ask(page, query);
  return download(page);
}

async function duckRows(query: string): Promise<unknown[][]> {
  const instance = await DuckDBInstance.create();
  const connection = await instance.connect();
  try {
    return (await connection.runAndReadAll(query)).getRowsJson();
  } finally {
    connection.closeSync();
    instance.closeSync();
  }
}

async function unitsIn(file: string): Promise<unknown[]> {
  const unit = String.raw`regexp_extract(logical_type, '(\w+)=\w+Seconds', 1)`;
  const rows = await duckRows(
    `select ${unit} from parquet_schema('${file}') where type is not null`,
  );
  return rows.flat();
}

/** Whether a script that the page has fetched names one of Parquet's encodings. */
async function hasLoadedWriter(page: Page): Promise<boolean> {
  const urls = await page.evaluate<string[]>(
    `performance.getEntriesByType('resource').map(({ name }) => name)`,
  );
  for (const url of urls.filter((one) => one.endsWith('.js'))) {
    const script = await page.request.get(url);
    if ((await script.text()).includes('DELTA_BINARY_PACKED')) return true;
  }
  return false;
}

describe.for([
  { source: 'a complete result', rows: ROW_LIMIT - 1 },
  { source: 'a truncated result', rows: ROW_LIMIT + 1 },
])('from $source', ({ rows }) => {
  test('every type keeps its values and NULL, and repeated names are numbered', async () => {
    const names = VALUES.map((_, c) => `c${c}`);
    const file = await exported(`select ${names.join()}, c0 from d.t limit ${rows}`);
    const described = await duckRows(`describe from read_parquet('${file}')`);
    expect(described.map(([name, type]) => [name, type])).toEqual([
      ...VALUES.map(([, , type], c) => [names[c], type]),
      ['c0_2', 'BOOLEAN'],
    ]);
    const texts = [...VALUES.map(([, , , text]) => text), 'true'];
    const nulls = Array.from({ length: rows - 1 }, () => texts.map(() => null));
    const read = await duckRows(`select columns(*)::varchar from read_parquet('${file}')`);
    expect(read).toEqual([texts, ...nulls]);
  });

  test.for(TIMES)('times keep the precision %s', async ([precision, unit, before, after]) => {
    const file = await exported(`select moment from ${precision}.t limit ${rows}`);
    expect(await unitsIn(file)).toEqual([unit]);
    const read = await duckRows(`select epoch_${precision}(moment) from read_parquet('${file}')`);
    expect(read.flat().slice(0, 3)).toEqual([before, after, null]);
  });
});

test.for(['where moment is null', 'where ts > now'])(
  'a time column without values keeps its precision: %s',
  async (where) => {
    expect(await unitsIn(await exported(`select moment from ns.t ${where}`))).toEqual(['NANOS']);
  },
);

test('computed numbers are not rounded as on the page', async () => {
  const file = await exported('select 1 / 3 as third, 1 / 1e12 as tiny');
  expect(await duckRows(`from read_parquet('${file}')`)).toEqual([[1 / 3, 1e-12]]);
});

test.for(['show databases', 'describe d.t'])(
  'the result of %s is exported too',
  async (statement) => {
    const rows = await duckRows(`from read_parquet('${await exported(statement)}')`);
    expect(rows.length).toBeGreaterThan(1);
  },
);

test('a truncated result is exported in full, by code that is fetched only then', async () => {
  await sql(taosd, 'create table d.many (ts timestamp, v int)');
  const first = Date.now() - MANY_ROWS;
  const values = Array.from({ length: MANY_ROWS }, (_, i) => `(${first + i},${i})`);
  for (let from = 0; from < MANY_ROWS; from += 2000)
    await sql(taosd, `insert into d.many values ${values.slice(from, from + 2000).join('')}`);
  const page = await visit();
  await ask(page, 'select * from d.many');
  await button(page, 'Parquet').waitFor();
  expect(await hasLoadedWriter(page)).toBe(false);
  const file = await download(page);
  expect(await hasLoadedWriter(page)).toBe(true);
  const totals = await duckRows(`select count(distinct ts), sum(v) from read_parquet('${file}')`);
  expect(totals).toEqual([[String(MANY_ROWS), String((MANY_ROWS * (MANY_ROWS - 1)) / 2)]]);
});

test('the rows of a subscription are exported as they are shown', async () => {
  await sql(taosd, 'create table d.live (ts timestamp, v int)');
  const page = await visit();
  await ask(page, 'subscribe select * from d.live');
  await page.getByRole('columnheader', { name: 'ts' }).waitFor();
  await sql(taosd, 'insert into d.live values (now, 4711)');
  await page.getByRole('gridcell', { name: '4711' }).waitFor();
  expect(await duckRows(`select v from read_parquet('${await download(page)}')`)).toEqual([[4711]]);
});

test('an export whose second run fails says why', async () => {
  await sql(taosd, 'create view d.brief as select * from d.t');
  const page = await visit();
  await ask(page, 'select * from d.brief');
  await button(page, 'Parquet').waitFor();
  await sql(taosd, 'drop view d.brief');
  await button(page, 'Parquet').click();
  await page.getByRole('alert').getByText('does not exist').waitFor();
});
