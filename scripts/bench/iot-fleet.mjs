// A fleet of trucks in the schema of the Time Series Benchmark Suite's IoT use case. As there, some rows, values and tags are missing.
import { noise, START } from './workloads.mjs';

export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;
export const END = START + 2 * DAY;

export const FLEETS = ['East', 'West', 'North', 'South'];
const DRIVERS = ['Ada', 'Bo', 'Cem', 'Dee', 'Eli'];
const MODELS = [
  { model: 'van', load_capacity: 1500, fuel_capacity: 150, nominal_fuel_consumption: 12 },
  { model: 'rigid', load_capacity: 2000, fuel_capacity: 200, nominal_fuel_consumption: 15 },
  { model: 'semi', load_capacity: 5000, fuel_capacity: 300, nominal_fuel_consumption: 19 },
];
/** The share of half hours in which a truck drives. Every fleet has trucks of each kind, so that no query has an empty result. */
const DUTIES = [1, 0, 0.3, 0.6, 0.9];

const typed = (type, names) => Object.fromEntries(names.split(' ').map((name) => [name, type]));
const TAGS = {
  ...typed('binary(30)', 'name fleet driver model device_version'),
  ...typed('double', 'load_capacity fuel_capacity nominal_fuel_consumption'),
};
const COLUMNS = {
  readings: typed('double', 'latitude longitude elevation velocity heading grade fuel_consumption'),
  diagnostics: { ...typed('double', 'fuel_state current_load'), status: 'bigint' },
};

/** A multiple of 1/64 in `[low, high)`: sums of these are exact, so no comparison depends on the order of additions. */
const between = (low, high, share) => Math.floor((low + (high - low) * share) * 64) / 64;

function tagsOf(truck) {
  return {
    name: truck % 11 === 10 ? null : `truck_${truck}`,
    fleet: truck % 29 === 28 ? null : FLEETS[truck % FLEETS.length],
    driver: truck % 13 === 12 ? null : DRIVERS[truck % DRIVERS.length],
    device_version: `v${1 + (truck % 2)}.0`,
    ...MODELS[truck % MODELS.length],
  };
}

function readingOf(truck, row, ts) {
  const duty = DUTIES[Math.floor(truck / FLEETS.length) % DUTIES.length];
  const isDriving = noise(truck, Math.floor((ts - START + truck * MINUTE) / (HOUR / 2)), 1) < duty;
  const value = (column, low, high) =>
    noise(truck, row, column + 20) < 0.02 ? null : between(low, high, noise(truck, row, column));
  return {
    ts,
    latitude: value(2, 45, 55),
    longitude: value(3, 5, 15),
    elevation: value(4, 0, 900),
    velocity: isDriving ? value(5, 20, 100) : value(5, 0, 0.5),
    heading: value(6, 0, 360),
    grade: value(7, 0, 12),
    fuel_consumption: value(8, 5, 30),
  };
}

function diagnosticOf(truck, row, ts, { load_capacity }) {
  const hours = (ts - START) / HOUR;
  const isBroken = noise(truck, Math.floor(hours * 1.5), 9) < 0.1;
  const load = truck % 5 === 0 ? 0.95 : noise(truck, Math.floor(hours / 6), 10);
  return {
    ts,
    fuel_state: between(1, truck % 3 === 0 ? 0.3 : 0, ((hours + truck) / 9) % 1),
    current_load: between(0, load_capacity, load),
    status: noise(truck, row, 11) < 0.02 ? null : isBroken ? 1 + (row % 5) : 0,
  };
}

/** Trucks as `{ tags, readings, diagnostics }`. At scale 1, a hundred report every 30 seconds for two days. */
export function generateFleet(scale) {
  const stepMs = Math.min(5 * MINUTE, Math.ceil(30_000 / Math.sqrt(scale)));
  return Array.from({ length: Math.max(32, Math.ceil(100 * Math.sqrt(scale))) }, (_, truck) => {
    const tags = tagsOf(truck);
    const [readings, diagnostics] = [[], []];
    // Trucks without a name share groups; different clocks give each group one last row.
    const first = START + (tags.name === null ? truck : 0);
    for (let row = 0, ts = first; ts < END; row++, ts += stepMs) {
      const isOffline = noise(truck, Math.floor((ts - START) / (25 * MINUTE)), 12) < 0.01;
      if (isOffline) continue;
      readings.push(readingOf(truck, row, ts));
      diagnostics.push(diagnosticOf(truck, row, ts, tags));
    }
    return { tags, readings, diagnostics };
  });
}

const declared = (types) => Object.entries(types).map((pair) => pair.join(' '));
const literal = (value) => (typeof value === 'string' ? `'${value}'` : String(value));
const ROWS_A_STATEMENT = 2000;

/** The statements that create and fill the tables. */
export function* statementsOf(trucks) {
  for (const [table, columns] of Object.entries(COLUMNS)) {
    yield `create table ${table} (ts timestamp, ${declared(columns).join()}) tags (${declared(TAGS).join()})`;
    const names = ['ts', ...Object.keys(columns)];
    for (const [i, truck] of trucks.entries()) {
      const tags = Object.keys(TAGS).map((name) => literal(truck.tags[name]));
      yield `create table ${table}_${i} using ${table} tags (${tags.join()})`;
      for (let from = 0; from < truck[table].length; from += ROWS_A_STATEMENT) {
        const rows = truck[table]
          .slice(from, from + ROWS_A_STATEMENT)
          .map((row) => `(${names.map((name) => literal(row[name])).join()})`);
        yield `insert into ${table}_${i} values ${rows.join('')}`;
      }
    }
  }
}
