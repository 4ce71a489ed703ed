// Many narrow series by Prometheus' remote write, one sample of each per scrape. Each server is new, and has the machine to itself.
import { readFlags } from './flags.mjs';
import { medians, memoryOf, secondsOf } from './measures.mjs';
import { programIn, startServer, stopServers } from './own-server.mjs';
import { startVictoria } from './own-victoria.mjs';
import { HEADERS, SERIES_PER_HOST, Scrapes } from './series-data.mjs';
import { concurrently } from './writes.mjs';

const HELP = `npm run bench -- series [flags]

  --hosts 400            each has ${SERIES_PER_HOST} series
  --scrapes 30           the first one brings the new series
  --turns 1              the servers take turns, and the medians are printed
  --baseline <checkout>  also measure the build in this folder
  --victoria <program>   also measure this victoria-metrics`;
/** The CPU time of a stage includes this long after its last response, for flushes. */
const SETTLE_MS = 3000;

const flags = readFlags(
  { hosts: 400, scrapes: 30, turns: 1, port: 0, baseline: '', victoria: '' },
  HELP,
);
if (!(flags.scrapes >= 2)) throw new Error(`--scrapes: ${flags.scrapes} leaves no known series`);
const data = new Scrapes(flags.hosts, flags.scrapes);

async function startTaosd(options) {
  const server = await startServer({ port: flags.port, ...options });
  const countSamples = async (metric) =>
    (await server.rows(`select count(*) from prometheus.${metric}`))[0][0];
  return { server, countSamples, stop: stopServers };
}

async function send(server, scrapes) {
  const { cpuMs } = server;
  const seconds = await secondsOf(() =>
    concurrently(scrapes.flat(), (body) =>
      server.post({ path: '/api/v1/write', body, headers: HEADERS }),
    ),
  );
  await new Promise((resolve) => setTimeout(resolve, SETTLE_MS));
  const samples = scrapes.length * data.series;
  return { rate: samples / seconds / 1000, cost: ((server.cpuMs - cpuMs) * 1000) / samples };
}

async function measure(start) {
  const { server, countSamples, stop } = await start();
  try {
    const first = await send(server, data.bodies.slice(0, 1));
    const later = await send(server, data.bodies.slice(1));
    const { peakMib } = memoryOf(server.pid);
    const stored = await countSamples(data.lastMetric);
    if (stored !== data.samplesPerMetric)
      throw new Error(`${data.lastMetric} has ${stored} of ${data.samplesPerMetric} samples`);
    return {
      'new series, thousand per second': first.rate,
      'new series, CPU µs each': first.cost,
      'known series, thousand samples per second': later.rate,
      'known series, CPU µs per sample': later.cost,
      'peak memory, MiB': peakMib,
    };
  } finally {
    await stop();
  }
}

const starts = {
  'this build': () => startTaosd({}),
  ...(flags.baseline && { baseline: () => startTaosd({ program: programIn(flags.baseline) }) }),
  ...(flags.victoria && { VictoriaMetrics: () => startVictoria(flags.victoria) }),
};
const runs = Object.fromEntries(Object.keys(starts).map((name) => [name, []]));
for (let turn = 1; turn <= flags.turns; turn++)
  for (const [name, start] of Object.entries(starts)) {
    console.error(`turn ${turn} of ${flags.turns}: ${name}`);
    runs[name].push(await measure(start));
  }

const [own, ...others] = Object.values(runs).map(medians);
const print = (title, cells) =>
  console.log(title.padEnd(44) + cells.map((cell) => cell.padStart(18)).join(''));
print(`${data.series} series (this build / the other)`, Object.keys(runs));
for (const [figure, value] of Object.entries(own)) {
  const cellOf = (other) => `${other[figure].toFixed(1)} (${(value / other[figure]).toFixed(2)})`;
  print(figure, [value.toFixed(1), ...others.map(cellOf)]);
}
