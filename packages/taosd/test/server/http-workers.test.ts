/**
 * One dnode with three HTTP threads. Clients spread evenly and cannot tell which thread serves
 * them. A worker that exits loses only its own connections.
 */
import { Agent, request, type IncomingMessage } from 'node:http';
import { SqlClient } from '@tdnode/client';
import { until, type SqlResponse } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startTaosd, type Taosd } from '../harness.ts';

const THREADS = 3;
const preloads = ['end-http-workers.mjs', 'slow-workers.mjs'].map(
  (file) => `--import=${new URL(file, import.meta.url).href}`,
);
const { NODE_OPTIONS = '' } = process.env;

/** A client with one persistent connection. */
class Client {
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 });
  readonly #taosd: Taosd;

  constructor(taosd: Taosd) {
    this.#taosd = taosd;
  }

  async sql(text: string): Promise<SqlResponse> {
    return JSON.parse(await this.request('/rest/sql', text)) as SqlResponse;
  }

  async request(path: string, body?: string): Promise<string> {
    const answer = await this.#send(path, body);
    let text = '';
    for await (const piece of answer.setEncoding('utf8')) text += piece as string;
    return text;
  }

  async status(path: string, body: string, auth?: string): Promise<number | undefined> {
    const answer = await this.#send(path, body, auth);
    await answer.toArray();
    return answer.statusCode;
  }

  /** Sends a statement and reads only the response headers. */
  async begin(text: string): Promise<void> {
    const answer = await this.#send('/rest/sql', text);
    answer.on('error', () => undefined); // the response will be aborted
  }

  #send(path: string, body: string | undefined, auth = 'root:taosdata'): Promise<IncomingMessage> {
    const { port } = new URL(this.#taosd.rest);
    const method = body === undefined ? 'GET' : 'POST';
    const how = { port, path, method, agent: this.#agent, auth };
    return new Promise((resolve, reject) => {
      request(how, resolve).on('error', reject).end(body);
    });
  }

  close(): void {
    this.#agent.destroy();
  }
}

let taosd: Taosd;
let clients: Client[];

beforeAll(async () => {
  process.env['NODE_OPTIONS'] = `${NODE_OPTIONS} ${preloads.join(' ')}`;
  taosd = await startTaosd({ httpWorkers: THREADS, restfulRowLimit: 10_000_000 });
  process.env['NODE_OPTIONS'] = NODE_OPTIONS;
  clients = await spread();
});

afterAll(async () => {
  for (const client of clients) client.close();
  await taosd.dispose();
});

/** Returns the number of REST connections per thread, as reported by `/metrics`. */
async function connections(): Promise<number[]> {
  const page = await fetch(`${taosd.rest}/metrics`).then((answer) => answer.text());
  return Array.from(
    page.matchAll(/^tdnode_http_worker_connections\{worker="\d"\} (\d+)$/gm),
    (found) => Number(found[1]),
  );
}

/** Connects two clients per thread, once all threads serve. */
async function spread(): Promise<Client[]> {
  let made: Client[] = [];
  await until(async () => {
    for (const client of made) client.close();
    made = Array.from({ length: 2 * THREADS }, () => new Client(taosd));
    for (const client of made) await client.sql('select server_status()');
    const counts = await connections();
    return Math.min(...counts) >= 2;
  });
  return made;
}

test('clients spread evenly over the HTTP threads', async () => {
  const counts = await connections();
  expect(counts).toHaveLength(THREADS);
  // The metrics request uses one or two connections of its own.
  expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
});

test("one client's changes to databases, tables and users are visible to the others", async () => {
  await clients[0]!.sql('create database workers');
  await clients[1]!.sql('use workers');
  await clients[2]!.sql('create table m (ts timestamp, v int) tags (place int)');
  const inserted = await Promise.all(
    clients.map((client, i) =>
      client.sql(`insert into t${i} using m tags (${i}) values (${1_600_000_000_000 + i}, ${i})`),
    ),
  );
  expect(inserted.map(({ status }) => status)).toEqual(clients.map(() => 'succ'));
  const counts = await Promise.all(clients.map((client) => client.sql('select sum(v) from m')));
  expect(counts.map(({ data }) => data)).toEqual(clients.map(() => [[15]]));
  await clients[3]!.sql('alter table m add column w int');
  const columns = await Promise.all(clients.map((client) => client.sql('select * from m')));
  expect(columns.map(({ head }) => head)).toEqual(clients.map(() => ['ts', 'v', 'w', 'place']));
});

