/**
 * Measures the cost of replication: the same rows over REST into one taosd with one replica, and
 * into three on the same cores with three replicas at quorum 1 and 2. Prints rates, ratios to the
 * single taosd, CPU per million rows and the memory of the largest dnode.
 *
 *   npm run bench -- replicated-ingest [--rows 1,100,1000] [--warm 8]
 *        [--seconds 2] [--rounds 3] [--connections 32] [--vgroups 6]
 *        [--only one,q1,q2] [--taosd <bin/taosd of another build>]
 *
 * Each request inserts rows into one child table. Connections are spread over the dnodes, and each
 * has one request in flight. Every round runs the three targets, in the reverse order of the
 * previous round, and the reported ratio is the median of the per-round ratios, so that machine
 * noise affects all three alike. All stored rows are counted at the end. The first `warm` seconds
 * are not measured, because nine threads are still JIT-compiling. Linux only, because CPU time is
 * read from /proc.
 */
import net from 'node:net';
import { PortOffset, ownProgram } from '@tdnode/launch';
import { readFlags } from './flags.mjs';
import { median, memoryOf } from './measures.mjs';
import { startServers } from './own-server.mjs';

const flags = readFlags({
  rows: '1,100,1000',
  warm: 8,
  seconds: 2,
  rounds: 3,
  connections: 32,
  vgroups: 6,
  port: 0,
  only: 'one,q1,q2',
  taosd: ownProgram(),
});
const { connections, vgroups, seconds } = flags;
const TABLES = 192;
const FIRST_MS = 1_600_000_000_000;
const AUTHORIZATION = `Basic ${Buffer.from('root:taosdata').toString('base64')}`;
const SETTINGS = {
  minTablesPerVnode: TABLES / vgroups,
  tableIncStepPerVnode: TABLES / vgroups,
  maxVgroupsPerDb: vgroups,
};

/** Starts a cluster of `count` dnodes, with one database of tables for each of `quorums`. */
async function startCluster(count, quorums) {
  const dnodes = await startServers(count, {
    port: flags.port,
    program: flags.taosd,
    settings: SETTINGS,
  });
  for (const quorum of quorums) {
    const db = `q${quorum}`;
    await dnodes[0].sql(`create database ${db} replica ${count} quorum ${quorum}`);
    await dnodes[0].sql(
      `create table ${db}.meters (ts timestamp, current float, voltage int, phase float) tags (g int)`,
    );
    for (let t = 0; t < TABLES; t++)
      await dnodes[0].sql(`create table ${db}.d${t} using ${db}.meters tags (${t})`);
  }
  return dnodes;
}

/** A prebuilt insert request whose timestamps are overwritten for each send. */
class InsertRequest {
  constructor(db, table, rows) {
    const row = (i) => `(${FIRST_MS},${10 + (i % 7) / 8},${210 + (i % 20)},0.${200 + (i % 97)})`;
    const head = `insert into ${db}.d${table} values `;
    const body = head + Array.from({ length: rows }, (_, i) => row(i)).join('');
    this.bytes = Buffer.from(
      `POST /rest/sql HTTP/1.1\r\nHost: localhost\r\nAuthorization: ${AUTHORIZATION}\r\nContent-Length: ${body.length}\r\n\r\n${body}`,
    );
    this.times = [];
    const time = String(FIRST_MS);
    for (let at = this.bytes.indexOf(time); at >= 0; at = this.bytes.indexOf(time, at + 13))
      this.times.push(at);
  }

  /** The request with rows that begin at millisecond `from`. */
  at(from) {
    for (let i = 0; i < this.times.length; i++)
      this.bytes.latin1Write(String(from + i), this.times[i]);
    return this.bytes;
  }
}

/**
 * Sends inserts over one keep-alive connection until `end`. Resolves with the number that
 * succeeded.
 */
