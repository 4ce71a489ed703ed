import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { request } from 'undici';
import { expect, onTestFinished, test } from 'vitest';
import { networkFailure } from './network-failure.ts';
import { RemoteStream } from './remote-stream.ts';

test('a closed connection suggests tlsCa, and a refused one suggests checking taosd', () => {
  expect(networkFailure('h1:6030', { code: 'UND_ERR_SOCKET' }).detail).toContain('tlsCa');
  expect(networkFailure('h1:6030', { code: 'ECONNREFUSED' }).detail).toContain(
    'check that taosd is running',
  );
});

test.each(['ETIMEDOUT', 'EHOSTUNREACH', 'ENETUNREACH'])(
  '%s means that a request was not sent only if connecting failed',
  (code) => {
    const errorOf = (syscall: string) => Object.assign(new Error(code), { code, syscall });
    const wasSent = (cause: unknown) => networkFailure('host:6030', cause).wasSent;
    expect(wasSent(errorOf('connect'))).toBe(false);
    expect(wasSent(new AggregateError([errorOf('connect')]))).toBe(false);
    expect(wasSent(errorOf('read'))).toBe(true);
    expect(wasSent(errorOf('write'))).toBe(true);
  },
);

/** The body of a response that has begun, and the server's end of its connection. */
async function begunResponse() {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const response = request(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const [socket] = (await once(server, 'connection')) as [Socket];
  await once(socket, 'data');
  socket.write('HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n');
  return { socket, body: (await response).body };
}

const RESTARTED = { wasSent: true, detail: expect.stringContaining('stopped or restarted') };

test('a response that breaks off does not suggest TLS', async () => {
  const { socket, body } = await begunResponse();
  socket.destroy();
  expect(await body.text().catch((error) => networkFailure('h1:6030', error))).toMatchObject(
    RESTARTED,
  );
});

test.each(['destroy', 'resetAndDestroy'] as const)('nor does a stream after %s', async (end) => {
  const { socket, body } = await begunResponse();
  const opened = Promise.resolve({ body, tags: undefined });
  const stream = new RemoteStream('h1:6030', opened, new AbortController());
  socket[end]();
  await expect(stream[Symbol.asyncIterator]().next()).rejects.toMatchObject(RESTARTED);
});
