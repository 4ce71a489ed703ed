// npm run bench -- peers: everyday analysis on the same rows in TDnode, DuckDB and ClickHouse.
//
// The measure is CPU time as a multiple of the faster peer's. Every result is compared with DuckDB's.
import { availableParallelism } from 'node:os';
import { ClickHouse } from './clickhouse.mjs';
import { DuckDb } from './duckdb.mjs';
import { readFlags } from './flags.mjs';
import { geometricMean, medians, memoryOf } from './measures.mjs';
import { DB, cpuMs, programIn, startServer, stopServers } from './own-server.mjs';
import { loadClickHouse, loadDuckDb, loadTdnode } from './peers-load.mjs';
import { QUERIES, SPELLINGS } from './peers-queries.mjs';
import { tablesOf } from './peers-tables.mjs';

const HELP = `Analysis queries on 10 million rows, beside DuckDB and ClickHouse. It fails if a result differs from DuckDB's.

  --chdb ../chdb     a folder outside the project in which \`npm install chdb\` was run; without it, no ClickHouse
  --scale 0.1        multiplies the rows
  --memtable         TDnode's rows are not flushed
  --small-tables     the same rows in 100 times as many child tables
  --only 'top|strings'  a regular expression for the names of queries or families
  --turns 5          the measured runs of each query, whose median counts
  --threads 2        of each peer, and TDnode's vgroups; by default one for each core
  --build ../old     the folder of another build of TDnode
  --port 7030        its serverPort; by default a free one`;

/** Unmeasured runs, in which V8 compiles and the caches fill. */
const WARM_UP_TURNS = 2;
/** Shorter times count as this. A request's fixed cost decides them, which an embedded peer does not pay. */
const FLOOR_MS = 10;
/** REST prints doubles with nine decimals. */
const PRINTED_PRECISION = 1e-9;
const MIB = 2 ** 20;
const TITLE_WIDTH = 38;
const CELL_WIDTH = 15;

const flags = readFlags(
  {
    chdb: '',
    scale: 1,
    memtable: false,
    'small-tables': false,
    only: '',
    turns: 5,
    threads: availableParallelism(),
    build: '',
    port: 0,
  },
  HELP,
);

/** The server with the interface of the peers. */
function engineOf(server) {
  return {
    get cpuMs() {
      return cpuMs([server]);
    },
    rows: (sql) => server.rows(sql),
    async diskBytes() {
      const [[bytes] = []] = await server.rows(
        `select sum(disk_bytes) from information_schema.ins_stable_disk_usage where db_name = '${DB}'`,
      );
      return bytes ?? 0;
    },
  };
}

/** The medians of `cpuMs` and `wallMs`, and the rows of the last run. */
async function measure({ engine, spelling }, query) {
  const sql = query.sql(spelling);
  const runs = [];
  let rows;
  for (let turn = 0; turn < WARM_UP_TURNS + flags.turns; turn++) {
    const cpuBeforeMs = engine.cpuMs;
    const startMs = performance.now();
    rows = await engine.rows(sql);
    runs.push({ wallMs: performance.now() - startMs, cpuMs: engine.cpuMs - cpuBeforeMs });
  }
  return { ...medians(runs.slice(WARM_UP_TURNS)), rows };
}

function isClose(value, wanted, tolerance) {
  if (typeof value !== 'number' || typeof wanted !== 'number') return value === wanted;
  return Math.abs(value - wanted) <= tolerance * Math.abs(wanted) + PRINTED_PRECISION;
}

/** Describes the first difference between two results, or returns undefined if they agree. */
function differenceOf(rows, expected, tolerance) {
  if (rows.length !== expected.length) return `${rows.length} rows instead of ${expected.length}`;
  const at = expected.findIndex((row, i) =>
    row.some((wanted, column) => !isClose(rows[i][column], wanted, tolerance)),
  );
  return at < 0
    ? undefined
    : `${JSON.stringify(rows[at])} instead of ${JSON.stringify(expected[at])}`;
}

/** TDnode's times as multiples of the least of the peers'. */
function ratiosOf([own, ...peers]) {
  const ratioOf = (field) => {
    const leastMs = Math.min(...peers.map((peer) => peer[field]));
    return Math.max(own[field], FLOOR_MS) / Math.max(leastMs, FLOOR_MS);
  };
  return { cpu: ratioOf('cpuMs'), wall: ratioOf('wallMs') };
}

function printRow(title, cells) {
  console.log(title.padEnd(TITLE_WIDTH) + cells.map((cell) => cell.padStart(CELL_WIDTH)).join(''));
}

