// The twelve IoT queries of the Time Series Benchmark Suite, in the SQL that its generator has for TDengine 3
// (github.com/taosdata/tsbs), each with a computation of its result in plain JavaScript.
import { DAY, END, FLEETS, HOUR, MINUTE } from './iot-fleet.mjs';
import { START } from './workloads.mjs';

/** The rows of one table of all trucks, each with its `tags` and its truck's number. */
function rowsOf(trucks, table, isWanted) {
  return trucks.flatMap(({ tags, [table]: rows }, truck) =>
    rows.filter((row) => isWanted(row, tags)).map((row) => ({ truck, tags, ...row })),
  );
}

/** `[key, rows]` for each key, which is a list of values. */
function groups(rows, keyOf) {
  const byKey = new Map();
  for (const row of rows) {
    const key = keyOf(row);
    const text = JSON.stringify(key);
    if (!byKey.has(text)) byKey.set(text, [key, []]);
    byKey.get(text)[1].push(row);
  }
  return [...byKey.values()];
}

const startOf = (ts, width) => ts - (ts % width);
const newest = (rows) => rows.reduce((a, b) => (b.ts > a.ts ? b : a));
const nameAndDriver = ({ tags }) => [tags.name, tags.driver];
const byTruck = ({ truck }) => [truck];

function average(rows, valueOf) {
  const values = rows.map(valueOf).filter((value) => value !== null);
  return values.length === 0 ? null : values.reduce((a, b) => a + b) / values.length;
}

/** For each key and ten minutes the `mean` of a value, in time order. `tags` and `truck` are those of the window's first row. */
function tenMinuteMeans(rows, keyOf, valueOf) {
  return groups(rows, (row) => [startOf(row.ts, 10 * MINUTE), ...keyOf(row)])
    .map(([[ts], part]) => ({ ...part[0], ts, mean: average(part, valueOf) }))
    .sort((a, b) => a.ts - b.ts);
}

/** The windows at which `stateOf` differs from the window before; those without a mean are skipped. */
function changes(windows, stateOf) {
  return windows
    .filter(({ mean }) => mean !== null)
    .map((window) => ({ ...window, state: stateOf(window.mean) }))
    .filter(({ state }, i, all) => i > 0 && state !== all[i - 1].state);
}

function velocities(trucks, fleet, from, to) {
  const isWanted = ({ ts }, tags) => tags.fleet === fleet && ts > from && ts <= to;
  return tenMinuteMeans(rowsOf(trucks, 'readings', isWanted), nameAndDriver, (row) => row.velocity);
}

/** Trucks that moved in more than `periods` ten-minute windows of the `duration`. */
function longSessions(duration, periods) {
  return {
    sql: ({ fleet, from }) =>
      `select name, driver from (
         select name, driver, avg(velocity) as mean_velocity from readings
         where fleet = "${fleet}" and ts > ${from} and ts <= ${from + duration} partition by name, driver interval(10m))
       where mean_velocity > 1 group by name, driver having count(*) > ${periods}`,
    expected: (trucks, { fleet, from }) =>
      groups(
        velocities(trucks, fleet, from, from + duration).filter(({ mean }) => mean > 1),
        nameAndDriver,
      )
        .filter(([, windows]) => windows.length > periods)
        .map(([key]) => key),
  };
}

/**
 * The parameters that the suite chooses at random: a fleet, and a period start that is not aligned
 * to a window.
 */
export const PLACES = FLEETS.map((fleet, i) => ({
  fleet,
  from: START + (1 + 5 * i) * HOUR + 3 * MINUTE + 21_000,
}));

