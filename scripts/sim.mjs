/**
 * Runs the cluster simulator over many seeds, after `npm run build`:
 *
 *   node scripts/sim.mjs <fromSeed> <count> [trace | <plant>]
 *
 * Prints progress, failed seeds, and statistics of the simulated groups. Exits with 1 if a seed
 * failed. `trace` prints all inputs and outputs of the cores for a failed seed; `<plant>` names a
 * planted bug. A long run can be split into batches:
 *
 *   SIM_NOTES=<file> node --max-semi-space-size=32 scripts/sim.mjs next 5000
 *
 * This continues after the file's last seed for this commit, appends a line and prints the totals.
 */
import { execFileSync } from 'node:child_process';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { plantedSimulation, runSeed } from '../packages/sim/dist/index.js';

const notes = process.env.SIM_NOTES;
const commit = execFileSync('git', ['describe', '--always', '--dirty'], {
  encoding: 'utf8',
}).trim();

/** Returns the batches recorded for this commit, as `{ commit, from, count, seconds, failed }`. */
function pieces() {
  if (notes === undefined || !existsSync(notes)) return [];
  const lines = readFileSync(notes, 'utf8').split('\n').filter(Boolean);
  return lines.map((line) => JSON.parse(line)).filter((piece) => piece.commit === commit);
}

const next = Math.max(1, ...pieces().map((piece) => piece.from + piece.count));
const from = process.argv[2] === 'next' ? next : Number(process.argv[2] ?? 1);
const count = Number(process.argv[3] ?? 200);
const isTraced = process.argv[4] === 'trace';
const plant = isTraced ? undefined : process.argv[4];
const run = plant === undefined ? runSeed : await plantedSimulation(plant);
const PROGRESS_MS = 60_000;
// Stack traces are costly because client errors are frequent, so only a single seed gets them.
Error.stackTraceLimit = count > 1 ? 0 : 40;
/** Runs with at least this many failovers share one bucket. */
const FAIL_OVERS_MAX = 6;

const failed = [];
const sums = {
  events: 0,
  failOvers: 0,
  crashes: 0,
  acknowledged: 0,
  installs: 0,
  rollbacks: 0,
  changes: 0,
  followerReads: 0,
  blackouts: 0,
  lost: 0,
  damagedFiles: 0,
  zeroedLogs: 0,
};
const kinds = {
  machine: new Map(),
  replicas: new Map(),
  hasArbitrator: new Map(),
  quorum: new Map(),
  failOvers: new Map(),
};

function note(report) {
  for (const key of Object.keys(sums)) sums[key] += report[key];
  const values = { ...report, failOvers: Math.min(report.failOvers, FAIL_OVERS_MAX) };
  for (const [key, counts] of Object.entries(kinds))
    counts.set(values[key], (counts.get(values[key]) ?? 0) + 1);
}

/** Formats counts as percentages: `list 60%, vnode 20%, …`. */
function shares(counts) {
  const all = [...counts.values()].reduce((a, b) => a + b, 0);
  const sorted = [...counts].sort(([a], [b]) => (String(a) < String(b) ? -1 : 1));
  return sorted.map(([key, n]) => `${key} ${((100 * n) / all).toFixed(1)}%`).join(', ');
}

const begin = Date.now();
let reportedAt = begin;
for (let seed = from; seed < from + count; seed++) {
  const lines = [];
  try {
    const trace = isTraced ? (line) => lines.push(line) : undefined;
    note(await run(seed, { trace }));
  } catch (error) {
    failed.push(seed);
    for (const line of lines) console.log(line);
    console.error(error.message);
    if (count === 1) console.error(error.cause?.stack);
  }
  if (Date.now() - reportedAt < PROGRESS_MS) continue;
  reportedAt = Date.now();
  const perSecond = ((1000 * (seed - from + 1)) / (reportedAt - begin)).toFixed(1);
  console.log(
    `${seed - from + 1} of ${count} seeds, ${perSecond} a second, ${failed.length} failed`,
  );
}
const seconds = (Date.now() - begin) / 1000;
console.log(
  `machines: ${shares(kinds.machine)}\nreplicas: ${shares(kinds.replicas)}\narbitrator: ${shares(kinds.hasArbitrator)}\n` +
    `quorum: ${shares(kinds.quorum)}\nfail-overs (${FAIL_OVERS_MAX}: or more): ${shares(kinds.failOvers)}`,
);
console.log(
  `${count} seeds in ${seconds.toFixed(1)} s: ${sums.events} events, ${sums.failOvers} fail-overs, ${sums.crashes} crashes, ` +
    `${sums.acknowledged} acknowledged writes, ${sums.installs} snapshot installs, ${sums.rollbacks} rollbacks, ` +
    `${sums.changes} changes of members, ${sums.followerReads} follower reads, ${sums.blackouts} power cuts of all, ${sums.lost} lost copies, ${failed.length} failed${failed.length > 0 ? `: ${failed.join(' ')}` : ''}`,
);
if (notes !== undefined) {
  appendFileSync(notes, `${JSON.stringify({ commit, from, count, seconds, failed })}\n`);
  const all = pieces();
  const sum = (valueOf) => all.reduce((total, piece) => total + valueOf(piece), 0);
  console.log(
    `commit ${commit}, ${all.length} pieces: ${sum((piece) => piece.count)} seeds in ${(sum((piece) => piece.seconds) / 3600).toFixed(2)} h, ` +
      `${sum((piece) => piece.failed.length)} failed`,
  );
}
process.exitCode = failed.length > 0 ? 1 : 0;
