/**
 * A writer and a reader for a lab host: `failover-client.mjs SUPERTABLE HOST,HOST,… [FROM]`.
 *
 * The writer inserts rows FROM, FROM + 1, … one at a time, each after the previous one is
 * acknowledged. The reader counts rows. Both start with the first host, move to the next when it is
 * unreachable, and retry failed statements. A read is stale if it misses a row that the same host
 * acknowledged; rows acknowledged by other hosts may lag. On SIGTERM, the pending row is finished
 * and the results are printed as JSON.
 */
import { setTimeout as pause } from 'node:timers/promises';

const [supertable, hostList, first = '0'] = process.argv.slice(2);
const hosts = hostList.split(',');
const from = Number(first);
const TABLES = 8;
const BEGIN = Date.UTC(2024, 0, 1);
const TIMEOUT_MS = 20_000;
const RETRY_MS = 5;
const READ_EVERY_MS = 20;
const headers = { authorization: `Basic ${Buffer.from('root:taosdata').toString('base64')}` };

/** Index of the host in use. */
let host = 0;
/** Per host: the number of rows acknowledged as of that host's latest acknowledgement. */
const acknowledged = hosts.map(() => from);

/** A retrying client, with its statistics. */
class Client {
  #lastAnswer = performance.now();
  longestPauseMs = 0;
  statements = 0;
  turned = 0;
  failures = {};

  /** Retries a statement until it succeeds. `textOf` builds it for each attempt. */
  async succeed(textOf) {
    for (;;) {
      const answer = await this.#send(textOf());
      if (answer?.status === 'succ') {
        const now = performance.now();
        this.longestPauseMs = Math.max(this.longestPauseMs, now - this.#lastAnswer);
        this.#lastAnswer = now;
        this.statements++;
        return answer;
      }
      await pause(RETRY_MS);
    }
  }

  async #send(body) {
    const asked = host;
    try {
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const url = `http://${hosts[asked]}:6041/rest/sql`;
      const answer = await (await fetch(url, { method: 'POST', body, headers, signal })).json();
      if (answer.status === 'error') this.#note(`${answer.code} ${answer.desc}`);
      return { ...answer, asked };
    } catch (error) {
      if (error.name === 'TimeoutError') this.#note(`no answer from ${hosts[asked]}`);
      if (host === asked) host = (asked + 1) % hosts.length;
      this.turned++;
      return undefined;
    }
  }

  #note(failure) {
    this.failures[failure] = (this.failures[failure] ?? 0) + 1;
  }

  result() {
    const { statements, turned, failures, longestPauseMs } = this;
    return { statements, turned, failures, longestPauseMs: Math.round(longestPauseMs) };
  }
}

let isStopping = false;
process.on('SIGTERM', () => (isStopping = true));
const writer = new Client();
const reader = new Client();
let row = from;
let staleReads = 0;

async function write() {
  while (!isStopping) {
    const t = row % TABLES;
    const values = `values (${BEGIN + row}, ${row})`;
    const { asked } = await writer.succeed(
      () => `insert into ${supertable}_${t} using ${supertable} tags (${t}) ${values}`,
    );
    acknowledged[asked] = ++row;
  }
}

async function read() {
  while (!isStopping) {
    let least = 0;
    const { data } = await reader.succeed(() => {
      least = acknowledged[host];
      return `select count(*) from ${supertable}`;
    });
    if (Number(data[0]?.[0] ?? 0) < least) staleReads++;
    await pause(READ_EVERY_MS);
  }
}

await Promise.all([write(), read()]);
const result = { end: row, writer: writer.result(), reader: reader.result(), staleReads };
process.stdout.write(JSON.stringify(result));
process.exit();
