/** Clients that pipeline, stall, disconnect or exceed limits, and graceful shutdown. */
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { silentLogger } from '@tdnode/common';
import type { SqlService } from '@tdnode/coordinator';
import { until } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { RestServer } from './rest-server.ts';
import {
  sendRequest,
  basic,
  connect,
  consumed,
  listen,
  options,
  post,
  seen,
  service,
  readUntil,
  warnings,
} from './testing/rest-harness.ts';
import type { WebSocketRoute } from './web-sockets/web-route.ts';

let close: () => Promise<void>;
beforeAll(async () => {
  close = await listen();
});
afterAll(() => close());

test('a cross-site form cannot use a password that the browser attaches', async () => {
  const form = { Authorization: basic, Accept: 'text/html,*/*' };
  const from = async (origin: string): Promise<number> =>
    (await sendRequest('insert', { headers: { ...form, Host: 'h:6041', Origin: origin } })).status;
  expect([await from('http://elsewhere'), await from('http://h:6041')]).toEqual([400, 200]);
  const script = { Authorization: basic, Accept: '*/*', Origin: 'http://elsewhere' };
  expect((await sendRequest('insert', { headers: script })).status).toBe(200);
});

test('pipelined requests on one connection run in order', async () => {
  const socket = await connect();
  const names = ['slow 1', 'insert 2', 'slow 3', 'insert 4'];
  socket.write(names.map(post).join(''));
  await readUntil(socket, (text) => text.split('affected_rows"],').length > names.length);
  expect(seen.slice(-4).map(({ sql }) => sql)).toEqual(names);
  socket.destroy();
});

test('a request that Node cannot parse is rejected with a reason and logged', async () => {
  const socket = await connect();
  socket.write(post('insert').replace('Authorization:', 'Authorization :'));
  const [head, body] = (await readUntil(socket, () => false)).split('\r\n\r\n');
  expect(head).toMatch(/^HTTP\/1\.1 400/u);
  expect(JSON.parse(body!)).toMatchObject({ status: 'error', code: 0x112e });
  expect(warnings.at(-1)).toContain('a space before its colon');
});

test('a missing Host header and an absolute URL are accepted', async () => {
  for (const request of [
    post('insert').replace('Host: h\r\n', ''),
    post('insert').replace('/rest/sql', 'http://localhost:6041/rest/sql'),
  ]) {
    const socket = await connect();
    socket.write(request);
    expect(await readUntil(socket, (text) => text.includes('affected_rows"],'))).toContain(' 200 ');
    socket.destroy();
  }
});

test('an HTTP/2 upgrade offer, as Java sends, is ignored', async () => {
  const offer =
    'Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAEAAEAA\r\n';
  for (const piece of [0, 40]) {
    const socket = await connect();
    const text = post('rows 1').replace('Host: h\r\n', `Host: h\r\n${offer}`);
    socket.write(text.slice(0, text.length - piece));
    if (piece > 0) setTimeout(() => socket.write(text.slice(-piece)), 50);
    const answer = await readUntil(socket, (part) => part.includes('"rows":1}'));
    expect(answer).toContain('HTTP/1.1 200 OK');
    socket.write(post('rows 2')); // The connection stays usable.
    expect(await readUntil(socket, (part) => part.includes('"rows":2}'))).toContain('[0],[1]');
    socket.destroy();
  }
});

test('a connection is not handed to a worker in the middle of an upgrade offer', async () => {
  let offers = 0;
  const server = new RestServer({ ...options, handOff: () => ++offers < 0 });
  const headers = { Authorization: basic, Connection: 'Upgrade', Upgrade: 'h2c' };
  const { status } = await sendRequest('rows 1', { port: await server.listen(), headers });
  await server.close();
  expect([status, offers]).toEqual([200, 1]);
});

test('incomplete headers get 408 and the connection is closed', async () => {
  const socket = await connect();
  socket.write('POST /rest/sql HTTP/1.1\r\nHost:');
  expect(await readUntil(socket, () => false)).toMatch(/^HTTP\/1\.1 408/u);
});

