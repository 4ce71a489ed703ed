// Times `drop tables` and its undo beside the line protocol that has created the tables, while another
// customer of the supertable writes and reads. Fails if the drop takes more than twice as long.
//   npm run bench -- drop-tables [--tables 50000] [--rounds 5] [--dnodes 1] [--customers <idle ones>]
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { readFlags } from './flags.mjs';
import { median, secondsOf } from './measures.mjs';
import { DB, startServers, stopServers } from './own-server.mjs';

const flags = readFlags({ tables: 50_000, rounds: 5, dnodes: 1, customers: 0, port: 0 });
const LINES_PER_WRITE = 5000;
const PROBE_PAUSE_MS = 10;
const RATIO_MAX = 2;
const PASSWORD = 'secret';
const DROP = "drop tables from m where customer = 'south'";

const IDLE = Array.from({ length: flags.customers }, (_, i) => `c${i}`);

const own = (await startServers(flags.dnodes, { port: flags.port })).at(-1);

async function post(user, path, body) {
  const headers = { authorization: `Basic ${btoa(`${user}:${PASSWORD}`)}` };
  const response = await fetch(new URL(path, own.dnode.url), { method: 'POST', headers, body });
  const text = await response.text();
  assert.ok(response.ok, text);
}

const NEIGHBOUR = [
  [`/write?db=${DB}`, 'm,customer=north,meter=oven kw=1'],
  [`/rest/sql/${DB}`, "insert into pump using m tags ('north', 'pump') values (now, 1)"],
  [`/rest/sql/${DB}`, 'select last(kw) from m'],
];

/** The time of `work`, and the neighbour's requests meanwhile. */
async function measure(work) {
  const done = new AbortController();
  const waits = [];
  const probe = async () => {
    while (!done.signal.aborted) {
      waits.push(
        await secondsOf(() => post('north', ...NEIGHBOUR[waits.length % NEIGHBOUR.length])),
      );
      await pause(PROBE_PAUSE_MS);
    }
  };
  const [seconds] = await Promise.all([secondsOf(work).finally(() => done.abort()), probe()]);
  return {
    ms: Math.round(seconds * 1000),
    requests: waits.length,
    slowestMs: Math.round(Math.max(...waits) * 1000),
  };
}

async function round() {
  await own.sql(`create database ${DB}`);
  await own.rows(
    'create table m (ts timestamp, kw double) tags (customer binary(8), meter binary(36))',
  );
  for (const user of ['north', ...IDLE]) {
    await own.rows(`grant read, insert on ${DB}.m with customer = 'north' to ${user}`);
    for (const request of NEIGHBOUR) await post(user, ...request);
  }
  const lines = Array.from(
    { length: flags.tables },
    () => `m,customer=south,meter=${randomUUID()} kw=1`,
  );
  const create = await measure(async () => {
    for (let at = 0; at < lines.length; at += LINES_PER_WRITE)
      await post('south', `/write?db=${DB}`, lines.slice(at, at + LINES_PER_WRITE).join('\n'));
  });
  const changeAll = async (sql) => assert.deepEqual(await own.rows(sql), [[flags.tables]]);
  const drop = await measure(() => changeAll(DROP));
  const undo = await measure(() => changeAll('undo last'));
  await own.sql(`drop database ${DB}`);
  await own.sql('purge dropped');
  console.table({ create, drop, undo });
  return drop.ms / create.ms;
}

// South has no grant by tag, which would slow the creation down.
for (const user of ['north', 'south', ...IDLE])
  await own.sql(`create user ${user} pass '${PASSWORD}'`);
const ratios = [];
for (let i = 0; i < flags.rounds; i++) ratios.push(await round());
await stopServers();
console.log(`drop / create: ${ratios.map((ratio) => ratio.toFixed(2)).join(', ')}`);
process.exit(median(ratios) <= RATIO_MAX ? 0 : 1);
