/** The catalog of dialect 3.3. The conformance corpus has the names of all its columns. */
import { ManualRest } from '@tdnode/testcluster';
import { until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const SYSTEM_DATABASES = ['information_schema', 'performance_schema'];

test("lists and system tables have TDengine 3's columns, with TDnode's values", async () => {
  const server = await ManualRest.open({ compatibleWith: 3.3 });
  onTestFinished(() => server.close());
  const ask = (sql: string, parameters = '') => server.sql(sql, `/rest/sql/p?${parameters}`);
  const rowsOf = async (sql: string) => (await ask(sql, 'row_with_meta=true')).data;
  await ask('create database p');
  await ask('create stable m (ts timestamp, v int) tags (g int)');
  await ask('insert into d1 using m tags (1) values (now, 1)');
  await ask("create database q duration 2d keep 30 cachemodel 'both'");
  await ask("create table n (ts timestamp, s varchar(3)) comment 'c' ttl 7");
  await ask('create stream s into `O 1` as select _wstart, max(v) as v from m interval(1m)');
  expect((await ask('show databases')).data.flat().slice(0, 2)).toEqual(SYSTEM_DATABASES);
  expect((await ask('show user databases')).data.flat().toSorted()).toEqual(['p', 'q']);
  expect(await rowsOf("show tables like 'd%'")).toEqual([{ table_name: 'd1' }]);
  expect(await rowsOf("show stables like 'm'")).toEqual([{ stable_name: 'm' }]);
  expect(await rowsOf('show mnodes')).toMatchObject([{ role: 'leader', status: 'ready' }]);
  expect(await rowsOf('show q.vgroups')).toEqual([]);
  expect(await rowsOf('show vgroups')).toMatchObject([{ db_name: 'p', v1_status: 'leader' }]);
  expect((await rowsOf('describe n'))[1]).toMatchObject({ field: 's', type: 'VARCHAR', level: '' });
  expect(
    await rowsOf("select * from information_schema.ins_databases where name = 'q'"),
  ).toMatchObject([
    { duration: '2d', keep: '30d,30d,30d', cachemodel: 'both', replica: 1, pages: null },
  ]);
  const tables =
    "select * from information_schema.ins_tables where table_name in ('n', 'd1') order by 1";
  expect(await rowsOf(tables)).toMatchObject([
    { stable_name: 'm', ttl: 0, table_comment: null },
    { stable_name: null, ttl: 7, table_comment: 'c' },
  ]);
  expect(await rowsOf('select * from information_schema.ins_streams')).toMatchObject([
    { stream_name: 's', target_db: 'p', target_table: 'O 1' },
  ]);
  expect((await ask('show absent.vgroups')).code).toBe(0x0388);
  expect((await server.sql('show tables')).code).toBe(0x2616);
  expect((await ask('show dnodes', 'response_format=2')).column_meta[1][0]).toBe('end_point');
  expect((await ask('show dnodes', 'dialect=3')).column_meta[1][0]).toBe('end_point');
});

test('the lists that only dialect 3.3 has', async () => {
  const server = await ManualRest.open({ compatibleWith: 3.3 });
  onTestFinished(() => server.close());
  const ask = (sql: string) => server.sql(sql, '/rest/sql/p');
  const valuesOf = async (sql: string) => (await ask(sql)).data.flat();
  await ask('create database p');
  expect(await valuesOf('show p.alive')).toEqual([1]);
  await ask('create stable m (ts timestamp, v int) tags (g float)');
  await ask('insert into d1 using m tags (1.5) values (now - 1s, 1) (now, 2)');
  await ask('flush database p');
  await ask('insert into d1 values (now + 1s, 3)');
  expect(await valuesOf('show alive')).toEqual([1]);
  expect((await ask('show absent.alive')).code).toBe(0x0388);
  expect(await valuesOf('show table distributed m')).toEqual([
    expect.stringMatching(/^Total_Size=\[0\.\d\d KiB\]$/u),
    'Block_Rows=[2]',
    'Inmem_Rows=[1]',
  ]);
  expect((await ask('show table distributed d1')).desc).toContain('not known for table d1');
  const usage = "select data1 > 0, s3 from information_schema.ins_disk_usage where db_name = 'p'";
  await until(async () => {
    await server.advance(1000);
    return (await valuesOf(usage))[0] === true;
  });
  expect(await valuesOf('show system databases')).toEqual(SYSTEM_DATABASES);
  expect(await valuesOf("show variables like 'KEEPcol%'")).toContain('keepColumnName');
  expect((await ask("show local variables like 'keepcol%'")).rows).toBe(1);
  expect(await valuesOf('show apps')).toContain('127.0.0.1');
  expect(await valuesOf('show vnodes')).toContain('leader');
  expect(await valuesOf('show tags from d1')).toContain('1.50000');
  for (const list of ['functions', 'transactions', 'qnodes'])
    expect((await ask(`show ${list}`)).rows).toBe(0);
});
