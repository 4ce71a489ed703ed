/** TLS and plain requests on one port, and what becomes of those who are neither. One certificate, made by openssl. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import { RestServer } from './rest-server.ts';
import { basic, options, post, readUntil } from './testing/rest-harness.ts';
import type { WebSocketRoute } from './web-route.ts';

const dir = mkdtempSync(path.join(tmpdir(), 'tdnode-gate-'));
const [keyFile, certFile] = [path.join(dir, 'key.pem'), path.join(dir, 'cert.pem')];
let cert = '';
let key = '';
let server: RestServer | undefined;

beforeAll(() => {
  const words = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout ${keyFile} -out ${certFile}`;
  const made = spawnSync('openssl', words.split(' '));
  expect(made.status, String(made.stderr)).toBe(0);
  cert = readFileSync(certFile, 'utf8');
  key = readFileSync(keyFile, 'utf8');
});
afterEach(() => server?.close());
afterAll(() => rmSync(dir, { recursive: true }));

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

test('both are answered on one port, request after request on one connection', async () => {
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

test('where TLS is required a plain request gets a sentence and is not looked at', async () => {
  const port = await open(true);
  const socket = await plain(port);
  socket.write(post('insert into t values (now, 1)'));
  const answer = await readUntil(socket, () => false);
  expect(answer).toMatch(/^HTTP\/1\.1 426 Upgrade Required/u);
  expect(answer).toContain('use https instead of http');
  expect(await secure(port, 'insert into t values (now, 1)')).toContain('"status":"succ"');
});

test('who says nothing, half a handshake or noise behind a first byte is cut off in time', async () => {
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

test('a stop does not wait for who has not shaken hands yet', async () => {
  const port = await open(false);
  const sockets = await Promise.all([plain(port), plain(port)]);
  sockets[0]!.write('\u0016', 'latin1');
  const closed = sockets.map(
    (socket) => new Promise((resolve) => socket.resume().once('close', resolve)),
  );
  await server!.close();
  await Promise.all(closed);
});
