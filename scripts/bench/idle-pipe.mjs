// What a pipe costs a nearly idle server. Two edges get the same scrapes at the same time, and the pipe of one is paused.
import { setTimeout as pause } from 'node:timers/promises';
import { readFlags } from './flags.mjs';
import { memoryOf } from './measures.mjs';
import { DB, cpuMs, programIn, startServer, stopServers } from './own-server.mjs';
import { HEADERS, encodedLabels, requestBody } from './series-data.mjs';

const HELP = `npm run bench -- idle-pipe [flags]

  --warm-up 120          seconds of scrapes before the measurement
  --seconds 60           how long the CPU time is measured
  --baseline <checkout>  also measure the build in this folder`;

/** Together 608 metrics and 340 samples per second, as from a small Prometheus. */
const TARGETS = 4;
const METRICS_PER_TARGET = 152;
const SERIES_PER_TARGET = 425;
const SCRAPE_INTERVAL_MS = 5000;

const flags = readFlags({ 'warm-up': 120, seconds: 60, port: 0, baseline: '' }, HELP);

const labelsByTarget = Array.from({ length: TARGETS }, (_, target) =>
  Array.from({ length: SERIES_PER_TARGET }, (_unused, series) =>
    encodedLabels({
      __name__: `exporter${target}_part${series % METRICS_PER_TARGET}_seconds_total`,
      device: `dev${Math.floor(series / METRICS_PER_TARGET)}`,
      instance: `host-${target}.example.test:9100`,
      job: `exporter${target}`,
    }),
  ),
);
let scrapes = 0;

/** Sends the next target's samples to all edges. */
async function scrape(edges) {
  const ms = Date.now();
  const body = requestBody(
    labelsByTarget[scrapes % TARGETS].map((labels, series) => ({
      labels,
      sample: { value: (scrapes * series) / 100, ms },
    })),
  );
  scrapes++;
  for (const { server } of edges)
    await server.post({ path: `/api/v1/write?db=${DB}`, body, headers: HEADERS });
}

async function scrapeFor(seconds, edges) {
  const gapMs = SCRAPE_INTERVAL_MS / TARGETS;
  const start = performance.now();
  for (let dueMs = gapMs; dueMs <= seconds * 1000; dueMs += gapMs) {
    await scrape(edges);
    await pause(Math.max(0, start + dueMs - performance.now()));
  }
}

/** Starts a server whose pipe has a database of its own at the centre. */
async function startEdge(name, { program, isPaused }) {
  const targetDb = `edge${edges.length}`;
  await centre.rows(`create database ${targetDb} update 1`);
  const pipeTarget = `centre ${centre.dnode.url} token=${token}`;
  const server = await startServer({ port: flags.port, program, settings: { pipeTarget } });
  await server.rows(`create database ${DB} update 1`);
  await server.sql(`create pipe p from database ${DB} to centre.${targetDb}`);
  if (isPaused) await server.sql('pause pipe p');
  edges.push({ name, server, isPaused });
}

/** Throws unless the copy has every sample. */
async function checkCopy({ server }) {
  // After a short run on a busy machine, the pipe may still be creating the supertables.
  while ((await server.query('show pipes'))[0].lag_ms !== 0n) await pause(1000);
  const results = await server.query('check pipe p');
  const equal = results.filter(({ status }) => status === 'equal');
  const rows = equal.reduce((sum, result) => sum + Number(result.rows), 0);
  if (rows !== scrapes * SERIES_PER_TARGET)
    throw new Error(`${rows} of ${scrapes * SERIES_PER_TARGET} samples are equal at the centre`);
}

const centre = await startServer({ port: flags.port });
await centre.recreate();
const [[token]] = await centre.rows('create token edge from user root');
const edges = [];
await startEdge('paused', { isPaused: true });
await startEdge('running', { isPaused: false });
if (flags.baseline !== '')
  await startEdge('running, baseline', { program: programIn(flags.baseline), isPaused: false });

console.error(`warming up for ${flags['warm-up']} s, then measuring for ${flags.seconds} s`);
await scrapeFor(flags['warm-up'], edges);
const before = edges.map(({ server }) => cpuMs([server]));
await scrapeFor(flags.seconds, edges);
const spent = edges.map(({ server }, i) => cpuMs([server]) - before[i]);

console.log(`${'pipe'.padEnd(18)}  % of a core  ratio  resident MiB`);
for (const [i, { name, server }] of edges.entries()) {
  const percent = (100 * spent[i]) / (flags.seconds * 1000);
  const ratio = spent[i] / spent[0];
  const { residentMib } = memoryOf(server.pid);
  console.log(
    `${name.padEnd(18)}${percent.toFixed(2).padStart(13)}${ratio.toFixed(2).padStart(7)}${String(residentMib).padStart(14)}`,
  );
}
for (const edge of edges) if (!edge.isPaused) await checkCopy(edge);
await stopServers();
