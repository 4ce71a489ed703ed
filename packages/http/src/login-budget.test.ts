import { once } from 'node:events';
import { until } from '@tdnode/testkit';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { MAX_BYTES_BEFORE_LOGIN } from './login-budget.ts';
import { RestServer } from './rest-server.ts';
import { options } from './testing/rest-harness.ts';
import type { WebSocketRoute } from './web-route.ts';

const LARGE = Buffer.alloc(4_000_000);

/** Takes text as root's password, and answers bytes with their number. */
const route: WebSocketRoute = {
  path: '/ws',
  accept: (peer) => ({
    message: (data) =>
      typeof data === 'string'
        ? peer.login('root', data).catch(() => peer.send('refused'))
        : peer.send(String(data.length)),
    closed: () => {},
  }),
};

let server: RestServer;
let port: number;
beforeEach(async () => {
  const timeouts = { headersTimeoutMs: 60_000, requestTimeoutMs: 60_000 };
  server = new RestServer({ ...options, ...timeouts, maxConnections: 1000, sockets: [route] });
  port = await server.listen();
});
afterEach(() => server.close());

async function connect(): Promise<WebSocket> {
  const client = new WebSocket(`ws://127.0.0.1:${port}/ws`);
  await once(client, 'open');
  return client;
}

async function expectServed(client: WebSocket, bytes: Buffer): Promise<void> {
  client.send(bytes);
  const [reply] = await once(client, 'message');
  expect(Number(reply)).toBe(bytes.length);
}

test.each<[string, (client: WebSocket) => void]>([
  ['a large message', (client) => client.send(LARGE)],
  ['an unfinished message', (client) => client.send(LARGE, { fin: false })],
  [
    'a message in small fragments between pings',
    (client) => {
      for (let i = 0; i < 100; i++) {
        client.send(Buffer.alloc(2000), { fin: false });
        client.ping();
      }
    },
  ],
  [
    'an unfinished message after a wrong password',
    (client) => {
      client.send('wrong');
      client.send(LARGE, { fin: false });
    },
  ],
])('%s closes a connection without a login', async (_, send) => {
  const client = await connect();
  send(client);
  const [code, reason] = await once(client, 'close');
  expect([code, String(reason)]).toEqual([1009, expect.stringContaining('needs a login')]);
});

test('messages within the limit do not add up', async () => {
  const client = await connect();
  for (let i = 0; i < 300; i++) await expectServed(client, Buffer.alloc(MAX_BYTES_BEFORE_LOGIN));
});

test('a large message may follow the login without waiting', async () => {
  const client = await connect();
  client.send('taosdata');
  await expectServed(client, LARGE);
});

test('clients without a login share a budget, and those that hold little stay', async () => {
  const idle = await connect();
  let open = 300;
  for (let i = 0; i < 300; i++) {
    const client = await connect();
    client.on('close', () => open--);
    client.send(Buffer.alloc(MAX_BYTES_BEFORE_LOGIN), { fin: false });
  }
  await until(() => open <= 256);
  idle.send('taosdata');
  await expectServed(idle, Buffer.alloc(1));
  await expectServed(idle, LARGE);
});

test('fragments of one byte count with their overhead', async () => {
  let closed = 0;
  for (let i = 0; i < 4; i++) {
    const client = await connect();
    client.on('close', () => closed++);
    for (let sent = 0; sent < 9000; sent++) client.send(Buffer.alloc(1), { fin: false });
  }
  await until(() => expect(closed).toBeGreaterThan(0));
});
