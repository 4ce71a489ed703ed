// The queries of `peers`, by family. Each ends in a few rows, so that no transfer is measured.
import { DAY_MS, START_MS } from './peers-tables.mjs';

/** How far a result may be from DuckDB's, as a share of it. Sums of floats are rounded differently. */
const EXACT = 1e-5;
/** The same for estimates, since each engine has its own sketches. */
const APPROXIMATE = 0.25;

const lagOver = (value, key) => `lag(${value}) over (partition by ${key} order by ts)`;

/** What the engines spell differently. */
export const SPELLINGS = {
  tdnode: {
    time: (ms) => `${ms}`,
    bucket: (minutes) => `time_bucket(${minutes}m, ts)`,
    first: (value) => `first(${value})`,
    last: (value) => `last(${value})`,
    deviation: (value) => `stddev_pop(${value})`,
    p95: (value) => `percentile(${value}, 95)`,
    estimatedP95: (value) => `apercentile(${value}, 95)`,
    estimatedDistinct: (value) => `hyperloglog(${value})`,
    section: (url) => `split_part(${url}, '/', 3)`,
    previous: lagOver,
  },
  duckdb: {
    time: (ms) => `epoch_ms(${ms})`,
    bucket: (minutes) => `time_bucket(interval ${minutes} minute, ts)`,
    first: (value) => `arg_min(${value}, ts)`,
    last: (value) => `arg_max(${value}, ts)`,
    deviation: (value) => `stddev_pop(${value})`,
    p95: (value) => `quantile_cont(${value}, 0.95)`,
    estimatedP95: (value) => `approx_quantile(${value}, 0.95)`,
    estimatedDistinct: (value) => `approx_count_distinct(${value})`,
    section: (url) => `split_part(${url}, '/', 3)`,
    previous: lagOver,
  },
  clickhouse: {
    time: (ms) => `fromUnixTimestamp64Milli(${ms})`,
    bucket: (minutes) => `toStartOfInterval(ts, interval ${minutes} minute)`,
    first: (value) => `argMin(${value}, ts)`,
    last: (value) => `argMax(${value}, ts)`,
    deviation: (value) => `stddevPop(${value})`,
    p95: (value) => `quantileExactInclusive(0.95)(${value})`,
    estimatedP95: (value) => `quantile(0.95)(${value})`,
    estimatedDistinct: (value) => `uniq(${value})`,
    section: (url) => `splitByChar('/', ${url})[3]`,
    previous: (value, key) =>
      `lagInFrame(toNullable(${value})) over (partition by ${key} order by ts rows between 1 preceding and current row)`,
  },
};

/** Reduces a select with many rows to one row, which depends on each value of its column `x`. */
const summary = (select) => `select count(*), avg(x), max(x) from (${select}) q`;

