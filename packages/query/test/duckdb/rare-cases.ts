/** Queries that reach the thresholds and rules which generated ones seldom or never do. */
import { POSTGRES_DIALECT } from '@tdnode/common';
import type { Case } from './query.ts';
import { values, type Type } from './sql.ts';

/** A case in any dialect. */
export interface FixedCase extends Pick<Case, 'td' | 'duck' | 'columns' | 'orderedBy'> {
  readonly dialect: Case['dialect'] | typeof POSTGRES_DIALECT;
  /** The threshold that it reaches with little memory. Other settings would make it too slow. */
  readonly onlyFor?: string;
}

function fixed(types: readonly Type[], td: string, duck = td): FixedCase {
  const columns = types.flatMap((type) => values(type, ''));
  return { td, duck, columns, orderedBy: [], dialect: 3 };
}

function inPostgres(one: FixedCase): FixedCase {
  return { ...one, dialect: POSTGRES_DIALECT };
}

const MONTHS =
  "generate_series(timestamp '2020-01-31', timestamp '2024-01-01', interval '1 month')";
const bucket = (seconds: number): string => `time_bucket(interval ${seconds} second, ts)`;
const sums = Array.from(
  { length: 64 },
  (_, i) =>
    `sum(i) over (order by ts, tbname rows between unbounded preceding and ${i} following) s${i}`,
);

export const RARE_CASES: readonly FixedCase[] = [
  fixed(['text', 'inexact'], 'select tbname, median(d) from sl group by tbname'),
  fixed(['text', 'inexact'], 'select tbname, median(d) from sa group by tbname'),
  fixed(['inexact', 'inexact', 'inexact'], 'select median(d), median(f), median(d / 7) from sl'),
  fixed(
    ['bool', 'inexact', 'inexact'],
    'select b, percentile(d, 90), covar_pop(d, i) from sl group by b',
    'select b, quantile_cont(d, 0.9), covar_pop(d, i) from sl group by b',
  ),
  fixed(
    ['int', 'int', 'int', 'float'],
    'select count(distinct s), count(distinct ts), count(distinct d), sum(distinct d) from sl',
  ),
  fixed(
    ['text', 'int', 'int', 'inexact'],
    'select u, count(distinct s), count(distinct w), avg(distinct k) from sl where i <> 2 group by u',
  ),
  fixed(
    ['text', 'time', 'inexact'],
    'select tbname, _wstart, var_samp(d) from sl partition by tbname interval(1m)',
    `select tbname, ${bucket(60)}, var_samp(d) from sl group by all`,
  ),
  fixed(
    ['time', 'time'],
    'select e.ts, l.t from na e, lateral (select ts t from sb where ts < e.ts order by ts desc limit 2) l',
  ),
  ...['sa', 'sl'].map((table) =>
    fixed(
      ['text', 'time', 'int'],
      `select tbname, _wstart, sum(i) from ${table} partition by tbname interval(20s)`,
      `select tbname, ${bucket(20)}, sum(i) from ${table} group by all`,
    ),
  ),
  fixed(
    ['time', 'int'],
    "select * from (select _wstart t, count(*) from sd interval(1m)) where t >= '2021-01-01'",
    `select * from (select ${bucket(60)} t, count(*) from sd group by 1) where t >= '2021-01-01'`,
  ),
  fixed(
    ['time', 'int'],
    "select _wstart, count(*) from sl0 where ts >= '2021-01-01' and ts < '2021-01-01 00:05:00' interval(1m) fill(null)",
    `select ${bucket(60)}, count(*) from sl0 where ts >= '2021-01-01' and ts < '2021-01-01 00:05:00' group by 1`,
  ),
  fixed(['text', 'int'], 'select substr(s, 1, 1), count(*) from sl group by 1'),
  fixed(['text', 'int'], "select u, i from sl where lower(s) like '%b_' and k = 1"),
  fixed(
    ['int'],
    "select sum(case when s in ('a', 'ab') then i else -i end) from sl where u <> 'b'",
  ),
  fixed(['int'], "select count(*) from sl where s || u in ('aa', 'ab', 'b中')"),
  fixed(['int'], 'select count(*) from (select tags g from sa)', 'select count(*) from sa_tables'),
  fixed(
    ['text', 'time', 'int'],
    'select distinct on (tbname) tbname, ts, i from sd order by tbname, ts desc',
  ),
  {
    ...fixed(
      ['time', 'int'],
      'select a.ts, b.i from na a left join nb b on a.k = b.k order by a.ts desc',
    ),
    orderedBy: [0],
  },
  fixed(
    ['time', 'time'],
    'select e.ts, r.ts from na e left asof join sl0 r on r.ts <= e.ts',
    'select e.ts, r.ts from na e asof left join sl0 r on r.ts <= e.ts',
  ),
  fixed(
    ['int'],
    'select sum(r) from (select rank() over (partition by site order by ts) r from sd)',
  ),
  {
    ...fixed(
      ['int'],
      `select sum(${sums.map((_, i) => `s${i}`).join(' + ')}) from (select ${sums.join(', ')} from sl)`,
    ),
    onlyFor: 'SHARE_OF_SMALL_PARTITION',
  },
  ...['MIN_PARTITIONED_SLOTS', 'SHARE_OF_PARTITIONED_STATES'].map((onlyFor) => ({
    ...fixed(
      ['int', 'int'],
      'select count(*), max(n) from (select count(*) n from sl a, nb b group by a.ts, a.tbname, b.ts)',
    ),
    onlyFor,
  })),
  inPostgres(fixed(['int'], 'select count(*) from (select ts - w from sd group by 1) t')),
  inPostgres(
    fixed(['int'], `select count(*) from (select ${MONTHS})`, `select count(*) from ${MONTHS}`),
  ),
];
