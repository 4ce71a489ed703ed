// The queries of the fleet workloads, in SQL dialect 2, each with its expected rows. The scans also have DuckDB's SQL.

/** Ticks that count as recent, and ticks in a window of a whole history. */
const RECENT = 30;
const WINDOW = 20;

const range = (from, to, step = 1) =>
  Array.from({ length: Math.ceil((to - from) / step) }, (_, i) => from + i * step);
const firstRecent = ({ ticks }) => Math.max(0, ticks - RECENT);
const devicesAt = (fleet, site) => range(site, fleet.devices, fleet.sites);

/** Aggregates of some devices' rows in the ticks `[from, to)`. */
function aggregate(fleet, devices, from, to) {
  let [count, sum0, sum1, max1] = [0, 0, 0, -Infinity];
  for (const device of devices)
    for (let tick = from; tick < to; tick++, count++) {
      const values = fleet.valuesOf(device, tick);
      sum0 += Math.fround(values[0]);
      sum1 += values[1];
      max1 = Math.max(max1, values[1]);
    }
  return { count, avg0: sum0 / count, sum1, max1 };
}

/** One row per window of `size` ticks from the tick `from` on: its start, then the `fields` of its aggregates. */
function windows(fleet, devices, { from, size }, fields) {
  return range(from - (from % size), fleet.ticks, size).map((start) => {
    const found = aggregate(
      fleet,
      devices,
      Math.max(start, from),
      Math.min(start + size, fleet.ticks),
    );
    return [fleet.timeOf(start), ...fields.map((field) => found[field])];
  });
}

/**
 * `at(fleet, turn)` returns one case. Queries without `duckdb` use another device or site in each
 * run.
 */
export const fleetQueries = {
  "one device's history": {
    at(fleet, turn) {
      const device = (turn * 37) % fleet.devices;
      return {
        sql: `select sum(c1) from d${device} interval(${WINDOW * fleet.stepMs}a)`,
        expected: windows(fleet, [device], { from: 0, size: WINDOW }, ['sum1']),
      };
    },
  },
  "one site's last 30 rows": {
    at(fleet, turn) {
      const [site, from] = [turn % fleet.sites, firstRecent(fleet)];
      return {
        sql: `select count(*), avg(c0) from m where site = ${site} and ts >= ${fleet.timeOf(from)} interval(${5 * fleet.stepMs}a)`,
        expected: windows(fleet, devicesAt(fleet, site), { from, size: 5 }, ['count', 'avg0']),
      };
    },
  },
  "one site's last row per device": {
    at(fleet, turn) {
      const site = turn % fleet.sites;
      return {
        sql: `select last_row(c1) from m where site = ${site} group by device`,
        expected: devicesAt(fleet, site).map((device) => [
          fleet.valuesOf(device, fleet.ticks - 1)[1],
          device,
        ]),
      };
    },
  },
  "all devices' last 30 rows": {
    duckdb: (fleet) =>
      `select count(*), max(c1), site from m where ts >= epoch_ms(${fleet.timeOf(firstRecent(fleet))}) group by site`,
    at: (fleet) => ({
      sql: `select count(*), max(c1) from m where ts >= ${fleet.timeOf(firstRecent(fleet))} group by site`,
      expected: range(0, fleet.sites).map((site) => {
        const { count, max1 } = aggregate(
          fleet,
          devicesAt(fleet, site),
          firstRecent(fleet),
          fleet.ticks,
        );
        return [count, max1, site];
      }),
    }),
  },
  count: {
    duckdb: () => 'select count(*) from m',
    at: (fleet) => ({ sql: 'select count(*) from m', expected: [[fleet.rows]] }),
  },
  'full scan by window': {
    duckdb: ({ stepMs }) =>
      `select epoch_ms(ts) // ${WINDOW * stepMs} * ${WINDOW * stepMs} as start, count(*), avg(c0) from m group by start order by start`,
    at: (fleet) => ({
      sql: `select count(*), avg(c0) from m interval(${WINDOW * fleet.stepMs}a)`,
      expected: windows(fleet, range(0, fleet.devices), { from: 0, size: WINDOW }, [
        'count',
        'avg0',
      ]),
    }),
  },
};