/** By family and name: a function from an engine's spelling to the query, or that with a `tolerance`. */
const FAMILIES = {
  'few groups per block': {
    'load by mode': () =>
      'select mode, count(*), avg(watts) from readings group by mode order by mode',
    'heat by plant and mode': () =>
      summary('select plant, mode, avg(celsius) as x from readings group by plant, mode'),
    'load by hour of the day': () =>
      summary('select hour(ts) as h, model, avg(watts) as x from readings group by h, model'),
    'statuses by hour': ({ bucket }) =>
      summary(`select ${bucket(60)} as t, status, count(*) as x from hits group by t, status`),
    'shares by venue and side': () =>
      'select venue, side, sum(shares) from trades group by venue, side order by venue, side',
  },
  'numeric expressions': {
    'two limits': () =>
      'select count(*), avg(watts) from readings where celsius > 27.5 and volts >= 232',
    'quotient and case': () =>
      `select model, avg(watts / volts), sum(case when celsius > 25 then watts else 0 end)
       from readings group by model order by model`,
    histogram: () =>
      summary('select floor(celsius) as degree, count(*) as x from readings group by degree'),
    correlation: () =>
      'select model, corr(celsius, watts) + 1 from readings group by model order by model',
    'weighted price': ({ bucket }) =>
      summary(`select symbol, ${bucket(30)} as t, sum(price * shares) / sum(shares) as x
               from trades group by symbol, t`),
  },
  strings: {
    'one address': () => `select count(*), sum(bytes) from hits where address = '10.0.0.9'`,
    substring: () => `select count(*) from hits where url like '%invoices/1%'`,
    'substring in any case': () =>
      `select region, count(*) from hits where lower(agent) like '%mobile%'
       group by region order by region`,
    'by part of a URL': ({ section }) =>
      `select ${section('url')} as s, count(*), avg(millis) from hits group by s order by s`,
  },
  'distinct values and ranks': {
    'distinct visitors': () => 'select count(distinct visitor) from hits',
    'distinct addresses by hour': ({ bucket }) =>
      summary(`select ${bucket(60)} as t, count(distinct address) as x from hits group by t`),
    'estimated distinct addresses': {
      tolerance: APPROXIMATE,
      sql: ({ estimatedDistinct }) => `select ${estimatedDistinct('address')} from hits`,
    },
    'percentile by plant': ({ p95 }) =>
      summary(`select plant, ${p95('celsius')} as x from readings group by plant`),
    'estimated percentile by 10 minutes': {
      tolerance: APPROXIMATE,
      sql: ({ bucket, estimatedP95 }) =>
        summary(`select ${bucket(10)} as t, ${estimatedP95('millis')} as x from hits group by t`),
    },
    'slowest failures': () =>
      'select millis, visitor from hits where status = 503 order by millis desc, visitor limit 20',
  },
  'many groups': {
    'top URLs': () =>
      'select url, count(*) as n, avg(millis) from hits group by url order by n desc, url limit 10',
    'top addresses': () =>
      'select address, sum(bytes) as n from hits group by address order by n desc, address limit 10',
    'top visitors': () =>
      'select visitor, count(*) as n from hits group by visitor order by n desc, visitor limit 10',
    'visitor and URL': () =>
      summary('select visitor, url, count(*) as x from hits group by visitor, url'),
    'shares by price': () =>
      summary('select symbol, price, sum(shares) as x from trades group by symbol, price'),
  },
  'by table and time': {
    'hourly load by plant': ({ bucket }) =>
      summary(`select plant, ${bucket(60)} as t, avg(watts) as x from readings group by plant, t`),
    'one plant for a day': ({ bucket, time }) =>
      summary(`select machine, ${bucket(15)} as t, max(celsius) as x from readings
               where plant = 'plant7' and ts >= ${time(START_MS)} and ts < ${time(START_MS + DAY_MS)}
               group by machine, t`),
    'latest values': ({ last }) =>
      summary(`select machine, ${last('celsius')} as x from readings group by machine`),
    'deviation by machine': ({ deviation }) =>
      summary(`select machine, ${deviation('watts')} as x from readings group by machine`),
    'failures by minute': ({ bucket }) =>
      summary(`select ${bucket(1)} as t, count(*) as x from hits where status >= 500 group by t`),
    candles: ({ bucket, first, last }) =>
      `select count(*), avg(o), avg(h), avg(l), avg(c) from (
         select symbol, ${bucket(1)} as t, ${first('price')} as o, max(price) as h, min(price) as l, ${last('price')} as c
         from trades group by symbol, t) q`,
    'changes of mode': ({ previous }) =>
      `select count(*) from (select mode, ${previous('mode', 'machine')} as earlier from readings) q
       where mode <> earlier`,
  },
};

/** All queries, each with its `family`, `name`, `tolerance`, and `sql` for a spelling. */
export const QUERIES = Object.entries(FAMILIES).flatMap(([family, queries]) =>
  Object.entries(queries).map(([name, query]) =>
    typeof query === 'function'
      ? { family, name, tolerance: EXACT, sql: query }
      : { family, name, ...query },
  ),
);
