/** A drop, a purge or a rename takes what it names and nothing else, and not before its time. */
import { MS_PER_DAY } from '@tdnode/common';
import { expect, test } from 'vitest';
import { openSite } from './direct-setup.ts';

const HOUR_MS = 3_600_000;
const NORMAL = ['create table n (ts timestamp, v int)', 'insert into n values (now, 3)'];
const OTHER_DB = [
  'create database e',
  'create table e.a (ts timestamp, v int)',
  'insert into e.a values (now, 4)',
];

test('a refused drop leaves all its tables', async () => {
  const { run, column, refusal, dropped } = await openSite();
  await run(...NORMAL, 'create view w as select 2');
  for (const [text, reason] of [
    ['drop table a, nosuch', 'no table nosuch'],
    ['drop table a, m', 'a statement of its own'],
    ['drop table a, if exists w', 'is a view'],
    ['drop stable a', 'not a supertable'],
    ['drop stable if exists n', 'not a supertable'],
  ])
    expect(await refusal(text!), text).toContain(reason);
  expect(await dropped()).toEqual([]);
  expect(await column('select v from m order by v')).toEqual([1, 2]);
});

test('a table that is named twice counts once, so its vgroup stays', async () => {
  const { run, column } = await openSite('', { dropGrace: 0 });
  await run('drop table a, if exists nosuch, d.a');
  expect(await column('select v from m')).toEqual([2]);
  expect(await column('show vgroups', 1)).toEqual([1]);
});

test('with dropGrace 0, every kind of drop is final and spares the others', async () => {
  const { run, column, dropped } = await openSite('', { dropGrace: 0 });
  await run(...NORMAL, ...OTHER_DB, 'drop table a', 'drop stable m');
  expect([await column('select v from n'), await column('select v from e.a')]).toEqual([[3], [4]]);
  await run('drop database e');
  expect(await dropped()).toEqual([]);
});

test.each([
  ['purge table a', ['d.b', 'd.n', 'e.a', 'f.f', 'g.g']],
  ['purge table e.a', ['d.a', 'd.a', 'd.b', 'd.n', 'f.f', 'g.g']],
  ['purge database f', ['d.a', 'd.a', 'd.b', 'd.n', 'e.a', 'g.g']],
  ['purge dropped', []],
])('%s leaves %j', async (text, left) => {
  const { run, dropped } = await openSite();
  await run(...NORMAL, ...OTHER_DB, 'create database f', 'create database g');
  await run('drop table a, b, n, e.a', 'create table a using m tags (1)', 'drop table a');
  await run('drop database f', 'drop database g', text);
  expect(await dropped()).toEqual(left);
});

test('a purge spares a live object of the name, and a dropped one of another kind', async () => {
  const { run, column, refusal } = await openSite();
  await run(...OTHER_DB, 'drop database e', ...OTHER_DB, 'drop table a');
  await run('insert into a using m tags (1) (ts, v) values (now, 5)');
  expect(await refusal('purge stable a')).toContain('no supertable a was dropped');
  expect(await refusal('purge database d')).toContain('no database d was dropped');
  await run('purge table a', 'purge database e', 'compact database d');
  expect(await column('select v from m order by v')).toEqual([2, 5]);
  expect(await column('select v from e.a')).toEqual([4]);
});

test("a supertable's purge takes its dropped child tables, and no other table", async () => {
  const { run, column, dropped } = await openSite();
  await run(...NORMAL, 'create table k (ts timestamp, v int) tags (g int)');
  await run('insert into c using k tags (1) values (now, 5)', 'drop table a, c, n');
  await run('drop stable m', 'purge stable m', 'compact database d');
  expect(await dropped()).toEqual(['d.c', 'd.n']);
  await run('undrop table c', 'undrop table n');
  expect([await column('select v from k'), await column('select v from n')]).toEqual([[5], [3]]);
});

test('an emptied vgroup stays until its last table is purged', async () => {
  const { server, run, column } = await openSite('');
  await run('drop table a', 'drop table b', 'purge table b');
  await server.advance(60_000);
  await run('undrop table a');
  expect(await column('select v from m')).toEqual([1]);
});

