#!/usr/bin/env node
// npm run bench -- cold-cluster
//
// Inserts into three replicas on slow disks, beside cold scans, a compaction and a backup: docs/reference/performance.md.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { evictSegments, insertTimesDuring, withReadDelay, writeFleet } from './cold-disk.mjs';
import { readFlags } from './flags.mjs';
import { Fleet, shapes } from './fleet-data.mjs';
import { median, percentile, secondsOf } from './measures.mjs';
import { DB, programIn, startServers, stopServers } from './own-server.mjs';

const HELP = `npm run bench -- cold-cluster [flags]
  --delay <ms>        added to each read that is not cached (default 8; needs cc)
  --scale <share>     of the rows of the fleet (default 0.3)
  --build <checkout>  measure the build in this folder instead
  --port <serverPort> default: a free one`;
const flags = readFlags({ delay: 8, scale: 0.3, build: '', port: 0 }, HELP);

const QUIET_MS = 3000;
const SCANS = [
  'select count(*), max(c1) from m where c3 % 7 = 1',
  'select max(c5) from m where site = 7 interval(7d)',
  'select twa(c7) from m where site < 10 partition by tbname',
  'select * from d7',
];

const target = mkdtempSync(path.join(tmpdir(), 'tdnode-bench-'));
const servers = await startServers(3, {
  port: flags.port,
  program: flags.build === '' ? undefined : programIn(flags.build),
  env: withReadDelay(flags.delay),
  settings: { backupTarget: `file://${target}` },
});
const [server] = servers;

/** The vgroup's Raft term, which each election raises. */
async function term() {
  const response = await fetch(`${server.dnode.url}/metrics`, { headers: server.headers });
  const line = new RegExp(`^tdnode_vnode_term\\{.*db="${DB}".*\\} (\\d+)`, 'mu');
  return Number(line.exec(await response.text())[1]);
}

const evictAll = () => servers.forEach(evictSegments);

async function scan() {
  for (const sql of SCANS) {
    evictAll();
    await server.rows(sql);
  }
}

const compact = () => server.rows(`compact database ${DB}`);
const backUp = () => server.rows(`backup database ${DB}`);

const WORK = {
  nothing: () => pause(QUIET_MS),
  'cold scans': scan,
  'a compaction': compact,
  'a backup': backUp,
  'all three': () => Promise.all([scan(), compact(), backUp()]),
};

try {
  await writeFleet(server, new Fleet(shapes.years, flags.scale), 'replica 3 quorum 2');
  const columns = ['seconds', 'inserts', 'median ms', '99 % ms', 'longest ms', 'elections'];
  console.log(`${'beside'.padEnd(14)}${columns.map((name) => name.padStart(12)).join('')}`);
  for (const [name, work] of Object.entries(WORK)) {
    const termBefore = await term();
    let seconds = 0;
    evictAll();
    const times = await insertTimesDuring(server, async () => (seconds = await secondsOf(work)));
    const latencies = [median(times), percentile(times, 0.99), Math.max(...times)];
    const cells = [
      seconds.toFixed(1),
      String(times.length),
      ...latencies.map((ms) => ms.toFixed(1)),
      String((await term()) - termBefore),
    ];
    console.log(`${name.padEnd(14)}${cells.map((cell) => cell.padStart(12)).join('')}`);
  }
} finally {
  await stopServers();
  rmSync(target, { recursive: true, force: true });
}
