/** /metrics is open to local clients only, and a proxied client is not local. */
import http from 'node:http';
import { Account, silentLogger, timeZone } from '@tdnode/common';
import type { SqlService } from '@tdnode/coordinator';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { isLocal } from './local-client.ts';
import { RestServer } from '../rest-server.ts';

const service: SqlService = {
  openAccount: () => new Account(),
  execute: async () => ({ kind: 'affected', rows: 1 }),
  admitDefaultPassword: () => undefined,
  authenticate: async (name) => ({ name, privilege: 'super', passwordId: 'p' }),
};

const server = new RestServer({
  service,
  logger: silentLogger,
  zone: () => timeZone('UTC'),
  results: () => ({ rowLimit: 1 }),
  maxSqlLength: 1000,
  port: 0,
  host: '127.0.0.1',
  maxConnections: 100,
  metrics: async () => ({ contentType: 'text/plain', text: 'tdnode_info 1' }),
});
let port = 0;
beforeAll(async () => {
  port = await server.listen();
});
afterAll(() => server.close());

function status(path: string, headers: http.OutgoingHttpHeaders): Promise<number> {
  return new Promise((resolve, reject) => {
    const method = path === '/metrics' ? 'GET' : 'POST';
    const request = http.request({ port, host: '127.0.0.1', path, method, headers }, (answer) => {
      answer.resume();
      resolve(answer.statusCode!);
    });
    request.on('error', reject);
    request.end(method === 'GET' ? undefined : 'insert into t values (now, 1)');
  });
}

const basic = (user: string): string => `Basic ${Buffer.from(user).toString('base64')}`;
const elsewhere = { 'x-forwarded-for': '192.0.2.7' };

test("a client that connects through the host's own address is local", () => {
  const from = (remoteAddress: string): boolean => {
    const socket = { remoteAddress, localAddress: '::ffff:10.0.0.5' };
    return isLocal({ socket, headers: {}, httpVersion: '1.1' } as unknown as http.IncomingMessage);
  };
  expect([from('::ffff:10.0.0.5'), from('::ffff:10.0.0.6')]).toEqual([true, false]);
});

test('/metrics requires a password through a proxy', async () => {
  expect(await status('/metrics', {})).toBe(200);
  for (const name of ['x-forwarded-for', 'x-real-ip', 'forwarded', 'via'])
    expect(await status('/metrics', { [name]: 'a' }), name).toBe(401);
  expect(await status('/metrics', { ...elsewhere, authorization: basic('a:b') })).toBe(200);
});