const timeCell = (run) => `${run.cpuMs.toFixed(0)} (${run.wallMs.toFixed(0)})`;
const ratioCell = ({ cpu, wall }) => `${cpu.toFixed(2)} (${wall.toFixed(2)})`;

function printMean(title, contestants, ratios) {
  const cpu = geometricMean(ratios.map((ratio) => ratio.cpu));
  const wall = geometricMean(ratios.map((ratio) => ratio.wall));
  printRow(title, [...contestants.map(() => ''), ratioCell({ cpu, wall })]);
}

/** Prints a query's row, and returns its ratios. The first contestant is TDnode, and the second DuckDB. */
async function compare(contestants, query) {
  const runs = [];
  for (const contestant of contestants) runs.push(await measure(contestant, query));
  const ratios = ratiosOf(runs);
  printRow(`  ${query.name}`, [...runs.map(timeCell), ratioCell(ratios)]);
  const [, { rows: expected }] = runs;
  for (const [at, { rows }] of runs.entries()) {
    const difference = differenceOf(rows, expected, query.tolerance);
    if (difference === undefined) continue;
    console.log(`    WRONG: ${contestants[at].title} returns ${difference}`);
    process.exitCode = 1;
  }
  return ratios;
}

async function compareAll(contestants, queries) {
  printRow('CPU ms (wall ms)', [...contestants.map(({ title }) => title), 'to the faster']);
  const all = [];
  for (const family of new Set(queries.map((query) => query.family))) {
    console.log(family);
    const ratios = [];
    for (const query of queries.filter((one) => one.family === family))
      ratios.push(await compare(contestants, query));
    printMean('  geometric mean', contestants, ratios);
    all.push(...ratios);
  }
  printMean(`geometric mean of all ${all.length}`, contestants, all);
  const sizes = [];
  for (const { engine } of contestants) sizes.push(((await engine.diskBytes()) / MIB).toFixed(1));
  printRow('data files, MiB', sizes);
  const worst = Math.max(...all.map(({ cpu }) => cpu));
  const ahead = all.filter(({ cpu }) => cpu < 1).length;
  console.log(
    `By CPU time, TDnode is ahead in ${ahead}, and its worst ratio is ${worst.toFixed(2)}.`,
  );
}

const chosen = new RegExp(flags.only, 'u');
const queries = QUERIES.filter(({ family, name }) => chosen.test(family) || chosen.test(name));
if (queries.length === 0) throw new Error(`--only: no query or family matches ${flags.only}`);
const tables = tablesOf({ scale: flags.scale, hasSmallTables: flags['small-tables'] }).filter(
  ({ name }) => queries.some(({ sql }) => sql(SPELLINGS.tdnode).includes(`from ${name}`)),
);
for (const { name, rows, children } of tables)
  console.log(`${name}: ${rows} rows in ${children} child tables`);

const { threads } = flags;
const duckdb = await DuckDb.open({ threads: String(threads) });
let clickhouse;
try {
  if (flags.chdb !== '') clickhouse = await ClickHouse.open(flags.chdb, { threads });
  const server = await startServer({
    port: flags.port,
    settings: { maxSQLLength: MIB },
    ...(flags.build !== '' && { program: programIn(flags.build) }),
  });
  const own = engineOf(server);
  const contestants = [
    { title: 'TDnode', engine: own, spelling: SPELLINGS.tdnode },
    { title: 'DuckDB', engine: duckdb, spelling: SPELLINGS.duckdb },
  ];
  console.log(duckdb.name);
  await loadDuckDb(duckdb, tables);
  if (clickhouse !== undefined) {
    console.log(clickhouse.name);
    await loadClickHouse(clickhouse, duckdb, tables);
    contestants.push({ title: 'ClickHouse', engine: clickhouse, spelling: SPELLINGS.clickhouse });
  }
  await loadTdnode(server, duckdb, tables, { vgroups: threads, inMemtable: flags.memtable });
  console.log(`TDnode has loaded the rows with ${(server.cpuMs / 1000).toFixed(1)} s of CPU time.`);
  await compareAll(contestants, queries);
  console.log(`TDnode's peak memory is ${memoryOf(server.pid).peakMib} MiB.`);
  if (flags.memtable && (await own.diskBytes()) > 0)
    console.log('Some rows have not stayed in the memtable; use a smaller --scale.');
  await server.close();
} finally {
  await stopServers();
  clickhouse?.close();
  duckdb.close();
}
