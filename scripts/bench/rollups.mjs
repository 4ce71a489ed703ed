// Loads the same rows with and without an hourly rollup, and times an hourly chart of all devices,
// written with `interval` and with `date_trunc`.
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { median } from './measures.mjs';
import { DB, startServer, stopServers } from './own-server.mjs';
import { concurrently } from './writes.mjs';

const ROWS = 100_000_000;
const DEVICES = 100;
/** Seconds of one device per insert. */
const INSERT_ROWS = 5000;
const SETTINGS = { maxSQLLength: 1_048_576, maxFirstStreamCompDelay: 1000 };
const ROLLUP = 'create tsma hourly on m function(avg(v), max(v)) interval(1h)';
const CHART = '_wstart, avg(v), max(v) from m interval(1h)';
const BUCKET_CHART = "date_trunc('hour', ts), avg(v), max(v) from m group by 1";
/** The most that the chart may take with `date_trunc`, in times of that with `interval`. */
const SPELLING_TARGET = 1.2;
const RAW = '/*+ skip_tsma() */';
const CATCH_UP_SECONDS = 300;

/** Returns the rows per second. The devices advance together, as a live fleet does. */
async function load(server, seconds, showProgress) {
  const start = Date.now() - seconds * 1000;
  const began = performance.now();
  for (let from = 0; from < seconds; from += INSERT_ROWS) {
    showProgress(`rollups: ${from * DEVICES} rows`);
    const rows = Array.from({ length: Math.min(INSERT_ROWS, seconds - from) }, (_, i) => {
      const value = 220 + 10 * Math.sin((from + i) / 5000) + Math.sin((from + i) ** 2);
      return `(${start + (from + i) * 1000},${value.toFixed(2)})`;
    }).join('');
    await concurrently(
      Array.from({ length: DEVICES }, (_, device) => `d${device} using m tags (${device})`),
      (table) => server.rows(`insert into ${table} values ${rows}`),
    );
  }
  return (seconds * DEVICES * 1000) / (performance.now() - began);
}

/** Waits until the chart reads no more than the states and the raw rows of two hours. */
async function catchUp(server, seconds) {
  const most = DEVICES * (seconds / 3600 + 2 * 3600);
  for (let waited = 0; waited < CATCH_UP_SECONDS; waited++) {
    const plan = (await server.rows(`explain analyze select ${CHART}`)).join('\n');
    const counts = plan.match(/\d+(?= rows decoded)/g);
    if (counts.reduce((sum, count) => sum + Number(count), 0) <= most) return waited;
    await pause(1000);
  }
  throw new Error(`the rollup has not caught up after ${CATCH_UP_SECONDS} s`);
}

/** Times the chart in both spellings. They take turns, so that a slow moment affects both. */
async function chart(server, hint, turns) {
  const took = { interval: [], bucket: [] };
  const rows = {};
  for (let turn = 0; turn < turns; turn++)
    for (const [spelling, text] of Object.entries({ interval: CHART, bucket: BUCKET_CHART })) {
      const began = performance.now();
      rows[spelling] = await server.rows(`select ${hint} ${text}`);
      took[spelling].push(performance.now() - began);
    }
  assertSameChart(rows.bucket, rows.interval);
  return { ms: median(took.interval), bucketMs: median(took.bucket), rows: rows.interval };
}

function assertSameChart(rows, expected) {
  assert.equal(rows.length, expected.length);
  for (const [i, [time, avg, max]] of expected.entries()) {
    const [ownTime, ownAvg, ownMax] = rows[i];
    assert.deepEqual([ownTime, ownMax], [time, max]);
    assert.ok(Math.abs(ownAvg - avg) < 1e-6, `the average at ${time}`);
  }
}

async function compareCharts(own, turns) {
  const raw = await chart(own, RAW, turns);
  const rolled = await chart(own, '', turns);
  assertSameChart(rolled.rows, raw.rows);
  const ratio = (raw.ms / rolled.ms).toFixed(1);
  console.log(
    `  chart: ${raw.ms.toFixed(1)} ms raw, ${rolled.ms.toFixed(1)} ms rolled up: ${ratio}`,
  );
  for (const [name, { ms, bucketMs }] of Object.entries({ raw, 'rolled up': rolled })) {
    const times = `${bucketMs.toFixed(1)} ms / ${ms.toFixed(1)} ms = ${(bucketMs / ms).toFixed(2)}`;
    console.log(`  date_trunc / interval, ${name}: ${times} (target: at most ${SPELLING_TARGET})`);
  }
}

async function newServer(port) {
  const own = await startServer({ port, settings: SETTINGS });
  await own.sql(`create database ${DB}`);
  await own.rows('create table m (ts timestamp, v double) tags (g int)');
  return own;
}

export async function run({ scale, turns, port, showProgress }) {
  const seconds = Math.ceil((ROWS * scale) / DEVICES);
  console.log(`rollups: ${DEVICES} devices with ${seconds} rows each, a second apart`);
  const plain = await load(await newServer(port), seconds, showProgress);
  await stopServers();
  const own = await newServer(port);
  await own.rows(ROLLUP);
  const rate = await load(own, seconds, showProgress);
  showProgress('');
  const ratio = (rate / plain).toFixed(2);
  console.log(`  rows a second: ${plain.toFixed(0)} alone, ${rate.toFixed(0)} with it: ${ratio}`);
  console.log(`  caught up after about ${await catchUp(own, seconds)} s`);
  await compareCharts(own, turns);
}
