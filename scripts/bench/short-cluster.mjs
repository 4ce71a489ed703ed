// CPU time of short requests in a cluster of three dnodes, and on one dnode with 200 idle databases.
//   npm run bench -- short-cluster [--only cluster|idle] [--seconds 40] [<taosd>...]
// Each <taosd> is the program of a build. Their servers run side by side and take turns, with one
// request at a time. The first third of each part's time warms up. Needs Linux.
import { setTimeout as pause } from 'node:timers/promises';
import { ownProgram } from '@tdnode/launch';
import { readFlags } from './flags.mjs';
import { DB, cpuMs, startServer, startServers, stopServers } from './own-server.mjs';

const { operands: programs, ...flags } = readFlags({
  operands: [ownProgram()],
  only: '',
  seconds: 40,
  port: 0,
});

const DEVICES = 50;
const IDLE_DATABASES = 200;
/** Requests of one kind that a server gets before the next server has its turn. */
const BURST = 100;
const MINUTE = 60_000;
const START = (Math.floor(Date.now() / MINUTE) - 600) * MINUTE;
const END = START + 60 * MINUTE;

let sequence = 0;

/** Each returns a statement and, for a query, the number of rows in its result. */
const insert = (n) => [`insert into ${DB}.d${n % DEVICES} values (${END + n}, 1.5, 2)`];
const lastRow = (n) => [`select last_row(*) from ${DB}.d${n % DEVICES}`, 1];
const byMinute = (n) => [
  `select avg(a), max(b) from ${DB}.d${n % DEVICES} where ts >= ${START} and ts < ${END} interval(1m)`,
  60,
];

async function fill(dnode, settings = '') {
  await dnode.sql(`create database ${DB} ${settings}`);
  await dnode.sql(`create table ${DB}.m (ts timestamp, a float, b int) tags (site int)`);
  const rows = Array.from({ length: 360 }, (_, r) => `(${START + r * 10_000},${r / 4},${r})`);
  const tables = Array.from(
    { length: DEVICES },
    (_, d) => `${DB}.d${d} using ${DB}.m tags (${d}) values ${rows.join('')}`,
  );
  await dnode.sql(`insert into ${tables.join(' ')}`);
}

/** Returns three dnodes that share one vgroup, its leader first. */
async function startCluster(program) {
  // Without follower reads, every query on a follower is forwarded.
  const dnodes = await startServers(3, { port: flags.port, program, settings: { slaveQuery: 0 } });
  const [first] = dnodes;
  await fill(first, 'replica 3 quorum 2');
  await pause(2000); // roles and the feature level travel with status reports
  const [leaderId] = await first.leaders();
  return [...dnodes.splice(leaderId - 1, 1), ...dnodes];
}

async function startAlone(program, idleDatabases) {
  const dnode = await startServer({ port: flags.port, program });
  await fill(dnode);
  for (let i = 0; i < idleDatabases; i++) {
    await dnode.sql(`create database idle${i}`);
    await dnode.sql(`create table idle${i}.t (ts timestamp, v int)`);
    await dnode.sql(`insert into idle${i}.t values (${START}, 1)`);
  }
  return [dnode];
}

async function burst(dnode, make) {
  for (let i = 0; i < BURST; i++) {
    const [sql, wanted] = make(sequence++);
    const rows = await dnode.sql(sql);
    if (wanted !== undefined && rows !== wanted) throw new Error(`${rows} rows from ${sql}`);
  }
}

/**
 * Prints each cluster's CPU time per request, and its ratio to that of the first. A kind is a
 * label, the position of the dnode that gets the requests, and the function that makes them.
 */
async function compare(title, clusters, kinds, seconds) {
  const sums = kinds.map(() => clusters.map(() => 0));
  const began = performance.now();
  const progress = () => (performance.now() - began) / 1000 / seconds;
  let requests = 0;
  while (progress() < 1 || requests === 0) {
    const isWarm = progress() > 1 / 3;
    for (const [k, [, at, make]] of kinds.entries())
      for (const [c, dnodes] of clusters.entries()) {
        const before = cpuMs(dnodes);
        await burst(dnodes[at], make);
        if (isWarm) sums[k][c] += cpuMs(dnodes) - before;
      }
    if (isWarm) requests += BURST;
  }
  console.log(`${title}; CPU ms per request, mean of ${requests}`);
  for (const [k, row] of sums.entries()) {
    const cells = row.map((ms) => `${(ms / requests).toFixed(3)} (${(ms / row[0]).toFixed(2)})`);
    console.log(`  ${kinds[k][0].padEnd(30)}${cells.join('   ')}`);
  }
  await stopServers();
}

if (flags.only !== 'idle') {
  const kinds = [
    ['insert on the leader', 0, insert],
    ['forwarded insert', 1, insert],
    ['forwarded last row', 1, lastRow],
    ['forwarded device by minute', 1, byMinute],
  ];
  const clusters = [];
  for (const program of programs) clusters.push(await startCluster(program));
  const title = `three dnodes, quorum 2: ${programs.join(', ')}`;
  await compare(title, clusters, kinds, flags.seconds);
}
for (const program of flags.only === 'cluster' ? [] : programs) {
  const kinds = [
    ['insert', 0, insert],
    ['last row', 0, lastRow],
  ];
  const servers = [await startAlone(program, 0), await startAlone(program, IDLE_DATABASES)];
  const title = `0 and ${IDLE_DATABASES} idle databases: ${program}`;
  await compare(title, servers, kinds, flags.seconds / programs.length);
}