test('an incomplete body gets 408 and the connection is closed', async () => {
  const socket = await connect();
  socket.write(post('insert').slice(0, -3));
  expect(await readUntil(socket, () => false)).toMatch(/^HTTP\/1\.1 408/u);
});

/** A server whose statements block until `release`. `isReached` signals that one has arrived. */
async function slowServer(): Promise<{
  server: RestServer;
  port: number;
  isReached: Promise<void>;
  release: () => void;
}> {
  let release = (): void => {};
  const held = new Promise<void>((resolve) => (release = resolve));
  let reached = (): void => {};
  const isReached = new Promise<void>((resolve) => (reached = resolve));
  const slowService: SqlService = {
    ...service,
    execute: async () => {
      reached();
      await held;
      return { kind: 'affected', rows: 1 };
    },
  };
  const slow = new RestServer({ ...options, service: slowService });
  const slowPort = await slow.listen();
  return { server: slow, port: slowPort, isReached, release };
}

test('close lets a running statement finish and accepts no new connections', async () => {
  const other = await slowServer();
  const answer = sendRequest('insert', { port: other.port });
  await other.isReached;
  const closed = other.server.close();
  await expect(sendRequest('insert', { port: other.port })).rejects.toThrow('ECONNREFUSED');
  other.release();
  expect((await answer).headers.connection).toBe('close');
  await closed;
});

test('close does not wait for keep-alive clients', async () => {
  const other = await slowServer();
  const agent = new http.Agent({ keepAlive: true });
  const answer = sendRequest('insert', { port: other.port, agent });
  await other.isReached;
  const closed = other.server.close();
  other.release();
  expect((await answer).headers.connection).toBe('close');
  await closed;
  agent.destroy();
});

test('a connection beyond maxConnections is closed, and the others from its address stay open', async () => {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: string, text: string) => void warnings.push(text) };
  const small = new RestServer({ ...options, logger, maxConnections: 2 });
  const smallPort = await small.listen();
  const agent = new http.Agent({ keepAlive: true, maxSockets: 2 });
  await Promise.all([1, 2].map((i) => sendRequest(`insert ${i}`, { port: smallPort, agent })));
  await expect(sendRequest('insert 3', { port: smallPort })).rejects.toThrow();
  expect((await sendRequest('insert 4', { port: smallPort, agent })).status).toBe(200);
  expect(warnings).toEqual(['all 2 connections are taken, most by 127.0.0.1']);
  agent.destroy();
  await small.close();
});

test('many sockets from one address neither lock out other addresses nor abort running requests', async () => {
  let release = (): void => {};
  const held = new Promise<void>((resolve) => (release = resolve));
  let reached = (): void => {};
  const isReached = new Promise<void>((resolve) => (reached = resolve));
  const slow: SqlService = {
    ...service,
    execute: async (sql, context) => {
      if (!Buffer.from(sql).includes('held')) return service.execute(sql, context);
      reached();
      await held;
      return { kind: 'affected', rows: 1 };
    },
  };
  const small = new RestServer({ ...options, service: slow, maxConnections: 10 });
  const smallPort = await small.listen();
  const working = sendRequest('insert held', { port: smallPort });
  await isReached;
  const crowd = Array.from({ length: 9 }, () => net.connect(smallPort, '127.0.0.1'));
  for (const [i, socket] of crowd.entries()) {
    socket.on('error', () => {}); // the server may reset it
    if (socket.connecting) await new Promise((resolve) => socket.once('connect', resolve));
    if (i % 2 === 0) socket.write(post('insert').slice(0, -3));
  }
  const agent = new http.Agent({ keepAlive: true, localAddress: '127.0.0.2' });
  const others = Array.from({ length: 4 }, (_, i) =>
    sendRequest(`insert ${i}`, { port: smallPort, agent, localAddress: '127.0.0.2' }),
  );
  expect((await Promise.all(others)).map(({ status }) => status)).toEqual([200, 200, 200, 200]);
  release();
  expect((await working).status).toBe(200);
  for (const socket of crowd) socket.destroy();
  agent.destroy();
  await small.close();
});

