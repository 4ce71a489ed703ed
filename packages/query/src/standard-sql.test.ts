/** Standard SQL: window functions, subqueries, joins on any key and set operations, in both dialects. */
import { expect, test } from 'vitest';
import { plant, resultOf } from '../test/plant.ts';

test.each([
  [
    "select v - lag(v) over (order by ts), lead(mode, 2, '-') over (order by ts) from b",
    'null,null;6,-;0,-',
  ],
  [
    'select row_number() over w, rank() over w, dense_rank() over w, ntile(2) over w from b window w as (order by v desc)',
    '1,1,1,1;2,1,1,1;3,3,2,2',
  ],
  [
    'select percent_rank() over (order by v), cume_dist() over (order by v) from b',
    '0,0.333;0.5,1;0.5,1',
  ],
  [
    "select lag(v) over w, lead(v, 2) over w, lag(v, 0) over w, lead(v, 100) over w, lag(v, 100) over w from st where tbname <> 'a' window w as (partition by tbname order by ts) order by tbname, ts",
    'null,8,2,null,null;2,null,8,null,null;8,null,8,null,null;null,null,7,null,null',
  ],
  ['select sum(v) over (order by ts rows 1 preceding) from a', '1;6;5;3;12'],
  ['select sum(v) over (order by v) from b', '2;18;18'],
  [
    'select count(*) over (order by ts range between 10s preceding and 10s following) from a',
    '2;3;2;2;2',
  ],
  [
    "select min(v) over (order by ts desc range between current row and interval '30 seconds' following) from a",
    '3;3;1;1;1',
  ],
  [
    'select max(v) over (order by ts rows between 2 following and 3 following) from a',
    '3;9;9;null;null',
  ],
  [
    'select last(v) over (order by ts), last_value(v) over (order by ts) from a limit 3',
    '1,1;5,5;5,null',
  ],
  [
    'select spread(v) over (partition by mode), max(mode) over () from a order by ts',
    '4,on;4,on;0,on;4,on;0,on',
  ],
  ['select nth_value(v, 2) over (order by ts) from b', 'null;8;8'],
  ['select tbname, rank() over (order by max(v) desc) from st partition by tbname', 'a,1;b,2;c,3'],
  [
    'select tbname, v from st qualify row_number() over (partition by tbname order by ts desc) = 1 order by 1',
    'a,9;b,8;c,7',
  ],
  [
    'select _wstart, max(v) - lag(max(v)) over (order by _wstart) from b where ts >= @0 and ts < @30 interval(10s) fill(prev)',
    '@0,null;@10,0;@20,6',
  ],
  ['select distinct on (mode) mode, ts from a order by mode, ts desc', 'off,@55;on,@50'],
  ['select v from a order by v nulls last limit 2 offset 3', '9;null'],
  ['select v from a order by v desc nulls first limit 2', 'null;9'],
  ["select count(*) filter (where v > 4), sum(v) filter (where mode = 'on') from a", '2,9'],
  ['select v > 4 as high, count(*) from a where v is not null group by 1 order by high', '0,2;1,2'],
  ['select percentile_cont(0.25) within group (order by v desc) from st', '8'],
  [
    'with x as (select v from st where v > 4), y(n) as (select count(*) from x) select n, max(v) from x, y group by n',
    '5,9',
  ],
  ['with a as (select v + 1 as v from a) select max(v) from a', '10'],
  ['select v from a where v > (select avg(v) from b)', '9'],
  ['select ts from a where mode in (select mode from b where v = 2)', '@20;@55'],
  [
    'select count(*) + 0 from (select v from b where v not in (select v from a) union all select 1)',
    '1',
  ],
  ['select v in (select v + 1 from a), v not in (select v from c) from b', '1,1;null,1;null,1'],
  [
    'select ts from b where exists (select 1 from a where a.mode = b.mode and a.ts > b.ts and a.v = 9)',
    '@5',
  ],
  ['select ts, (select max(v) from a where a.mode = b.mode) from b', '@5,9;@20,5;@41,null'],
  ['select (select count(*) from a where a.mode = b.mode group by a.mode) from b', '2;3;null'],
  ['select exists (select 1 from a where a.mode = b.mode having max(v) > 5) from b', '1;0;0'],
  [
    'select v in (select count(*) from a where a.mode = b.mode having count(*) > 0) from b',
    '1;0;0',
  ],
  ['select (select v from a where a.mode = b.mode order by ts desc limit 1) from b', '9;3;null'],
  [
    'select case -v when -2 then 1 when -8 then 2 end, case ~v when -3 then 1 end from b',
    '1,1;2,null;2,null',
  ],
  ['select v from a where v in ((select 9) union (select v from c) order by 1)', '9'],
  ['select ((select v from b) except (select 8)), ((select 1) + 1), 2 in ((select 2), 3)', '2,2,1'],
  ['select tbname from st partition by tbname having max(v) > (select max(v) from c)', 'a;b'],
  ['select * from (select mode, v from b) x join (select mode, v from c) y using (mode)', 'on,8,7'],
  [
    'select mode from (select mode from b) x full join (select mode from c) y using (mode)',
    'off;on;null',
  ],
  ['select (select count(*) from b where b.v = a.v) from a limit 1', '0'],
  ['select ts from a where (select count(*) from b where b.ts <= a.ts) = 0', '@0'],
  [
    'select v, (select sum(coalesce(v, 0) + 1) from a where a.ts < b.ts - 5s) from b',
    '2,null;8,8;8,9',
  ],
  [
    'select (select last(v) from b where b.ts <= a.ts and b.mode = a.mode) from a',
    'null;null;2;8;2',
  ],
  [
    'select (select v + 1 from b where b.ts <= a.ts order by ts desc limit 1) from a',
    'null;3;9;9;9',
  ],
  [
    'select mode, (select count(*) from b where b.v < max_v) from (select mode, max(v) max_v from a group by mode) order by 1',
    'off,3;on,1',
  ],
  ['select count(*) from st where site in (select site from st where v = 9)', '8'],
  ['select distinct tbname from st where v > 7 and ts < @50', 'b'],
  ['select v from a where v > all (select v from b)', '9'],
  [
    'select v >= any (select v from b), v <= all (select v from a), v <> all (select v from e) from a limit 2',
    '0,null,1;1,0,1',
  ],
  [
    'select lag(v ignore nulls) over w, lead(v) ignore nulls over w, last_value(v ignore nulls) over w from a window w as (order by ts)',
    'null,5,1;1,3,5;5,3,5;5,9,3;3,null,9',
  ],
  ['select (v > 2) is true, (v > 2) is not false from a limit 3', '0,0;1,1;0,1'],
  [
    "select trim(leading 'o' from mode), trim('f' from mode), substring(mode from 2 for 1), mode not regexp '^of' from b limit 1",
    'ff,o,f,0',
  ],
  ['select v from a order by v offset 3', '5;9'],
  ['select v from a offset 1 rows fetch first 2 rows only', '5;null'],
  ['select _qduration from a where ts between @0 and @0 limit 1', '0'],
  ['select a.v, c.v from a cross join c where a.v > c.v', '9,7'],
  ['select mode from a union select mode from b order by 1', 'null;off;on'],
  ['select mode from b except select mode from c', 'off;null'],
  ['select mode from a except all select mode from b', 'on;on;off'],
  ['select mode from b intersect select mode from b union all select null', 'off;on;null;null'],
  ['select v from c union all select 2.5 union all select kwh from c', '7;2.5;1'],
  [
    "select site || '/' || v, v & 3, kwh >> 1, v::double / 2, extract(second from ts) from b limit 1",
    'x/2,2,25,1,5',
  ],
])('%s', async (sql, rows) => {
  for (const world of [plant(2), plant(3, 1), plant(3, 100, 'ns')])
    expect(await resultOf(sql, world)).toBe(rows);
});

test.each([
  ['select (select v from a) from b', /more than one row/],
  ['select v from a where v in (select v, kwh from b)', /must select one column, not 2/],
  ['select (select max(v) from a where a.ts < b.ts group by mode) from b', /only in equalities/],
  ['select v from a where rank() over () = 1', /allowed only in the select list/],
  ['select lag(v) from a', /write lag\(\.\.\.\) over/],
  ['select sum(v) over (order by mode range 1 preceding) from a', /a number or a time/],
  ['select v from a, b', /several tables have a column v/],
  ['select 1 from a, a', /a is named twice/],
  ['select v from a union select mode from a', /no common type/],
  ['select distinct v from a order by kwh', /must use the selected columns/],
])('refuses %s', async (sql, detail) => {
  await expect(resultOf(sql, plant(3))).rejects.toMatchObject({
    code: 512,
    detail: expect.stringMatching(detail),
  });
});
