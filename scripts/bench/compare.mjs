// npm run bench -- [meters,wide] taos=http://localhost:6041 [influx=http://localhost:8086 …]
//
// Runs the same writes and queries against each server and prints a table (docs/reference/performance.md).
import { readFlags } from './flags.mjs';
import { median } from './measures.mjs';
import { stopServers } from './own-server.mjs';
import { Server } from './server.mjs';
import { loads, queryParameters, queries, scaled, workloads } from './workloads.mjs';
import { concurrently, writeCell, WRITERS } from './writes.mjs';

const ofDialect3 = (file) => ({
  needs: 'SQL dialect 3',
  runsOn: (server) => server.hasDialect3(),
  load: () => import(file),
});
const ofFleet = (shape) => ({
  needs: "TDengine's REST",
  runsOn: (server) => server.kind === 'taos',
  load: async () => (await import('./fleet.mjs')).fleetSuite(shape),
});

/** Workloads with their own data and checked results. */
const suites = {
  iot: ofDialect3('./iot.mjs'),
  analytics: ofDialect3('./analytics.mjs'),
  'fleet-years': ofFleet('years'),
  'fleet-wide': ofFleet('wide'),
  'fleet-dense': ofFleet('dense'),
};
/** The parts that start their own servers. */
const standalone = ['short', 'costs', 'rollups'];
const names = [...Object.keys(workloads), ...Object.keys(suites), ...standalone];

const HELP = `These measure running servers that speak TDengine's REST (taos=) or InfluxDB's (influx=, victoria= for writes):

  ${names.filter((name) => !standalone.includes(name)).join(', ')}

  npm run bench -- meters,wide taos=http://localhost:6041 taos=http://localhost:7041 influx=http://localhost:8086

They fill databases of their own, tdnode_bench_1, …, and leave them there. CPU times are of servers on this machine.
The parts ${standalone.join(', ')} start a server of this build themselves. Without names, all parts run.

  --only meters,wide   another way to give the names
  --scale 0.1          fewer rows, to try it out
  --turns 30           how often a question is asked
  --baseline ../old    short: also a server of the build in this folder
  --rows 50000000      costs: its rows before --scale; by default 5000000
  --queries top,asof   costs: only these of its queries
  --port 7030          the serverPort of their server; by default a free one`;

const flags = readFlags(
  {
    operands: [],
    only: '',
    scale: 1,
    turns: 30,
    rows: 5_000_000,
    queries: '',
    baseline: '',
    port: 0,
  },
  HELP,
);
const addresses = flags.operands.filter((word) => word.includes('='));
const lists = [flags.only, ...flags.operands].filter((word) => word !== '' && !word.includes('='));
const chosen = lists.length === 0 ? names : lists.flatMap((list) => list.split(','));
for (const name of chosen)
  if (!names.includes(name)) throw new Error(`there is no benchmark ${name}; --help lists them`);
if (addresses.length === 0 && chosen.some((name) => !standalone.includes(name))) {
  console.log(HELP);
  process.exit(2);
}

const WIDTH = 22;

/** Shows progress on one line that is overwritten. */
const showProgress = (text) => process.stderr.isTTY && process.stderr.write(`\r\x1b[K${text}`);

/** Writes a workload's rows and returns a cell with the rate and the CPU cost. */
function load(server, workload, requestsOf) {
  const all = [...requestsOf(workload)];
  const requests = all.map((parts) => server.dialect.write(workload, parts));
  const rows = all.flat().reduce((sum, [, from, to]) => sum + to - from, 0);
  return writeCell(server, rows, () => concurrently(requests, (request) => server.send(request)));
}

/** Runs one query repeatedly and returns a cell with its median time and CPU cost. */
async function measureQuery(server, workload, name) {
  const query = server.dialect.questions[name];
  if (query === undefined) return undefined;
  const wanted = queries[name].expect(workload);
  const took = [];
  const cpuMs = server.cpuMs;
  for (let turn = 0; turn < flags.turns; turn++) {
    const request = server.dialect.ask(query(queryParameters(workload, turn)));
    const from = performance.now();
    const rows = await server.send(request);
    took.push(performance.now() - from);
    if (wanted > 0 && rows !== wanted)
      throw new Error(`${server.name}, ${name}: ${rows} rows instead of ${wanted}`);
  }
  const cost = cpuMs === undefined ? '' : ` ${((server.cpuMs - cpuMs) / took.length).toFixed(1)}`;
  return { value: 1 / median(took), text: `${median(took).toFixed(1)} ms${cost}` };
}

/** Prints a table row. With two servers, it ends with the speedup of the first. */
function print(name, cells) {
  const [first, second] = cells;
  const ratio =
    first?.value && second?.value ? (first.value / second.value).toFixed(2).padStart(7) : '';
  const texts = cells.map((cell) => (cell?.text ?? '–').padStart(WIDTH));
  showProgress('');
  console.log(`  ${name.padEnd(36)}${texts.join('')}${ratio}`);
}

/** Runs one of `suites` on the servers that support it, and prints its cells in their columns. */
async function runSuite(name, servers) {
  const { needs, runsOn, load: loadSuite } = suites[name];
  const able = [];
  for (const server of servers) if (await runsOn(server)) able.push(server);
  if (able.length === 0) {
    console.log(`${name}: skipped, because no server has ${needs}`);
    return;
  }
  const { description, run } = await loadSuite();
  console.log(`${name}: ${description}`);
  await run(able, {
    ...flags,
    showProgress,
    print: (title, cells) =>
      print(
        title,
        servers.map((server) => cells[able.indexOf(server)]),
      ),
  });
}

const servers = addresses.map(
  (word, i) => new Server(word, { db: `tdnode_bench_${i + 1}`, connections: WRITERS }),
);
if (servers.length > 0) {
  console.log(`Rows a second and CPU seconds a million rows; median time and CPU ms a question.\n`);
  console.log(' '.repeat(38) + servers.map(({ name }) => name.padStart(WIDTH)).join(''));
}
for (const name of chosen) {
  if (standalone.includes(name)) {
    const { run } = await import(`./${name}.mjs`);
    await run({ ...flags, showProgress });
    await stopServers();
    continue;
  }
  if (Object.hasOwn(suites, name)) {
    await runSuite(name, servers);
    continue;
  }
  const workload = scaled(workloads[name], flags.scale);
  console.log(`${name}: ${workload.description}`);
  for (const server of servers)
    for (const statement of server.dialect.setUp(workload))
      await server.send({ ...server.dialect.ask(statement), path: server.dialect.path });
  for (const [way, requestsOf] of Object.entries(loads)) {
    const cells = [];
    for (const server of servers) {
      showProgress(`${name}: ${way}, ${server.name}`);
      cells.push(await load(server, workload, requestsOf));
    }
    print(way, cells);
  }
  for (const query of Object.keys(queries)) {
    const cells = [];
    for (const server of servers) {
      showProgress(`${name}: ${query}, ${server.name}`);
      cells.push(await measureQuery(server, workload, query));
    }
    print(query, cells);
  }
}
for (const server of servers) await server.close();
