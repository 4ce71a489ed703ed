/**
 * The CPU time of short requests, summed over three dnodes. The baseline is three separate servers,
 * which share the cores and warm up as a cluster does. At a ratio of r, n hosts can do at most n / r
 * times the work of one.
 */
import { DB, cpuMs, startServer, startServers, stopServers } from './own-server.mjs';

const HOSTS = 3;
const CLIENTS_PER_HOST = 8;
const DEVICES = 6000;
const DEVICES_PER_SITE = 20;
const DEVICES_PER_INSERT = 500;
const MINUTES = 10;
const MINUTE_MS = 60_000;
const FIRST_MS = (Math.floor(Date.now() / MINUTE_MS) - 600) * MINUTE_MS;

const listOf = (length, make) => Array.from({ length }, (_, i) => make(i));
const siteOf = (device) => Math.floor(device / DEVICES_PER_SITE);
let nextMs = FIRST_MS + MINUTES * MINUTE_MS;

async function chart(server, source) {
  const { length } = await server.rows(`select avg(v) from ${source} interval(1m)`);
  if (length !== MINUTES) throw new Error(`${source} has ${length} windows`);
}

/** The insert comes last, since it adds windows. */
const REQUESTS = {
  'device by name': (server, device) => chart(server, `d${device}`),
  'device by tag': (server, device) => chart(server, `meters where serial = 's${device}'`),
  'site by tag': (server, device) => chart(server, `meters where site = ${siteOf(device)}`),
  'insert of a row': (server, device) =>
    server.rows(`insert into d${device} values (${nextMs++}, 1)`),
};

async function fill(server, vgroups) {
  await server.sql(`create database ${DB} replica 1 vgroups ${vgroups}`);
  await server.rows(
    'create table meters (ts timestamp, v float) tags (serial binary(8), site int)',
  );
  const rows = listOf(MINUTES, (i) => `(${FIRST_MS + i * MINUTE_MS}, ${i})`).join('');
  const clause = (d) => `d${d} using meters tags ('s${d}', ${siteOf(d)}) values ${rows}`;
  for (let first = 0; first < DEVICES; first += DEVICES_PER_INSERT)
    await server.rows(
      `insert into ${listOf(DEVICES_PER_INSERT, (i) => clause(first + i)).join(' ')}`,
    );
}

async function costOf(request, servers, seconds) {
  const end = performance.now() + seconds * 1000;
  const before = cpuMs(servers);
  let count = 0;
  const client = async (i) => {
    for (; performance.now() < end; count++)
      await request(servers[i % HOSTS], Math.floor(Math.random() * DEVICES));
  };
  await Promise.all(listOf(HOSTS * CLIENTS_PER_HOST, client));
  return (cpuMs(servers) - before) / count;
}

/** Measures each kind of request during the last third of its time, and stops the servers. */
async function costsOn(title, servers, seconds) {
  // Otherwise the first kind would pay for compiling the code that all kinds share.
  console.log(`${title}: warming up`);
  await costOf(REQUESTS['device by name'], servers, seconds);
  const costs = {};
  for (const [name, request] of Object.entries(REQUESTS)) {
    console.log(`${title}: ${name}`);
    await costOf(request, servers, (2 * seconds) / 3);
    costs[name] = await costOf(request, servers, seconds / 3);
  }
  await stopServers();
  return costs;
}

/** Prints each request's cost in two clusters, as a multiple of that on separate servers. */
export async function compareRequests({ port, taosd: program, seconds }) {
  // Busy cores must not cause elections.
  const options = { port, program, settings: { electionTimeout: 10_000, maxVgroupsPerDb: 64 } };
  const separate = [];
  for (let i = 0; i < HOSTS; i++) separate.push(await startServer(options));
  for (const server of separate) await fill(server, 2);
  const apart = await costsOn('separate servers', separate, seconds);
  const table = {};
  for (const [name, ms] of Object.entries(apart))
    table[name] = { 'separate, CPU ms': Number(ms.toFixed(2)) };
  for (const vgroups of [6, 48]) {
    const title = `${vgroups} vgroups`;
    const cluster = await startServers(HOSTS, options);
    await fill(cluster[0], vgroups);
    for (const [name, ms] of Object.entries(await costsOn(title, cluster, seconds)))
      table[name][`ratio, ${title}`] = Number((ms / apart[name]).toFixed(1));
  }
  console.table(table);
}
