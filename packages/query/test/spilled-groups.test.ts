/** Groups, windows and sets that exceed a query's memory give the same rows, in the same order, as with ample memory. */
import { SqlScript } from '@tdnode/testcluster';
import { afterAll, beforeAll, expect, test } from 'vitest';

const [AMPLE, SCARCE] = [200_000_000, 2_500_000];
const TABLES = ['b', 'e', 'a', 'd', 'c'];
const ROWS = 12_000;

let script: SqlScript;

function run(name: string, input: string, options: Record<string, number> = {}): Promise<string> {
  const texts = new Map(Object.entries(options).map(([key, value]) => [key, String(value)]));
  return script.run({ name, words: [], options: texts, input, line: 0 });
}

/** `k` and `s` repeat within and between tables, and `u` exceeds 2⁶³ in some rows. */
function rowOf(table: string, first: number): string {
  const at = `i+${first}`;
  return `${table} using m tags (${first % 7}) values ({i*1000+1700000000000}, {${at}*7919%30011}, 'c{${at}*613%40009}', {${at}*31%97}, 1{${at}%8}000000000000{${at}*13%9000+100000}, {i/2%3})`;
}

beforeAll(async () => {
  script = await SqlScript.open();
  const outputs = [
    await run(
      'statement',
      'create table m (ts timestamp, k int, s binary(12), v int, u bigint unsigned, z int) tags (g int)',
    ),
  ];
  for (const [i, table] of TABLES.entries())
    outputs.push(await run('insert', rowOf(table, i * ROWS), { rows: table === 'd' ? 50 : ROWS }));
  outputs.push(await run('insert', rowOf('long', 5), { rows: 4 * ROWS }));
  outputs.push(
    await run('statement', 'insert into long (ts) values (1700000000500) (1700040000500)'),
  );
  expect(outputs.join('')).toBe('');
}, 120_000);

afterAll(() => script.close());

test.each<[dialect: number, sql: string]>([
  [3, 'select s, count(*), sum(v), avg(v), min(k), last(s), max(u) from m group by s'],
  [3, 'select k, z, count(*), first(s) from m group by k, z order by k desc, z desc'],
  [3, 'select u, v, count(*) from m group by u, v'],
  [3, 'select k, max(v), ts, tbname, s from m group by k'],
  [3, 'select k, median(v), count(distinct z), mode(z) from m group by k'],
  [3, 'select distinct s, z from m'],
  [2, 'select count(*), sum(v) from long group by s'],
  [2, 'select top(v, 2) from long group by k'],
  [
    3,
    'select _wstart, count(*), avg(v) from m partition by g interval(1s) order by g, _wstart desc',
  ],
  [3, 'select tbname, _wstart, _wend, sum(v), last(s) from m partition by tbname interval(1s)'],
  [
    3,
    'select tbname, _wstart, max(u) from m partition by tbname interval(1s) order by tbname desc, _wstart',
  ],
  [3, 'select g, tbname, _wstart, count(*) from m partition by g, tbname interval(2s) sliding(1s)'],
  [3, 'select _wstart, sum(v) from long interval(1s)'],
  [3, 'select z, _wstart, sum(v) from long partition by z interval(1s)'],
  [
    3,
    "select tbname, _wstart, twa(v) from m where tbname <> 'long' partition by tbname interval(2s)",
  ],
  [3, 'select tbname, _wstart, _wend, count(*), sum(v) from m partition by tbname state_window(z)'],
  [3, 'select z, _wstart, _wend, count(*) from long partition by z session(ts, 1s)'],
  [3, 'select _wstart, _wend, count(*) from long event_window start with v > 5 end with z < 2'],
  [3, 'select _wstart, _wend, sum(v) from long count_window(3, 1)'],
  [3, 'select s, count(*), sum(n) from (select s, z, count(*) n from m group by s, z) group by s'],
  [3, 'select a.k, count(*), max(long.s) from long join a on long.ts = a.ts group by a.k, long.k'],
  [
    3,
    'select k, lag(s, 3) over w, lead(v, 700) over w, sum(v) over (w rows between 900 preceding and 2 following) from m window w as (order by ts, k)',
  ],
  [
    3,
    'select k, count(*) over (w range between 20s preceding and 5s preceding), last_value(s) over (w range between 1s following and 3s following) from m window w as (partition by z order by ts desc) order by z, ts, k',
  ],
  [
    3,
    'select z, tbname, _wstart, sum(v) from m where ts < 1700012000000 partition by z, tbname interval(1s) fill(prev)',
  ],
  [
    3,
    'select k % 9000, _wstart, sum(v) from m where ts >= 1700000000000 partition by k % 9000 interval(60d) fill(prev)',
  ],
  [
    3,
    'select * from m pivot (sum(v), last(s), max(u) for g in (0, 2, 5, 7, 8, 9, 10, 11) group by time_bucket(2s, ts))',
  ],
  [3, `select * from m pivot (count(*) for v in (${[...Array(16).keys()].join()}) group by s)`],
  // The groups of these are merged by partitions, and their keys break the ties.
  [3, 'select s, count(*) n, max(u), last(k) from m group by s order by n desc limit 30000'],
  [3, 'select u, v, count(*) n, avg(k) from m group by u, v order by n'],
  [3, 'select k, max(v) x, ts, s from m group by k order by x limit 20000'],
  [3, 'select z, _wstart, sum(v) x from m partition by z interval(1s) order by x desc'],
  [3, 'select k, median(v) x, count(distinct s) from m group by k order by x'],
  [3, 'select s, k from long union select s, k from m'],
  [3, 'select s, z from long except select s, z from m where g <> 5'],
  [3, 'select s, z from m except select s, z from d'],
  [3, 'select s, z from m except all select s, z from long'],
  [3, 'select s, z from m intersect select s, z from long'],
  [3, 'select k, z from m intersect all select k, z from long'],
])('dialect %i: %s', (dialect, sql) => compare(sql, 10_000, dialect));