test('each drop can be undone for the whole of its own dropGrace', async () => {
  const { server, run, column, dropped } = await openSite();
  await run(...OTHER_DB, 'create database f', 'drop table a', 'drop database f');
  await server.advance(2 * HOUR_MS);
  await run('drop table b', 'drop database e');
  await server.advance(22 * HOUR_MS - 60_000);
  expect(await dropped()).toEqual(['d.a', 'd.b', 'e.e', 'f.f']);
  await server.advance(120_000);
  expect(await dropped()).toEqual(['d.b', 'e.e']);
  await run('undrop table b', 'undrop database e');
  expect([await column('select v from m'), await column('select v from e.a')]).toEqual([[2], [4]]);
});

test('a wall clock that jumps ahead purges nothing', async () => {
  const { server, clock, run, dropped } = await openSite();
  await run('drop table a');
  clock.jump(400 * MS_PER_DAY);
  await server.advance(60_000);
  expect(await dropped()).toEqual(['d.a']);
});

test('undrop takes the last drop of a name, and overwrites no table', async () => {
  const { run, column, refusal } = await openSite();
  await run('drop table a', 'insert into a using m tags (1) (ts, v) values (now, 5)');
  await run('drop table a', 'undrop table a');
  expect(await column('select v from a')).toEqual([5]);
  await run('drop stable m', 'create table b (ts timestamp, v int)');
  await run('create table k_a (ts timestamp, v int)');
  expect(await refusal('undrop stable m')).toContain('its child table b is in use');
  expect(await refusal('undrop stable m as k')).toContain('its child table k_a is in use');
  await run('drop table b');
  expect(await refusal('undrop stable m as a_')).toBe('accepted');
  expect(await column('select v from a_ order by v')).toEqual([2, 5]);
});

test('a child table does not come back into a later supertable of the name', async () => {
  const { run, refusal } = await openSite();
  await run('drop table a', 'drop stable m', 'create table m (ts timestamp, v int) tags (g int)');
  expect(await refusal('undrop table a')).toContain('undrop it first');
});

test('a supertable comes back with its keep, and its tables with their ttl', async () => {
  const { run, column } = await openSite();
  await run('insert into a (ts, v) values (now - 20d, 0)', 'alter stable m keep 10');
  await run('alter table a ttl 5', 'alter table b ttl 7', 'drop table a', 'drop stable m');
  await run('undrop stable m', 'undrop table a');
  expect(await column('select v from m order by v')).toEqual([1, 2]);
  expect(await column('show ttls')).toHaveLength(2);
});

test('under another name, a database comes back without its continuous queries and topics', async () => {
  const { run, column } = await openSite();
  await run('create topic t as database d', 'create alert r every 1h as select v from d.m');
  await run('create table s as select sum(v) from d.m interval(1d)');
  await run('drop database d', 'undrop database d as e');
  expect(await column('show statements')).toEqual([]);
  expect(await column('select v from e.m order by v')).toEqual([1, 2]);
});

test('drop vgroup is refused while the vgroup has a copy', async () => {
  const { column, refusal } = await openSite();
  expect(await refusal('drop vgroup 2')).toContain('which is online');
  expect(await column('select v from m order by v')).toEqual([1, 2]);
});

test('a rename overwrites nothing, and stays within its database', async () => {
  const { run, column, refusal } = await openSite();
  await run(...OTHER_DB, 'create view w as select 2');
  for (const [text, reason] of [
    ['alter table a rename to b', 'b exists'],
    ['alter table a rename to m', 'm exists'],
    ['alter table a rename to w', 'w exists'],
    ['alter stable m rename to a', 'a exists'],
    ['alter stable a rename to x', 'not a supertable'],
    ['alter table a rename to e.x', 'is not in e'],
    ['alter database d rename to e', 'e exists'],
    ['alter database d rename to log', 'reserved'],
    ['alter database d rename to information_schema', 'reserved'],
  ])
    expect(await refusal(text!), text).toContain(reason);
  expect(await column('select tbname from m order by tbname')).toEqual(['a', 'b']);
});

test("a dropped table keeps its rows through its database's rename and its name's reuse", async () => {
  const { run, column } = await openSite();
  await run('drop table a', 'alter table b rename to a', 'alter database d rename to e');
  await run('undrop table e.a as old');
  expect(await column('select tbname from e.m order by v')).toEqual(['old', 'a']);
  expect(await column('select v from e.old')).toEqual([1]);
});
