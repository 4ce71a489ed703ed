/** A cluster of three dnodes behind the nginx and HAProxy files that the package ships. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import http, { type IncomingMessage } from 'node:http';
import https, { type RequestOptions } from 'node:https';
import type { AddressInfo } from 'node:net';
import { json, text } from 'node:stream/consumers';
import { finished } from 'node:stream/promises';
import { connect } from '@tdnode/client';
import { until, sql, skipUnless, isResponding } from '@tdnode/testkit';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import { HttpStream } from '../../../http/test/http-stream.ts';
import { SocketClient } from '../../../websocket/test/websocket-client.ts';
import { PROXIES, isInstalled, startProxy, type ReverseProxy } from './proxy.ts';

const MAX_BODY_BYTES = 8 * 1024 * 1024;
const ROWS = 20_000;
/** Has 400 million rows, so it is still running when a test ends it. */
const LONG_JOIN = 'from d.t a join d.t b on a.k = b.k';
const EXPORT = `select a.ts, b.v ${LONG_JOIN}`;
const FORMATS = ['application/json', 'text/csv', 'application/vnd.apache.arrow.stream'];
/** The proxies choose a dnode by the client's address. These are enough to reach each. */
const CLIENTS = Array.from({ length: 30 }, (_, i) => `127.0.0.${i + 1}`);

const hasProxies = PROXIES.every(isInstalled);
const cluster = new TestCluster({
  sqlDialect: 3,
  restfulRowLimit: 10_000_000,
  defaultPasswordFrom: '127.0.0.0/8',
});
const proxies: Record<string, ReverseProxy> = {};
const restPorts = (): number[] => cluster.dnodes.map(({ rest }) => Number(new URL(rest).port));

beforeAll(async () => {
  if (!hasProxies) return;
  await cluster.join({ numOfMnodes: 1 });
  // The first dnode holds all data, so that losing another needs no election.
  await sql(cluster.first, 'create database d keep 36500 vgroups 1');
  await sql(cluster.first, 'create table d.t (ts timestamp, k int, v int)');
  const rows = Array.from({ length: ROWS }, (_, i) => `(${1_700_000_000_000 + i}, 1, ${i})`);
  await sql(cluster.first, `insert into d.t values ${rows.join(' ')}`);
  for (let i = 0; i < 2; i++) await cluster.join({ numOfMnodes: 1, role: 1 });
  for (const { rest } of cluster.dnodes) await until(() => isResponding(`${rest}/-/ready`));
  for (const name of PROXIES) proxies[name] = await startProxy(name, restPorts());
});
beforeEach((context) => skipUnless(context, hasProxies, 'needs nginx and haproxy'));
afterAll(async () => {
  for (const proxy of Object.values(proxies)) await proxy.stop();
  await cluster.dispose();
});

/** Sends a request as root, and resolves when its response begins. */
function send(url: string, body?: string, options: RequestOptions = {}): Promise<IncomingMessage> {
  const method = body === undefined ? 'GET' : 'POST';
  const { request, Agent } = url.startsWith('https') ? https : http;
  const agent = new Agent({ keepAlive: true });
  onTestFinished(() => agent.destroy());
  return new Promise((resolve, reject) => {
    request(url, { method, auth: 'root:taosdata', agent, ...options }, resolve)
      .on('error', reject)
      .end(body);
  });
}

async function runningJoins(): Promise<string[]> {
  const queries = await sql(cluster.first, 'show queries');
  return queries.filter((row) => row.join().includes(LONG_JOIN)).map(([id]) => String(id));
}

async function untilJoins(count: number): Promise<void> {
  await until(async () => expect(await runningJoins()).toHaveLength(count));
}

async function expectKilledExportToFail(url: string, headers: Record<string, string>) {
  const response = await send(`${url}/rest/sql`, EXPORT, { headers });
  expect(response.statusCode).toBe(200);
  expect(response.headers['content-type']).toContain(headers['accept']);
  const [id] = await runningJoins();
  await sql(cluster.first, `kill query ${id}`);
  await expect(finished(response.resume())).rejects.toThrow('aborted');
  await untilJoins(0);
}

