/**
 * Features beyond TDengine 2.1.2: expressions in every clause, partitions, orders and distinct
 * rows.
 */
import { SqlType, TaosError } from '@tdnode/common';
import { expect, test } from 'vitest';
import { column, query, text } from '../test/world.ts';
import type { Value, World } from '../test/world.ts';

const T = 1_609_459_200_000;
const at = (seconds: number): number => T + seconds * 1000;
const row = (
  seconds: number,
  a: number | null,
  f: number | null,
  s: string | null,
): World['tables'][number]['rows'][number] => ({
  ts: at(seconds),
  values: [a, f, s === null ? null : text(s)],
});

const world: World = {
  columns: [
    column('ts', SqlType.TIMESTAMP, 1),
    column('a', SqlType.INT, 2, 4),
    column('f', SqlType.DOUBLE, 3),
    column('s', SqlType.BINARY, 4, 8),
  ],
  tags: [column('g', SqlType.INT, 1, 4), column('h', SqlType.NCHAR, 2, 8)],
  tables: [
    {
      name: 't1',
      tags: [1, text('Äpfel')],
      vgId: 2,
      rows: [
        row(0, 1, 1.5, 'aa'),
        row(1, 2, -2.5, 'Ab'),
        row(2, null, null, null),
        row(3, 4, 4, ' x '),
        row(4, 1, 9, 'aa'),
      ],
    },
    {
      name: 't2',
      tags: [2, text('beta')],
      vgId: 3,
      rows: [row(0.5, 10, 10, 'x'), row(3.5, 4, 2, 'y')],
    },
  ],
  options: { blockRows: 2, hasStats: true, hasNewestRow: true },
};

