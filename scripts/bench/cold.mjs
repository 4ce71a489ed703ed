#!/usr/bin/env node
// npm run bench -- cold
//
// Queries on files that are not in the system's cache, and the longest insert beside each: docs/reference/performance.md.
import { deepStrictEqual } from 'node:assert';
import {
  diskBytesOf,
  evictSegments,
  insertTimesDuring,
  segmentsOf,
  withReadDelay,
  writeFleet,
} from './cold-disk.mjs';
import { readFlags } from './flags.mjs';
import { Fleet, shapes } from './fleet-data.mjs';
import { secondsOf } from './measures.mjs';
import { programIn, startServer, stopServers } from './own-server.mjs';

const HELP = `npm run bench -- cold [flags]
  --delay <ms>           added to each read that is not cached, as on a slower disk (default 1; needs cc)
  --scale <share>        of the rows of the fleets (default 0.3)
  --baseline <checkout>  also measure the build in this folder
  --port <serverPort>    default: a free one`;
const flags = readFlags({ delay: 1, scale: 0.3, baseline: '', port: 0 }, HELP);

const MIB = 2 ** 20;
const WINDOWS = { years: '7d', dense: '1m' };

const queriesOf = (window) => ({
  'a device by window': `select max(c1) from d7 interval(${window})`,
  'its first 10 rows': 'select * from d7 limit 10',
  'a site by window': `select max(c1) from m where site = 7 interval(${window})`,
  'last row per device': 'select last_row(c1) from m partition by tbname order by tbname',
  'all devices, by statistics': 'select count(*), sum(c1) from m',
  'all devices, two columns': 'select count(*), max(c1) from m where c3 % 7 = 1',
  'all devices, one by one': 'select twa(c1) from m partition by tbname order by tbname',
});

/** Runs a query after a restart, so that no index is in memory. `isCold` also empties the system's cache. */
async function measure(server, sql, isCold) {
  await server.killAndRestart();
  await insertTimesDuring(server, () => server.rows('select * from now'));
  if (isCold) evictSegments(server);
  const bytesBefore = diskBytesOf(server);
  const run = {};
  const inserts = await insertTimesDuring(server, async () => {
    run.ms = 1000 * (await secondsOf(async () => (run.rows = await server.rows(sql))));
  });
  return { ...run, mib: (diskBytesOf(server) - bytesBefore) / MIB, insertMs: Math.max(...inserts) };
}

function printRow(name, cells) {
  console.log(`  ${name.padEnd(28)}${cells.map((cell) => cell.padStart(19)).join('')}`);
}

async function measureBuild(build, program) {
  const server = await startServer({ port: flags.port, program, env: withReadDelay(flags.delay) });
  for (const [shape, window] of Object.entries(WINDOWS)) {
    await writeFleet(server, new Fleet(shapes[shape], flags.scale));
    const files = segmentsOf(server);
    const mib = files.reduce((sum, { size }) => sum + size, 0) / MIB;
    console.log(`${build}, fleet-${shape}: ${files.length} files, ${mib.toFixed(0)} MiB`);
    printRow('', ['cached ms', 'cold ms', 'MiB read', 'longest insert ms']);
    for (const [name, sql] of Object.entries(queriesOf(window))) {
      const cold = await measure(server, sql, true);
      const cached = await measure(server, sql, false);
      deepStrictEqual(cold.rows, cached.rows, `${sql} has another result on cold files`);
      const figures = [cached.ms, cold.ms, cold.mib, cold.insertMs];
      printRow(
        name,
        figures.map((figure) => figure.toFixed(1)),
      );
    }
  }
  await stopServers();
}

await measureBuild('this build');
if (flags.baseline !== '') await measureBuild('baseline', programIn(flags.baseline));
