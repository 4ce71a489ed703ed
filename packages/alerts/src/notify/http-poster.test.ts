import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { offeredProtocols } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { HttpPoster } from './http-poster.ts';

test.each([
  ['/silent', 200, 'no response within 0.2 s'],
  ['/reset', 60_000, 'the request failed with UND_ERR_SOCKET'],
])('%s is a transient failure that does not quote the URL', async (path, timeoutMs, reason) => {
  const server = createServer((request) => {
    request.resume().on('end', () => request.url === '/reset' && request.socket.end());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const poster = new HttpPoster(timeoutMs);
  onTestFinished(() => poster.close().finally(() => server.close().closeAllConnections()));
  const url = `http://u:s3cret@127.0.0.1:${(server.address() as AddressInfo).port}${path}`;
  const failure = await poster.post({ name: 'chat', kind: 'webhook', url }, '{}');
  expect(failure).toEqual({ reason, isTransient: true });
});

test('a target is offered only HTTP/1.1', async () => {
  const poster = new HttpPoster();
  onTestFinished(() => poster.close());
  const post = (endPoint: string) =>
    poster.post({ name: 'chat', kind: 'webhook', url: `https://${endPoint}` }, '{}');
  expect(await offeredProtocols(post)).toEqual(['http/1.1']);
});
