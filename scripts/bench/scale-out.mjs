/**
 * Writes and reads 600 tables at a steady rate, with all defaults, while one host grows to three and
 * then six. At each size it waits for the cluster to come to rest, and prints how even it is and the
 * CPU time of the busiest dnode. Clients use all dnodes in turn, as behind a load balancer.
 *
 * It fails if a request fails, a row is missing, or a dnode has over 1.3 times its share. The shares
 * are computed from the vnodes' own sizes and row counts, not from the planner's estimates, so a
 * size takes `splitGrace` to come to rest; `--grace` shortens that. Linux only.
 *
 * Before that, it compares short requests with those on separate servers. `--only requests` or
 * `--only growth` runs one part.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { ownProgram } from '@tdnode/launch';
import { readFlags } from './flags.mjs';
import { DB, growServers, startServers, stopServers } from './own-server.mjs';
import { compareRequests } from './scale-requests.mjs';

const flags = readFlags({
  only: '',
  hosts: '1,3,6',
  tables: 600,
  rate: 30_000,
  seconds: 30,
  grace: 600,
  options: '',
  port: 0,
  taosd: ownProgram(),
});

const ROWS_PER_TABLE = 10;
const READ_EVERY_MS = 500;
const MOST_SKEW = 1.3;
/** Longer than the planner takes to call writes sustained. */
const CALM_MS = 80_000;
const REST_LIMIT_MS = 3 * flags.grace * 1000 + 600_000;
const FIRST_MS = Date.now() - 86_400_000;

const tables = Array.from({ length: flags.tables }, (_, i) => i);
const sumOf = (numbers) => numbers.reduce((sum, one) => sum + one, 0);
const skewOf = (numbers) => (Math.max(...numbers) * numbers.length) / sumOf(numbers);

/** One writer and one reader. */
class Clients {
  failures = [];
  requests = 0;
  slowestMs = 0;
  /** The acknowledged inserts, each with rows for all tables. */
  #inserts = 0;
  #isStopped = false;
  #loops;

  constructor(servers) {
    const insertEveryMs = (1000 * tables.length * ROWS_PER_TABLE) / flags.rate;
    this.#loops = [
      this.#repeat(servers, insertEveryMs, (server) => this.#insert(server)),
      this.#repeat(servers, READ_EVERY_MS, (server) => this.#read(server)),
    ];
  }

  get rows() {
    return this.#inserts * tables.length * ROWS_PER_TABLE;
  }

  async stop() {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }

  async #repeat(servers, everyMs, request) {
    for (let turn = 0; !this.#isStopped; turn++) {
      const began = performance.now();
      await request(servers[turn % servers.length]).catch((error) =>
        this.failures.push(error.message.slice(0, 300)),
      );
      const tookMs = performance.now() - began;
      this.requests++;
      this.slowestMs = Math.max(this.slowestMs, tookMs);
      await sleep(Math.max(0, everyMs - tookMs));
    }
  }

  async #insert(server) {
    const from = FIRST_MS + this.#inserts * ROWS_PER_TABLE;
    const row = (_, i) => `(${from + i},${(Math.random() * 20).toFixed(2)},${210 + (i % 7)})`;
    const values = () => Array.from({ length: ROWS_PER_TABLE }, row).join('');
    await server.rows(`insert into ${tables.map((t) => `d${t} values ${values()}`).join(' ')}`);
    this.#inserts++;
  }

  /** Every table must have the newest acknowledged row, once. */
  async #read(server) {
    if (this.#inserts === 0) return;
    const newest = FIRST_MS + this.#inserts * ROWS_PER_TABLE - 1;
    const [[count]] = await server.rows(`select count(*) from meters where ts = ${newest}`);
    if (count !== tables.length) throw new Error(`${count} tables have the newest row`);
  }
}

async function vnodesOn(server) {
  return (await server.query('show cluster vnodes')).filter(({ db }) => db === DB);
}

