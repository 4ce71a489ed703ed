/** The statements that change or reveal rows: who may run them, and which rows they touch. */
import { startDnode } from '@tdnode/testcluster';
import { WITH_POSTGRES, sql } from '@tdnode/testkit';
import { beforeAll, beforeEach, expect, test } from 'vitest';
import { runCopy } from './copy.ts';
import { logIn } from './logins.ts';

const dnode = await startDnode(WITH_POSTGRES);
const T = Date.UTC(2024, 0, 1);
const FIRST = "'2024-01-01 00:00:00+00'";
const CHANGES = [
  'delete from t where v = 1',
  'update t set v = 9 where v = 1',
  'drop table t',
  'drop database d',
  'alter table t drop column w',
  `insert into t (ts, v) values (${FIRST}, 9) on conflict (ts) do update set v = excluded.v`,
];

const connect = async (user: string) =>
  (await logIn(dnode, user, 'taosdata', { database: 'd' })).client;
const stored = async () => (await sql(dnode, 'select v from d.t')).flat();

beforeAll(async () => {
  for (const db of ['d', 'hidden']) {
    await sql(dnode, `create database ${db} keep 36500`);
    await sql(dnode, `create table ${db}.t (ts timestamp, v int, w int)`);
  }
  await sql(dnode, "create user reader pass 'taosdata'");
  await sql(dnode, 'grant read on d.* to reader');
});
beforeEach(async () => {
  await sql(
    dnode,
    `insert or replace into d.t values (${T}, 1, 0) (${T + 1000}, 2, 0) (${T + 2000}, 3, 0)`,
  );
});

test('a reader changes nothing', async () => {
  const client = await connect('reader');
  for (const text of CHANGES)
    await expect(client.query(text), text).rejects.toHaveProperty('code', '42501');
  expect(await stored()).toEqual([1, 2, 3]);
});

test('a read-only transaction changes nothing', async () => {
  const client = await connect('root');
  await client.query('set default_transaction_read_only = on');
  for (const text of CHANGES)
    await expect(client.query(text), text).rejects.toHaveProperty('code', '25006');
  await expect(runCopy(client, 'copy t (ts) from stdin', '2024-02-01')).rejects.toHaveProperty(
    'code',
    '25006',
  );
  expect(await stored()).toEqual([1, 2, 3]);
});

test('a failed transaction runs no further change', async () => {
  const client = await connect('root');
  await expect(client.query('begin; select * from absent')).rejects.toHaveProperty('code', '42P01');
  for (const text of CHANGES)
    await expect(client.query(text), text).rejects.toHaveProperty('code', '25P02');
  expect(await stored()).toEqual([1, 2, 3]);
});

test('no kind of statement reads a database without a grant', async () => {
  const client = await connect('reader');
  for (const text of [
    'select * from hidden.t',
    'copy hidden.t to stdout',
    'copy (select v from hidden.t) to stdout',
    'show create table hidden.t',
    'declare c cursor with hold for select v from hidden.t; fetch all from c',
  ])
    await expect(runCopy(client, text), text).rejects.toHaveProperty('code', '42501');
});

test.each<[string, unknown[], number[]]>([
  ['delete from t where ts < $1', [new Date(T + 1000)], [2, 3]],
  ['delete from public.t where v = $1', [2], [1, 3]],
  ['delete from t where v = $1', [null], [1, 2, 3]],
  ["delete from t where ts > '2024-01-01 01:00:01+01'::timestamptz", [], [1, 2]],
  ['update t set v = $1 where v = $2', [9, 2], [1, 9, 3]],
  [`insert into t (ts, v) values (${FIRST}, 9) on conflict do nothing`, [], [1, 2, 3]],
  [CHANGES.at(-1)!, [], [9, 2, 3]],
])('%s with %j leaves %j', async (text, values, left) => {
  await (await connect('root')).query(text, values);
  expect(await stored()).toEqual(left);
});

test('an upsert that would overwrite more than it says is refused', async () => {
  const client = await connect('root');
  for (const clause of [
    'v = excluded.v',
    'v = excluded.w, w = excluded.v',
    'v = t.v, w = excluded.w',
    'v = excluded.v, w = excluded.w where t.v > 5',
  ])
    await expect(
      client.query(
        `insert into t values (${FIRST}, 9, 9) on conflict (ts) do update set ${clause}`,
      ),
      clause,
    ).rejects.toHaveProperty('code', '0A000');
  expect(await stored()).toEqual([1, 2, 3]);
});

test('a rollback does not pretend to undo a delete', async () => {
  const client = await connect('root');
  await expect(client.query('begin; delete from t where v = 1; rollback')).rejects.toThrow(
    'the write stays',
  );
  expect(await stored()).toEqual([2, 3]);
});
