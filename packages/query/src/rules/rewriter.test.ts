/**
 * Rewrites keep results. No rule moves a clause below a limit, so an outer clause must give the same rows over a query as over that
 * query with a limit that cuts nothing.
 */
import { expect, test } from 'vitest';
import { plant, resultOf } from '../../test/plant.ts';

const RANGE = 'ts >= @0 and ts < @60';
const PAIRS = 'select x.ts t, y.mode k, y.kwh n from';

/** Each has a time `t`, a string `k` and a number `n`. */
const QUERIES = [
  `${PAIRS} a x left asof join b y`,
  `${PAIRS} a x left asof join b y on x.ts >= y.ts and x.v > y.v`,
  `${PAIRS} a x asof join b y on x.ts > y.ts and x.mode <> y.mode`,
  `${PAIRS} b x left asof join a y on x.ts >= y.ts and x.mode = y.mode and x.v > y.v + 3`,
  `${PAIRS} st x left asof join st2 y on x.ts > y.ts and x.tbname = y.tbname`,
  `${PAIRS} a x left asof join b y on x.ts <= y.ts jlimit 2`,
  `${PAIRS} a x left asof join b y on x.ts = y.ts`,
  `${PAIRS} a x right asof join b y`,
  `${PAIRS} a x left window join b y window_offset(-20s, 5s) jlimit 1`,
  `${PAIRS} a x left semi join b y on x.mode = y.mode`,
  `${PAIRS} a x left anti join b y on x.ts = y.ts`,
  'select x.ts t, x.mode k, sum(y.v) n from a x left window join b y window_offset(-20s, 5s)',
  'select ts t, tbname k, diff(kwh) n from st partition by tbname',
  'select ts t, mode k, csum(v) n from a',
  'select ts t, tbname k, top(v, 2) n from st partition by tbname',
  'select ts t, mode k, max(kwh) n from st partition by site',
  'select last_row(ts) t, tbname k, last_row(kwh) n from st partition by tbname',
  'select _wstart t, tbname k, increase(kwh) n from st partition by tbname interval(20s)',
  `select _wstart t, tbname k, last(kwh) n from st where ${RANGE} partition by tbname interval(10s) fill(locf)`,
  `select _wstart t, site k, max(kwh) n from st where ${RANGE} partition by site interval(10s) fill(prev)`,
  'select _wstart t, site k, sum(kwh) n from st partition by site interval(20s) sliding(10s)',
  'select _wstart t, mode k, sum(kwh) n from a state_window(mode)',
  'select _wstart t, mode k, sum(kwh) n from a partition by mode count_window(2)',
  'select _irowts t, tbname k, interp(kwh) n from st partition by tbname range(@0, @60) every(10s) fill(prev)',
  'select ts t, mode k, lead(kwh) over (partition by mode order by ts, tbname) n from st',
];

const OUTER = [
  'where t >= @50',
  'where t > @20 and t <= @50',
  'where t < @20 or t = @55',
  "where k in ('a', 'on', 'x')",
  'where k is null',
  'where n > 50 and t >= @10',
  'where n is null',
];

test.each(QUERIES)('%s', async (inner) => {
  const world = plant(3);
  const clauses = [
    ...OUTER.map((where) => `${where} order by t, k, n`),
    'order by t desc, k, n limit 2',
    'order by k desc, t desc, n limit 2 offset 1',
  ];
  for (const clause of clauses) {
    const over = (rows: string) => resultOf(`select * from (${rows}) ${clause}`, world);
    expect(await over(inner), clause).toBe(await over(`${inner} limit 1000`));
  }
});
