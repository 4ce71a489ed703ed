#!/usr/bin/env node
// npm run bench -- pipe
//
// A pipe's speed beside ingest, and its bytes beside the size on disk: docs/reference/performance.md.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { PortOffset } from '@tdnode/launch';
import { readFlags } from './flags.mjs';
import { Fleet, shapes } from './fleet-data.mjs';
import { secondsOf } from './measures.mjs';
import { DB, startServer, stopServers } from './own-server.mjs';
import { concurrently } from './writes.mjs';

const flags = readFlags({ rows: 10_000_000, devices: 1000, burst: 1, port: 0 });
const { devices, burst, port } = flags;
const ticks = Math.ceil(flags.rows / devices);
// With the usual short recording, gzip would find whole devices repeated.
const fleet = new Fleet(
  { ...shapes.dense, devices, burst, ticks, recordingRows: 262_139, deviceOffset: 100_003 },
  1,
);
const centre = await startServer({ port });

/** Counts the bytes of both directions, with their HTTP headers. */
let linkBytes = 0;
const link = createServer({ noDelay: true }, (near) => {
  const far = connect({ port: centre.port + PortOffset.rest, host: '127.0.0.1', noDelay: true });
  for (const [one, other] of [
    [near, far],
    [far, near],
  ])
    one
      .on('data', (data) => (linkBytes += data.length))
      .on('error', () => other.destroy())
      .pipe(other);
});

async function untilPipe(condition) {
  while (
    (await plant.rows(`select 1 from information_schema.ins_pipes where ${condition}`)).length === 0
  )
    await pause(200);
}

/** Runs a statement that starts the pipe, until it has sent `rows` rows. Then checks and drops the pipe. */
async function copy(statement, rows) {
  const cpuMs = () => plant.cpuMs + centre.cpuMs;
  const [start, before, cpuBefore] = [performance.now(), linkBytes, cpuMs()];
  await plant.sql(statement);
  await untilPipe(`\`rows\` >= ${rows}`);
  const result = {
    seconds: (performance.now() - start) / 1000,
    bytes: linkBytes - before,
    cpu: cpuMs() - cpuBefore,
  };
  const [{ status, rows: checked }] = await plant.query('check pipe p');
  if (status !== 'equal' || Number(checked) !== fleet.rows)
    throw new Error(`${checked} rows: ${status}`);
  await plant.sql('drop pipe p');
  return result;
}

async function measure() {
  const create = `create pipe p from database ${DB} to centre`;
  for (const server of [plant, centre]) await server.recreate();
  for (const sql of fleet.createStatements()) await plant.rows(sql);
  await plant.sql(create);
  await untilPipe("status = 'running'");
  await plant.sql('pause pipe p');
  await pause(2000);
  const ingest = await secondsOf(() => concurrently(fleet.inserts(), ({ sql }) => plant.rows(sql)));
  await plant.sql(`compact database ${DB}`);
  const du = execFileSync('du', [
    '-sb',
    '--exclude=wal*',
    path.join(plant.dnode.dir, 'data/vnode'),
  ]);
  const disk = Number.parseInt(du, 10);
  const rate = (seconds) => `${Math.round(fleet.rows / seconds / 1000)} k rows/s`;
  const print = (name, { seconds, bytes, cpu }) =>
    console.log(
      `${name}: ${rate(seconds)}, ${(ingest / seconds).toFixed(2)} of ingest; ${((cpu * 1000) / fleet.rows).toFixed(1)} CPU s per million rows; ${(bytes / disk).toFixed(3)} of the size on disk`,
    );
  console.log(`ingest: ${rate(ingest)}; ${(disk / fleet.rows).toFixed(1)} bytes per row on disk`);
  print('from the feed', await copy('resume pipe p', fleet.rows));
  await centre.recreate();
  print('history', await copy(create, fleet.rows));
  // A new pipe compares the tables, as one does after a gap in the feed.
  const [[missing]] = await centre.rows(
    `delete from m where ts >= ${fleet.timeOf(Math.floor(ticks * 0.99))}`,
  );
  print('the newest 1 % missing', await copy(create, missing));
}

await once(link.listen(0, '127.0.0.1'), 'listening');
await centre.recreate();
const [[token]] = await centre.rows('create token plant from user root');
const pipeTarget = `centre http://127.0.0.1:${link.address().port} token=${token}`;
const plant = await startServer({ port, settings: { pipeTarget, feedMaxSize: 100_000 } });
console.log(`${fleet.rows} rows of ${devices} devices, ${burst} per device and insert clause`);
await measure();
await stopServers();
link.close();
