import { once } from 'node:events';
import { Account, ResourcePool, ScratchDisk } from '@tdnode/common';
import { MemoryFileSystem, until } from '@tdnode/testkit';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { MAX_BYTES_BEFORE_LOGIN } from './message-gate.ts';
import { RestServer } from '../rest-server.ts';
import { options } from '../testing/rest-harness.ts';
import type { WebSocketRoute } from './web-route.ts';

const LARGE = Buffer.alloc(4_000_000);

/** Takes text as root's password, and answers bytes with their number. */
const route: WebSocketRoute = {
  path: '/ws',
  loginTimeoutMs: 600_000,
  accept: (peer) => ({
    message: (data) =>
      typeof data === 'string'
        ? peer.login('root', data).catch(() => peer.send('refused'))
        : peer.send(String(data.length)),
    closed: () => {},
  }),
};

const pool = ResourcePool.of({ input: 8_000_000, disk: 100_000_000 });
const service = {
  ...options.service,
  openAccount: () => new Account(pool),
  scratch: new ScratchDisk({ fs: new MemoryFileSystem(), folder: '/tmp', minimum: { bytes: 0 } }),
};
const sockets = [route, { ...route, path: '/hasty', loginTimeoutMs: 1 }];

let server: RestServer;
let port: number;
beforeEach(async () => {
  const timeouts = { headersTimeoutMs: 60_000, requestTimeoutMs: 60_000 };
  server = new RestServer({ ...options, ...timeouts, maxConnections: 1000, service, sockets });
  port = await server.listen();
});
afterEach(async () => {
  await server.close();
  await until(() => expect(pool.usage()).toEqual([]));
});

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
  ['one byte too many', (client) => client.send(`${'é'.repeat(MAX_BYTES_BEFORE_LOGIN / 2)}a`)],
  [
    'a message of empty fragments',
    (client) => {
      for (let i = 0; i < 12_000; i++) client.send('', { fin: false });
    },
  ],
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

test('a connection that does not log in is closed', async () => {
  const [code] = await once(new WebSocket(`ws://127.0.0.1:${port}/hasty`), 'close');
  expect(code).toBe(1008);
});

test('unfinished messages of users hold no memory, block nobody, and can be finished', async () => {
  const [other, ...stalled] = await Promise.all(Array.from({ length: 5 }, connect));
  for (const client of stalled) {
    client.send('taosdata');
    client.send(LARGE, { fin: false });
    client.ping();
    await once(client, 'pong');
  }
  other!.send('taosdata');
  await expectServed(other!, LARGE);
  await until(() => pool.takenBytes('input') === 0);
  for (const client of stalled) client.send(Buffer.alloc(1));
  const replies = await Promise.all(stalled.map((client) => once(client, 'message')));
  expect(replies.map(([reply]) => Number(reply))).toEqual(stalled.map(() => LARGE.length + 1));
});

test('a message above the limit of users closes the connection', async () => {
  const client = await connect();
  client.send('taosdata');
  client.send(Buffer.alloc(8 * 1024 * 1024 + 1));
  const [code] = await once(client, 'close');
  expect(code).toBe(1009);
});
