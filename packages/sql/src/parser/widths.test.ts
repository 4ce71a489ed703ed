/** What a statement may have many of, and how many: each costs the thread that plans for everybody. */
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
  // One condition is joined to nothing.
  ['terms', 8193, (n: number) => `select a from t where ${list(n, (i) => `a=${i}`, ' or ')}`],
])('%s: %i, and not one more', (_what, most, statement) => {
  expect(parseStatement(statement(most)).kind).toBe('select');
  expect(() => parseStatement(statement(most + 1))).toThrow('too many');
});
