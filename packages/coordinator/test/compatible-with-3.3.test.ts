/** What `compatibleWith 3.3` changes outside of selects, beside what `compatibleWith 3` keeps. */
import { ManualRest } from '@tdnode/testcluster';
import { until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

async function start(compatibleWith: number) {
  const server = await ManualRest.open({ compatibleWith, timezone: 'Asia/Shanghai' });
  onTestFinished(() => server.close());
  const ask = (sql: string, parameters = '') => server.sql(sql, `/rest/sql/p?${parameters}`);
  await ask('create database p keep 36500');
  await ask('create stable m (ts timestamp, v bigint, s varchar(4)) tags (g int, h varchar(3))');
  await ask("insert into d1 using m tags (0, 'a') values ('2024-03-04 08:00:00', 1, 'a')");
  return { server, ask };
}

async function post({ url }: ManualRest, body: string, path: string): Promise<void> {
  const headers = { authorization: `Basic ${btoa('root:taosdata')}` };
  expect((await fetch(url + path, { method: 'POST', headers, body })).status).toBe(204);
}

const ERRORS: readonly (readonly [sql: string, code2: number, code3: number])[] = [
  ['insert into absent values (now, 1)', 866, 0x2603],
  ['select * from absent', 866, 0x2603],
  ['select * from absent.t', 866, 0x0388],
  ['use absent', 899, 0x0388],
  ['insert into absent.t values (now, 1)', 896, 0x0388],
  ['select absent from m', 512, 0x2602],
  ['insert into d1 (ts, absent) values (now, 1)', 512, 0x2602],
  ['select v from m a, m b where a.ts = b.ts', 512, 0x2604],
  ['alter stable m add column v int', 512, 0x036b],
  ['alter stable m add tag g int', 512, 0x0369],
  ['create table x (ts timestamp, w int, w int)', 512, 0x263c],
  ["create table d1 using m tags (1, 'a')", 864, 0x0603],
  ['create stable m (ts timestamp, v int) tags (g int)', 864, 0x0360],
  ["insert into d1 values (now, 1, 'too long')", 534, 0x2653],
  ["create table d2 using m tags (1, 'too long')", 512, 0x2653],
  ['insert into d1 values (now, 1)', 534, 0x263f],
  ["insert into d1 values (now, 'x', 'a')", 534, 534],
  ['selec 1', 534, 0x2600],
  ['select * from', 534, 0x2601],
  ['create database p', 897, 897],
];

test("errors have TDengine 3's codes, but only in its format and with 3.3", async () => {
  const [recorded, released] = [await start(3.3), await start(3)];
  for (const [sql, code2, code3] of ERRORS) {
    const responses = [
      await recorded.ask(sql),
      await recorded.ask(sql, 'response_format=2'),
      await released.ask(sql),
    ];
    expect([sql, ...responses.map(({ code }) => code)]).toEqual([sql, code3, code2, code2]);
  }
});

test('tz only prints times, and conn_tz also reads them', async () => {
  const { ask } = await start(3.3);
  const sql = "select ts from d1 where ts >= '2024-03-04 07:00:00'";
  expect((await ask(sql, 'tz=Europe/Berlin')).data).toEqual([['2024-03-04T01:00:00.000+01:00']]);
  expect((await ask(sql, 'conn_tz=Europe/Berlin')).data).toEqual([]);
  expect((await ask(sql, 'conn_tz=Asia/Tokyo&tz=UTC')).data).toEqual([
    ['2024-03-04T09:00:00.000+09:00'],
  ]);
  expect((await ask(sql, 'tz=Europe/Berlin&response_format=2')).data).toEqual([]);
  expect((await (await start(3)).ask(sql, 'tz=Europe/Berlin')).data).toEqual([]);
});

test('row_with_meta names the values of each row', async () => {
  const { ask } = await start(3.3);
  const objects = 'row_with_meta=true';
  expect((await ask("insert into d1 values (now, 2, 'a')", objects)).data).toEqual([
    { affected_rows: 1 },
  ]);
  expect((await ask('select s, h, g, v as `"v"` from m', objects)).data).toEqual([
    { s: 'a', h: 'a', g: 0, '"v"': 1 },
    { s: 'a', h: 'a', g: 0, '"v"': 2 },
  ]);
  expect((await ask('select v from m', 'row_with_meta=maybe')).code).toBe(512);
});

test('inserts take quoted values, today and times far ahead', async () => {
  const { ask } = await start(3.3);
  const rows = "('1709510400001', '12.5') ('2024-03-04 08:00:00' + 1s, 5.) (today() + 400d, '1e2')";
  expect((await ask(`insert into d1 (ts, v) values ${rows}`)).code).toBe(0);
  expect((await ask('select v from d1')).data.flat()).toEqual([1, 13, 5, 100]);
  expect((await ask('select count(*) from d1 where ts = today() + 400d')).data).toEqual([[1]]);
  for (const row of ["('20240304', 1)", "(now, '1 2')", "('null' + 1s, 1)", "(now, '')"])
    expect([row, (await ask(`insert into d1 (ts, v) values ${row}`)).code]).toEqual([row, 534]);
});

test('changes neither round a BIGINT nor take a word for 0', async () => {
  const { ask } = await start(3.3);
  await ask('update d1 set v = v + 9007199254740992 where v = 1');
  expect((await ask('select cast(v as varchar(20)) from d1')).data).toEqual([['9007199254740993']]);
  expect((await ask("select count(*) from m where g = 'x'")).data).toEqual([[1]]);
  expect((await ask("delete from m where g = 'x'")).code).toBe(512);
});

test("a change finds the rows of dialect 3.3's select, and sets the values of dialect 3", async () => {
  const { ask } = await start(3.3);
  await ask('create table notes (ts timestamp, s varchar(32))');
  await ask("insert into notes values (1709510400000, 'old')");
  const isTicks = "cast(ts as varchar(32)) = '1709510400000'";
  await ask(`delete from notes where not ${isTicks}`);
  await ask('delete from notes where exists (select * from (select max(v) from m where v > 99))');
  await ask(`update notes set s = cast(ts as varchar(32)) where ${isTicks}`);
  expect((await ask('select s from notes')).data).toEqual([[expect.stringMatching(/^2024-03-0/u)]]);
});

test('a request, a user and a view can have dialect 3.3 on any server', async () => {
  const { ask } = await start(3);
  const sql = 'select last(v) from d1 where v > 5';
  expect((await ask(sql)).data).toEqual([[null]]);
  expect((await ask(sql, 'dialect=3.3')).data).toEqual([]);
  await ask(`create view w as ${sql}`, 'dialect=3.3');
  expect((await ask('select * from w')).data).toEqual([]);
  await ask('alter user root dialect 3.3');
  expect((await ask(sql)).data).toEqual([]);
  expect((await ask('show users full')).data[0]).toContain('3.3');
});

test('schemaless names follow the setting, also for series that are already known', async () => {
  const { server, ask } = await start(3);
  const write = async (): Promise<void> => {
    await post(server, 'a.b,t.x=1 f.y=2', '/influxdb/v1/write?db=p');
    await post(server, 'sys.cpu 1709510400000 4 host=a', '/opentsdb/v1/put/telnet/p');
  };
  await write();
  await ask('alter cluster compatibleWith 3.3');
  await until(async () => expect((await ask('select * from absent')).code).toBe(0x2603));
  await write();
  expect((await ask('select `f.y`, `t.x` from a_b')).data).toEqual([[2, '1']]);
  expect((await ask('select _value from sys_cpu')).data).toEqual([[4]]);
  expect((await ask('select count(*) from `a.b`')).data).toEqual([[1]]);
  expect((await ask('select `value` from `sys.cpu`')).data).toEqual([[4]]);
});

test('new columns of line protocol have the types that their values name', async () => {
  const [recorded, released] = [await start(3.3), await start(3)];
  const lines = 'w a=1i8,b=1u16,c=1.5f32,d=L"电",e=2i 1709510400000\nw a=300i32 1709510400001';
  const typesAfterWrite = async ({ server, ask }: typeof recorded) => {
    await post(server, lines, '/write?db=p&precision=ms');
    const { column_meta: columns, data } = await ask('select a, b, c, d, e from w');
    expect(data.map(([a]) => a)).toEqual([1, 300]);
    return columns.map(([, type]) => type).join();
  };
  expect(await typesAfterWrite(recorded)).toBe('INT,SMALLINT UNSIGNED,FLOAT,NCHAR,BIGINT');
  expect(await typesAfterWrite(released)).toBe('BIGINT,BIGINT UNSIGNED,DOUBLE,VARCHAR,BIGINT');
});

test('tags take quoted values, and the keywords that only TDengine 2 has are names', async () => {
  const { ask } = await start(3.3);
  await ask(
    'create stable q (ts timestamp, ctime int, change int) tags (days int, b bool, t timestamp)',
  );
  await ask("create table q1 using q tags ('12.5', '1', 'NULL')");
  await ask("insert into q2 (ts, change) using q tags ('-1.2', '0', 'null') values (now, 7)");
  await ask('alter stable q change tag b string');
  expect((await ask('select tags days, string, t from q order by 1')).data).toEqual([
    [-1, false, null],
    [13, true, null],
  ]);
  expect((await ask('select ctime, change from q')).data).toEqual([[null, 7]]);
  expect((await ask("create table q3 using q tags ('12.5', 1, 1)", 'dialect=2')).code).toBe(512);
});

test('a list of keep means its last value, and minrows can change', async () => {
  const { ask } = await start(3.3);
  const options = "select `keep`, `minrows` from information_schema.ins_databases where name = 'k'";
  await ask('create database k keep 20, 30');
  expect((await ask(options)).data).toEqual([['30d,30d,30d', 100]]);
  await ask('alter database k keep 11, 12, 13 minrows 200');
  expect((await ask(options)).data).toEqual([['13d,13d,13d', 200]]);
});

test('alter local keepColumnName renames the results of a select that was planned before', async () => {
  const { ask } = await start(3.3);
  const name = async () => (await ask('select last(v) from d1')).column_meta[0][0];
  expect([await name(), await name(), await name()]).toEqual(Array(3).fill('last(v)'));
  expect((await ask("alter local 'keepColumnName' '1'")).data).toEqual([[0]]);
  expect(await name()).toBe('v');
  await ask("alter local 'keepColumnName 0'");
  expect(await name()).toBe('last(v)');
});