test('every thread accepts line protocol, and the counters are summed', async () => {
  const sent = clients.map((client, i) =>
    client.request('/write?db=points&precision=ms', `m,client=${i} v=${i} 1600000000000`),
  );
  expect(await Promise.all(sent)).toEqual(clients.map(() => ''));
  const { data } = await clients[0]!.sql('select count(*) from points.m');
  expect(data).toEqual([[clients.length]]);
  await until(async () => {
    const page = await clients[1]!.request('/metrics');
    return page.includes(`tdnode_points_total ${clients.length}\n`);
  });
});

test('a query is listed and killed from every thread', async () => {
  const begin = 1_600_000_000_000;
  const long = `select sum(v) from workers.m where ts >= ${begin} and ts < ${begin + 10_000_000} interval(10a) fill(value, 0)`;
  const reader = new Client(taosd);
  await reader.begin(long); // the response is never read, so the query runs until it is killed
  const idBy = async (client: Client): Promise<unknown> => {
    const { data } = await client.sql('show queries');
    return data?.find((row) => row[6] === long)?.[0];
  };
  const ids = await Promise.all(clients.map(idBy));
  expect(ids).toEqual(clients.map(() => expect.stringMatching(/^\d+:\d+$/)));
  expect((await clients[3]!.sql(`kill query ${String(ids[0])}`)).status).toBe('succ');
  await until(async () => (await idBy(clients[4]!)) === undefined);
  reader.close();
});

test('workers that exit drop their connections and are restarted', async () => {
  process.kill(taosd.pid, 'SIGWINCH');
  await until(async () => Math.min(...(await connections()).slice(1)) === 0);
  for (const client of clients) client.close();
  clients = await spread();
  // An earlier `use` also applies in the new workers.
  const counts = await Promise.all(clients.map((client) => client.sql('select sum(v) from m')));
  expect(counts.map(({ data }) => data)).toEqual(clients.map(() => [[15]]));
});

test('a catalog change holds on every worker when its statement returns, however late workers get it', async () => {
  // The shell's port is served by the main thread, whose responses are not delayed.
  const shell = new SqlClient({
    endPoint: `localhost:${taosd.port}`,
    user: 'root',
    password: 'taosdata',
  });
  const writes = async (auth: string) => [
    ...new Set(
      await Promise.all(
        clients.map((client) => client.status('/write?db=points', 'm,client=0 v=1', auth)),
      ),
    ),
  ];
  await shell.execute("create user guest pass 'first'");
  await shell.execute('grant write on points.* to guest');
  const { data } = await clients[0]!.sql('create token ci from user guest');
  const token = `guest:${String(data![0]![0])}`;
  process.kill(taosd.pid, 'SIGURG');
  for (const [auth, statement, before, after] of [
    [token, 'drop token ci', 204, 401],
    ['guest:first', "alter user guest pass 'second'", 204, 401],
    ['guest:second', 'revoke write on points.* from guest', 204, 403],
    ['guest:second', 'grant write on points.* to guest', 403, 204],
    ['guest:second', 'drop user guest', 204, 401],
  ] as const) {
    expect(await writes(auth), `before ${statement}`).toEqual([before]);
    await shell.execute(statement);
    expect(await writes(auth), `after ${statement}`).toEqual([after]);
  }
  const inserts = async (values: string) => {
    const results = clients.map((client) =>
      client.sql(`insert into workers.t0 values (now, ${values})`),
    );
    return [...new Set((await Promise.all(results)).map(({ status }) => status))];
  };
  expect(await inserts('1, 2')).toEqual(['succ']);
  await shell.execute('alter table workers.m add column x int');
  expect(await inserts('1, 2, 3')).toEqual(['succ']);
  await shell.close();
});

test('a stop shuts down all workers cleanly', async () => {
  expect(await taosd.stop()).toBe(0);
});
