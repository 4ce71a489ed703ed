// CPU time of an idle cluster of three dnodes whose vgroups have three replicas, and its failover time.
//   npm run bench -- idle-cluster [--vgroups 300] [--seconds 90] [--failovers 3]
//     [--set 'a line of taos.cfg']... [<taosd>...]
// Each <taosd> is the program of a build. Their clusters idle side by side, for --seconds to warm up
// and as long again to be measured. Then they take turns to lose a dnode. Needs Linux.
import { setTimeout as pause } from 'node:timers/promises';
import { ownProgram } from '@tdnode/launch';
import { readFlags } from './flags.mjs';
import { secondsOf } from './measures.mjs';
import { DB, cpuMs, startServers } from './own-server.mjs';

const { operands: programs, ...flags } = readFlags({
  operands: [ownProgram()],
  vgroups: 300,
  seconds: 90,
  failovers: 3,
  set: [],
  port: 0,
});

const VGROUPS = flags.vgroups;
const IDLE_MS = flags.seconds * 1000;
/** The least `minTablesPerVnode`. */
const TABLES_PER_VGROUP = 4;
const SETTINGS = {
  maxVgroupsPerDb: VGROUPS,
  minTablesPerVnode: TABLES_PER_VGROUP,
  ...Object.fromEntries(flags.set.map((line) => line.split(/[\s=](.*)/u))),
};
const RECOVERY_MS = 120_000;
/** Time for the status reports after a change, and for the vgroups to become idle again. */
const SETTLE_MS = 8000;

/** Repeats `attempt` until it succeeds. Throws its error after `RECOVERY_MS`. */
async function retry(attempt, pauseMs) {
  const deadline = performance.now() + RECOVERY_MS;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > deadline) throw error;
      await pause(pauseMs);
    }
  }
}

/** Returns the id of each vgroup's leading dnode. Throws unless all replicas are in service. */
async function leadersOf(dnode) {
  const leaders = await dnode.leaders();
  if (leaders.length !== VGROUPS) throw new Error(`${leaders.length} of ${VGROUPS} vgroups exist`);
  return leaders;
}

function writeToEveryVgroup(dnode) {
  const rows = Array.from(
    { length: VGROUPS },
    (_, v) => `${DB}.t${v * TABLES_PER_VGROUP} values (now, 1)`,
  );
  return retry(() => dnode.sql(`insert into ${rows.join(' ')}`), 20);
}

async function startCluster(program) {
  const dnodes = await startServers(3, { port: flags.port, program, settings: SETTINGS });
  const [first] = dnodes;
  await first.sql(`create database ${DB} replica 3 quorum 2`);
  await first.sql(`create table ${DB}.m (ts timestamp, v int) tags (site int)`);
  // A few vgroups at a time: on a busy machine, creating hundreds at once causes elections.
  const rows = Array.from(
    { length: VGROUPS * TABLES_PER_VGROUP },
    (_, t) => `${DB}.t${t} using ${DB}.m tags (${t}) values (now, 1)`,
  );
  while (rows.length > 0) {
    const statement = `insert into ${rows.splice(0, 10 * TABLES_PER_VGROUP).join(' ')}`;
    await retry(() => first.sql(statement), 500);
  }
  await retry(() => leadersOf(first), 500);
  return dnodes;
}

/**
 * Sends `signal` to the dnode with the most leaders, and returns the seconds until every vgroup has
 * taken a row. SIGKILL breaks its connections; SIGSTOP leaves them silent.
 */
async function failOver(dnodes, signal) {
  await pause(SETTLE_MS);
  const leaders = await retry(() => leadersOf(dnodes[0]), 500);
  const counts = dnodes.map((_, d) => leaders.filter((id) => id === d + 1).length);
  const victim = dnodes[counts.indexOf(Math.max(...counts))];
  const survivor = dnodes.find((dnode) => dnode !== victim);
  await writeToEveryVgroup(survivor); // it now knows the tables
  await pause(SETTLE_MS);
  process.kill(victim.pid, signal);
  const seconds = await secondsOf(() => writeToEveryVgroup(survivor));
  await victim.killAndRestart();
  return seconds;
}

function print(label, values) {
  const cells = values.map((value) => `${value.toFixed(2)} (${(value / values[0]).toFixed(2)})`);
  console.log(`  ${label.padEnd(34)}${cells.join('   ')}`);
}

const clusters = [];
for (const program of programs) clusters.push(await startCluster(program));
await pause(IDLE_MS);
console.log(`${VGROUPS} idle vgroups: ${programs.join(', ')}`);
const before = clusters.map(cpuMs);
await pause(IDLE_MS);
const usedMs = clusters.map((dnodes, c) => (cpuMs(dnodes) - before[c]) / dnodes.length);
const percents = usedMs.map((ms) => (100 * ms) / IDLE_MS);
print('% of a core per dnode', percents);
for (let round = 0; round < flags.failovers; round++) {
  for (const signal of ['SIGKILL', 'SIGSTOP']) {
    const seconds = [];
    for (const dnodes of clusters) seconds.push(await failOver(dnodes, signal));
    print(`seconds to fail over, ${signal}`, seconds);
  }
}
