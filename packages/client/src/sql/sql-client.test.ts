import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { rootCertificates } from 'node:tls';
import { loadClientTls } from '@tdnode/rpc';
import { expect, test } from 'vitest';
import { SqlClient } from './sql-client.ts';

test('with tlsCa alone a client sends no password in the clear', async () => {
  const tls = loadClientTls({ tlsCert: '', tlsKey: '', tlsCa: 'ca' }, () => rootCertificates[0]!);
  let received = Buffer.alloc(0);
  const listener = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.once('data', (bytes) => {
      received = bytes;
      socket.destroy();
    });
  }).listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const { port } = listener.address() as AddressInfo;
  const endPoint = `127.0.0.1:${port}`;
  const shell = new SqlClient({ endPoint, user: 'root', password: 'S3cret', tls });
  await expect(shell.execute('select 1')).rejects.toThrow();
  listener.close();
  expect(received[0]).toBe(22); // a TLS hello, and no `authorization: Basic`
});
