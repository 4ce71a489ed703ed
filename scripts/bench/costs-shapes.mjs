// More data and queries of the part `costs`: a fleet of many small tables, logs with repeated strings, and dense numbers.

const START = 1_700_006_400_000;
const ROWS_A_STATEMENT = 5000;
const TICKS = 5;
const HOSTS = 20;
const LEVELS = ['debug', 'info', 'info', 'info', 'warning', 'error'];

const listOf = (length, textOf) => Array.from({ length }, (_, i) => textOf(i)).join('');
/** The same number in no order, in JavaScript and in DuckDB. */
const mixed = (n) => (n * 48_271) % 65_521;
const MIXED = 'i * 48271 % 65521';

/**
 * A supertable has `tables` tables of `each` rows, `step` ms apart. `values` gives row number i of all,
 * and `duckdb` the same from a column `i`. The tag `dev` numbers the tables.
 */
function supertablesOf(rows) {
  return {
    fleet: {
      columns: 'c int',
      tables: Math.ceil(rows / 50),
      each: TICKS,
      step: 10_000,
      values: (i) => mixed(i) % 900,
      duckdb: `(${MIXED} % 900)::int as c`,
    },
    logs: {
      columns: 'level binary(8), path binary(40), ms int',
      tables: HOSTS,
      each: Math.ceil(rows / 5 / HOSTS),
      step: 100,
      values: (i) =>
        `'${LEVELS[mixed(i) % LEVELS.length]}','/api/resource-${mixed(i) % 61}/items',${mixed(i) % 900}`,
      duckdb: `${JSON.stringify(LEVELS).replaceAll('"', "'")}[${MIXED} % ${LEVELS.length} + 1] as level,
               '/api/resource-' || ${MIXED} % 61 || '/items' as path, (${MIXED} % 900)::int as ms`,
    },
    dense: {
      columns: 'a double, b int',
      tables: 100,
      each: Math.ceil(rows / 100),
      step: 1000,
      values: (i) =>
        `${(Math.abs((i % 2000) - 1000) + (mixed(i) % 4)) / 10},${Math.abs((i % 1400) - 700) + (mixed(i) % 3)}`,
      duckdb: `(abs(i % 2000 - 1000) + ${MIXED} % 4) / 10 as a, (abs(i % 1400 - 700) + ${MIXED} % 3)::int as b`,
    },
  };
}

/** Creates and fills the supertables, for a run on about this many readings. */
export function* shapeStatements(rows) {
  for (const [name, { columns, tables, each, step, values }] of Object.entries(
    supertablesOf(rows),
  )) {
    yield `create table ${name} (ts timestamp, ${columns}) tags (dev int)`;
    let [text, listed] = ['', 0];
    for (let dev = 0; dev < tables; dev++)
      for (let from = 0; from < each; from += ROWS_A_STATEMENT) {
        const count = Math.min(ROWS_A_STATEMENT, each - from);
        const list = listOf(
          count,
          (i) => `(${START + (from + i) * step},${values(dev * each + from + i)})`,
        );
        text += ` ${name}${dev} using ${name} tags (${dev}) values ${list}`;
        if ((listed += count) < ROWS_A_STATEMENT) continue;
        yield `insert into${text}`;
        [text, listed] = ['', 0];
      }
    if (listed > 0) yield `insert into${text}`;
  }
}

/** The same rows in DuckDB. */
export function duckdbShapeStatements(rows) {
  return Object.entries(supertablesOf(rows)).map(
    ([name, { tables, each, step, duckdb }]) =>
      `create table ${name} as
       select epoch_ms(${START} + i % ${each} * ${step}) as ts, ${duckdb}, (i // ${each})::int as dev
       from range(${tables * each}) t(i)`,
  );
}

const latest = (call, groups) =>
  `select count(*), avg(x) from (select ${call} as x from fleet ${groups})`;
const recent = (time) => `select count(*), max(c) from fleet where ts >= ${time}`;
const logGroups = (groups) =>
  `select count(*), max(n), avg(x) from (select count(*) as n, avg(ms) as x from logs ${groups})`;
const windows = (groups) =>
  `select count(*), avg(x) from (select avg(a) as x from dense ${groups})`;

/** As `queriesOf` in costs-queries.mjs. */
export const SHAPE_QUERIES = {
  'latest-by-table': {
    sql: latest('last_row(c)', 'partition by tbname'),
    duckdb: latest('arg_max(c, ts)', 'group by dev'),
  },
  'latest-by-tag': {
    sql: latest('last(c)', 'group by dev'),
    duckdb: latest('arg_max(c, ts)', 'group by dev'),
  },
  recent: { sql: recent(START + 20_000), duckdb: recent(`epoch_ms(${START + 20_000})`) },
  'logs-by-path': { sql: logGroups('group by path') },
  'logs-by-two': { sql: logGroups('group by level, path') },
  'logs-like': { sql: logGroups("where level like 'err%' group by path") },
  'dense-windows': {
    sql: windows('interval(20s)'),
    duckdb: windows('group by time_bucket(interval 20 second, ts)'),
  },
  'dense-filters': { sql: 'select count(*), avg(a) from dense where a > 30 and b < 600' },
  'dense-stddev': { sql: 'select stddev_pop(a) from dense' },
};