describe.each(PROXIES)('%s', (name) => {
  test('statements run over HTTP and HTTPS, with any method', async () => {
    const { url, tlsUrl, ca } = proxies[name];
    for (const base of [url, tlsUrl])
      for (const method of ['POST', 'PUT']) {
        const response = await send(`${base}/rest/sql/d`, 'select count(*) from t', {
          method,
          ca: readFileSync(ca),
        });
        expect(await json(response)).toMatchObject({ data: [[ROWS]] });
      }
  });

  test('a long URL passes, and so does the long detail of an error', async () => {
    const zone = encodeURIComponent('界'.repeat(1500));
    const response = await send(`${proxies[name].url}/rest/sql?query_timeout=${zone}`, 'select 1');
    expect(response.statusCode).toBe(400);
    expect(response.headers['x-taos-detail'].length).toBeGreaterThan(2000);
  });

  test('its clients are not local, and their passwords are not logged', async () => {
    const { url, requestLog } = proxies[name];
    for (const path of ['/rest/login/root/taosdata', '/query?q=show+databases&u=root&p=taosdata'])
      expect((await fetch(url + path)).status).toBe(200);
    expect((await fetch(`${url}/metrics`)).status).toBe(401);
    await until(() => ['/login', '/query'].every((path) => requestLog().includes(path)));
    expect(requestLog()).not.toContain('taosdata');
  });

  test('a WebSocket runs a query', async () => {
    const client = await SocketClient.open(proxies[name].url);
    await client.request('conn', { user: 'root', password: 'taosdata' });
    const result = await client.request('query', { sql: 'select v from d.t' });
    expect(result).toMatchObject({ code: 0, fields_names: ['v'] });
    expect((await client.fetch(Number(result['id']))).length).toBeGreaterThan(1000);
    client.close();
  });

  test('the console gets its page, its script, and events as they happen', async () => {
    const { url } = proxies[name];
    const page = await text(await send(url, undefined, { headers: { accept: 'text/html' } }));
    const [script] = /console\/[\w.-]+\.js/u.exec(page)!;
    expect((await send(`${url}/${script}`)).headers['content-type']).toContain('javascript');
    let lines = '';
    (await send(`${url}/events`)).on('data', (part) => (lines += part));
    await until(() => lines.includes('\n'));
    await sql(cluster.first, `create database behind_${name}`);
    await until(() => expect(lines).toContain(`behind_${name}`));
  });

  test('a subscription gets a single row', async () => {
    await sql(cluster.first, `create table d.live_${name} (ts timestamp, v int)`);
    const stream = await HttpStream.open(proxies[name].url, {
      sql: `select v from d.live_${name}`,
    });
    await sql(cluster.first, `insert into d.live_${name} values (now, 7)`);
    expect(await stream.rows(1)).toEqual([[7]]);
    stream.close();
  });

  test('connect() writes, subscribes, reads and cancels', async () => {
    const { tlsUrl, ca } = proxies[name];
    const db = await connect(tlsUrl, { ca: readFileSync(ca), database: 'd' });
    onTestFinished(() => db.close());
    await db.execute(`create table node_${name} (ts timestamp, v int)`);
    const subscription = await db.subscribe(`select v from node_${name}`);
    const writer = await db.writer(`node_${name}`);
    await writer.write({ ts: new Date(), v: 7 });
    expect((await subscription[Symbol.asyncIterator]().next()).value.rows).toEqual([{ v: 7 }]);
    expect(await db.query('select v from t')).toHaveLength(ROWS);
    const rows = db.stream(EXPORT);
    await rows.next();
    await untilJoins(1);
    await rows.return!();
    await untilJoins(0);
  });

  test('a body of 8 MiB is stored or refused by its dnode, and a larger one gets 413', async () => {
    const url = `${proxies[name].url}/write?db=d`;
    const body = `\nlarge_${name} v=1`.padStart(MAX_BODY_BYTES, '#');
    const chunked = { headers: { 'transfer-encoding': 'chunked' } };
    expect((await send(url, body)).statusCode).toBe(204);
    expect((await send(url, body, chunked)).statusCode).toBe(204);
    expect((await send(url, body, { auth: 'root:wrong' })).statusCode).toBe(401);
    expect((await send(url, `#${body}`)).statusCode).toBe(413);
    expect(await sql(cluster.first, `select count(*) from d.large_${name}`)).toEqual([[2]]);
  });

  test.each(FORMATS)('a failed export of %s does not look complete', async (accept) => {
    for (const encoding of ['identity', 'gzip'])
      await expectKilledExportToFail(proxies[name].url, { accept, 'accept-encoding': encoding });
  });

  test('a query ends when its client disconnects', async () => {
    const leave = new AbortController();
    const endless = `select max(a.v % (b.v + c.v + 1)) ${LONG_JOIN} join d.t c on c.k = a.k`;
    const response = send(`${proxies[name].url}/rest/sql`, endless, { signal: leave.signal });
    await untilJoins(1);
    leave.abort();
    await expect(response).rejects.toThrow('aborted');
    await untilJoins(0);
  });

  test.each(['POST', 'PUT', 'GET', 'DELETE'])(
    'a %s whose dnode dies after reading it is not repeated',
    async (method) => {
      const received: string[] = [];
      const dying = [1, 2, 3].map(() =>
        http.createServer(async (request, response) => {
          if (request.url !== '/rest/sql') return void response.end();
          received.push(await text(request));
          response.destroy();
        }),
      );
      onTestFinished(() => dying.forEach((server) => server.close()));
      for (const server of dying) await once(server.listen(0, '127.0.0.1'), 'listening');
      const proxy = await startProxy(
        name,
        dying.map((server) => (server.address() as AddressInfo).port),
      );
      onTestFinished(() => proxy.stop());
      // A proxy is most ready to repeat a request that fails on a connection that it has used before.
      await text(await send(`${proxy.url}/ping`));

      const insert = 'insert into d.t values (now, 1, 1)';
      const headers = { 'content-length': insert.length };
      const response = await send(`${proxy.url}/rest/sql`, insert, { method, headers });
      expect(response.statusCode).toBe(502);
      expect(received).toEqual([insert]);
    },
  );
});

