/** A restore overwrites nothing, and puts no value under another column. */
import { rmSync } from 'node:fs';
import { MS_PER_DAY } from '@tdnode/common';
import { expect, test } from 'vitest';
import { ARCHIVING, objectsIn } from './backup-setup.ts';
import { TABLES, before, openSite } from './direct-setup.ts';

async function open(settings = {}) {
  const site = await openSite(settings);
  await site.run(...TABLES, 'backup database d');
  return site;
}

test('a name that is in use is refused', async () => {
  const { run, column, refusal } = await open();
  await run('create view w as select 2', 'create table old_b (ts timestamp, v int)');
  await run('create database e', 'create table e.m (ts timestamp, v int)');
  for (const [text, name] of [
    ['restore table n as a', 'a'],
    ['restore table a as m', 'm'],
    ['restore table n as w', 'w'],
    ['restore stable m as n', 'n'],
    ['restore stable m as old', 'old_b'],
    ['restore table a as e.a', 'm'],
    ['restore table a as f.m', 'm'],
  ])
    expect(await refusal(text!), text).toContain(
      `${name} exists, and a restore overwrites nothing`,
    );
  expect(await refusal('restore stable n as x')).toContain('had no supertable n');
  expect(await refusal('restore table nosuch')).toContain('had no table nosuch');
  expect((await column('show tables')).toSorted()).toEqual(['a', 'b', 'n', 'old_b']);
  expect(await column('show databases')).toEqual(['d', 'e']);
});

test.each([
  ['restore database d as e', 'create database e', 'database e exists'],
  ['restore table n as x', 'create table x (ts timestamp, v int)', 'x exists'],
  ['restore table n as x', 'drop database d', 'dropped meanwhile'],
  ['restore table a as x', 'drop stable m', 'dropped meanwhile'],
])('"%s" fails if "%s" runs meanwhile', async (restore, meanwhile, reason) => {
  const { run, refusal } = await open();
  before('finish', () => run(meanwhile));
  expect(await refusal(restore)).toContain(reason);
});

test('a database with another precision, days or update takes no table', async () => {
  const { run, refusal } = await open();
  for (const [i, option] of ["precision 'us'", 'days 3', 'update 1'].entries()) {
    await run(`create database e${i} ${option}`);
    expect(await refusal(`restore table n as e${i}.n`)).toContain(
      `created with ${option.replaceAll("'", '')}`,
    );
  }
});

test('a child table joins another supertable only if its columns and tags mean the same', async () => {
  const { run, refusal } = await open();
  const restoreInto = async (db: string, schema: string): Promise<string> => {
    await run(`create database ${db}`, `create table ${db}.m (ts timestamp, ${schema})`);
    return refusal(`restore table a as ${db}.a`);
  };
  for (const [i, schema] of [
    'w int, s binary(8)) tags (g int, h int',
    'v float, s binary(8)) tags (g int, h int',
    'v int, s binary(7)) tags (g int, h int',
    'v int, s binary(8)) tags (h int, g int',
    'v int, s binary(8)) tags (g int',
    'v int) tags (g int, h int',
  ].entries())
    expect(await restoreInto(`e${i}`, schema), schema).toContain('restore into another database');
  expect(await restoreInto('f', 'v bigint, s binary(9), w int) tags (g int, h int')).toBe(
    'accepted',
  );
  expect(await run('select v, s, w, g from f.m')).toEqual([[1, 'x', null, 1]]);
});

test('it joins its own renamed supertable, and not the one that took the name', async () => {
  const { run } = await open();
  await run('alter stable m rename to k', 'alter stable k rename column v to w', TABLES[1]!);
  await run('restore table a as old');
  expect(await run("select w from k where tbname = 'old'")).toEqual([[1]]);
  expect(await run('select v from m')).toEqual([]);
});

test('a restored table brings no other table of its vgroup, and is independent of its original', async () => {
  const { run, column } = await open();
  await run('restore table a as old');
  expect(await column('select v from m order by v')).toEqual([1, 1, 2]);
  await run('drop table a', 'purge dropped', 'compact database d');
  expect(await run('select tbname, v from m order by v')).toEqual([
    ['old', 1],
    ['b', 2],
  ]);
});

test('dropped tables are not restored', async () => {
  const { run, column, refusal } = await open();
  await run('drop table a', 'backup database d', 'restore database d as e');
  expect(await column('select v from e.m')).toEqual([2]);
  expect(await refusal('undrop table e.a')).toContain('no table a was dropped');
});

