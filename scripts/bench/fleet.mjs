// The workloads `fleet-years`, `fleet-wide` and `fleet-dense`: tens of millions of rows are written, then queried, the scans beside DuckDB.
import { ratioCell, Timings } from './checked-query.mjs';
import { DuckDb } from './duckdb.mjs';
import { Fleet, shapes } from './fleet-data.mjs';
import { fleetQueries } from './fleet-queries.mjs';
import { concurrently, writeCell } from './writes.mjs';

/** A query is not repeated once it has taken this long on all engines together. */
const QUERY_BUDGET_MS = 30_000;

/** Creates the tables, and measures writing the rows. The flush counts, on servers that have that statement. */
async function load(server, fleet, showProgress) {
  const engine = await server.inDialect2();
  await server.recreate();
  for (const sql of fleet.createStatements()) await engine.rows(sql);
  const canFlush = await server.hasDialect3();
  return writeCell(server, fleet.rows, async () => {
    let written = 0;
    await concurrently(fleet.inserts(), async ({ sql, rows }) => {
      const [[affected]] = await engine.rows(sql);
      if (affected !== rows) throw new Error(`${server.name} wrote ${affected} of ${rows} rows`);
      written += rows;
      showProgress(`loading ${server.name}: ${Math.floor((100 * written) / fleet.rows)} %`);
    });
    if (canFlush) await engine.rows(`flush database ${server.db}`);
  });
}

async function measure(name, { fleet, engines, duckdb }, { turns, print }) {
  const query = fleetQueries[name];
  const scan = query.duckdb && query.at(fleet, 0);
  const own = engines.map((engine) => new Timings(engine, name));
  const other = new Timings(duckdb, name);
  const deadline = performance.now() + QUERY_BUDGET_MS;
  for (let turn = 0; turn < turns && performance.now() < deadline; turn++) {
    const { sql, expected } = scan ?? query.at(fleet, turn);
    for (const timings of own) await timings.run(sql, expected);
    if (scan) await other.run(query.duckdb(fleet), expected);
  }
  print(
    name,
    own.map(({ cell }) => cell),
  );
  if (!scan) return;
  print(`  ${duckdb.name}`, [other.cell]);
  print(
    '  relative to DuckDB',
    own.map((timings) => ratioCell(timings, other)),
  );
}

/** The suite of one of `shapes`. */
export function fleetSuite(shape) {
  async function run(servers, options) {
    const { scale, print, showProgress } = options;
    const fleet = new Fleet(shapes[shape], scale);
    const cells = [];
    for (const server of servers) cells.push(await load(server, fleet, showProgress));
    print(`write ${fleet.devices} devices x ${fleet.ticks} rows`, cells);
    const engines = await Promise.all(servers.map((server) => server.inDialect2()));
    showProgress('loading DuckDB');
    const duckdb = await DuckDb.open();
    try {
      for (const sql of fleet.duckDbStatements()) await duckdb.rows(sql);
      for (const name of Object.keys(fleetQueries)) {
        showProgress(name);
        await measure(name, { fleet, engines, duckdb }, options);
      }
    } finally {
      duckdb.close();
    }
  }
  return { description: shapes[shape].description, run };
}
