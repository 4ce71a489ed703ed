/**
 * Limits on repeated parts of a statement, since each part costs time on the shared planning
 * thread.
 */
import { expect, test } from 'vitest';
import { parseStatement } from '../index.ts';

const list = (count: number, item: (i: number) => string, between = ','): string =>
  Array.from({ length: count }, (_, i) => item(i)).join(between);

test.each([
  ['items', 4096, (n: number) => `select ${list(n, (i) => `a+${i}`)} from t`],
  ['selects', 500, (n: number) => list(n, () => 'select a from t', ' union all ')],
  ['keys', 128, (n: number) => `select a from t order by ${list(n, (i) => `a+${i}`)}`],
  ['keys', 128, (n: number) => `select count(*) from t group by ${list(n, (i) => `a+${i}`)}`],
  [
    'functions',
    4096,
    (n: number) => `select a from t where ${list(n, (i) => `abs(a)=${i}`, ' or ')}`,
  ],
  [
    'nested subqueries',
    16,
    (n: number) => `${'select a from ('.repeat(n)}select a from t${')'.repeat(n)}`,
  ],
  // n conditions have n - 1 operators.
  ['terms', 8193, (n: number) => `select a from t where ${list(n, (i) => `a=${i}`, ' or ')}`],
])('%s: at most %i', (_what, most, statement) => {
  expect(parseStatement(statement(most), { dialect: 2 }).kind).toBe('select');
  expect(() => parseStatement(statement(most + 1), { dialect: 2 })).toThrow('too many');
});
