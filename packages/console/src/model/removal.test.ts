/**
 * Every removal is recognized, with the name that the server would parse, in all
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
  ['drop table d.`温度`', 'table', 'd', '温度'],
] as const)('%j is a drop', ([sql, kind, db, name]) => {
  expect(removalOf(sql)).toEqual({ kind: 'drop', objects: [{ kind, db, name }] });
});

test('a purge is recognized with and without an object', () => {
  const object = { kind: 'table', db: 'd', name: 't' };
  expect(removalOf('Purge table d.t')).toEqual({ kind: 'purge', object });
  expect(removalOf('purge dropped')).toEqual({ kind: 'purge', object: undefined });
});

const TABLE = { kind: 'table', db: 'd', name: 't' };

test.for([
  ['drop table t, if exists e.t', { kind: 'drop', objects: [TABLE, { ...TABLE, db: 'e' }] }],
  [
    '/* x */ DELETE from t where (ts < 5) -- y',
    { kind: 'delete', object: TABLE, source: 't where (ts < 5)' },
  ],
  ['alter table t drop column `V`', { kind: 'dropColumn', object: TABLE, name: 'V' }],
  ['delete from t', { kind: 'delete', object: TABLE, source: 't' }],
  [
    'update t set v = 1 where (v > 2)',
    { kind: 'update', object: TABLE, source: 't where (v > 2)', name: 'v' },
  ],
  ['alter stable d.t drop tag g', { kind: 'dropTag', object: TABLE, name: 'g' }],
  ["alter stable t comment 'x' keep 48h", { kind: 'keep', object: TABLE, days: 2 }],
  ['alter database e keep 90 comp 2 keep 30d', { kind: 'keep', object: { name: 'e' }, days: 30 }],
  ['drop vgroup 4', { kind: 'dropVgroup' }],
  ['split vgroup 4', { kind: 'split' }],
  ['undo last', { kind: 'undoLast' }],
  ['undo change last as old', { kind: 'undoLast' }],
  ['drop user u', { kind: 'other' }],
  ['drop topic t', { kind: 'other' }],
  ['kill stream 1:2', { kind: 'other' }],
  ['drop something new', { kind: 'other' }],
] as const)('%j is confirmed', ([sql, removal]) => {
  expect(removalOf(sql, 'd')).toMatchObject(removal);
});

test.for([
  '',
  'undo last into saved',
  'alter database d comp 1',
  'kill query 1:2',
  'undrop table d.t',
  'alter table d.t add column v int',
  "select 'drop table d.t'",
  '-- drop table d.t\nshow dropped',
])('%j needs no confirmation', (sql) => {
  expect(removalOf(sql)).toBeUndefined();
});

test('names are quoted in undrop and purge', () => {
  const object = { kind: 'stable', db: 'select', name: 'a`B' } as const;
  expect(undropSql(object)).toBe('undrop stable `select`.`a``B`');
  expect(undropSql(object, 'x; y')).toBe('undrop stable `select`.`a``B` as `x; y`');
  expect(removalOf(purgeSql(object))).toEqual({ kind: 'purge', object });
  expect(undropSql({ kind: 'database', db: undefined, name: 'd' }, 'e')).toBe(
    'undrop database d as e',
  );
});
