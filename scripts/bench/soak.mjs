// Looks for leaks: measures the peak rate of a mixed load, and then runs it at half that rate while
// tables, connections and statement shapes come and go.
//
//   npm run bench -- soak [--minutes 60]
//
// Exits with 1 if a request fails, a row is lost, or a gauge's median in the last quarter of the run
// is more than a tenth above that in the third. Linux only.
import { readdirSync, statSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { readFlags } from './flags.mjs';
import { median, memoryOf } from './measures.mjs';
import { startServer, stopServers } from './own-server.mjs';
import { SoakClients } from './soak-clients.mjs';

const flags = readFlags({ minutes: 60, port: 0 });
const durationMs = flags.minutes * 60_000;

const CLIENTS = 4;
const PEAK_MS = 15_000;
const SAMPLES = 240;
const SAMPLES_PER_LINE = 8;
const MAX_GROWTH = 1.1;

const settings = { sqlDialect: 3, dropGrace: 60 };
const own = await startServer({ port: flags.port, hasPostgres: true, settings });
const clients = new SoakClients(own);

/** Runs rounds at up to this rate, and returns the rate that was reached. */
async function load(forMs, roundsPerSecond = Infinity) {
  const began = Date.now();
  let rounds = 0;
  const client = async () => {
    while (Date.now() < began + forMs) {
      const dueAt = began + (rounds++ * 1000) / roundsPerSecond;
      await pause(Math.max(0, dueAt - Date.now()));
      await clients.round();
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  return (rounds * 1000) / (Date.now() - began);
}

function gauges() {
  const { pid } = own;
  const checkpoint = statSync(`${own.dnode.dir}/data/mnode/checkpoint`, { throwIfNoEntry: false });
  return {
    'resident MiB': memoryOf(pid).residentMib,
    descriptors: readdirSync(`/proc/${pid}/fd`).length,
    threads: readdirSync(`/proc/${pid}/task`).length,
    'mnode checkpoint KiB': Math.round((checkpoint?.size ?? 0) / 1024),
  };
}

/** Prints each gauge's median by quarter, and returns whether all are level. */
function report(samples) {
  const quarter = Math.floor(samples.length / 4);
  let areLevel = true;
  for (const name of Object.keys(samples[0])) {
    const medians = [0, 1, 2, 3].map((i) => {
      const part = samples.slice(i * quarter, (i + 1) * quarter).map((sample) => sample[name]);
      return median(part);
    });
    const isLevel = medians[3] <= medians[2] * MAX_GROWTH;
    console.log(`${name}: ${medians.join(', ')}${isLevel ? '' : ' (growing)'}`);
    areLevel &&= isLevel;
  }
  return areLevel;
}

await own.recreate('vgroups 2');
await clients.createTables();
// The first run warms the server up.
await load(PEAK_MS);
const peak = await load(PEAK_MS);
console.log(`peak: ${peak.toFixed(1)} rounds per second`);
const samples = [];
const sampler = setInterval(() => {
  if (samples.push(gauges()) % SAMPLES_PER_LINE === 0)
    console.log(`${clients.written} rows`, JSON.stringify(samples.at(-1)));
}, durationMs / SAMPLES);
const rate = await load(durationMs, peak / 2);
clearInterval(sampler);
const [[stored]] = await own.rows('select count(*) from fleet');
console.log(`${rate.toFixed(1)} rounds per second; ${stored} of ${clients.written} rows stored`);
if (!report(samples) || stored !== clients.written) process.exitCode = 1;
await stopServers();
