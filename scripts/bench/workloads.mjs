// The benchmark's data and queries: schemas with different costs, and the dashboard queries that
// run on all of them. Every value is a function of device, row and column, so all runs and servers
// get the same rows without storing them.

/** The first row's time, ms. */
export const START = Date.UTC(2026, 0, 1);

/** Returns a deterministic pseudo-random number in [0, 1). */
export function noise(device, row, column) {
  let hash =
    Math.imul(device + 1, 0x9e3779b1) ^ Math.imul(row + 1, 0x85ebca6b) ^ (column * 0x27d4eb2f);
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  return ((hash ^ (hash >>> 13)) >>> 0) / 2 ** 32;
}

/** A slow wave with some noise, like a sensor's readings. */
const wave = (low, high) => (device, row, column) =>
  low +
  (high - low) *
    (0.5 + 0.4 * Math.sin(row / 300 + device + column) + 0.1 * noise(device, row, column));

const decimal = (low, high) => {
  const value = wave(low, high);
  return { type: 'float', text: (...place) => value(...place).toFixed(3) };
};
const whole = (low, high) => {
  const value = wave(low, high);
  return { type: 'int', text: (...place) => String(Math.round(value(...place))) };
};
const WORDS = ['ok', 'starting', 'door open', 'filter full', 'maintenance'];
const word = {
  type: 'binary(20)',
  text: (...place) => `'${WORDS[Math.floor(noise(...place) ** 3 * WORDS.length)]}'`,
};
/** A column that most rows leave out. */
const sparse = (column) => ({
  ...column,
  text: (...place) => (noise(...place) < 0.8 ? undefined : column.text(...place)),
});

const columns = (count, column, name = 'c') =>
  Object.fromEntries(Array.from({ length: count }, (_, i) => [`${name}${i}`, column]));

/**
 * Each device has `rows` rows, one every `stepMs`. The queries read the first column, a number that
 * every row has.
 */
export const workloads = {
  meters: {
    description: 'three numbers a row',
    devices: 100,
    rows: 5000,
    stepMs: 10_000,
    columns: { c0: decimal(0, 20), voltage: whole(210, 230), phase: decimal(0, 1) },
  },
  servers: {
    description: 'ten integers a row',
    devices: 100,
    rows: 3000,
    stepMs: 10_000,
    columns: columns(10, whole(0, 100)),
  },
  wide: {
    description: 'a hundred numbers a row',
    devices: 20,
    rows: 1500,
    stepMs: 10_000,
    columns: columns(100, decimal(0, 100)),
  },
  machines: {
    description: 'a number, strings, and values that are mostly missing',
    devices: 100,
    rows: 3000,
    stepMs: 10_000,
    columns: {
      c0: decimal(0, 100),
      report: word,
      alarm: sparse(word),
      ...columns(3, sparse(whole(0, 9)), 'x'),
    },
  },
};

const HOUR = 3_600_000;
const ROWS_A_REQUEST = 1000;
/**
 * Rows per device that are written together with one of every other device, and rows that are
 * written singly.
 */
const [SCRAPED, SINGLE] = [500, 50];

/** Scales a workload's row counts. Measurements use 1; smaller values are for trial runs. */
export function scaled(workload, share) {
  const [rows, scraped, single] = [workload.rows, SCRAPED, SINGLE].map((count) =>
    Math.ceil(count * share),
  );
  return { ...workload, rows, scraped, single };
}

/** The number of rows per device after all writes. */
const lastRow = ({ rows, scraped, single }) => rows + scraped + single;

/** The write patterns. Each yields requests as lists of row ranges `[device, from, to]`. */
export const loads = {
  *'1000 rows a request'({ devices, rows }) {
    for (let from = 0; from < rows; from += ROWS_A_REQUEST)
      for (let device = 0; device < devices; device++)
        yield [[device, from, Math.min(rows, from + ROWS_A_REQUEST)]];
  },
  *'a row of each device'({ devices, rows, scraped }) {
    for (let row = rows; row < rows + scraped; row++)
      yield Array.from({ length: devices }, (_, device) => [device, row, row + 1]);
  },
  *'one row a request'(workload) {
    for (let row = lastRow(workload) - workload.single; row < lastRow(workload); row++)
      for (let device = 0; device < workload.devices; device++) yield [[device, row, row + 1]];
  },
};

/** Time of a row, ms. */
export const timeOf = ({ stepMs }, row) => START + row * stepMs;

/** The number of one-minute windows with rows in a queried hour: 60, unless the data is shorter. */
const windowsOfHour = (workload) =>
  Math.min(60, Math.ceil((lastRow(workload) * workload.stepMs) / 60_000));

/**
 * The queries, over random devices and hours. `expect` returns the correct row count, or 0 if it
 * depends on the values. Each takes `{ device, from, to, end }`: a device, an hour within the data,
 * and the time after the last row.
 */
export const queries = {
  'one device, an hour by the minute': {
    sql: ({ device, from, to }) =>
      `select max(c0) from b where device = 'd${device}' and ts >= ${from} and ts < ${to} interval(1m)`,
    influxql: ({ device, from, to }) =>
      `select max(c0) from b where device = 'd${device}' and time >= ${from}ms and time < ${to}ms group by time(1m) fill(none)`,
    expect: windowsOfHour,
  },
  'all devices, an hour by the minute': {
    sql: ({ from, to }) => `select max(c0) from b where ts >= ${from} and ts < ${to} interval(1m)`,
    influxql: ({ from, to }) =>
      `select max(c0) from b where time >= ${from}ms and time < ${to}ms group by time(1m) fill(none)`,
    expect: windowsOfHour,
  },
  'averages by device and hour': {
    sql: () => 'select avg(c0) from b interval(1h) group by device',
    influxql: ({ end }) =>
      `select mean(c0) from b where time >= ${START}ms and time < ${end}ms group by time(1h), device fill(none)`,
    expect: (workload) =>
      workload.devices * Math.ceil((lastRow(workload) * workload.stepMs) / HOUR),
  },
  'high values of an hour': {
    sql: ({ from, to }) => `select * from b where c0 > 18 and ts >= ${from} and ts < ${to}`,
    influxql: ({ from, to }) =>
      `select * from b where c0 > 18 and time >= ${from}ms and time < ${to}ms`,
    expect: () => 0,
  },
  'newest row of each device': {
    sql: () => 'select last_row(*) from b group by tbname',
    influxql: () => 'select last(c0) from b group by device',
    expect: ({ devices }) => devices,
  },
  'newest five minutes': {
    sql: () => 'select max(c0) from b interval(1m) order by ts desc limit 5',
    influxql: ({ end }) =>
      `select max(c0) from b where time >= ${START}ms and time < ${end}ms group by time(1m) fill(none) order by time desc limit 5`,
    expect: (workload) => Math.min(5, windowsOfHour(workload)),
  },
  'number of rows': {
    sql: () => 'select count(*) from b',
    influxql: () => 'select count(c0) from b',
    expect: () => 1,
  },
};

/** Returns the parameters for the `turn`-th run of a query, deterministically. */
export function queryParameters(workload, turn) {
  const { devices, rows, stepMs } = workload;
  const hours = Math.max(1, Math.floor((rows * stepMs) / HOUR) - 1);
  const from = START + Math.floor(noise(turn, 1, 7) * hours) * HOUR;
  return {
    device: Math.floor(noise(turn, 2, 7) * devices),
    from,
    to: from + HOUR,
    end: timeOf(workload, lastRow(workload)),
  };
}
