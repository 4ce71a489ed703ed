/** Dumps by and of users who have grants on tables. */
import { sql } from '@tdnode/testkit';
import { beforeEach, expect, test } from 'vitest';
import { Login } from '../../coordinator/test/login.ts';
import { startTool } from './tool.ts';

const { dnode, run, dump, read } = await startTool();

beforeEach(async () => {
  await run(
    'create database d',
    'create table d.m (ts timestamp, v int) tags (site binary(8))',
    'create table d.plain (ts timestamp, v int)',
    'create view d.sums as select sum(v) as v from d.m',
    'create tsma daily on d.m function (sum(v)) interval(1d)',
    "insert into d.n using d.m tags ('north') values (now, 1) d.s using d.m tags ('south') values (now, 2)",
    "create user north pass 'x' privilege none",
    "grant read on d.m with site = 'north' to north",
  );
  return () => run('drop database d', 'drop user north');
});

test("a user's dump has only the permitted tables", async () => {
  const folder = await dump('-u', 'north', '-px', 'd');
  await run('drop database d');
  expect((await read(folder)).problems).toEqual([]);
  expect(await sql(dnode, 'select v from d.m')).toEqual([[1]]);
  expect((await sql(dnode, 'show d.tables')).map(([name]) => name)).toEqual(['n']);
});

test('a restored user has the same grants', async () => {
  await run(
    'grant read on d.sums to north',
    'grant insert on d.* to north',
    'grant all on d.plain to north',
  );
  const privileges = async () => (await sql(dnode, 'show privileges for north')).toSorted();
  const before = await privileges();
  const folder = await dump('-A');
  await run('drop database d', 'drop user north');
  expect((await read(folder)).problems).toEqual([]);
  expect(await privileges()).toEqual(before);
});

test("a restored view still has its reader's rights", async () => {
  await run(
    'create view d.own sql security invoker as select v from d.m',
    'grant read on d.own to north',
  );
  const folder = await dump('-A');
  await run('drop database d', 'drop user north');
  expect((await read(folder)).problems).toEqual([]);
  expect(await new Login(dnode, 'north', 'x').column('select v from own')).toEqual([1]);
});
