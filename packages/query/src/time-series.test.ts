/** Time-series SQL. Each case gives the same rows in both dialects, in two precisions, and however the rows are cut into blocks. */
import { expect, test } from 'vitest';
import { plant, resultOf } from '../test/plant.ts';

const RANGE = 'ts >= @0 and ts < @60';

test.each([
  // Counters: across windows, a reset, and the start of the range.
  ['select _wstart, increase(kwh) from a interval(20s)', '@0,10;@20,15;@40,10'],
  ['select _wstart, increase(kwh) from a where ts >= @20 interval(20s)', '@20,15;@40,10'],
  ['select _wstart, increase(kwh) from st where ts >= @0 interval(20s)', '@0,10;@20,22;@40,10'],
  ['select increase(kwh) from a where ts >= @50 and kwh > 5', '10'],
  ['select mode, increase(kwh) from a partition by mode order by mode', 'off,21;on,14'],
  ['select _wstart, increase(kwh) from a state_window(mode)', '@0,10;@20,15;@50,4;@55,6'],
  [
    'select _wstart, increase(kwh) from a where ts >= @20 interval(40s) sliding(20s)',
    '@0,15;@20,25;@40,10',
  ],
  [
    'select tbname, increase(kwh) from (select ts, kwh, tbname from st) where ts >= @20 partition by tbname order by 1',
    'a,25;b,7',
  ],
  ['select increase(a.kwh) from a left asof join b', '35'],
  [
    'select x.tbname, increase(x.kwh) from st x left asof join b partition by x.tbname order by 1',
    'a,35;b,7;c,0',
  ],
  // Held values.
  [
    `select _wstart, time_in_state(mode = 'on', 1s) from a where ${RANGE} interval(10s)`,
    '@0,10;@10,10;@20,0;@30,0;@40,0;@50,5',
  ],
  [
    `select tbname, time_in_state(mode = 'on', 1s) from st where ${RANGE} partition by tbname`,
    'a,25;b,40;c,60',
  ],
  [
    `select _wstart, time_in_state(mode = 'on', 1s) from st where ${RANGE} interval(30s)`,
    '@0,60;@30,65',
  ],
  [`select time_in_state(mode = 'on', 1s) from b`, '0'],
  [`select round(time_in_state(mode = 'on', 1s)) from c where ts >= @0 and ts < @5000`, '1000'],
  [
    `select _wstart, twa_step(v) from a where ts >= @5 and ts < @60 interval(30s)`,
    '@0,4.2;@30,5.333',
  ],
  [
    `select _wstart, last(v), count(v) from a where ts >= @15 and ts < @60 interval(10s) fill(locf)`,
    '@10,5,0;@20,5,0;@30,5,0;@40,5,0;@50,9,2',
  ],
  [`select _wstart, last(mode) from c where ${RANGE} interval(30s) fill(locf)`, '@0,on;@30,on'],
  [`select _wstart, avg(v) from b where ${RANGE} interval(20s) fill(locf)`, '@0,2;@20,8;@40,8'],
  [
    `select _wstart, avg(v) from b where ts >= @-20 and ts < @20 interval(20s) fill(locf)`,
    '@-20,null;@0,2',
  ],
  [
    `select _wstart, avg(v) from st where ts >= @20 and ts < @40 interval(20s) fill(locf)`,
    '@20,6.667',
  ],
  [`select _wstart, max(v) from e where ${RANGE} interval(30s) fill(value_f, 4)`, '@0,4;@30,4'],
  [
    'select _wstart, max(v) from st where ts < @20 and v < 7 partition by tbname interval(5s) fill(prev_open)',
    '@0,1;@5,1;@10,5;@15,5;@5,2;@10,2;@15,2',
  ],
  ['select _wstart, max(v) from a where ts = @10 interval(5s) fill(null_open)', '@10,5'],
  // Ties between tables.
  ['select first_max(kwh), last_max(mode), last_max(-kwh) from st where ts = @20', '125,on,-57'],
  ['select ts, max(v / v), tbname from st where ts > @0', '@5,1,b'],
  ['select percentile_nearest(v, 30), percentile_nearest(v, 10) from a', '1,null'],
  // interp
  [
    'select _irowts, interp(v), _isfilled from b range(@0, @20) every(5s) fill(linear)',
    '@5,2,0;@10,4,1;@15,6,1;@20,8,0',
  ],
  ['select _irowts, interp(v) from b range(@0, @50) every(25s) fill(prev)', '@25,8;@50,8'],
  [
    'select _irowts, interp(mode) from b range(@0, @50) every(10s) fill(next)',
    '@0,off;@10,on;@20,on;@30,null;@40,null',
  ],
  ['select _irowts, interp(v) from b range(@0, @10) every(5s) fill(value, 0)', '@0,0;@5,2;@10,0'],
  ['select _irowts, interp(v) from b range(@0, @10) every(5s)', '@5,2'],
  ['select interp(v) from b where ts >= @10 range(@15) fill(prev)', ''],
  ['select tbname, interp(v) from st partition by tbname range(@12) fill(prev)', 'a,5;b,2;c,7'],
  ['select _irowts, interp(v) from st range(@-1, @7) every(4s) fill(prev)', '@-1,7;@3,1;@7,2'],
  // Data-dependent windows.
  [
    'select _wstart, _wend, count(*) from a event_window start with v >= 5 end with v < 5',
    '@10,@50,3',
  ],
  [
    'select _wstart, count(*) from a event_window start with v > 0 end with v > 2',
    '@0,2;@50,1;@55,1',
  ],
  ['select _wstart from a event_window start with v > 0 end with v > 2 true_for(10s)', '@0'],
  ['select _wstart, _wend, sum(v) from a count_window(2)', '@0,@10,6;@20,@50,3;@55,@55,9'],
  ['select _wstart, count(*) from a count_window(3, 2)', '@0,3;@20,3;@55,1'],
  [
    'select _wstart, count(*) from st where ts between @10 and @20 count_window(1)',
    '@10,1;@20,1;@20,1',
  ],
  ['select tbname, count(*) from st partition by tbname count_window(4)', 'a,4;a,1;b,3;c,1'],
  ['select _wstart, v > 2, count(*) from a state_window(v > 2)', '@0,0,1;@10,1,3'],
  [
    'select _wstart, count(*) from (select ts, kwh % 2 as odd from a) state_window(odd)',
    '@0,2;@20,1;@50,2',
  ],
  ['select _wstart, diff(max(kwh)) from b interval(20s)', '@20,7'],
  // Columns beside a selector, and tags beside aggregates.
  ['select max(v), ts, mode, tbname from st', '9,@55,off,a'],
  ['select _wstart, min(v), kwh from a interval(30s)', '@0,1,100;@30,3,4'],
  [
    'select tbname, last_row(ts), v, site from st partition by tbname',
    'a,@55,9,x;b,@41,8,x;c,@-100,7,null',
  ],
  ['select tbname, last(kwh), mode from st partition by tbname', 'a,10,off;b,57,on;c,1,on'],
  ['select top(v, 2), kwh from a partition by tbname', '5,110;9,10'],
  ['select max(v), t from (select ts, v, tbname as t from st where ts = @20 or v < 3)', '8,b'],
  ['select site, count(*) from st partition by tbname', 'x,5;x,3;null,1'],
  // A string that spells a column's name may be compared with a non-literal.
  ["select count(*) from a where (select 'v') = 'v'", '5'],
  ["select count(*) from a where 'v' = case when exists (select 1 from b) then 'v' end", '5'],
  ["select count(*) from a where database() <> 'mode'", '5'],
  // Joins in time.
  ['select a.ts, b.ts from a left asof join b', '@0,null;@10,@5;@20,@20;@50,@41;@55,@41'],
  ['select a.ts, b.ts from a asof join b on a.ts > b.ts', '@10,@5;@20,@5;@50,@41;@55,@41'],
  [
    'select a.ts, b.ts from a left asof join b on b.ts >= a.ts where a.ts < @50',
    '@0,@5;@10,@20;@20,@20',
  ],
  [
    'select a.ts, b.ts from a left asof join b on a.ts >= b.ts and b.kwh > 0 where a.ts >= @50',
    '@50,@20;@55,@20',
  ],
  ['select a.ts, b.ts from a left asof join b jlimit 2 where a.ts = @50', '@50,@20;@50,@41'],
  [
    'select a.ts, b.ts from a left asof join b on a.ts >= b.ts and a.v > b.v where a.ts >= @50',
    '@50,@5;@55,@41',
  ],
  [
    'select b.ts, a.ts from b asof join a on b.ts < a.ts and a.mode <> b.mode and a.v > b.v',
    '@5,@10;@20,@55',
  ],
  [
    'select b.ts, a.ts from b left asof join a on b.ts >= a.ts and b.v > a.v jlimit 2',
    '@5,@0;@20,@0;@20,@10;@41,@0;@41,@10',
  ],
  ['select a.ts, b.ts from a right asof join b', '@0,@5;@20,@20;@20,@41'],
  [
    'select x.ts, y.ts from b x left asof join st y on x.ts > y.ts and x.mode = y.mode where x.ts >= @20',
    '@20,@10;@41,null',
  ],
  [
    'select a.ts, b.ts from a left window join b window_offset(-5s, 10s) where a.ts < @50',
    '@0,@5;@10,@5;@10,@20;@20,@20',
  ],
  [
    'select a.ts, count(b.*), max(b.v) from a left window join b window_offset(-10s, 10s)',
    '@0,1,2;@10,2,8;@20,1,8;@50,1,8;@55,0,null',
  ],
  [
    'select a.v, b.v from a left join b on a.ts = b.ts where a.ts between @10 and @20',
    '5,null;null,8',
  ],
  ['select count(*), count(a.ts), count(b.ts) from a full join b on a.ts = b.ts', '7,5,3'],
  [
    'select a.ts, b.ts from a left semi join b on a.mode = b.mode where a.ts < @20',
    '@0,@20;@10,@20',
  ],
  ['select b.ts from b left anti join a on a.mode = b.mode', '@41'],
  [
    'select _wstart, max(v) from b where ts >= @0 and ts < @30 interval(10s) fill(null) order by 2 nulls last',
    '@0,2;@20,8;@10,null',
  ],
  ['select _wstart, count(*) from a where ts = @10 interval(20s) fill(null)', '@0,1'],
  ['select _wstart, ts from b partition by ts interval(1m) order by b.ts desc limit 1', '@0,@41'],
  // Only a time that equals the time axis bounds the filled range.
  [
    'select _wstart, count(*) from a join b on a.mode = b.mode where a.ts >= @0 and a.ts < @60 and b.ts < @10 interval(20s) fill(null)',
    '@0,null;@20,1;@40,1',
  ],
  [
    'select _wstart, count(*) from a join b on a.ts = b.ts where b.ts >= @0 and b.ts < @40 interval(20s) fill(null)',
    '@0,null;@20,1',
  ],
  [
    'select _wstart, count(*) from a full join b using (ts) where ts >= @20 and ts < @80 interval(20s) fill(null)',
    '@20,1;@40,3;@60,null',
  ],
  // Limits and series of each partition.
  [
    'select site, count(*) from st partition by site interval(1h) order by site nulls last slimit 1',
    'x,8',
  ],
  ['select tbname, v from st partition by tbname limit 1', 'a,1;c,7;b,2'],
  ['select abs(diff(kwh)) from a limit 3', '10;15;121'],
  ['select last_row(v), min(v), count(*) from b', '8,2,3'],
  ['select ts - 1n from c', `@${-100 - 31 * 86_400}`],
  ['select mode, diff(kwh) from a partition by mode', 'on,10;on,-106;off,-115'],
  ['select tags tbname, site from st order by tbname desc limit 2', 'e,y;c,null'],
])('%s', async (sql, rows) => {
  for (const world of [plant(2), plant(3, 1), plant(3, 100, 'ns')])
    expect(await resultOf(sql, world)).toBe(rows);
});

