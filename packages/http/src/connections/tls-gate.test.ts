/** TLS, plaintext and invalid input on one port. */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { newCertificate } from '@tdnode/testkit';
import { afterEach, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { RestServer } from '../rest-server.ts';
import { basic, options, post, readUntil } from '../testing/rest-harness.ts';
import type { WebSocketRoute } from '../web-sockets/web-route.ts';

const { cert, key } = newCertificate();
let server: RestServer | undefined;

afterEach(() => server?.close());

async function open(isRequired: boolean): Promise<number> {
  server = new RestServer({ ...options, tls: { certificate: { cert, key }, isRequired } });
  return server.listen();
}

async function secure(port: number, sql: string): Promise<string> {
  const headers = { Authorization: basic, 'Content-Length': sql.length };
  const asked = request({
    port,
    host: 'localhost',
    ca: cert,
    path: '/rest/sql',
    method: 'POST',
    headers,
  });
  asked.end(sql);
  const [answer] = (await once(asked, 'response')) as [IncomingMessage];
  return text(answer);
}

async function plain(port: number): Promise<Socket> {
  const socket = connect(port, '127.0.0.1');
  socket.on('error', () => socket.destroy());
  await once(socket, 'connect');
  return socket;
}

test('serves TLS and plaintext on one port, with several requests per connection', async () => {
  const port = await open(false);
  expect(await secure(port, 'insert into t values (now, 1)')).toContain('"status":"succ"');
  const socket = await plain(port);
  const twice = readUntil(socket, (all) => all.split('"status":"succ"').length === 3);
  const whole = post('insert into t values (now, 1)');
  // The first byte alone, then the rest, then another request.
  socket.write(whole.slice(0, 1));
  setImmediate(() => socket.write(whole.slice(1) + whole));
  expect((await twice).split('HTTP/1.1 200 OK')).toHaveLength(3);
  socket.destroy();
});

test('a WebSocket opens over TLS', async () => {
  const route: WebSocketRoute = {
    path: '/ws',
    accept: (peer) => ({ message: (data) => peer.send(data), closed: () => {} }),
  };
  server = new RestServer({
    ...options,
    tls: { certificate: { cert, key }, isRequired: true },
    sockets: [route],
  });
  const client = new WebSocket(`wss://localhost:${await server.listen()}/ws`, { ca: cert });
  await once(client, 'open');
  client.send('hello');
  const [echo] = (await once(client, 'message')) as [Buffer];
  expect(echo.toString()).toBe('hello');
  client.terminate();
});

test('when TLS is required, a plaintext request gets an error message and is not processed', async () => {
  const port = await open(true);
  const socket = await plain(port);
  socket.write(post('insert into t values (now, 1)'));
  const answer = await readUntil(socket, () => false);
  expect(answer).toMatch(/^HTTP\/1\.1 426 Upgrade Required/u);
  expect(answer).toContain('use https instead of http');
  expect(await secure(port, 'insert into t values (now, 1)')).toContain('"status":"succ"');
});

test('silence, a partial handshake or garbage after the first byte is disconnected in time', async () => {
  const port = await open(false);
  const ends = ['', '\u0016', '\u0016\u0003\u0001noise that is no handshake'].map(async (bytes) => {
    const socket = await plain(port);
    socket.resume();
    if (bytes !== '') socket.write(bytes, 'latin1');
    await once(socket, 'close');
  });
  const shaken = connectTls({ port, host: 'localhost', ca: cert });
  shaken.on('error', () => {});
  await Promise.all([...ends, once(shaken.resume(), 'close')]);
});

test('close does not wait for unfinished handshakes', async () => {
  const port = await open(false);
  const sockets = await Promise.all([plain(port), plain(port)]);
  sockets[0]!.write('\u0016', 'latin1');
  const closed = sockets.map(
    (socket) => new Promise((resolve) => socket.resume().once('close', resolve)),
  );
  await server!.close();
  await Promise.all(closed);
});
