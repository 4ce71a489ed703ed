/** What applications for TDengine 3 see, with and without `compatibleWith 3`. */
import { parseConfig } from '@tdnode/common';
import { ManualRest } from '@tdnode/testcluster';
import { expect, onTestFinished, test } from 'vitest';

const ROWS = 12_000;
const DRIVER = 'req_id=1';

async function start(lines: string) {
  const settings = Object.fromEntries(
    lines
      .split('\n')
      .filter(Boolean)
      .map((line) => line.split(' ')),
  );
  // An empty list leaves out the test cluster's own line.
  const server = await ManualRest.open({ restfulRowLimit: [], ...settings });
  onTestFinished(() => server.close());
  const ask = (sql: string, parameters = '') => server.sql(sql, `/rest/sql?${parameters}`);
  const rows = Array.from({ length: ROWS }, (_, i) => `(now + ${i}a, 'x', null)`).join('');
  await ask('create database d');
  await ask(
    "create table d.t (ts timestamp, `a BINARY(1)` varchar(8), b varbinary(4)) comment 'BINARY'",
  );
  await ask(`insert into d.t values ${rows}`);
  return ask;
}

test('the switch selects dialect, format and type names, and lifts the row limit', async () => {
  const ask = await start('compatibleWith 3');
  expect(await ask('select count(*) from d.t where ts < 5')).toMatchObject({
    column_meta: [['count(*)', 'BIGINT', 8]],
    data: [[0]],
  });
  expect((await ask('describe d.t')).data.map((row) => row[1])).toEqual([
    'TIMESTAMP',
    'VARCHAR',
    'VARBINARY',
  ]);
  expect((await ask('describe d.t', 'dialect=2')).data[1][1]).toBe('BINARY');
  expect((await ask('show create table d.t')).data[0][1]).toBe(
    "create table t (ts TIMESTAMP,`a BINARY(1)` VARCHAR(8),b VARBINARY(4)) COMMENT 'BINARY'",
  );
  expect((await ask('select * from d.t')).data).toHaveLength(ROWS);
});

test('it changes only defaults', () => {
  const host = { fqdn: 'localhost', timezone: 'UTC', locale: 'C' };
  const configOf = (lines: string) => parseConfig(lines, 'taos.cfg', host).config;
  expect(configOf('sqlDialect 2\ncompatibleWith 3\nrestfulDialect auto')).toMatchObject({
    sqlDialect: 2,
    restfulDialect: 'auto',
  });
  expect(configOf('restfulDriverRowLimit 0\nrestfulRowLimit 5').restfulDriverRowLimit).toBe(0);
});

test('without it, every client gets all rows, and types keep their names', async () => {
  const ask = await start('sqlDialect 3\nrestfulDialect 3');
  expect((await ask('describe d.t', DRIVER)).data[1][1]).toBe('BINARY');
  expect((await ask('select * from d.t')).data).toHaveLength(ROWS);
  expect((await ask('select * from d.t', DRIVER)).data).toHaveLength(ROWS);
});

test('a configured row limit is an error for a driver', async () => {
  const ask = await start('restfulRowLimit 10240');
  expect((await ask('select * from d.t limit 10240', DRIVER)).data).toHaveLength(10_240);
  expect(await ask('select * from d.t', DRIVER)).toMatchObject({
    code: 512,
    desc: expect.stringContaining('more than 10240 rows'),
  });
  await expect(ask(`select ts, '${'x'.repeat(400)}' from d.t`, DRIVER)).rejects.toThrow(
    /terminated|aborted|closed/,
  );
});
