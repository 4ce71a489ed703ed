/** Which statements a user may run. A table without any right is `missing`, and not `refused`. */
import { expect, test } from 'vitest';
import { SampleCatalog } from '../testing/sample-catalog.ts';

const SITE_WRITER = 'write on d.s with site = 1';
const NEW_SUPERTABLE = 'create table n (ts timestamp, v int) tags (g int)';

test.each([
  ['', 'use d', 'refused'],
  ['insert on d.a1', 'use d', 'done'],
  ['insert on d.a1', 'use e', 'refused'],
  ['insert on d.a1', 'show create database d', 'done'],

  ['insert on d.a1', 'describe a1', 'done'],
  ['insert on d.a1', 'describe s', 'done'],
  ['insert on d.a1', 'describe b1', 'missing'],
  ['insert on d.a1', 'describe vw', 'missing'],
  ['insert on d.plain', 'show create table plain', 'done'],
  ['read on d.a1', 'show create table plain', 'missing'],
  ['insert on d.a1', 'show indexes from s', 'done'],
  ['insert on d.a1', 'show indexes from other', 'missing'],
  ['read on d.a1; read on e.plain', 'describe e.plain', 'done'],
  ['read on d.a1; read on e.plain', 'describe plain', 'missing'],

  ['read on d.vw', 'show create view vw', 'done'],
  ['read on d.s', 'show create view vw', 'missing'],
  ['read on d.s; insert on d.*', 'show create view vw', 'refused'],
  ['read on d.s; write on e.*', 'create view e.n as select v from d.s', 'done'],
  ['all on d.s', 'create view n as select v from s', 'refused'],
  ['all on d.s; read on d.vw', 'drop view vw', 'refused'],

  ['write on d.s', 'alter table s add column x int', 'done'],
  ['write on d.plain', 'alter table plain drop column w', 'done'],
  ['write on d.a1', 'alter table s add column x int', 'refused'],
  ['write on d.plain; insert on d.s', 'alter table s add column x int', 'refused'],
  [SITE_WRITER, 'alter table s add column x int', 'refused'],
  [SITE_WRITER, 'alter table other add column x int', 'missing'],
  [SITE_WRITER, 'alter table c2 set tag site = 1', 'missing'],

  ['write on d.s', 'drop table s', 'done'],
  ['write on d.a1; insert on d.b1', 'drop table if exists b1', 'refused'],
  [SITE_WRITER, 'drop table a1', 'done'],
  [SITE_WRITER, 'drop table c2', 'missing'],
  [SITE_WRITER, 'drop table s', 'refused'],
  [`${SITE_WRITER}; write on e.*`, 'drop table e.plain, c2', 'missing'],

  ['insert on d.s', 'create table n using s tags (1, 1)', 'done'],
  ['insert on d.s', 'create table n using s tags (1, 1) m using other tags (1, 1)', 'missing'],
  ['insert on d.s; read on d.other', 'create table n using other tags (1, 1)', 'refused'],

  ['write on d.*', NEW_SUPERTABLE, 'done'],
  ['insert on d.*', NEW_SUPERTABLE, 'refused'],
  ['all on d.s', NEW_SUPERTABLE, 'refused'],
  ['all on d.s', 'alter table a1 rename to n', 'refused'],
  ['all on d.s', 'drop database d', 'refused'],
  // Only a coordinator checks the tables of this one.
  ['all on d.s', 'delete from plain where ts > 0', 'refused'],
])('with "%s", "%s" is %s', async (grants, sql, outcome) => {
  const catalog = await SampleCatalog.open(grants);
  expect(await catalog.attempt(sql)).toBe(outcome);
});

test.each([
  ['insert on d.a1', 'alter table s add column x int', 'done'],
  ['insert on d.a1', 'alter table s add tag x int', 'done'],
  ['insert on d.a1', 'alter table s modify column note binary(9)', 'done'],
  ['insert on d.a1', 'alter table s modify tag label binary(9)', 'done'],
  ['insert on d.a1', 'alter table other add column x int', 'missing'],
  ['insert on d.a1; read on d.other', 'alter table other add column x int', 'refused'],
  ['insert on d.a1', NEW_SUPERTABLE, 'refused'],
  ['insert on d.*', NEW_SUPERTABLE, 'done'],
  ['read on d.*', NEW_SUPERTABLE, 'refused'],
  ['insert on d.*', 'alter table s drop column w', 'refused'],
  ['insert on d.*', 'alter table s drop tag floor', 'refused'],
  ['insert on d.*', 'alter table a1 set tag floor = 1', 'refused'],
  ['insert on d.*', 'drop table a1', 'refused'],
])('for a schemaless write with "%s", "%s" is %s', async (grants, sql, outcome) => {
  const catalog = await SampleCatalog.open(grants);
  await catalog.run(
    'alter table s add column note binary(4)',
    'alter table s add tag label binary(4)',
  );
  expect(await catalog.attempt(sql, { isSchemaless: true })).toBe(outcome);
});

test.each([
  ['drop table if exists c2, a1', 'done', ['c2']],
  ['drop table if exists a1', 'done', ['c2']],
  ['drop table if exists c2', 'done', ['a1', 'c2']],
  ['drop table a1, c2', 'missing', ['a1', 'c2']],
])('"%s" is %s, and leaves %j', async (sql, outcome, left) => {
  const catalog = await SampleCatalog.open(SITE_WRITER);
  expect(await catalog.attempt(sql)).toBe(outcome);
  const tables = await catalog.mnode.tables('d', ['a1', 'c2']);
  expect(tables.flatMap((table) => table?.name ?? [])).toEqual(left);
});
