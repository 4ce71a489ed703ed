/**
 * The syntax beyond TDengine 2.1 survives printing, reserves no word, and reports all tables that
 * it reads.
 */
import { expect, test } from 'vitest';
import { withoutSpans } from '../../test/corpus.ts';
import { parseStatement, printStatement, tablesOf, type SelectStatement } from '../index.ts';

const parse = (sql: string): SelectStatement =>
  parseStatement(sql, { dialect: 2 }) as SelectStatement;

test.each([
  'select a from t union select a from u except all select a from v intersect select 1 order by 1 limit 2',
  '(select a from t order by a limit 1) union all (select a from u) order by a desc nulls last',
  'with x(n) as (select 1), y as (select n from x) select * from y, x as z',
  'select distinct on (g) a from t window w as (partition by g) qualify rank() over (w order by a) = 1',
  'select * from a left join (b join (c cross join d) on b.k = c.k) on a.k = b.k join e using (k)',
  "select 1 from t where sum(a) filter (where b) over (order by ts range between interval '1 hour' preceding and unbounded following) > 0",
  'select 1 from a, lateral (select v from b where b.k = a.k) l left join lateral (select a.k) m (x) on true',
  'select 1 from a left asof join b on a.ts >= b.ts jlimit 2 right window join c window_offset(-1s, 1s) full join d using (k, l) cross join e',
  'select 1 from t where a in (select b from u) and not exists (select 1 from v) or a > (select 1)',
  "select 1 from t where (a || b) || -c::int & ~d << 1 = 2 and j -> 'k' is not distinct from position('a' in b)",
  "select 1 from t where extract(hour from ts) = 1 and ts > timestamp '2026-03-29 08:00:00' - interval 2 day",
  'select count(*) from t event_window start with a > 1 end with a < 1 true_for(1s)',
  'select count(*) from t partition by g count_window(5, 2)',
  "select tags interp(a) from t range(1, now) every('1s') fill(prev)",
])('%s', (sql) => {
  const tree = parse(sql);
  expect(withoutSpans(parse(printStatement(tree)))).toEqual(withoutSpans(tree));
});

const WORDS = `with over filter within window qualify nulls range every except intersect left right full cross asof anti using_
  jlimit window_offset event_window count_window true_for contains rows current unbounded extract position date`;

test.each(WORDS.split(/\s+/))('%s is still a name', (word) => {
  const sql = `select ${word}, (${word}) ${word}, max(a) ${word} from ${word} ${word} where ${word} > 0 order by ${word}`;
  const [branch] = parse(sql).branches;
  expect(branch).toMatchObject({
    from: [{ name: word, alias: word }],
    items: [{}, { alias: word }, { alias: word }],
  });
});

test('the tables of a query include those of every clause, but no common table expression', () => {
  const sql = `with c as (select 1 from t1), t9 as (select 1) select (select 1 from t2), max(a) over (order by (select 1 from t3))
    from c join t4 on a in (select 1 from t5), d.c, t9 where exists (select 1 from t6) state_window((select 1 from t7))
    union (select 1) order by (select 1 from t8)`;
  const names = tablesOf(parse(sql)).map(({ name }) => name);
  expect(names.toSorted()).toEqual(['c', 't1', 't2', 't3', 't4', 't5', 't6', 't7', 't8']);
});

test('common table expressions that double at each step are refused before they are planned', () => {
  const steps = Array.from(
    { length: 30 },
    (_, i) => `c${i + 1} as (select 1 from c${i} a, c${i} b)`,
  );
  expect(() => parse(`with c0 as (select 1), ${steps.join()} select 1`)).toThrow(
    'too many nested subqueries',
  );
});
