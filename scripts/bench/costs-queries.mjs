// The data and the queries of the part `costs`: readings `m`, a row per device in `dim`, and events `ev`.

export const DEVICES = 1000;
const EVENTS = 2000;
const STRINGS = 500_000;
const RUNNING_ROWS = 40_000;
const START = 1_700_000_000_000;
const MINUTE = 60_000;
const ROWS_A_STATEMENT = 5000;
/** Two steps of a Lehmer generator give each row a value of its own, in no order. */
const [FACTOR, PRIME] = [48_271, 2_147_483_647];
/** About 3 % of the values exceed every cap. */
const CAP = 260_000_000;

const listOf = (length, textOf) => Array.from({ length }, (_, i) => textOf(i)).join('');
const eventStep = (perDevice) => Math.floor((perDevice * MINUTE) / EVENTS);

/** Creates the tables, with a reading per device and minute. */
export function* statementsOf(perDevice) {
  yield 'create table m (ts timestamp, v double, code binary(12)) tags (dev int)';
  yield 'create table dim (ts timestamp, dev int, owner int, cap double)';
  yield 'create table ev (ts timestamp, dev int)';
  yield `insert into dim values ${listOf(DEVICES, (i) => `(${START + i},${i},${i % 20},${CAP + i})`)}`;
  const step = eventStep(perDevice);
  yield `insert into ev values ${listOf(EVENTS, (i) => `(${START + i * step},${(i * 7) % DEVICES})`)}`;
  for (let from = 0; from < perDevice; from += ROWS_A_STATEMENT)
    for (let dev = 0; dev < DEVICES; dev++) {
      const rows = listOf(Math.min(ROWS_A_STATEMENT, perDevice - from), (i) => {
        const mixed = ((((dev * perDevice + from + i) * FACTOR) % PRIME) * FACTOR) % PRIME;
        return `(${START + (from + i) * MINUTE + dev},${mixed / 8},'c${mixed % STRINGS}')`;
      });
      yield `insert into t${dev} using m tags (${dev}) values ${rows}`;
    }
}

/** The same rows in DuckDB. */
export function duckdbStatements(perDevice) {
  return [
    `create table m as
     select epoch_ms(${START} + i % ${perDevice} * ${MINUTE} + dev) as ts, mixed / 8 as v, 'c' || mixed % ${STRINGS} as code, dev
     from (select i, (i // ${perDevice})::int as dev, i * ${FACTOR} % ${PRIME} * ${FACTOR} % ${PRIME} as mixed
           from range(${perDevice * DEVICES}) t(i))`,
    `create table dim as
     select epoch_ms(${START} + i) as ts, i::int as dev, (i % 20)::int as owner, (${CAP} + i)::double as cap
     from range(${DEVICES}) t(i)`,
    `create table ev as
     select epoch_ms(${START} + i * ${eventStep(perDevice)}) as ts, (i * 7 % ${DEVICES})::int as dev
     from range(${EVENTS}) t(i)`,
    'checkpoint',
  ];
}

/**
 * The queries by name; `duckdb` is given where its SQL differs. Those with many rows end in an
 * aggregate, so that the transfer of results is not measured.
 */
export function queriesOf(perDevice) {
  const topN = (keys) => ({
    sql: `select ts, v from m order by ${keys} limit 10`,
    duckdb: `select epoch_ms(ts), v from m order by ${keys} limit 10`,
    isTopN: true,
  });
  const asof = (join) =>
    `select count(*), count(m.v), avg(m.v) from ev ${join} m on ev.dev = m.dev and ev.ts >= m.ts`;
  const minutes = Math.min(perDevice, 5000);
  const running = (end) =>
    `select count(x), avg(x) from (select stddev_pop(v) over (order by ts) as x from m
     where dev < ${Math.ceil(RUNNING_ROWS / minutes)} and ts < ${end})`;
  const end = START + minutes * MINUTE;
  const windows = (clause) => `select count(*), avg(x) from (select avg(v) as x from m ${clause})`;
  return {
    'join-small-first': {
      sql: 'select owner, avg(v) from dim join m on m.dev = dim.dev group by owner',
    },
    'join-large-first': {
      sql: 'select owner, avg(v) from m join dim on m.dev = dim.dev group by owner',
    },
    asof: { sql: asof('left asof join'), duckdb: asof('asof left join') },
    top: { sql: 'select top(v, 10) from m', duckdb: 'select unnest(max(v, 10)) from m' },
    'top-n': topN('v desc'),
    'top-n-two-keys': topN('v desc, ts'),
    'newest-value': {
      sql: `select count(x), avg(x) from
            (select (select v from m where m.dev = d.dev order by ts desc limit 1) as x from dim d)`,
    },
    'greater-than-all': { sql: 'select count(*) from m where v > all (select cap from dim)' },
    'left-join-where': {
      sql: 'select count(*) from dim left join m on m.dev < 40 where dim.dev = m.dev',
    },
    'running-stddev': { sql: running(end), duckdb: running(`epoch_ms(${end})`) },
    'group-by-strings': {
      sql: `select count(*), sum(n * n), avg(x) from
            (select code, count(*) as n, max(v) as x from m group by code)`,
    },
    'window-per-row': {
      sql: windows('partition by tbname interval(1m)'),
      duckdb: windows('group by dev, time_bucket(interval 1 minute, ts)'),
    },
  };
}
