/** `insert … select` converts a value as `insert … values` converts its literal. */
import { errorMessageOf } from '@tdnode/common';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { afterAll, expect, test } from 'vitest';

const NOW = Date.UTC(2024, 0, 1);
const TARGETS = ['bool', 'tinyint', 'int unsigned', 'bigint', 'float', 'double', 'varchar(24)'];

const { server } = await openWithTables(new ManualClock(NOW), 'update 1');
afterAll(() => server.close());
await server.sql('alter user root dialect 3');
for (const [i, type] of TARGETS.entries())
  await server.sql(`create table t${i} (ts timestamp, v ${type})`);

/** The value that an insert has stored at `NOW`, or 'refused'. */
async function outcome(table: string, source: string): Promise<unknown> {
  await server.sql(`delete from ${table}`);
  const isStored = await server.sql(`insert into ${table} ${source}`).then(
    () => true,
    () => false,
  );
  const rows = await server.sql(`select v from ${table}`);
  expect(rows).toHaveLength(Number(isStored));
  return isStored ? rows[0]![0] : 'refused';
}

let sources = 0;

test.each([
  ['int', '300'],
  ['int', '-1'],
  ['int', 'null'],
  ['bigint', '9007199254740993'],
  ['bigint unsigned', '18446744073709551614'],
  ['float', '0.5'],
  ['double', '2.5'],
  ['double', '-0.25'],
  ['varchar(8)', "'12'"],
  ['nchar(8)', "'twelve'"],
])('the %s %s', async (type, literal) => {
  const source = `s${sources++}`;
  await server.sql(`create table ${source} (ts timestamp, v ${type})`);
  await server.sql(`insert into ${source} values (${NOW}, ${literal})`);
  for (const [i, target] of TARGETS.entries()) {
    const expected = await outcome(`t${i}`, `values (${NOW}, ${literal})`);
    expect(await outcome(`t${i}`, `select * from ${source}`), target).toEqual(expected);
  }
});

test('a BOOL becomes a number, or a word in a text', async () => {
  await server.sql(`insert into t0 values (${NOW}, true)`);
  expect(await outcome('t1', 'select * from t0')).toBe(1);
  expect(await outcome('t6', 'select * from t0')).toBe('true');
});

test('a FLOAT becomes its shortest text', async () => {
  await server.sql(`insert into t4 values (${NOW}, 0.1)`);
  expect(await outcome('t6', 'select * from t4')).toBe('0.1');
});

test('a timestamp is never rounded onto another row, or wrapped around', async () => {
  for (const precision of ['us', 'ns']) {
    await server.sql(`create database ${precision}_db precision '${precision}' update 1`);
    await server.sql(`create table ${precision}_db.t (ts timestamp, v timestamp)`);
  }
  await server.sql('create table times (ts timestamp, v timestamp)');
  const refusal = (text: string) => server.sql(text).then(() => 'accepted', errorMessageOf);
  await server.sql(`insert into times values (${NOW}, '2300-01-01 00:00:00')`);
  await server.sql(`insert into us_db.t values (${NOW}001, null)`);
  expect(await refusal('insert into times select * from us_db.t')).toContain('is finer than');
  expect(await server.sql('select count(v) from times')).toEqual([[1]]);
  expect(await refusal('insert into ns_db.t select * from times')).toContain(
    'not 10413792000000000000',
  );
  await server.sql('insert into ns_db.t select * from us_db.t');
  expect(await server.sql(`select count(*) from ns_db.t where ts = ${NOW}001000`)).toEqual([[1]]);
});
