// The part `costs`: queries that are easily planned badly, on a server of its own and on DuckDB with one thread.
import { setTimeout as pause } from 'node:timers/promises';
import { Timings } from './checked-query.mjs';
import { DEVICES, duckdbStatements, queriesOf, statementsOf } from './costs-queries.mjs';
import { SHAPE_QUERIES, duckdbShapeStatements, shapeStatements } from './costs-shapes.mjs';
import { DuckDb } from './duckdb.mjs';
import { startServer } from './own-server.mjs';

const SETTINGS = { memoryLimit: 1024, queryTimeout: 240 };
/** A query may take this many times DuckDB's CPU time, or `FREE_MS`. */
const MAX_RATIO = 4;
const FREE_MS = 200;
const MAX_RATIO_TO_TOP = 2;
/** A query is repeated until it has used this much CPU time: first unmeasured, while V8 compiles. */
const WARM_UP_MS = 500;
const MEASURED_MS = 2000;

/** The mean CPU time of a query in ms. Throws if it fails or gives other rows. */
async function cpuMsOf(engine, name, sql, expected, turns) {
  const repeated = async (most, budgetMs) => {
    const timings = new Timings(engine, name);
    let turn = 0;
    do await timings.run(sql, expected);
    while (++turn < most && timings.cpuMs * turn < budgetMs);
    return timings.cpuMs;
  };
  await repeated(Math.min(turns, 5), WARM_UP_MS);
  return repeated(turns, MEASURED_MS);
}

/** Waits for up to two minutes until background work, such as compaction, has ended. */
async function untilIdle(server) {
  for (let turn = 0; turn < 240; turn++) {
    const before = server.cpuMs;
    await pause(500);
    if (server.cpuMs - before <= 20) return;
  }
}

function verdictOf(ownMs, otherMs, topMs) {
  const holds =
    ownMs <= Math.max(FREE_MS, MAX_RATIO * otherMs) &&
    (topMs === undefined || ownMs <= MAX_RATIO_TO_TOP * topMs);
  const ofTop = topMs === undefined ? '' : `, ${(ownMs / topMs).toFixed(2)} x top`;
  return `${holds ? 'holds' : 'MISSED'}${ofTop}`;
}

async function measure(server, duckdb, queries, { turns, showProgress }) {
  const print = (name, cells, rest) => {
    showProgress('');
    console.log(`  ${name.padEnd(22)}${cells.map((cell) => cell.padStart(10)).join('')}  ${rest}`);
  };
  print('CPU seconds', ['TDnode', 'DuckDB', 'ratio'], 'target');
  let topMs = NaN;
  for (const [name, { sql, duckdb: other = sql, isTopN }] of queries) {
    showProgress(`costs: ${name}`);
    try {
      const expected = await duckdb.rows(other);
      const otherMs = await cpuMsOf(duckdb, name, other, expected, turns);
      const ownMs = await cpuMsOf(server, name, sql, expected, turns);
      if (name === 'top') topMs = ownMs;
      const seconds = [ownMs, otherMs].map((ms) => (ms / 1000).toFixed(3));
      const verdict = verdictOf(ownMs, otherMs, isTopN ? topMs : undefined);
      print(name, [...seconds, (ownMs / otherMs).toFixed(2)], verdict);
    } catch (error) {
      process.exitCode = 1;
      print(name, [], `FAILED: ${error.message.slice(0, 400)}`);
    }
  }
}

/** The named queries, and `top` if one of them is compared with it. */
function chosen(all, list) {
  const names = list === '' ? Object.keys(all) : list.split(',');
  for (const name of names)
    if (!Object.hasOwn(all, name))
      throw new Error(`--queries: ${name} is not one of ${Object.keys(all).join(', ')}`);
  const needsTop = names.some((name) => all[name].isTopN);
  return Object.entries(all).filter(
    ([name]) => names.includes(name) || (needsTop && name === 'top'),
  );
}

function* allStatements(perDevice) {
  yield* statementsOf(perDevice);
  yield* shapeStatements(perDevice * DEVICES);
}

/** Prints a line per query. The exit status tells whether each gave DuckDB's result. */
export async function run(options) {
  const { port, showProgress } = options;
  const rows = options.rows * options.scale;
  if (!(rows > 0)) throw new Error('--rows: wanted a positive number');
  const perDevice = Math.ceil(rows / DEVICES);
  const queries = chosen({ ...queriesOf(perDevice), ...SHAPE_QUERIES }, options.queries);
  const own = await startServer({ port, settings: SETTINGS });
  const duckdb = await DuckDb.open({ threads: '1' });
  try {
    console.log(`costs: ${perDevice * DEVICES} rows under memoryLimit 1024, beside ${duckdb.name}`);
    showProgress('costs: loading');
    await own.refill(allStatements(perDevice));
    for (const statement of [
      ...duckdbShapeStatements(perDevice * DEVICES),
      ...duckdbStatements(perDevice),
    ])
      await duckdb.rows(statement);
    await untilIdle(own);
    await measure(own, duckdb, queries, options);
  } finally {
    duckdb.close();
  }
}
