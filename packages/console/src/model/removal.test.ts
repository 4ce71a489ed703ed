/**
 * Every drop and purge of data is recognized, with the name that the server would parse, in all
 * spellings that the grammar allows.
 */
import { expect, test } from 'vitest';
import { purgeSql, removalOf, undropSql } from './removal.ts';

test.for([
  ['drop database Power', 'database', undefined, 'power'],
  ['DROP DATABASE IF EXISTS t;', 'database', undefined, 't'],
  ['drop database "a.b"', 'database', undefined, 'a.b'],
  ['-- tidy up\n/* now */ drop/**/stable d.S -- gone', 'stable', 'd', 's'],
  ['drop table if exists `D`.`a``; -- B`', 'table', 'D', 'a`; -- B'],
  ["drop table 'D.t'", 'table', 'd', 't'],
  ['drop table`a.b`', 'table', undefined, 'a.b'],
  ['drop table d.温度', 'table', 'd', '温度'],
] as const)('%j is a drop', ([sql, kind, db, name]) => {
  expect(removalOf(sql)).toEqual({ verb: 'drop', object: { kind, db, name } });
});

test('a purge is recognized with and without an object', () => {
  const object = { kind: 'table', db: 'd', name: 't' };
  expect(removalOf('Purge table d.t')).toEqual({ verb: 'purge', object });
  expect(removalOf('purge dropped')).toEqual({ verb: 'purge', object: undefined });
});

test('a drop whose name cannot be read is still confirmed', () => {
  for (const sql of ['drop table', "drop table 'it''s'", 'drop table if exists d.a, d.b'])
    expect(removalOf(sql)).toEqual({ verb: 'drop', object: undefined });
});

test.for([
  '',
  'drop user u',
  'drop topic t',
  'undrop table d.t',
  'alter table d.t drop column v',
  "select 'drop table d.t'",
  '-- drop table d.t\nshow dropped',
])('%j needs no confirmation', (sql) => {
  expect(removalOf(sql)).toBeUndefined();
});

test('names are quoted in undrop and purge', () => {
  const object = { kind: 'stable', db: 'select', name: 'a`B' } as const;
  expect(undropSql(object)).toBe('undrop stable `select`.`a``B`');
  expect(undropSql(object, 'x; y')).toBe('undrop stable `select`.`a``B` as `x; y`');
  expect(removalOf(purgeSql(object))).toEqual({ verb: 'purge', object });
  expect(undropSql({ kind: 'database', db: undefined, name: 'd' }, 'e')).toBe(
    'undrop database d as e',
  );
});