test.each<[string, Value[][]]>([
  [
    "select 1 + 1, 'x', null, abs(-2) union all select 3, 'y', null, 4",
    [
      [2, 'x', null, 2],
      [3, 'y', null, 4],
    ],
  ],
  ["select a from t1 where ts > '2021-01-01 00:00:00' + 2s", [[4], [1]]],
  [
    'select a from t1 where ts between 1609459201000 - 1s and 1609459260000 + 2s - 1m + 1000a',
    [[1], [2], [null], [4]],
  ],
  // Names in straight quotes, as in 2.1.2.
  [
    "select a as 'x y', f from t1 where a > 1 order by 'x y' desc",
    [
      [4, 4],
      [2, -2.5],
    ],
  ],
  [
    `select avg(a) as m from st group by 'g' order by "m"`,
    [
      [2, 1],
      [7, 2],
    ],
  ],
  ['select a + null, null as n, a from t1 limit 1', [[null, null, 1]]],
  // In the select list.
  [
    'select abs(f), round(f), ceil(f), floor(f) from t1 limit 2',
    [
      [1.5, 2, 2, 1],
      [2.5, -3, -2, -3],
    ],
  ],
  ['select sqrt(f), log(a), pow(a, 3) from t1 where a = 4', [[2, Math.log(4), 64]]],
  [
    'select sqrt(f), abs(a) from t1 where a is null or f < 0',
    [
      [null, 2],
      [null, null],
    ],
  ],
  [
    "select concat(s, '-', tbname), length(s), upper(s) from t1 limit 2",
    [
      ['aa-t1', 2, 'AA'],
      ['Ab-t1', 2, 'AB'],
    ],
  ],
  ["select concat_ws('/', s, null), ltrim(s), rtrim(s) from t1 where a = 4", [[null, 'x ', ' x']]],
  [
    'select tbname, lower(h), char_length(h), length(h), substr(h, 1, 2), substr(h, -2) from st',
    [
      ['t1', 'äpfel', 5, 20, 'Äp', 'el'],
      ['t2', 'beta', 4, 16, 'be', 'ta'],
    ],
  ],
  [
    "select case when a > 3 then 'high' when a > 1 then 'middle' else 'low' end from t1",
    [['low'], ['middle'], ['low'], ['high'], ['low']],
  ],
  ['select case a when 1 then f when 2 then a end from t1', [[1.5], [2], [null], [null], [9]]],
  [
    "select cast(f as int), cast(s as int), cast('12' as bigint), cast(a as varchar(8)), cast(300 as tinyint) from t1 limit 1",
    [[1, null, 12, '1', null]],
  ],
  [
    "select cast(ts as bigint), cast('2021-01-01' as timestamp), cast(ts as varchar) from t1 limit 1",
    [[T, T, '2021-01-01 00:00:00.000']],
  ],
  [
    "select ts + 1s, timediff(ts, '2021-01-01', 1s), timetruncate(ts, 2s), to_iso8601(ts) from t1 where ts = 1609459203000",
    [[at(4), 3, at(2), '2021-01-01T00:00:03.000+0000']],
  ],
  [
    "select to_unixtimestamp('2021-01-01T00:00:00+08:00'), today(), now() - now from t1 limit 1",
    [[T - 8 * 3_600_000, 1_699_920_000_000, 0]],
  ],
  [
    'select a in (1, 2), a is null, not a = 1, -a from t1 limit 3',
    [
      [1, 0, 0, -1],
      [1, 0, 1, -2],
      [null, 1, null, null],
    ],
  ],
  // In where.
  ['select a from t1 where a in (2, 4)', [[2], [4]]],
  ['select a from t1 where a not in (2, 4)', [[1], [1]]],
  ["select a from t1 where s in ('aa', 'nosuch') and a = 1", [[1], [1]]],
  ["select a from st where h in ('beta')", [[10], [4]]],
  ["select a from st where tbname = 't2'", [[10], [4]]],
  ['select a from t1 where a = f or abs(f) = 2.5', [[2], [4]]],
  ['select a from t1 where a * 2 > 4', [[4]]],
  ['select a from st where g = 2 or a = 1', [[1], [1], [10], [4]]],
  ['select a from t1 where ts < 1609459201000 or ts > 1609459203000', [[1], [1]]],
  ['select a from t1 where ts = 1609459201000 or (ts >= 1609459203000 and a = 4)', [[2], [4]]],
  ['select a from t1 where ts <> 1609459201000 and a is not null', [[1], [4], [1]]],
  ['select count(*) from st where ts in (1609459200000, 1609459200500)', [[2]]],
  ["select a from t1 where ts >= '2021-01-01' and ts < '2021-01-02' and a > 1", [[2], [4]]],
  ['select a from t1 where ts between today() - 20000d and now() and a = 2', [[2]]],
  ["select a from t1 where s match '^[a-b]+$'", [[1], [1]]],
  ["select a from t1 where s nmatch '^a'", [[2], [4]]],
  ["select a from t1 where s not like 'a%'", [[4]]],
  ["select tbname from st where upper(h) = 'BETA'", [['t2']]],
  ['select count(*) from st where tbname is not null and ts is not null', [[7]]],
  ['select count(*) from st where tbname is null', []],
  ['select a from t1 where not (a between 2 and 4)', [[1], [1]]],
  // In functions, and over their results.
  ['select sum(a * 2), avg(abs(f)), max(length(s)) from t1', [[16, 4.25, 3]]],
  ['select round(avg(f)), concat(first(s), last(s)) from t1', [[3, 'aaaa']]],
  ['select count(distinct a), count(distinct s), count(distinct tbname) from st', [[4, 5, 2]]],
  [
    'select case when max(a) > 5 then 1 else 0 end from st group by g',
    [
      [0, 1],
      [1, 2],
    ],
  ],
  // Partitions and windows.
  [
    'select _wstart, _wend, _wduration, count(*) from t1 interval(2s)',
    [
      [at(0), at(2), 2000, 2],
      [at(2), at(4), 2000, 2],
      [at(4), at(6), 2000, 1],
    ],
  ],
  [
    'select _wstart as ts, sum(a), tbname from st partition by tbname interval(4s)',
    [
      [at(0), 7, 't1'],
      [at(4), 1, 't1'],
      [at(0), 14, 't2'],
    ],
  ],
  [
    'select upper(tbname), g, max(a) from st partition by tbname, g',
    [
      ['T1', 1, 4],
      ['T2', 2, 10],
    ],
  ],
  [
    'select a, count(*) from st partition by a interval(10s)',
    [
      [null, 1],
      [1, 2],
      [2, 1],
      [4, 2],
      [10, 1],
    ],
  ],
  [
    'select _wstart, _wend, _wduration, count(*), tbname from st partition by tbname session(ts, 1s)',
    [
      [at(0), at(4), 4000, 5, 't1'],
      [at(0.5), at(0.5), 0, 1, 't2'],
      [at(3.5), at(3.5), 0, 1, 't2'],
    ],
  ],
  [
    'select timetruncate(ts, 4s), count(*) from st partition by timetruncate(ts, 4s)',
    [
      [at(0), 6],
      [at(4), 1],
    ],
  ],
  [
    'select a % 2, count(*) from t1 where a > 0 group by a % 2',
    [
      [1, 2],
      [0, 2],
    ],
  ],
  [
    'select sum(a) from t1 where ts >= 1609459200000 and ts < 1609459202000 interval(1s) sliding(1s) fill(null)',
    [
      [at(0), 1],
      [at(1), 2],
    ],
  ],
  // Data-dependent windows over many tables.
  [
    'select _wstart, _wend, count(*) from st session(ts, 500a)',
    [
      [at(0), at(1), 3],
      [at(2), at(2), 1],
      [at(3), at(4), 3],
    ],
  ],
  [
    'select _wstart, sum(a), g from st partition by g session(ts, 2s)',
    [
      [at(0), 8, 1],
      [at(0.5), 10, 2],
      [at(3.5), 4, 2],
    ],
  ],
  [
    'select a, count(*), last(tbname) from st where a is not null state_window(a)',
    [
      [1, 1, 't1'],
      [10, 1, 't2'],
      [2, 1, 't1'],
      [4, 2, 't2'],
      [1, 1, 't1'],
    ],
  ],
  // Comparisons that 2.1.2 supports only in part.
  ["select a from t1 where s > 'a' and s < 'b'", [[1], [1]]],
  ["select tbname from st where h between 'a' and 'c' and tbname <> 't1'", [['t2']]],
  ['select g * 10 + a from t1 limit 1', [[11]]],
  // Series functions.
  [
    'select csum(a) from t1',
    [
      [at(0), 1],
      [at(1), 3],
      [at(3), 7],
      [at(4), 8],
    ],
  ],
  [
    'select ts, mavg(a, 2), csum(f) from t1',
    [
      [at(0), null, 1.5],
      [at(1), 1.5, -1],
      [at(3), 3, 3],
      [at(4), 2.5, 12],
    ],
  ],
  [
    'select tbname, diff(a), s from st partition by tbname',
    [
      ['t1', 1, 'Ab'],
      ['t1', 2, ' x '],
      ['t1', -3, 'aa'],
      ['t2', -6, 'y'],
    ],
  ],
  [
    'select diff(a, 1) from t1',
    [
      [at(1), 1],
      [at(3), 2],
    ],
  ],
  [
    'select derivative(f, 1s, 0), tbname from st partition by tbname limit 1',
    [
      [-4, 't1'],
      [-8 / 3, 't2'],
    ],
  ],
  [
    "select ts, statecount(a, 'ge', 2), stateduration(a, 'ge', 2, 1s) from t1",
    [
      [at(0), -1, -1],
      [at(1), 1, 0],
      [at(3), 2, 2],
      [at(4), -1, -1],
    ],
  ],
  ['select csum(a) from t1 order by ts desc limit 1', [[at(4), 8]]],
  ['select max(x) from (select ts, csum(a) as x from t1)', [[8]]],
  // Aggregates.
  ['select mode(a), mode(s), hyperloglog(a), hyperloglog(s) from st', [[1, 'aa', 4, 5]]],
  ['select elapsed(ts, 1s), elapsed(ts) from t1', [[4, 4000]]],
  [
    'select _wstart, elapsed(ts, 1s) from t1 interval(3s)',
    [
      [at(0), 3],
      [at(3), 1],
    ],
  ],
  [
    'select unique(a) from st',
    [
      [at(0), 1],
      [at(0.5), 10],
      [at(1), 2],
      [at(3), 4],
    ],
  ],
  [
    'select tail(a, 2) from t1',
    [
      [at(3), 4],
      [at(4), 1],
    ],
  ],
  [
    'select tail(a, 2, 1), tbname from st',
    [
      [at(3), 4, 't1'],
      [at(3.5), 4, 't2'],
    ],
  ],
  ['select count(*) from (select sample(a, 3) from st)', [[3]]],
  [
    "select histogram(a, 'user_input', '[0, 2, 10]', 0) from st",
    [['{"lower_bin":0, "upper_bin":2, "count":3}'], ['{"lower_bin":2, "upper_bin":10, "count":3}']],
  ],
  ["select apercentile(a, 50, 't-digest') from t1", [[1]]],
  // Orders.
  [
    'select a, f from t1 order by a desc, f',
    [
      [4, 4],
      [2, -2.5],
      [1, 1.5],
      [1, 9],
      [null, null],
    ],
  ],
  [
    'select a as x, tbname from st where a > 1 order by x, tbname desc',
    [
      [2, 't1'],
      [4, 't2'],
      [4, 't1'],
      [10, 't2'],
    ],
  ],
  ['select s from t1 order by abs(f) desc limit 2', [['aa'], [' x ']]],
  ['select tbname, count(*) as n from st partition by tbname order by n limit 1', [['t2', 2]]],
  [
    'select max(a) from st group by tbname order by max(a) desc',
    [
      [10, 't2'],
      [4, 't1'],
    ],
  ],
  ['select a from t1 order by 1 desc limit 1', [[4]]],
  ['select * from t1 order by 3 desc limit 1', [[at(4), 1, 9, 'aa']]],
  ['select * from t1 order by 1 desc limit 1', [[at(4), 1, 9, 'aa']]],
  ['select count(*) from st group by h order by 2 desc limit 1', [[5, 'Äpfel']]],
  ['select g from st order by g desc', [[2], [1]]],
  ['select _wstart, count(*) from t1 interval(2s) order by _wstart desc limit 1', [[at(4), 1]]],
  // Distinct rows.
  ['select distinct a from t1 order by a', [[null], [1], [2], [4]]],
  [
    'select distinct g, h from st order by g desc',
    [
      [2, 'beta'],
      [1, 'Äpfel'],
    ],
  ],
  ['select distinct length(s) from st order by 1 limit 1 offset 1', [[1]]],
  ['select distinct a as x from t1 order by 1 desc limit 1', [[4]]],
  ['select distinct a as x from t1 order by a desc limit 1', [[4]]],
  [
    'select a as f, f as a from t1 order by 1 limit 2 offset 3',
    [
      [2, -2.5],
      [4, 4],
    ],
  ],
  [
    'select top(a, 2) as x from t1 order by 1',
    [
      [at(1), 2],
      [at(3), 4],
    ],
  ],
  // Nested.
  ['select max(x) from (select abs(f) as x, ts from t1)', [[9]]],
  ['select x.a from t1 as x where x.a = 4', [[4]]],
  ['select count(*) from (select distinct a from st) as d', [[5]]],
])('%s', async (sql, rows) => {
  expect((await query(sql, world)).rows).toEqual(rows);
});

