#!/usr/bin/env node
// npm run bench -- subscribe
//
// The delay from acknowledgement to delivery, a consumer's catching up, and what it costs ingest: docs/reference/performance.md.
import { setTimeout as pause } from 'node:timers/promises';
import { Consumer } from './consumer.mjs';
import { readFlags } from './flags.mjs';
import { FIRST_MS, Fleet, shapes } from './fleet-data.mjs';
import { medians, percentile, secondsOf } from './measures.mjs';
import { DB, startServer, startServers, stopServers } from './own-server.mjs';
import { concurrently } from './writes.mjs';

const flags = readFlags({ rows: 5_000_000, seconds: 20, runs: 3, port: 0 });

/** The steady load: one row for each of this many devices, every `STEADY_MS`. */
const STEADY_DEVICES = 100;
const STEADY_MS = 10;
const WARM_UP_SECONDS = 5;

const setup = { port: flags.port, settings: { dropGrace: 0, feedMaxSize: 16_384 } };
let server = await startServer(setup);
const sql = (text) => server.rows(text);

async function recreate(fleet, options = '') {
  await server.recreate(options);
  for (const text of fleet.createStatements()) await sql(text);
}

const rate = async (rows, work) => rows / (await secondsOf(work));

/** Rows per second: of ingest alone, of ingest until a consumer has all rows too, and of a new consumer that reads them again. */
async function throughput(fleet, inserts, source) {
  const ingest = () => concurrently(inserts, (insert) => sql(insert.sql));
  await recreate(fleet);
  const alone = await rate(fleet.rows, ingest);
  await recreate(fleet);
  await sql(`create topic t as ${source}`);
  const live = await Consumer.subscribe(server.host, 't', 'live');
  const consumed = await rate(fleet.rows, () => Promise.all([ingest(), live.take(fleet.rows)]));
  await live.close();
  await sql(`compact database ${DB}`);
  const catchUp = await rate(fleet.rows, async () => {
    const late = await Consumer.subscribe(server.host, 't', 'late');
    await late.take(fleet.rows);
    await late.close();
  });
  return { alone, consumed, catchUp };
}

async function reportThroughput(name, shape, source) {
  const fleet = new Fleet({ ...shape, ticks: Math.ceil(flags.rows / shape.devices) }, 1);
  const inserts = [...fleet.inserts()];
  const runs = [];
  for (let run = 0; run < flags.runs; run++) runs.push(await throughput(fleet, inserts, source));
  const { alone, consumed, catchUp } = medians(runs);
  const cell = (value) => `${Math.round(value / 1000)} k/s (${(value / alone).toFixed(2)})`;
  console.log(
    `${name}: ingest ${cell(alone)}, with a consumer ${cell(consumed)}, catching up ${cell(catchUp)}`,
  );
}

/** Writes at a fixed rate, whether or not earlier writes are acknowledged. The timestamp tells which write a row is of. */
async function reportDelay(name, options) {
  await recreate(new Fleet({ ...shapes.dense, devices: STEADY_DEVICES }, 1), options);
  await sql('create topic t as stable m');
  const consumer = await Consumer.subscribe(server.host, 't', 'live');
  const count = ((WARM_UP_SECONDS + flags.seconds) * 1000) / STEADY_MS;
  const acknowledged = [];
  const delivered = [];
  const writes = [];
  const reading = consumer.take(count * STEADY_DEVICES, (times) => {
    for (const time of times) delivered[time - FIRST_MS] = performance.now();
  });
  const start = performance.now();
  for (let i = 0; i < count; i++) {
    await pause(Math.max(0, start + i * STEADY_MS - performance.now()));
    const row = `values(${FIRST_MS + i},1.5,2,3.5,4,5.5,6,7.5,8,9.5,10)`;
    const clauses = Array.from({ length: STEADY_DEVICES }, (_, device) => `d${device} ${row}`);
    writes.push(
      sql(`insert into ${clauses.join(' ')}`).then(() => (acknowledged[i] = performance.now())),
    );
  }
  await Promise.all([...writes, reading]);
  await consumer.close();
  const all = delivered.map((time, i) => Math.max(0, time - acknowledged[i]));
  const delays = all.slice((WARM_UP_SECONDS * 1000) / STEADY_MS);
  const at = (share) => percentile(delays, share).toFixed(1);
  console.log(
    `${name}: ms from acknowledgement to delivery: median ${at(0.5)}, p99 ${at(0.99)}, longest ${at(1)}`,
  );
}

await reportDelay('one replica', '');
await reportThroughput('500 rows per table and request', shapes.dense, 'stable m');
const wide = { ...shapes.wide, devices: 10_000 };
await reportThroughput('one row per table and request', wide, 'select *, tbname from m');
await stopServers();
[server] = await startServers(3, setup);
await reportDelay('three replicas, quorum 2', 'replica 3 quorum 2');
