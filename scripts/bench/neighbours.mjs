/**
 * Measures how a heavy statement affects other clients. While each statement below runs, a probe on
 * a separate database calls `server_status()`, inserts a row and reads the last row every 20 ms.
 * Prints the probe's latencies, the server's memory, and the longest time that one task blocked the
 * main thread or an engine, as measured by the server.
 *
 *   npm run bench -- neighbours [--tables 100] [--rows 20000]
 *        [--only <expression>] [--limit 60] [--buffer <queryBufferSize, MB>]
 *        [--taosd <bin/taosd of another build>]
 *
 * Latency counts from when a request was due, which avoids coordinated omission. A statement's
 * client disconnects after `limit` seconds. Results are read in a separate thread. Linux only,
 * because memory is read from /proc.
 */
import http from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
import { Worker, isMainThread, parentPort } from 'node:worker_threads';
import { PortOffset, ownProgram } from '@tdnode/launch';
import { readFlags } from './flags.mjs';
import { median, memoryOf, percentile } from './measures.mjs';
import { startServer } from './own-server.mjs';

const FIRST_MS = 1_600_000_000_000;
const AUTHORIZATION = `Basic ${Buffer.from('root:taosdata').toString('base64')}`;

/** Sends a statement, reads its whole response and resolves with the outcome. */
function ask(agent, port, sql, limitMs = 600_000) {
  return new Promise((resolve) => {
    const headers = { authorization: AUTHORIZATION, 'content-length': Buffer.byteLength(sql) };
    const request = http.request(
      { host: '127.0.0.1', port, path: '/rest/sql', method: 'POST', agent, headers },
      (answer) => {
        let bytes = 0;
        let head = '';
        answer.on('data', (chunk) => {
          bytes += chunk.length;
          if (head.length < 200) head += chunk.toString('latin1', 0, 200);
        });
        answer.on('end', () => {
          clearTimeout(timer);
          const detail = answer.headers['x-taos-detail'];
          resolve({ isGood: answer.statusCode === 200, bytes, text: detail ?? head });
        });
        answer.on('error', (error) => resolve({ isGood: false, bytes, text: error.message }));
      },
    );
    const timer = setTimeout(() => request.destroy(new Error('given up')), limitMs);
    request.on('error', (error) => {
      clearTimeout(timer);
      resolve({ isGood: false, bytes: 0, text: error.message });
    });
    request.end(sql);
  });
}

/** The thread that sends the heavy statements. */
function runClient() {
  const agent = new http.Agent({ keepAlive: false });
  parentPort.on('message', async ({ port, sqls, limitMs }) => {
    const answers = await Promise.all(sqls.map((sql) => ask(agent, port, sql, limitMs)));
    parentPort.postMessage(answers);
  });
}

const list = (count, item) => Array.from({ length: count }, (_, i) => item(i));

/** The heavy cases: a name, and the statements to send concurrently. */
const cases = [
  ['a group a row', ['select count(*) from g.m group by tbname,a']],
  ['a group a row, 8 at once', list(8, () => 'select count(*) from g.m group by tbname,a')],
  ['a window a row', ['select count(*) from g.m interval(1s) group by tbname']],
  ['a window a row, limit 1', ['select count(*) from g.m interval(1s) group by tbname limit 1']],
  ['200,000 windows', ['select count(*),avg(a),max(b) from g.m interval(10s) group by tbname']],
  ['all rows by time', ['select * from g.m order by ts desc']],
  ['4,000 items', [`select ${list(4000, () => 'a').join()} from g.t0`]],
  ['1,000 items', [`select ${list(1000, () => 'a').join()} from g.t0`]],
  [
    '50,000 terms',
    [`select count(*) from g.m where ${list(50_000, (i) => `a=${i}`).join(' or ')}`],
  ],
  ['1,000 terms', [`select count(*) from g.m where ${list(1000, (i) => `a=${i}`).join(' or ')}`]],
  ['500 selects', [list(500, () => 'select last(a) from g.m').join(' union all ')]],
  ['all rows by value', ['select * from g.m order by b']],
  ['all rows', ['select * from g.m']],
  ['distinct values', ['select distinct b from g.m']],
  ['a join of tables', ['select x.a, y.b from g.t1 x, g.t2 y where x.ts = y.ts']],
  [
    'windows of windows',
    ['select max(s) from (select sum(a) s from g.m interval(1s) group by tbname)'],
  ],
  [
    'filled windows',
    [
      `select count(*) from g.m where ts >= ${FIRST_MS} and ts < ${FIRST_MS + 20_000_000} interval(1s) fill(prev) group by tbname`,
    ],
  ],
  ['percentiles', ['select apercentile(a, 50), avg(b) from g.m group by b']],
  ['top of each group', ['select top(a, 10) from g.m group by tbname']],
  ['a long pattern', [`select count(*) from g.m where tbname like '${'%a'.repeat(40)}'`]],
  [
    'create 50,000 tables',
    list(
      50,
      (n) =>
        `create table ${list(1000, (i) => `if not exists g.c${n}_${i} using g.m tags (${i})`).join(' ')}`,
    ),
  ],
  ['show 50,000 tables', ['show g.tables']],
  ['tags of 50,000 tables', ['select tbname, k from g.m']],
  ['drop 50,000 tables', ['drop table g.m']],
];

/** Sends probe requests until stopped. */
class Probe {
  #agent = new http.Agent({ keepAlive: true });
  #latencies = new Map();
  #waiting = 0;
  #failed = 0;
  #timer;

