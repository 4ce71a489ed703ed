/** The error for a name with capitals, or one that is a keyword, shows the spelling that works. */
import { startDnode } from '@tdnode/testcluster';
import { beforeAll, describe, expect, test } from 'vitest';

let rest: string;

async function detailOf(
  sql: string,
  dialect: number,
  login = 'root:taosdata',
): Promise<string | undefined> {
  const response = await fetch(`${rest}/rest/sql/m?dialect=${dialect}`, {
    method: 'POST',
    headers: { authorization: `Basic ${btoa(login)}` },
    body: sql,
  });
  await response.arrayBuffer();
  return response.ok
    ? undefined
    : response.headers.get('x-taos-detail')!.replace(/ \(at \d+\)$/u, '');
}

beforeAll(async () => {
  ({ rest } = await startDnode());
  for (const sql of [
    'create database m',
    'create database `Plant`',
    'create table `Plant`.t (ts timestamp, v int)',
    'create stable `node_MemTotal` (ts timestamp, `value` double) tags (`state` nchar(9), `podName` nchar(9), `group` nchar(9))',
    'create stable disk (ts timestamp, `value` double) tags (`state` nchar(9), `podName` nchar(9), `group` nchar(9), `interval` nchar(9), `not` int, `desc` int)',
    'create stable `job:up:sum` (ts timestamp, `value` double) tags (job nchar(9))',
    'create table `Normal` (ts timestamp, v int)',
    "create user stranger pass 'taosdata' privilege none",
    'grant read on m.disk to stranger',
  ])
    expect(await detailOf(sql, 3), sql).toBeUndefined();
});

describe.each([2, 3])('dialect %i', (dialect) => {
  test.each([
    ['select value from node_MemTotal', 'write `node_MemTotal`'],
    ['select value from m.node_memtotal', 'write `node_MemTotal`'],
    ['SELECT value FROM `NODE_MEMTOTAL`', 'write `node_MemTotal`'],
    ['select nothing from node_MemTotal', 'write `node_MemTotal`'],
    ['select * from Normal', 'write `Normal`'],
    ['show create stable node_MemTotal', 'write `node_MemTotal`'],
    ['alter stable node_MemTotal drop tag x', 'write `node_MemTotal`'],
    ['describe node_MemTotal', 'write `node_MemTotal`'],
    ["delete from node_MemTotal where ts < '2020-01-01'", 'write `node_MemTotal`'],
    ['select * from Plant.t', 'write `Plant`'],
    ['select value from job:up:sum', 'write `job:up:sum`'],
    ['select podName from disk', 'written `podName`'],
    ['select podname from disk', 'written `podName`'],
    ["select value from disk where state = 'ok'", 'write `state`'],
    ["SELECT value FROM disk WHERE STATE = 'ok'", 'write `state`'],
    ["select value from disk where interval = '5m'", 'write `interval`'],
    ['create table n (ts timestamp, state int)', 'write `state`'],
    ['select value from disk where not = 1', 'write `not`'],
    ['select group, count(*) from disk group by group', 'write `group`'],
    [
      "select podname from node_MemTotal where state = 'ok'",
      'write `state` and `node_MemTotal` and `podName`',
    ],
  ])('%s', async (sql, hint) => {
    expect((await detailOf(sql, dialect))?.slice(-hint.length)).toBe(hint);
  });

  test.each([
    'select value, from disk',
    'select * from Missing',
    'CREATE TABLE r AS SELECT avg(v) FROM missing INTERVAL(1m)',
    'select * from disk limit',
    'select * from disk group ts',
    'drop table if exists',
    'select Nothing from disk',
    'select value from disk where order by ts',
    'select value from disk where select = 1',
  ])('backquotes would not help: %s', async (sql) => {
    expect(await detailOf(sql, dialect)).not.toContain('`');
  });

  test('a user learns of no table that is closed to them', async () => {
    expect(
      await detailOf('select * from node_memtotal', dialect, 'stranger:taosdata'),
    ).not.toContain('MemTotal');
  });
});