test('a table may have more distinct values than a JavaScript call can take arguments', async () => {
  const rows = Array.from({ length: 150_000 }, (_, i) => ({ ts: T + i, values: [i, null, null] }));
  const many: World = {
    ...world,
    tables: [{ name: 't', tags: [1, null], vgId: 2, rows }],
    options: { ...world.options, blockRows: 4096 },
  };
  expect((await query('select unique(a) from t', many)).rows).toHaveLength(rows.length);
});

test.each([
  'select unique(s) from t',
  'select histogram(a, \'linear_bin\', \'{"start": 0, "width": 1, "count": 1000}\', 0) from t group by a',
])('values that functions retain count against the memory budget: %s', async (sql) => {
  const rows = Array.from({ length: 1000 }, (_, i) => ({
    ts: at(i),
    values: [i, null, text(String(i).padEnd(2000))],
  }));
  const many: World = {
    ...world,
    tables: [{ name: 't', tags: [1, null], vgId: 2, rows }],
    environment: { memoryBudgetBytes: 2 << 20 },
  };
  await expect(query(sql, many)).rejects.toThrow(TaosError);
});

test.each<[string, string]>([
  [
    'select count(*) from st group by g order by tbname',
    'tbname is neither aggregated nor grouped',
  ],
  [
    'select max(a), min(a), g from st',
    'max and min select different rows, and g must come from one row',
  ],
  ['select count(*), a from st', 'group by a, or use an aggregate such as last(a)'],
  [`select a from t1 where "a" > 2`, "'a' in quotes is a string; write the column as a"],
  [`select sum('a') from t1`, "'a' in quotes is a string; write the column as a"],
  ['select a from t1 where avg(a) > 5', 'use it in having'],
  ['select mean(a) from t1', 'there is no function mean; avg(x) may do'],
  ['select s + 1 from t1', 's is not numeric'],
  ['select a as 电 from t1', 'names with such characters need backquotes'],
  ['select sum(a) from t1 where ts > 0 interval(1s) fill(0)', 'or fill(value, 0)'],
  ['select a', 'columns require a from clause'],
  ['select abs(s) from t1', 'abs does not accept these argument types'],
  ['select abs(a, 1) from t1', 'usage: abs(x)'],
  ['select a from t1 where abs(a)', 'where requires conditions'],
  ["select a from t1 where s match '(a'", "a ( is not closed: '(a'"],
  ['select sum(abs(max(a))) from t1', 'aggregates cannot be nested'],
  ['select _wstart from t1', '_wstart requires a window clause'],
  ['select a, f from t1 order by 3', 'the result has no column 3'],
  ['select distinct a from t1 order by f', 'with distinct, order by must use the selected columns'],
  ['select cast(a as nosuch) from t1', 'cast to nosuch is not supported'],
  ['select timediff(ts, ts, a) from t1', 'usage: timediff(time, time)'],
  ['select to_iso8601(ts, s) from t1', 'to_iso8601(time, '],
  ["select histogram(a, 'linear_bin', 'null', 0) from t1", 'count must be from 1 to'],
])('refuses %s', async (sql, detail) => {
  const error = await query(sql, world).catch((reason: unknown) => reason);
  expect(error).toBeInstanceOf(TaosError);
  expect((error as TaosError).detail).toContain(detail);
});
