import { expect, test } from 'vitest';
import { createAlertSql, soleQueryOf } from './alert-sql.ts';

test.each([
  ["SELECT ';' ; -- done", "SELECT ';'"],
  ['-- hot\nwith a as (select 1) select * from a', '-- hot\nwith a as (select 1) select * from a'],
  ['select 1; drop table t', undefined],
  ['show tables', undefined],
  ['', undefined],
])('the query of %j is %j', (text, query) => {
  expect(soleQueryOf(text)).toBe(query);
});

test('empty values add no clause', () => {
  expect(
    createAlertSql('select 1', { name: ' hot ', every: '1m', delay: '0s', targets: ' ' }),
  ).toBe('create alert hot every 1m\nas select 1');
});

test('names and texts are quoted', () => {
  const values = {
    name: 'a` b',
    every: '1s',
    delay: '5m',
    severity: '\\',
    summary: "it's",
    targets: 'Ops, select，x;',
  };
  expect(createAlertSql('select 1', values).split('\n')).toEqual([
    'create alert `a`` b` every 1s for 5m',
    "labels (severity '\\\\')",
    "annotations (summary 'it''s')",
    'notify ops, `select`, `x;`',
    'as select 1',
  ]);
});
