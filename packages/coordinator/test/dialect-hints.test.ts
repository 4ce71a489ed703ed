/** A refusal names the dialect that accepts its statement, and inserts take the times that conditions take. */
import { startDnode } from '@tdnode/testcluster';
import { describe, expect, test } from 'vitest';
import { Login, createUser, type Dialect } from './login.ts';

const dnode = await startDnode({ timezone: 'Europe/Berlin' });
const root = new Login(dnode, 'root');
await root.run(
  'create database d keep 36500',
  'create table m (ts timestamp, v int, s binary(40)) tags (g int, ok bool)',
  "insert into a using m tags (1, true) values ('2025-03-01', 1, 'x')",
);

const stateNow = async () => [
  await root.run('select tbname, * from m order by ts, tbname'),
  await root.names('show tables'),
];

test.each<[Dialect, Dialect, string]>([
  [2, 3, 'select s * 2 from m'],
  [2, 3, 'explain select s + 1 from a'],
  [2, 3, "select v from a where ts > '2025-03-10 05:00'"],
  [2, 3, 'select count(*) from a interval(1a)'],
  [2, 3, 'create view w as select s * 2 as twice from m'],
  [2, 3, "insert into a values ('2025-03-10 05:00', 1, 'x')"],
  [2, 3, "insert into b using m tags (2, '1') values (today(), 1, 'x')"],
  [2, 3, "create table c using m tags ('1.5', true)"],
  [2, 3, 'create database e keep 30,90,365'],
  [2, 3, 'alter database d minrows 50'],
  [2, 3, "update a set v = 2 where ts = '2025-03-10 05:00'"],
  [2, 3, 'delete from b'],
  [2, 3.3, "select md5('a')"],
  [3, 3.3, 'select v as 电压 from a'],
  [3, 3.3, 'insert into c select ts, v, md5(s) from a'],
  [3, 3.3, 'select * from information_schema.ins_disk_usage'],
  [3, 3.3, 'show functions'],
])('dialect %s names dialect %s for: %s', async (own, other, sql) => {
  const before = await stateNow();
  const { error } = await root.ask(sql, own);
  expect(error).toContain(`; dialect ${other} accepts this, but dialect ${own} is in use`);
  expect(await stateNow()).toEqual(before);
  expect((await root.ask(sql, other)).error).toBe('');
});

test.each([
  'selec 1',
  'select s * 2, nothing from m',
  // These errors name their own remedy.
  'select diff(v) from m',
  'select twa(v) from m group by g',
  "insert into a values ('2025-03-10 05:00', 'x', 'x')",
  "create table z using m tags ('x', true)",
  'create view twice as select v, v from a',
  'delete from nothing',
])('no dialect is named for: %s', async (sql) => {
  const { code, error } = await root.ask(sql, 2);
  expect(code).not.toBe(0);
  expect(error).not.toContain('dialect');
});

test('a hint tells nothing of a hidden table', async () => {
  const user = await createUser(dnode, 'u', 'all on d.m with g = 2');
  for (const sql of ['delete from a', 'select v as 电压 from a'])
    expect((await user.ask(sql, 2)).error).not.toContain('dialect');
});

test('show views has the name of each dialect', async () => {
  await root.ask('create view recorded as select 1', 3.3);
  const { head, rows } = await root.ask("show views like 'recorded'");
  expect(rows[0]![head.indexOf('dialect_name')]).toBe('3.3');
});

describe.each(['ms', 'us', 'ns'])('in %s', (db) => {
  test.each([
    "'2025-03-10 05:00'",
    "'2025-03-10T05:00Z'",
    "'2025-03-10 05:00+08:00'",
    "'2025-03-10 +02'",
    "'2025-01-31 05:00:00.123456789' + 3n",
    "'2024-02-29' - 1y + 2h - 1.5s",
    'today() - 1d + 8h',
    "TIMESTAMP '2025-03-10 05:00:00' - interval '1 month' + INTERVAL'1.5 hours'",
    "current_date - interval '2 days'",
  ])('a condition finds the row and the tag that were written as %s', async (time) => {
    const found = await root.run(
      `create database if not exists ${db} precision '${db}' keep 36500`,
      `drop table if exists ${db}.m`,
      `create table ${db}.m (ts timestamp, seen timestamp) tags (made timestamp)`,
      `insert into ${db}.t using ${db}.m tags (${time}) values (${time}, ${time})`,
      `select count(*) from ${db}.m where ts = ${time} and seen = ${time} and made = ${time}`,
    );
    expect(found).toEqual([[1]]);
    expect(await root.code(`insert into ${db}.t values (${time}, null)`, 2)).not.toBe(0);
  });
});

test.each([
  "'2025-03-10 25:00'",
  'now + 99999999999999999999y',
  '9000000000000000000 + 1n',
  'now + 1s +',
  "now - interval '1 fortnight'",
])('an insert refuses the time %s', async (time) => {
  expect((await root.ask(`insert into a values (${time}, 1, 'x')`)).error).toMatch(
    /timestamp|duration/,
  );
});

test('current_timestamp is the time of the insert', async () => {
  await root.run('create table clock (ts timestamp, seen timestamp)');
  await root.run('insert into clock values (now, current_timestamp)');
  expect(await root.run('select count(*) from clock where ts = seen')).toEqual([[1]]);
});