/** Waits until nothing moves, and no vnode has the rows of tables that a split has moved. */
async function untilRest(server, clients) {
  const began = performance.now();
  let changedAt = began;
  let last = '';
  while (performance.now() - began < REST_LIMIT_MS) {
    const vnodes = await vnodesOn(server);
    const now = vnodes
      .map((one) => `${one.tables} on ${one.dnode}${one.move && ' (moving)'}`)
      .join(', ');
    if (now !== last) {
      changedAt = performance.now();
      last = now;
      console.log(`  ${Math.round((changedAt - began) / 1000)} s: tables ${now}`);
    }
    // One insert may be stored but not acknowledged yet.
    const mostPerTable = clients.rows / tables.length + ROWS_PER_TABLE;
    const isClean = vnodes.every((one) => Number(one.rows) <= one.tables * mostPerTable);
    if (isClean && performance.now() - changedAt > CALM_MS) return;
    await sleep(1000);
  }
  throw new Error(`the cluster did not come to rest: ${last}`);
}

async function measure(servers, clients) {
  const [first] = servers;
  const perDnode = async (column) => {
    const vnodes = await vnodesOn(first);
    return servers.map((_, i) =>
      sumOf(vnodes.filter(({ dnode }) => dnode === i + 1).map((one) => Number(one[column]))),
    );
  };
  const before = {
    stored: await perDnode('rows'),
    cpu: servers.map(({ cpuMs }) => cpuMs),
    rows: clients.rows,
  };
  await sleep(flags.seconds * 1000);
  const millions = (clients.rows - before.rows) / 1e6;
  const cpu = servers.map(({ cpuMs }, i) => (cpuMs - before.cpu[i]) / 1000 / millions);
  const written = (await perDnode('rows')).map((rows, i) => rows - before.stored[i]);
  await first.rows(`flush database ${DB}`);
  // The sizes arrive with the next status reports.
  await sleep(3000);
  return {
    hosts: servers.length,
    vnodes: (await vnodesOn(first)).length,
    'rows/s': Math.round((millions * 1e6) / flags.seconds),
    'bytes skew': Number(skewOf(await perDnode('bytes')).toFixed(2)),
    'writes skew': Number(skewOf(written).toFixed(2)),
    'busiest CPU s/M rows': Number(Math.max(...cpu).toFixed(2)),
    'all CPU s/M rows': Number(sumOf(cpu).toFixed(2)),
  };
}

async function grow() {
  const sizes = flags.hosts.split(',').map(Number);
  const settings = { monitor: 1, splitGrace: flags.grace };
  const servers = await startServers(sizes[0], {
    port: flags.port,
    program: flags.taosd,
    settings,
  });
  const [first] = servers;
  await first.sql(`create database ${DB} ${flags.options}`);
  await first.rows('create table meters (ts timestamp, current float, voltage int) tags (g int)');
  await first.rows(`create table ${tables.map((t) => `d${t} using meters tags (${t})`).join(' ')}`);

  const clients = new Clients(servers);
  const results = [];
  for (const hosts of sizes) {
    console.log(`hosts: ${hosts}`);
    if (hosts > servers.length) servers.push(...(await growServers(hosts)));
    await untilRest(first, clients);
    results.push(await measure(servers, clients));
  }
  await clients.stop();
  const [[stored]] = await first.rows('select count(*) from meters');
  await stopServers();

  console.table(results);
  console.log(
    `${stored} of ${clients.rows} rows; ${clients.failures.length} of ${clients.requests} requests failed, the slowest took ${Math.round(clients.slowestMs)} ms`,
  );
  for (const failure of new Set(clients.failures)) console.log(`  ${failure}`);
  const isEven = results.every(
    (one) => Math.max(one['bytes skew'], one['writes skew']) <= MOST_SKEW,
  );
  if (!isEven) console.log(`a dnode has over ${MOST_SKEW} times its share`);
  process.exitCode = isEven && stored === clients.rows && clients.failures.length === 0 ? 0 : 1;
}

if (!['', 'requests', 'growth'].includes(flags.only))
  throw new Error(`--only: ${flags.only} is neither requests nor growth`);
if (flags.only !== 'growth') await compareRequests(flags);
if (flags.only !== 'requests') await grow();
