/** The grammar of alert rules, and their printed form. */
import { errorMessageOf } from '@tdnode/common';
import { expect, test } from 'vitest';
import { printStatement } from '../printer/statement.ts';
import { parseStatement } from './statement.ts';

function reprint(sql: string): string {
  const statement = parseStatement(sql, { dialect: 2 });
  if (statement.kind === 'insert') throw new Error('insert does not print');
  return printStatement(statement);
}

function refusalOf(sql: string): string {
  try {
    return `accepted: ${reprint(sql)}`;
  } catch (error) {
    return errorMessageOf(error);
  }
}

test.each([
  'create alert a every 10s as select v from t',
  'create alert if not exists `A b` every 1m for 5m notify ops, chat as select v from t',
  'create alert every every 1s notify notify as no data from no.data for 5m',
  'create alert a every 1s as no data from t where g for 1h',
  'drop alert a',
  'drop alert if exists alert',
  'show alerts',
  'show alert states',
  'show alert.tables',
  'show alerts.stables',
  'create table alert (ts timestamp, labels int, notify int)',
  'select annotations from alerts.alert',
])('%s prints as it was written', (sql) => {
  expect(reprint(sql)).toBe(sql);
});

test('labels keep their case, may be keywords, and survive printing', () => {
  const sql = `CREATE ALERT Hot EVERY '1 minute' LABELS (Team 'it''s', group "") ANNOTATIONS (user 'a\\\\b') AS SELECT 1`;
  const expected = {
    name: 'hot',
    every: { amount: 1, unit: 'm' },
    labels: [
      { name: 'Team', value: "it's" },
      { name: 'group', value: '' },
    ],
    annotations: [{ name: 'user', value: 'a\\b' }],
  };
  expect(parseStatement(sql, { dialect: 2 })).toMatchObject(expected);
  expect(parseStatement(reprint(sql), { dialect: 2 })).toMatchObject(expected);
});

test('the span of a tag condition includes its parentheses', () => {
  const sql = 'create alert a every 1s as no data from t where (a = 1) or (b = 2) for 5m';
  const where = { start: sql.indexOf('('), end: sql.lastIndexOf(')') + 1 };
  expect(parseStatement(sql, { dialect: 2 })).toMatchObject({
    source: { where, silence: { amount: 5 } },
  });
});

test.each([
  ['create alert a as select 1', 'every'],
  ['create alert a every 10 as select 1', 'a duration such as 10s'],
  ['create alert a every 1s notify b for 1m as select 1', 'in this order'],
  [`create alert a every 1s labels (b 'x', b 'y') as select 1`, 'not in the list yet'],
  [`create alert a every 1s labels (__b 'x') as select 1`, 'does not begin with __'],
  ['create alert a every 1s labels (b 1) as select 1', 'the value of b as a string'],
  ['create alert a every 1s as no data from t', 'for'],
  ['show alert', 'states'],
])('%s is refused', (sql, expected) => {
  expect(refusalOf(sql)).toMatch(new RegExp(`expected.*${expected}`));
});
