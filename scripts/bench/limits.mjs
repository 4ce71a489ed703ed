#!/usr/bin/env node
// npm run bench -- limits
//
// Resident memory and stalls of the main thread under loads that must not raise them. Ends with status 1 if a limit is exceeded.
// The figures depend on the machine, so run it while nothing else does. Linux only.
import { once } from 'node:events';
import { request } from 'node:http';
import { WebSocket } from 'ws';
import { readFlags } from './flags.mjs';
import { memoryOf } from './measures.mjs';
import { startServer, stopServers } from './own-server.mjs';

const { port } = readFlags({ port: 0 });
const START = Date.now() - 86_400_000;

const list = (length, item) => Array.from({ length }, (_, i) => item(i));

function report(name, value, limit) {
  const verdict = value > limit ? '  EXCEEDED' : '';
  console.log(`${name.padEnd(64)}${value.toFixed(0).padStart(6)} of ${limit}${verdict}`);
  if (value > limit) process.exitCode = 1;
}

async function stalls(taosd) {
  await taosd.sql('create database g');
  await taosd.sql('create table g.m (ts timestamp, a int, b int) tags (k int)');
  for (let t = 0; t < 20; t++) {
    const rows = list(10_000, (i) => `(${START + i * 1000},${i},${(i * 7 + t * 1009) % 100_003})`);
    await taosd.sql(`insert into g.t${t} using g.m tags (${t}) values ${rows.join('')}`);
  }
  for (const sql of [
    'select count(*) from g.m group by tbname, a',
    'select count(*), sum(a) from g.m interval(1s) group by tbname',
    'select count(*) from g.m interval(1s) group by tbname limit 1',
    `select count(*) from g.m where ts >= ${START} and ts < ${START + 5_000_000} interval(1s) fill(prev) group by tbname`,
    'select * from g.m order by b',
    'select * from g.m order by ts desc',
    'select max(s) from (select sum(a) s from g.m interval(1s) group by tbname)',
    'select x.a, y.b from g.t1 x, g.t2 y where x.ts = y.ts',
    `select ${list(500, () => 'a').join()} from g.t0 limit 2000`,
  ])
    await taosd.sql(sql);
  const lines = (await (await fetch(`http://${taosd.host}/metrics`)).text()).split('\n');
  const upTo = (seconds) => {
    const name = `tdnode_thread_stall_seconds_bucket{thread="main",le="${seconds}"} `;
    return Number(lines.find((line) => line.startsWith(name)).slice(name.length));
  };
  report('large queries: stalls of the main thread over 0.5 s', upTo('+Inf') - upTo('0.5'), 0);
}

/** Each result has 40 MB. */
async function unreadResults(taosd) {
  await taosd.sql('create database d');
  await taosd.sql('create table d.t (ts timestamp, a double, b double, c binary(100))');
  const row = (n) => `(${START + n},${n}.25,${n}.5,'${'x'.repeat(90)}${n}')`;
  for (let from = 0; from < 300_000; from += 2000)
    await taosd.sql(`insert into d.t values ${list(2000, (i) => row(from + i)).join('')}`);
  const select = 'select * from d.t';
  await taosd.sql(select);
  const before = memoryOf(taosd.pid).residentMib;
  const options = { method: 'POST', auth: 'root:taosdata', agent: false };
  const clients = list(20, () => request(`http://${taosd.host}/rest/sql`, options).end(select));
  const responses = await Promise.all(clients.map((client) => once(client, 'response')));
  await taosd.sql(select);
  report('20 clients that do not read: growth, MiB', memoryOf(taosd.pid).residentMib - before, 250);
  for (const [response] of responses) response.destroy();
}

async function stalledConsumer(taosd) {
  await taosd.sql('create database d cache 4 blocks 3');
  await taosd.sql('create table d.t (ts timestamp, pad binary(10000))');
  await taosd.sql('create topic t as select * from d.t');
  const socket = new WebSocket(`ws://${taosd.host}/rest/tmq`);
  await once(socket, 'open');
  const args = { req_id: 1, user: 'root', password: 'taosdata', group_id: 'g', topics: ['t'] };
  socket.send(JSON.stringify({ action: 'subscribe', args }));
  const { code, message } = JSON.parse((await once(socket, 'message'))[0]);
  if (code !== 0) throw new Error(message);
  const row = (n) => `(${START + n},'${'x'.repeat(10_000)}')`;
  for (let from = 0; from < 64_000; from += 80)
    await taosd.sql(`insert into d.t values ${list(80, (i) => row(from + i)).join('')}`);
  report('610 MiB past a stalled consumer: resident, MiB', memoryOf(taosd.pid).residentMib, 450);
  socket.terminate();
}

/** 320 MB go into 40 databases, of which none fills its own memtables. */
async function memoryLimit(taosd) {
  const databases = list(40, (i) => `d${i}`);
  for (const db of databases) {
    await taosd.sql(`create database ${db}`);
    await taosd.sql(`create table ${db}.t (ts timestamp, n int, text binary(4000))`);
  }
  const row = (n) => `(${START + n},${n},'${'x'.repeat(4000)}')`;
  const read = async () => {
    for (const db of databases) {
      await taosd.sql(`select count(*), sum(n) from ${db}.t`);
      await taosd.sql(`select n from ${db}.t order by n desc limit 1`);
    }
  };
  for (let from = 0; from < 2000; from += 100) {
    const rows = list(100, (i) => row(from + i)).join('');
    const writes = databases.map((db) => taosd.sql(`insert into ${db}.t values ${rows}`));
    await Promise.all([...writes, read()]);
  }
  report('memoryLimit 512: peak, MiB', memoryOf(taosd.pid).peakMib, 512);
  await taosd.killAndRestart();
  await read();
  report(
    'memoryLimit 512: peak of the recovery after a kill, MiB',
    memoryOf(taosd.pid).peakMib,
    512,
  );
}

for (const [load, settings] of [
  [stalls, { restfulRowLimit: 10_000_000, queryBufferSize: 64 }],
  [unreadResults, { restfulRowLimit: 10_000_000 }],
  [stalledConsumer, { feedMaxSize: 1 }],
  [memoryLimit, { memoryLimit: 512 }],
]) {
  await load(await startServer({ port, settings }));
  await stopServers();
}