function connection({ port, db, index, rows, end, from }) {
  const own = Array.from({ length: TABLES / connections }, (_, i) => index + i * connections);
  const requests = own.map((table) => new InsertRequest(db, table, rows));
  let done = 0;
  return new Promise((resolve, reject) => {
    const socket = net.connect({ host: '127.0.0.1', port: port + PortOffset.rest, noDelay: true });
    const send = () => {
      if (performance.now() >= end) {
        socket.destroy();
        resolve(done);
        return;
      }
      socket.write(requests[done % requests.length].at(FIRST_MS + from + done * rows));
    };
    let answer = '';
    socket.on('connect', send);
    socket.on('error', reject);
    socket.on('data', (piece) => {
      answer += piece.latin1Slice();
      if (!answer.endsWith('}')) return;
      if (!answer.includes('"succ"')) reject(new Error(answer.slice(answer.indexOf('{'))));
      answer = '';
      done++;
      send();
    });
  });
}

/** One measured configuration and its client load. */
class Target {
  constructor(name, dnodes, db) {
    this.name = name;
    this.dnodes = dnodes;
    this.db = db;
    this.stored = 0;
    /** The first unused timestamp, in ms from FIRST_MS. No timestamp is used twice. */
    this.unused = 0;
  }

  async run(rows, ms) {
    const { db, dnodes } = this;
    const before = this.cpu;
    const begin = performance.now();
    const end = begin + ms;
    const from = this.unused;
    const done = await Promise.all(
      Array.from({ length: connections }, (_, index) => {
        const { port } = dnodes[index % dnodes.length];
        return connection({ port, db, index, rows, end, from });
      }),
    );
    this.unused = from + Math.max(...done) * rows;
    const elapsed = (performance.now() - begin) / 1000;
    const requests = done.reduce((sum, one) => sum + one, 0);
    this.stored += requests * rows;
    return { rate: requests / elapsed, cpu: (1e6 * (this.cpu - before)) / (requests * rows) };
  }

  get cpu() {
    return this.dnodes.reduce((sum, dnode) => sum + dnode.cpuMs / 1000, 0);
  }

  /** Checks that each dnode stores exactly the acknowledged rows. */
  async check() {
    for (const dnode of this.dnodes) {
      const [[count]] = await dnode.rows(`select count(*) from ${this.db}.meters`);
      if (count !== this.stored)
        throw new Error(`${this.name}: ${this.stored} rows acknowledged, ${count} stored`);
    }
  }
}

async function measure(targets, rows) {
  const results = new Map(targets.map(({ name }) => [name, []]));
  for (const target of targets) await target.run(rows, 1000 * flags.warm);
  for (let round = 0; round < flags.rounds; round++) {
    const order = round % 2 === 0 ? targets : targets.toReversed();
    for (const target of order)
      results.get(target.name).push(await target.run(rows, seconds * 1000));
  }
  const cells = targets.map(({ name, dnodes }) => {
    const resident = Math.max(...dnodes.map(({ pid }) => memoryOf(pid).residentMib));
    const own = results.get(name);
    const rate = Math.round(median(own.map((one) => one.rate)));
    const cpu = median(own.map((one) => one.cpu));
    const base = results.get('one');
    const ratio = base === undefined ? NaN : median(own.map((one, i) => one.rate / base[i].rate));
    return `${name} ${String(rate).padStart(6)}/s ${ratio.toFixed(3)} ${cpu.toFixed(2).padStart(6)} s/M ${resident} MiB`;
  });
  process.stdout.write(`${String(rows).padStart(5)} rows  ${cells.join('  |  ')}\n`);
}

const names = flags.only.split(',');
const targets = [];
if (names.includes('one')) {
  const single = await startCluster(1, [1]);
  targets.push(new Target('one', single, 'q1'));
}
const quorums = [1, 2].filter((quorum) => names.includes(`q${quorum}`));
if (quorums.length > 0) {
  const three = await startCluster(3, quorums);
  for (const quorum of quorums) targets.push(new Target(`q${quorum}`, three, `q${quorum}`));
}
process.stdout.write(
  `requests a second, ratio to one taosd, CPU s per million rows, memory of a dnode; ${connections} connections, ${vgroups} vgroups\n`,
);
for (const rows of flags.rows.split(',').map(Number)) await measure(targets, rows);
for (const target of targets) await target.check();