test('a failed export does not look complete if nginx buffers and speaks HTTP/1.0, as by default', async () => {
  const proxy = await startProxy('nginx', restPorts(), [
    ['proxy_http_version 1.1', 'proxy_http_version 1.0'],
    ['proxy_buffering off', 'proxy_max_temp_file_size 0'],
  ]);
  onTestFinished(() => proxy.stop());
  for (const accept of FORMATS) await expectKilledExportToFail(proxy.url, { accept });
});

test('behind nginx, which shares connections, no client follows the `use` of another', async () => {
  const ask = async (statement: string) =>
    json(await send(`${proxies['nginx'].url}/rest/sql`, statement));
  const unqualified = 'select count(*) from t';
  const noDatabase = await cluster.first.sql(unqualified);
  expect(noDatabase.status).toBe('error');
  expect(await ask('use d')).toMatchObject({ status: 'succ' });
  expect(await ask(unqualified)).toEqual(noDatabase);
  for (const dnode of cluster.dnodes) {
    expect(await dnode.sql(unqualified)).toEqual(noDatabase);
    await sql(dnode, 'use d');
    expect(await sql(dnode, unqualified)).toEqual([[ROWS]]);
  }
  expect(await ask(unqualified)).toEqual(noDatabase);
});

test('when a dnode dies, its exports fail, and the others take every write once', async () => {
  const exports: IncomingMessage[] = [];
  for (const name of PROXIES) {
    const proxy = await startProxy(name, Array(3).fill(restPorts()[2]));
    onTestFinished(() => proxy.stop());
    exports.push(await send(`${proxy.url}/rest/sql`, EXPORT, { headers: { accept: 'text/csv' } }));
  }
  await sql(cluster.first, 'create table d.writes (ts timestamp, v int)');
  await cluster.dnodes[2].stop('SIGKILL');
  for (const response of exports)
    await expect(finished(response.resume())).rejects.toThrow('aborted');

  let written = 0;
  for (const { url } of Object.values(proxies))
    for (const localAddress of CLIENTS) {
      const insert = `insert into d.writes values (now + ${written++}s, 1)`;
      const response = await send(`${url}/rest/sql`, insert, { localAddress });
      expect(await text(response)).toContain('"data":[[1]]');
    }
  expect(await sql(cluster.first, 'select count(*) from d.writes')).toEqual([[written]]);
});
