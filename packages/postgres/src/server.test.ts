import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { silentLogger, systemClock } from '@tdnode/common';
import { RunningWork, type DataService } from '@tdnode/coordinator';
import { expect, onTestFinished, test } from 'vitest';
import { PostgresServer } from './server.ts';

const host = '127.0.0.1';
const SSL_REQUEST = Buffer.from('0000000804d2162f', 'hex');
const NEVER_MS = 2 ** 30;

/** A server for one session, whose clients never get as far as a login. */
async function serve(loginTimeoutMs: number) {
  const server = new PostgresServer({
    port: 0,
    host,
    maxConnections: 1,
    certificate: undefined,
    isTlsRequired: false,
    loginTimeoutMs,
    service: {} as DataService,
    work: new RunningWork(systemClock),
    logger: silentLogger,
  });
  const port = await server.listen();
  onTestFinished(() => server.close());
  return { server, open: (): Socket => connect(port, host) };
}

test('a client that does not log in is disconnected', async () => {
  const { open } = await serve(1);
  expect(await open().toArray()).toEqual([]);
});

test('too many logins evict a silent client, others are refused, and closing waits for none', async () => {
  const { server, open } = await serve(NEVER_MS);
  const silent = open();
  await once(silent, 'connect');
  const evicted = silent.toArray();
  const talking = Array.from({ length: 32 }, open);
  for (const client of talking) {
    client.write(SSL_REQUEST);
    expect(String(await once(client, 'data'))).toBe('N');
  }
  expect(await evicted).toEqual([]);
  expect(await open().toArray()).toEqual([]);
  await Promise.all([server.close(), ...talking.map((client) => once(client, 'close'))]);
});