test.each([
  ['select time_in_state(v > 1) from a partition by mode', /only be grouped by tbname and tags/],
  ['select time_in_state(v > 1) from a session(ts, 1s)', /takes interval windows only/],
  ['select increase(kwh) from st session(ts, 1s)', /need partition by tbname/],
  ['select increase(a.kwh) from a left asof join b group by b.mode', /one table in each group/],
  ['select increase(x.kwh) from st x left asof join b', /one table in each group/],
  [
    'select twa_step(x.v) from st x left asof join b partition by x.site',
    /one table in each group/,
  ],
  [
    'select time_in_state(a.v > 1) from a left asof join b group by a.mode',
    /one table in each group/,
  ],
  ['select max(v), min(v), mode from a', /select different rows/],
  ['select avg(v) from a range(@0, @9) every(1s)', /require interp/],
  ['select interp(v) from a range(@0, @9)', /usage: interp/],
  ['select interp(v) from a range(@0, @9000) every(1a)', /at most 1000000 points/],
  ['select count(*) from a interval(30m, local)', /at least an hour long/],
  ['select count(*) from a count_window(2, 3)', /1 <= step <= rows/],
  ['select * from a left window join b window_offset(1s, -1s)', /the earlier one first/],
  ['select tags site from st where v in (select v from c)', /has a row per table, and no v/],
  ['select tags (select max(v) from c where c.v = st.v) from st', /has a row per table, and no v/],
  ['select tags site from st where v > 1', /has a row per table, and no v/],
])('refuses %s', async (sql, detail) => {
  await expect(resultOf(sql, plant(3))).rejects.toMatchObject({
    code: 512,
    detail: expect.stringMatching(detail),
  });
});
