import { expect, test } from 'vitest';
import { parseStatement } from '../parser/statement.ts';
import { accessesOf } from './accesses-of.ts';

test.each([
  ['select 1', ''],
  ['select * from t', 'read own'],
  ['select * from a.t, b.u where t.ts = u.ts', 'read a, read b'],
  [
    'select * from (select * from (select * from a.t)) union all select * from b.u',
    'read a, read b',
  ],
  ['explain analyze select * from a.t', 'read a'],
  ['delete from a.t where ts < now', 'write a'],
  ['create table a.t (ts timestamp, v int)', 'write a'],
  ['create stable t (ts timestamp, v int) tags (g int)', 'write own'],
  ['create table a.c using b.s tags (1) c2 using s tags (2)', 'insert a, insert b, insert own'],
  ['create table a.x as select count(*) from b.t interval(1m)', 'write a, read b'],
  ['alter table a.t add column b int', 'write a'],
  ['drop stable a.s', 'write a'],
  ['describe a.t', 'any a'],
  ['show create table a.t', 'any a'],
  ['show create database a', 'any a'],
  ['show a.tables', 'any a'],
  ['show stables', 'any own'],
  ['show vgroups', 'any own'],
  ['use a', 'any a'],
  ['create database a', 'write *'],
  ['alter database a keep 3', 'write *'],
  ['drop database a', 'write *'],
  ['compact vnodes in (2)', 'write *'],
  ['compact database x', 'write x'],
  ['show databases', ''],
])('%s: %s', (sql, expected) => {
  const accesses = accessesOf(parseStatement(sql, { dialect: 2 }), 'own');
  expect(accesses.map(({ db, right }) => `${right} ${db || '*'}`).join(', ')).toBe(expected);
});

test('an unqualified name without a current database needs no rights, and is rejected later', () => {
  expect(accessesOf(parseStatement('select * from t', { dialect: 2 }), undefined)).toEqual([]);
});
