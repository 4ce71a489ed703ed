import { expect, test } from 'vitest';
import { printStatement } from '../printer/statement.ts';
import { parseStatement } from './statement.ts';

const printed = (from: string): string =>
  printStatement(parseStatement(`select * from ${from}`, { dialect: 3 }));

test.each([
  "m pivot (avg(v) for p in ('a'))",
  "m as t pivot (avg(v) as x, count(*) for t.p in ('a' as 'A', null) (k + 1) in (-1) group by d, f(ts) as h) as w (a, b)",
  '(a join b on a.ts = b.ts) pivot (max(v) for p in (select p from c)) join d using (ts)',
  'a join (select * from b) pivot (max(v) for p in (1)) pivot (min(w) for q in (2)) on x = y',
  '(select 1) as pivot (a)',
])('%s is printed as it was written', (from) => {
  expect(printed(from)).toBe(`select * from ${from}`);
});

test('a chain of pivots is limited', () => {
  expect(() => printed(`m${' pivot (max(v) for p in (1))'.repeat(65)}`)).toThrow('too many nested');
});
