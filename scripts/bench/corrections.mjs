// Deletes scattered rows by value, beside the select that finds them, and times scans beside those of an untouched copy.
// Then it times other kinds of change, and their undo.
//   npm run bench -- corrections [--rows 50000000] [--tables 100] [--root <another built checkout>]
import assert from 'node:assert/strict';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { readFlags } from './flags.mjs';
import { DB, programIn, startServer } from './own-server.mjs';

const OWN_ROOT = path.join(import.meta.dirname, '../..');
const flags = readFlags({ rows: 50_000_000, tables: 100, port: 0, root: OWN_ROOT });
const ROWS = flags.rows;
const TABLES = flags.tables;
const ROWS_PER_TABLE = ROWS / TABLES;
const ROWS_PER_INSERT = 20_000;
/** Each round deletes the `WRONG_ROWS` rows that have its own value, from `WRONG_VALUE` on. */
const ROUNDS = 4;
const WRONG_ROWS = 1000;
const WRONG_VALUE = 9000;
/** Time for the flush and the compaction that follow a correction. */
const SETTLE_MS = 15_000;
const SMALL_DELETES = 300;
const COPY = 'untouched';
const START = Date.now() - ROWS_PER_TABLE * 1000;
const SCANS = [
  'select stddev(f) from m',
  'select count(*) from m where f > 50',
  'select avg(v), max(f) from m',
];

const own = await startServer({
  port: flags.port,
  program: programIn(flags.root),
  settings: { maxSQLLength: 1_048_576 },
});

function valuesOf(table, row) {
  const spacing = ROWS / WRONG_ROWS / ROUNDS;
  const place = table * ROWS_PER_TABLE + row;
  const v =
    place % spacing === 7
      ? WRONG_VALUE + (Math.floor(place / spacing) % ROUNDS)
      : (row * 31) % 1000;
  return `(${START + row * 1000},${v},${((row * 7919) % 10_000) / 100})`;
}

async function fill(db) {
  await own.sql(`create database ${db}`);
  await own.rows(`create table ${db}.m (ts timestamp, v int, f double) tags (g int)`);
  for (let table = 0; table < TABLES; table++)
    for (let from = 0; from < ROWS_PER_TABLE; from += ROWS_PER_INSERT) {
      const length = Math.min(ROWS_PER_INSERT, ROWS_PER_TABLE - from);
      const rows = Array.from({ length }, (_, i) => valuesOf(table, from + i));
      await own.rows(
        `insert into ${db}.t${table} using ${db}.m tags (${table}) values ${rows.join('')}`,
      );
    }
  await own.sql(`compact database ${db}`);
}

async function timed(sql) {
  const startedAt = performance.now();
  const rows = await own.rows(sql);
  return { ms: performance.now() - startedAt, rows };
}

async function bestMs(sql, runs) {
  let best = Infinity;
  for (let run = 0; run < runs; run++) best = Math.min(best, (await timed(sql)).ms);
  return best;
}

/** Each scan's speed as a share of its speed on the copy. They take turns, so that noise hits both. */
async function scanSpeeds(runs) {
  const speeds = [];
  for (const sql of SCANS) {
    let [corrected, untouched] = [Infinity, Infinity];
    for (let run = 0; run < runs; run++) {
      corrected = Math.min(corrected, (await timed(sql)).ms);
      untouched = Math.min(untouched, (await timed(sql.replace('from m', `from ${COPY}.m`))).ms);
    }
    speeds.push((untouched / corrected).toFixed(2));
  }
  return speeds.join(' ');
}

await Promise.all([DB, COPY].map(fill));
console.log(`${SCANS.join('\n')}\n  speed of these scans before: ${await scanSpeeds(10)}`);
for (let round = 0; round < ROUNDS; round++) {
  const source = `from m where v = ${WRONG_VALUE + round}`;
  const selectMs = await bestMs(`select tbname, ts, v ${source}`, 3);
  const { ms, rows } = await timed(`delete ${source}`);
  assert.deepEqual(rows, [[WRONG_ROWS]]);
  const atOnce = await scanSpeeds(2);
  await pause(SETTLE_MS);
  const settled = await scanSpeeds(8);
  console.log(
    `select ${selectMs.toFixed(0)} ms, delete ${ms.toFixed(0)} ms: ${(ms / selectMs).toFixed(1)} times`,
  );
  console.log(`  speed of the scans at once: ${atOnce}; settled: ${settled}`);
}

const timeOf = (share) => START + Math.floor(ROWS_PER_TABLE * share) * 1000;
for (const sql of [
  'update m set f = f + 1 where g < 10',
  'delete from m where g < 4 and v % 2 = 0',
  `delete from m where ts >= ${timeOf(0.5)} and ts < ${timeOf(0.501)}`,
  `delete from m where ts < ${timeOf(0.02)}`,
]) {
  const { ms, rows } = await timed(sql);
  console.log(`${sql}: ${rows[0][0]} rows in ${ms.toFixed(0)} ms`);
  // Another build may have no undo.
  if (flags.root !== OWN_ROOT) continue;
  const id = Math.max(...(await own.query('show dropped')).map((change) => Number(change.id)));
  const undone = await timed(`undo ${id}`);
  assert.deepEqual(undone.rows, rows);
  console.log(`  undone in ${undone.ms.toFixed(0)} ms`);
}

/** What a program does that deletes all the time. Each delete takes one row. */
async function timeSmallDeletes(name, conditionOf) {
  const times = [];
  for (let i = 0; i < SMALL_DELETES; i++) {
    const { ms, rows } = await timed(`delete from ${COPY}.${name} where ${conditionOf(i)}`);
    assert.deepEqual(rows, [[1]]);
    times.push(ms);
  }
  const median = times.sort((a, b) => a - b)[SMALL_DELETES / 2];
  console.log(`one row, where ${conditionOf(0)}: a median of ${median.toFixed(2)} ms`);
}
await timeSmallDeletes('t0', (i) => `ts <= ${START + i * 1000}`);
await timeSmallDeletes('t1', (i) => `ts = ${START + i * 1000} and v >= 0`);
