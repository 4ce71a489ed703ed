// Runs generated costly statements and sessions of one user beside another user's ingest and probe,
// under a memory limit. Prints the outcomes, the peak of resident memory and the probe's waits.
//
//   npm run bench -- costly [--seconds 600] [--limit 512] [--seed 1]
//
// Exits with 1 if a row is lost, or if memory exceeds 1.15 times the limit. Linux only.
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { seededRandom } from '@tdnode/common';
import { WebSocket } from 'ws';
import { costlyStatement } from '../../packages/query/test/costly-statements.mjs';
import { readFlags } from './flags.mjs';
import { memoryOf, percentile } from './measures.mjs';
import { DB, startServer, stopServers } from './own-server.mjs';

const { seconds, limit, seed, port } = readFlags({ seconds: 600, limit: 512, seed: 1, port: 0 });

const FIRST_MS = 1_600_000_000_000;
const STATEMENT_CLIENTS = 3;
/** A session stops at its first refusal, or with this many open objects. */
const MAX_OBJECTS = 150;
const EVE = { user: 'eve', password: 'eve' };

const own = await startServer({ port, settings: { memoryLimit: limit, sqlDialect: 3 } });
const random = seededRandom(seed);
const rows = (count, row) => Array.from({ length: count }, (_, i) => `(${row(i)})`).join('');
const outcomes = new Map();
const count = (outcome) => outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);

async function createTables() {
  await own.rows('create table st (ts timestamp, a int, s binary(16)) tags (g int)');
  await own.rows('create table big (ts timestamp, s binary(1000))');
  await own.rows('create table live (ts timestamp, v int)');
  await own.rows('create topic tp as select * from big');
  await own.rows("create user eve pass 'eve'");
  const short = rows(20_000, (i) => `${FIRST_MS + i * 1000},${i},'aa'`);
  for (const table of ['t', 'u1', 'u2', 'u3'])
    await own.rows(`insert into ${table} using st tags (1) values ${short}`);
  for (let from = 0; from < 18_000; from += 900)
    await own.rows(
      `insert into big values ${rows(900, (i) => `${FIRST_MS + from + i},'${'x'.repeat(1000)}'`)}`,
    );
}

async function runStatement() {
  const sql = costlyStatement(() => random.next());
  const url = `http://${own.host}/rest/sql/${DB}?query_timeout=2`;
  const headers = { authorization: `Basic ${btoa('eve:eve')}` };
  const response = await fetch(url, { method: 'POST', body: sql, headers }).catch((error) => error);
  if (response instanceof Error) return count(`no response: ${response.cause?.message}`);
  if (!response.ok) return count((await response.json()).desc);
  const outcome = await response.body.pipeTo(new WritableStream()).then(
    () => 'rows',
    () => 'rows, then a timeout or refusal',
  );
  return count(outcome);
}

/** Opens a WebSocket, and returns a function that sends one request and awaits its response. */
async function connect(route, sockets) {
  const socket = new WebSocket(`ws://${own.host}${route}`);
  sockets.push(socket);
  await once(socket, 'open');
  return async (action, args = {}) => {
    socket.send(Buffer.isBuffer(action) ? action : JSON.stringify({ action, args }));
    return JSON.parse((await once(socket, 'message'))[0]);
  };
}

/** A `stmt2` message that binds one column of 200,000 timestamps. */
function bindMessage(id) {
  const times = 200_000;
  const column = 17 + times * 9;
  const bytes = Buffer.alloc(62 + column);
  bytes.writeBigUInt64LE(BigInt(id), 8);
  bytes.writeBigUInt64LE(9n, 16);
  bytes.writeUInt16LE(1, 24);
  bytes.writeInt32LE(-1, 26);
  const head = [32 + column, 1, 0, 1, 0, 0, 28, column, column, 9, times];
  head.forEach((value, i) => bytes.writeUInt32LE(value, 30 + i * 4));
  bytes.writeUInt32LE(times * 8, 75 + times);
  return bytes;
}

/** Each opens one object and leaves it open. */
const openers = {
  async results(ask) {
    const response = await ask('query', { sql: 'select * from big' });
    return response.code === 0 ? ask('fetch', { id: response.id }) : response;
  },
  async statements(ask) {
    const { stmt_id } = await ask('stmt2_init');
    await ask('stmt2_prepare', { stmt_id, sql: 'insert into live (ts) values (?)' });
    return ask(bindMessage(stmt_id));
  },
  async consumers(_ask, sockets) {
    const ask = await connect('/rest/tmq', sockets);
    const group = { group_id: `g${sockets.length}`, offset_rest: 'earliest', topics: ['tp'] };
    const response = await ask('subscribe', { ...EVE, ...group });
    return response.code === 0 ? ask('poll', { blocking_time: 100 }) : response;
  },
};

async function runSession() {
  const kind = Object.keys(openers)[Math.floor(random.next() * 3)];
  const sockets = [];
  const ask = await connect('/ws', sockets);
  let response = await ask('conn', { ...EVE, db: DB });
  for (let i = 0; i < MAX_OBJECTS && response.code === 0; i++)
    response = await openers[kind](ask, sockets);
  count(`open ${kind}: code ${response.code}`);
  await pause(3000);
  for (const socket of sockets) socket.terminate();
}

let written = 0;
async function write() {
  await own.rows(`insert into live values ${rows(1000, (i) => `${FIRST_MS + written + i},1`)}`);
  written += 1000;
  await pause(50);
}

const waits = [];
async function probe() {
  const began = performance.now();
  await own.rows('select last(v) from live');
  waits.push(performance.now() - began);
  await pause(20);
}

await own.recreate();
await createTables();
const endAt = Date.now() + seconds * 1000;
const progress = setInterval(() => console.log(`${written} rows written`), 60_000).unref();
const clients = [...Array(STATEMENT_CLIENTS).fill(runStatement), runSession, write, probe];
await Promise.all(
  clients.map(async (step) => {
    while (Date.now() < endAt) await step();
  }),
);
clearInterval(progress);
const [[stored]] = await own.rows('select count(*) from live');
const peak = memoryOf(own.pid).peakMib;
const wait = (share) => Math.round(percentile(waits, share));
console.log(outcomes);
console.log(`${stored} of ${written} rows stored; peak memory ${peak} MiB of ${limit}`);
console.log(
  `${waits.length} probes, ms: median ${wait(0.5)}, p99 ${wait(0.99)}, worst ${wait(1)}; ${waits.filter((ms) => ms > 250).length} over 250`,
);
if (stored !== written || peak > limit * 1.15) process.exitCode = 1;
await stopServers();