test("keep raises a supertable's own keep too, and lowers none", async () => {
  const { run, column } = await open();
  await run('insert into a (ts, v) values (now - 50d, 0)', 'alter stable m keep 30');
  await run('backup database d', 'restore database d as same keep 5');
  await run('restore database d as longer keep 60');
  expect(await column('select v from same.a')).toEqual([1]);
  expect(await column('select v from longer.a')).toEqual([0, 1]);
  expect(String(await run('show create stable same.m'))).toContain('KEEP 30');
  expect((await run('show databases')).at(-1)).toContain('3650,3650,3650');
});

test('a ttl counts from the restore, and belongs to the restored table', async () => {
  const { server, run, column, clock } = await open();
  await run('alter table n ttl 3', 'alter table b ttl 1', 'backup database d');
  clock.advance(5 * MS_PER_DAY);
  await run('restore database d as e', 'alter table e.a ttl 1');
  const sweepTo = (left: string[]): Promise<void> =>
    server.advanceUntil(MS_PER_DAY / 4, async () =>
      expect((await column('show e.tables')).toSorted()).toEqual(left),
    );
  await sweepTo(['n']);
  await sweepTo([]);
});

test('continuous queries and topics come back only under the old name', async () => {
  const { run, column } = await open();
  await run('create topic news as select v from n', 'create view w as select v from d.n');
  await run('create table sums as select sum(v) from d.n interval(1d)', 'backup database d');
  const result = String(await run('restore database d as e'));
  expect(result.match(/is left out, because it may name the old database/gu)).toHaveLength(2);
  await run('delete from d.n where ts < now');
  expect(await column('select v from e.w')).toEqual([3]);
  expect(await column('show topics')).toEqual(['news']);
});

test('a time includes the rows and drops of its own millisecond, and none after it', async () => {
  const { run, column, clock } = await open(ARCHIVING);
  const insertedAt = clock.now();
  await run('insert into n values (now, 4)');
  const droppedAt = clock.now();
  await run('drop table b');
  for (const [i, time] of [insertedAt - 1, insertedAt, droppedAt - 1, droppedAt].entries())
    await run(`restore database d as e${i} until ${time}`);
  expect(await column('select v from e0.n')).toEqual([3]);
  expect(await column('select v from e1.n')).toEqual([3, 4]);
  expect(await column('select v from e2.m order by v')).toEqual([1, 2]);
  expect(await column('select v from e3.m')).toEqual([1]);
});

test('without an archive, a later time is refused, and so is what is no time', async () => {
  const { clock, refusal } = await open();
  expect(await refusal(`restore database d as e until ${clock.now()}`)).toContain(
    'has no WAL archive',
  );
  expect(await refusal("restore database d as e until 'yesterday'")).toContain('is not a time');
});

test('a missing step of the archive is not skipped', async () => {
  const { run, refusal, target } = await open(ARCHIVING);
  await run('drop table b', "restore database d as e until 'latest'");
  const first = objectsIn(target).filter((name) => name.includes('/wal/d/'));
  await run('insert into n values (now, 4)', "restore database d as f until 'latest'");
  for (const name of first) rmSync(name);
  expect(await refusal("restore database d as g until 'latest'")).toContain('is missing');
});

test('an archive does not go on into a later database of the name', async () => {
  const { run, column } = await open(ARCHIVING);
  const [id] = await column('show backups');
  await run('insert into n values (now, 4)', 'drop database d', ...TABLES);
  await run(`restore database d as e from '${String(id)}' until 'latest'`);
  expect(await column('select v from e.n')).toEqual([3, 4]);
  expect(await column('select v from e.m order by v')).toEqual([1, 2]);
});

test('comments come back with their tables, and rollups only with the database', async () => {
  const { run } = await open();
  await run(
    "alter table b comment 'second'",
    'create tsma sums on m function(sum(v)) interval(1h)',
  );
  await run('backup database d', 'restore database d as e');
  expect(String(await run('show create table e.b'))).toContain("COMMENT 'second'");
  expect(String(await run('show create table e.a'))).not.toContain('COMMENT');
  expect(await run('show e.tsmas')).toHaveLength(1);
  expect(String(await run('restore stable m as f.m'))).toContain('rollup sums are left out');
});