/** By the suite's names. `sql` and `expected` take one of `PLACES`. */
export const iotQueries = {
  'last-loc': {
    sql: ({ fleet }) =>
      `select last_row(ts), name, driver, latitude, longitude from readings
       where fleet = '${fleet}' and name is not null partition by name, driver`,
    expected: (trucks, { fleet }) =>
      trucks
        .filter(({ tags }) => tags.fleet === fleet && tags.name !== null)
        .map(({ tags, readings }) => {
          const { ts, latitude, longitude } = newest(readings);
          return [ts, tags.name, tags.driver, latitude, longitude];
        }),
  },
  'low-fuel': {
    sql: ({ fleet }) =>
      `select last_row(ts), name, driver, fuel_state from diagnostics
       where fuel_state <= 0.1 and fleet = '${fleet}' and name is not null group by name, driver`,
    expected(trucks, { fleet }) {
      const isLow = (row, tags) =>
        row.fuel_state <= 0.1 && tags.fleet === fleet && tags.name !== null;
      return groups(rowsOf(trucks, 'diagnostics', isLow), nameAndDriver).map(([key, rows]) => {
        const { ts, fuel_state } = newest(rows);
        return [ts, ...key, fuel_state];
      });
    },
  },
  'high-load': {
    sql: ({ fleet }) =>
      `select ts, name, driver, current_load, load_capacity from (
         select last_row(ts) as ts, name, driver, current_load, load_capacity from diagnostics
         where fleet = '${fleet}' partition by name, driver)
       where current_load >= (0.9 * load_capacity)`,
    expected: (trucks, { fleet }) =>
      groups(
        rowsOf(trucks, 'diagnostics', (_, tags) => tags.fleet === fleet),
        nameAndDriver,
      )
        .map(([, rows]) => newest(rows))
        .filter((row) => row.current_load >= 0.9 * row.tags.load_capacity)
        .map((row) => [row.ts, ...nameAndDriver(row), row.current_load, row.tags.load_capacity]),
  },
  'stationary-trucks': {
    sql: ({ fleet, from }) =>
      `select name, driver from (
         select name, driver, avg(velocity) as mean_velocity from readings
         where ts > ${from} and ts <= ${from + 10 * MINUTE} and fleet = '${fleet}' partition by name, driver interval(10m) limit 1)
       where mean_velocity < 1;`,
    expected: (trucks, { fleet, from }) =>
      groups(velocities(trucks, fleet, from, from + 10 * MINUTE), nameAndDriver)
        .filter(([, [{ mean }]]) => mean !== null && mean < 1)
        .map(([key]) => key),
  },
  'long-driving-sessions': longSessions(4 * HOUR, 22),
  'long-daily-sessions': longSessions(DAY, 60),
  'avg-vs-projected-fuel-consumption': {
    sql: () =>
      `select avg(fuel_consumption) as avg_fuel_consumption, avg(nominal_fuel_consumption) as nominal_fuel_consumption
       from readings where velocity > 1 group by fleet`,
    expected: (trucks) =>
      groups(
        rowsOf(trucks, 'readings', (row) => row.velocity > 1),
        ({ tags }) => [tags.fleet],
      ).map(([, rows]) => [
        average(rows, (row) => row.fuel_consumption),
        average(rows, ({ tags }) => tags.nominal_fuel_consumption),
      ]),
  },
  'avg-daily-driving-duration': {
    sql: () =>
      `select fleet, name, driver, avg(hours_driven) as avg_daily_hours from (
         select _wstart as ts, fleet, name, driver, count(mv) / 6 as hours_driven from (
           select _wstart as ts, fleet, tbname, name, driver, avg(velocity) as mv from readings
           where ts > ${START} and ts < ${END} partition by fleet, tbname, name, driver interval(10m))
         where mv > 1 partition by fleet, name, driver interval(1d))
       partition by fleet, name, driver;`,
    expected(trucks) {
      const rows = rowsOf(trucks, 'readings', ({ ts }) => ts > START);
      const moving = tenMinuteMeans(rows, byTruck, (row) => row.velocity).filter(
        ({ mean }) => mean > 1,
      );
      return groups(moving, (row) => [row.tags.fleet, ...nameAndDriver(row)]).map(([key, all]) => {
        const days = groups(all, ({ ts }) => [startOf(ts, DAY)]);
        return [...key, average(days, ([, windows]) => windows.length / 6)];
      });
    },
  },
  'avg-daily-driving-session': {
    sql: () =>
      `select _wstart as ts, name, avg(ela) from (
         select ts, name, ela from (
           select ts, name, diff(difka) as dif, diff(cast(ts as bigint)) as ela from (
             select ts, name, difka from (
               select ts, name, diff(mv) as difka from (
                 select _wstart as ts, name, cast(cast(floor(avg(velocity) / 5) as bool) as int) as mv from readings
                 where name is not null and ts > ${START} and ts < ${END} partition by name interval(10m))
               partition by name)
             where difka != 0 order by ts)
           partition by name order by ts)
         where dif = -2 partition by name order by ts)
       partition by name interval(1d);`,
    expected(trucks) {
      const rows = rowsOf(trucks, 'readings', ({ ts }, { name }) => ts > START && name !== null);
      const windows = tenMinuteMeans(rows, byTruck, (row) => row.velocity);
      const stops = groups(windows, byTruck).flatMap(([, own]) =>
        changes(own, (mean) => mean >= 5).flatMap(({ ts, tags, state: isDriving }, i, all) =>
          i === 0 || isDriving ? [] : [{ ts, name: tags.name, length: ts - all[i - 1].ts }],
        ),
      );
      return groups(stops, ({ ts, name }) => [startOf(ts, DAY), name]).map(([key, sessions]) => [
        ...key,
        average(sessions, ({ length }) => length),
      ]);
    },
  },
  'avg-load': {
    sql: () =>
      `select fleet, model, load_capacity, avg(ml / load_capacity) from (
         select fleet, model, tbname, load_capacity, avg(current_load) as ml from diagnostics
         where name is not null partition by fleet, model, tbname, load_capacity)
       partition by fleet, model, load_capacity`,
    expected: (trucks) =>
      groups(
        trucks.filter(({ tags }) => tags.name !== null),
        ({ tags }) => [tags.fleet, tags.model, tags.load_capacity],
      ).map(([key, alike]) => [
        ...key,
        average(
          alike,
          ({ tags, diagnostics }) =>
            average(diagnostics, (row) => row.current_load) / tags.load_capacity,
        ),
      ]),
  },
  'daily-activity': {
    sql: () =>
      `select _wstart as ts, model, fleet, count(ms1) / 144 from (
         select _wstart as ts1, model, fleet, avg(status) as ms1 from diagnostics
         where ts >= ${START} and ts < ${END} partition by model, fleet, tbname interval(10m))
       where ms1 < 1 partition by model, fleet interval(1d)`,
    expected(trucks) {
      const rows = rowsOf(trucks, 'diagnostics', () => true);
      const active = tenMinuteMeans(rows, byTruck, (row) => row.status).filter(
        ({ mean }) => mean !== null && mean < 1,
      );
      return groups(active, ({ ts, tags }) => [startOf(ts, DAY), tags.model, tags.fleet]).map(
        ([key, windows]) => [...key, windows.length / 144],
      );
    },
  },
  'breakdown-frequency': {
    sql: () =>
      `select model, count(state_changed) from (
         select _rowts, model, diff(broken_down) as state_changed from (
           select ts, model, tb, cast(cast(floor(2 * (nzs)) as bool) as int) as broken_down from (
             select _wstart as ts, model, tbname as tb,
               sum(cast(cast(status as bool) as int)) / count(cast(cast(status as bool) as int)) as nzs
             from diagnostics where ts >= ${START} and ts < ${END} partition by tbname, model interval(10m))
           order by ts)
         partition by tb, model)
       where state_changed = 1 partition by model`,
    expected(trucks) {
      const rows = rowsOf(trucks, 'diagnostics', () => true);
      const windows = tenMinuteMeans(rows, byTruck, ({ status }) =>
        status === null ? null : Number(status !== 0),
      );
      const breakdowns = groups(windows, byTruck)
        .flatMap(([, own]) => changes(own, (mean) => mean >= 0.5))
        .filter(({ state: isBroken }) => isBroken);
      return groups(breakdowns, ({ tags }) => [tags.model]).map(([key, all]) => [
        ...key,
        all.length,
      ]);
    },
  },
};