  constructor(port) {
    let due = performance.now();
    let n = 0;
    this.#timer = setInterval(() => {
      for (; due <= performance.now(); due += 20) {
        void this.#send(port, 'status', 'select server_status()', due);
        void this.#send(port, 'insert', `insert into v.t values (now+${n++ % 1000}u, ${n})`, due);
        void this.#send(port, 'last_row', 'select last_row(*) from v.t', due);
      }
    }, 5);
  }

  async #send(port, kind, sql, due) {
    // Otherwise a stalled server would exhaust this process's connections.
    if (this.#waiting > 1500) return;
    this.#waiting++;
    const { isGood } = await ask(this.#agent, port, sql);
    this.#waiting--;
    if (!isGood) this.#failed++;
    if (!this.#latencies.has(kind)) this.#latencies.set(kind, []);
    this.#latencies.get(kind).push(performance.now() - due);
  }

  async stop() {
    clearInterval(this.#timer);
    while (this.#waiting > 0) await pause(10);
    this.#agent.destroy();
    const all = [...this.#latencies.values()].flat();
    const most = [...this.#latencies].map(
      ([kind, values]) => `${kind} ${Math.max(...values).toFixed(0)}`,
    );
    return {
      p50: median(all),
      p99: percentile(all, 0.99),
      max: percentile(all, 1),
      most: most.join(', '),
      failed: this.#failed,
    };
  }
}

async function main() {
  const flags = readFlags({
    tables: 100,
    rows: 20_000,
    port: 0,
    only: '',
    limit: 60,
    buffer: -1,
    taosd: ownProgram(),
  });
  const settings = { queryBufferSize: flags.buffer, restfulRowLimit: 10_000_000 };
  const server = await startServer({ port: flags.port, program: flags.taosd, settings });
  const client = new Worker(import.meta.filename);
  const port = server.port + PortOffset.rest;
  await fill(server, flags.tables, flags.rows);
  console.log(
    '| statement | s | probe p50 | p99 | max ms | max of each | held main, engine | MiB before, peak, after | answer |\n|---|---|---|---|---|---|---|---|---|',
  );
  for (const [name, sqls] of cases) {
    if (new RegExp(flags.only, 'u').test(name))
      await measure(name, sqls, { port, client, pid: server.pid, limitMs: flags.limit * 1000 });
    if (server.dnode.pid === undefined) throw new Error('the server has ended');
  }
  await client.terminate();
}

async function fill(server, tables, rows) {
  await server.sql('create database g keep 36500');
  await server.sql('create table g.m (ts timestamp, a int, b int) tags (k int)');
  await server.sql("create database v precision 'us'");
  await server.sql('create table v.t (ts timestamp, a int)');
  const PART = 20_000;
  for (let from = 0; from < rows; from += PART)
    for (let t = 0; t < tables; t++) {
      const part = list(Math.min(PART, rows - from), (i) => from + i);
      const values = part.map(
        (i) => `(${FIRST_MS + i * 1000},${i},${(i * 7 + t * 1009) % 100_003})`,
      );
      await server.sql(`insert into g.t${t} using g.m tags(${t}) values ${values.join('')}`);
    }
}

/** Reads the cumulative histogram of blocking tasks, by thread and upper bound in seconds. */
async function heldPieces(port) {
  const page = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  const line = /^tdnode_thread_stall_seconds_bucket\{thread="(\w+)",le="([^"]+)"\} (\d+)$/gmu;
  return [...page.matchAll(line)].map(([, thread, bound, count]) => ({
    thread,
    bound,
    count: +count,
  }));
}

/** Returns the bucket bound, in ms, of the longest task between two readings. */
function longest(before, after) {
  return ['main', 'engine']
    .map((thread) => {
      const added = after
        .map((one, i) => ({ ...one, count: one.count - before[i].count }))
        .filter((one) => one.thread === thread);
      const all = added.at(-1).count;
      const bound = all === 0 ? 0.025 : added.find(({ count }) => count === all).bound;
      return bound === '+Inf' ? '> 5000' : `≤ ${bound * 1000}`;
    })
    .join(', ');
}

async function measure(name, sqls, { port, client, pid, limitMs }) {
  const heldBefore = await heldPieces(port);
  const before = memoryOf(pid).residentMib;
  let peak = before;
  const memory = setInterval(() => (peak = Math.max(peak, memoryOf(pid).residentMib)), 20);
  const probe = new Probe(port);
  await pause(300);
  const begun = performance.now();
  const answered = new Promise((resolve) => client.once('message', resolve));
  client.postMessage({ port, sqls, limitMs });
  const answers = await answered;
  const seconds = (performance.now() - begun) / 1000;
  await pause(100);
  const { p50, p99, max, most, failed } = await probe.stop();
  clearInterval(memory);
  await pause(3000);
  const bytes = answers.reduce((sum, answer) => sum + answer.bytes, 0);
  const good = answers.filter(({ isGood }) => isGood).length;
  const refusal = answers.find(({ isGood }) => !isGood)?.text.slice(0, 150) ?? '';
  const answer = `${good} of ${answers.length}, ${(bytes / 2 ** 20).toFixed(1)} MiB ${refusal}`;
  const mib = [before, peak, memoryOf(pid).residentMib].map((one) => one.toFixed(0)).join(', ');
  const figures = [
    seconds.toFixed(1),
    p50.toFixed(1),
    p99.toFixed(0),
    max.toFixed(0),
    most,
    longest(heldBefore, await heldPieces(port)),
    mib,
    answer,
  ];
  console.log(
    `| ${name} | ${figures.join(' | ')}${failed > 0 ? ` (${failed} probes failed)` : ''} |`,
  );
}

if (isMainThread) await main();
else runClient();