test('a client that does not read its response is disconnected', async () => {
  let wasDropped = (): void => {};
  const dropped = new Promise<void>((resolve) => (wasDropped = resolve));
  const watched: SqlService = {
    ...service,
    execute: (sql, context) => {
      context.signal?.addEventListener('abort', wasDropped);
      return service.execute(sql, context);
    },
  };
  const impatient = new RestServer({ ...options, service: watched, stallTimeoutMs: 50 });
  const socket = net.connect(await impatient.listen(), '127.0.0.1');
  socket.on('error', () => {}); // the server may reset it
  socket.pause();
  socket.write(post('endless'));
  await dropped;
  socket.destroy();
  await impatient.close();
});

test('a connection with too many requests waiting is closed', async () => {
  let executed = 0;
  const held: SqlService = {
    ...service,
    execute: () => {
      executed++;
      return new Promise(() => {});
    },
  };
  const busy = new RestServer({ ...options, service: held });
  await busy.loadFramework(async () => {}); // or the first request would still wait for that
  const socket = net.connect(await busy.listen(), '127.0.0.1');
  socket.on('error', () => {}); // the server may reset it
  const closed = new Promise((resolve) => socket.on('close', resolve));
  socket.write(post('insert').repeat(1002)); // one running, 1000 queued, one too many
  await closed;
  expect(executed).toBe(1);
  await busy.close();
});

test('input that is not HTTP gets 400 and the connection is closed', async () => {
  const socket = await connect();
  socket.write('hello\r\n\r\n');
  expect(await readUntil(socket, () => false)).toMatch(/^HTTP\/1\.1 400/u);
});

test('a query pauses when its client stops reading, and ends when it disconnects', async () => {
  const socket = await connect();
  socket.pause();
  consumed.batches = 0;
  socket.write(post('endless'));
  const settled = async (before: number): Promise<number> => {
    for (let i = 0; i < 200; i++) await new Promise((resolve) => setImmediate(resolve));
    return consumed.batches === before && consumed.batches > 0
      ? consumed.batches
      : settled(consumed.batches);
  };
  expect(await settled(0)).toBeLessThan(25); // the row limit would be reached at 25
  socket.destroy();
});

test('WebSockets: an unknown path is rejected, and close does not wait for connected clients', async () => {
  const received: string[] = [];
  const hearing: WebSocketRoute = {
    path: '/ws',
    accept: (peer) => ({
      message: (data) => peer.send(`${data.toString()}!`),
      closed: () => received.push('closed'),
    }),
  };
  const other = new RestServer({ ...options, sockets: [hearing] });
  const url = `ws://127.0.0.1:${await other.listen()}`;
  const [refusal] = (await once(new WebSocket(`${url}/elsewhere`), 'error')) as [Error];
  expect(refusal.message).toContain('404');
  const client = new WebSocket(`${url}/ws`);
  await once(client, 'open');
  client.send('hello');
  const [echo] = (await once(client, 'message')) as [Buffer];
  expect(echo.toString()).toBe('hello!');
  const closed = once(client, 'close');
  await other.close();
  expect((await closed)[0]).toBe(1001);
  await until(() => expect(received).toEqual(['closed']));
});

test('reading pauses for a WebSocket client that sends faster than it is served', async () => {
  const MESSAGES = 100;
  const waiting: (() => void)[] = [];
  let received = 0;
  const slow: WebSocketRoute = {
    path: '/ws',
    accept: (peer) => ({
      message: (data) => {
        if (data === 'login') return peer.login('root', 'taosdata');
        received++;
        return new Promise((resolve) => waiting.push(resolve));
      },
      closed: () => {},
    }),
  };
  const other = new RestServer({ ...options, sockets: [slow] });
  const client = new WebSocket(`ws://127.0.0.1:${await other.listen()}/ws`);
  await once(client, 'open');
  client.send('login');
  for (let i = 0; i < MESSAGES; i++) client.send(Buffer.alloc(256 * 1024));
  await until(() => expect(received).toBeGreaterThan(0));
  for (let i = 0; i < 200; i++) await new Promise((resolve) => setImmediate(resolve));
  expect(received).toBe(1);
  const answer = setInterval(() => waiting.splice(0).forEach((done) => done()), 1);
  await until(() => expect(received).toBe(MESSAGES));
  clearInterval(answer);
  client.terminate();
  await other.close();
});