test.each([
  'select count(distinct s), count(distinct k), sum(distinct k), avg(distinct k / 4), count(distinct u), count(distinct ts), max(v) from m',
  'select z, count(distinct s), count(distinct tbname), sum(distinct k), last(s) from m group by z',
  'select k % 700, count(distinct s), count(distinct k * 100 + v) from m group by k % 700',
  'select tbname, _wstart, count(distinct s), count(distinct k) from m partition by tbname interval(30d)',
  'select count(distinct s), sum(distinct k) filter (where v > 3) from (select * from m limit 90000)',
  "select z, count(distinct concat(s, repeat('-', 90))), count(distinct nullif(u, 10000000000000100000)) from m group by z",
  'select z, median(v), percentile(v / 4, 99), median(k), mode(v), hyperloglog(s) from long group by z',
  // One large set, and too many groups.
  'select sign(z) * k, count(distinct s), count(distinct ts) from m group by sign(z) * k',
  // The set spills before the other groups arrive. Otherwise their free order would have them partitioned.
  'select max(a), max(b), sum(a), count(*) from (select count(distinct s) a, count(distinct ts) b from long group by case when ts < 1700040000000 then -1 else k end)',
])('%s', (sql) => compare(sql, 0));

const RANKS = [
  'row_number()',
  'rank()',
  'dense_rank()',
  'percent_rank()',
  'cume_dist()',
  'ntile(7)',
];
const SHIFTS = [
  'lag(s, 9000, s)',
  'lead(u)',
  'lag(n, 2) ignore nulls',
  'lead(n, 3, -1) ignore nulls',
];
const FRAMED = [
  'count(*)',
  'count(n)',
  'sum(n)',
  'avg(v)',
  'max(s)',
  'min(u)',
  'first(n)',
  'last(s)',
  'spread(k)',
  'first_value(s)',
  'last_value(n) ignore nulls',
  'nth_value(n, 5) ignore nulls',
];

test.each<[window: string, calls: string[]]>([
  ['', [...FRAMED, 'median(v)', 'count(distinct v)']],
  ['order by n', [...RANKS, ...SHIFTS]],
  ['partition by k * (1 - sign(v % 9)) order by s desc', [...RANKS, ...SHIFTS, 'sum(v)']],
  ['order by ts', ['csum(v)', 'diff(n)', 'mavg(v, 4)', ...FRAMED]],
  ['order by k rows between 3 following and unbounded following', FRAMED],
  ['order by n desc range between 20 preceding and 2 preceding', ['rank()', ...FRAMED]],
  ['order by u nulls last range between unbounded preceding and 50 following', FRAMED],
  [
    'order by s rows between 9 preceding and 1 preceding',
    ['rank()', 'sum(n)', 'last(s)', 'min(u)'],
  ],
  // The rows fit, but not their results.
  ['order by v', [...RANKS, ...RANKS]],
])('one partition is too large: over (%s)', (window, calls) => {
  const items = calls.map((call) => `${call} over (${window})`);
  const rows = 'select *, case when z > 0 then v end n from long limit 22000';
  return compare(`select ${items.join(', ')} from (${rows}) order by ts`, 20_000);
});

async function compare(sql: string, moreThanRows: number, dialect = 3): Promise<void> {
  await run('set', '', { dialect, memory: AMPLE });
  const expected = (await run('statement', sql)).split('\n');
  expect(expected[0]).not.toMatch(/^error/u);
  expect(expected.length).toBeGreaterThan(moreThanRows);
  await run('set', '', { memory: SCARCE });
  const actual = (await run('statement', sql)).split('\n');
  const at = expected.findIndex((line, i) => line !== actual[i]);
  expect(actual[at], `row ${at}`).toBe(expected[at]);
  expect(actual.length).toBe(expected.length);
  expect(script.faults).toEqual([]);
}
