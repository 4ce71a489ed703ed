// The workload `analytics`: asof joins and `lag` over a million rows, alternately on each server and on DuckDB in this process.
//
// All engines get the same rows and the same SQL, but for the order of two keywords. Each query ends in an aggregate that depends on
// every pair of rows, so the transfer of results is not measured.
import { ratioCell, Timings } from './checked-query.mjs';
import { DuckDb } from './duckdb.mjs';
import { noise, START } from './workloads.mjs';

export const description = 'asof join and lag over a million rows, beside DuckDB';

const ROWS = 1_000_000;
const DEVICES = 100;
const ROWS_A_STATEMENT = 5000;
/** Unmeasured runs, in which V8 compiles and the caches fill. */
const WARM_UP_TURNS = 3;

/**
 * Returns one `{ times, values }` per device: about one row per second on an independent clock,
 * with integer values so that sums are exact.
 */
function generate(devices, rows, seed) {
  return Array.from({ length: devices }, (_, device) => {
    const column = (valueAt) => Float64Array.from({ length: rows }, (__, row) => valueAt(row));
    return {
      times: column((row) => START + row * 1000 + Math.floor(noise(device, row, seed) * 1000)),
      values: column((row) => Math.floor(noise(device, row, seed + 1) * 1000)),
    };
  });
}

function* statementsOf(tables) {
  for (const [table, devices] of Object.entries(tables)) {
    yield `create table ${table} (ts timestamp, v double) tags (device int)`;
    for (const [device, { times, values }] of devices.entries()) {
      yield `create table ${table}_${device} using ${table} tags (${device})`;
      for (let from = 0; from < times.length; from += ROWS_A_STATEMENT) {
        const part = times.subarray(from, from + ROWS_A_STATEMENT);
        const rows = Array.from(part, (ts, i) => `(${ts},${values[from + i]})`);
        yield `insert into ${table}_${device} values ${rows.join('')}`;
      }
    }
  }
}

function asofJoin(left, right, keys) {
  const sql = (join) =>
    `select count(*), count(b.v), sum(a.v * b.v) from ${left} a ${join} ${right} b on ${keys}a.ts >= b.ts`;
  return {
    sql: sql('left asof join'),
    duckdb: sql('asof left join'),
    expected(tables) {
      let [rows, matches, sum] = [0, 0, 0];
      for (const [device, a] of tables[left].entries()) {
        const b = tables[right][device];
        for (let row = 0, next = 0; row < a.times.length; row++, rows++) {
          while (next < b.times.length && b.times[next] <= a.times[row]) next++;
          if (next === 0) continue;
          matches++;
          sum += a.values[row] * b.values[next - 1];
        }
      }
      return [[rows, matches, sum]];
    },
  };
}

function lag(table, partition) {
  const sql = `select count(step), sum(abs(step)) from (select v - lag(v) over (${partition}order by ts) as step from ${table})`;
  return {
    sql,
    duckdb: sql,
    expected(tables) {
      let [steps, sum] = [0, 0];
      for (const { values } of tables[table])
        for (let row = 1; row < values.length; row++, steps++)
          sum += Math.abs(values[row] - values[row - 1]);
      return [[steps, sum]];
    },
  };
}

const queries = {
  'asof join, one series': asofJoin('flow', 'pressure', ''),
  'asof join by device': asofJoin('flows', 'pressures', 'a.device = b.device and '),
  'lag, one series': lag('flow', ''),
  'lag by device': lag('flows', 'partition by device '),
};

async function alternate(servers, duckdb, name, expected, turns) {
  const own = servers.map((server) => new Timings(server, name));
  const other = new Timings(duckdb, name);
  for (let turn = 0; turn < turns; turn++) {
    for (const timings of own) await timings.run(queries[name].sql, expected);
    await other.run(queries[name].duckdb, expected);
  }
  return { own, other };
}

export async function run(servers, { scale, turns, print, showProgress }) {
  const rows = Math.ceil((ROWS * scale) / DEVICES);
  const tables = {
    flow: generate(1, rows * DEVICES, 1),
    pressure: generate(1, rows * DEVICES, 3),
    flows: generate(DEVICES, rows, 5),
    pressures: generate(DEVICES, rows, 7),
  };
  for (const server of servers) {
    showProgress(`analytics: loading ${server.name}`);
    await server.refill(statementsOf(tables));
  }
  showProgress('analytics: loading DuckDB');
  const duckdb = await DuckDb.open();
  try {
    for (const [table, devices] of Object.entries(tables)) await duckdb.load(table, devices);
    for (const [name, query] of Object.entries(queries)) {
      showProgress(`analytics: ${name}`);
      const expected = query.expected(tables);
      await alternate(servers, duckdb, name, expected, WARM_UP_TURNS);
      const { own, other } = await alternate(servers, duckdb, name, expected, turns);
      print(
        name,
        own.map(({ cell }) => cell),
      );
      print(`  ${duckdb.name}`, [other.cell]);
      print(
        '  relative to DuckDB',
        own.map((timings) => ratioCell(timings, other)),
      );
    }
  } finally {
    duckdb.close();
  }
}
