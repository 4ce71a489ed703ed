/** The liveness and readiness probes, which need no password. */
import { expect, test } from 'vitest';
import type { ReadyProbe } from './health.ts';
import { RestServer } from '../rest-server.ts';
import { options } from '../testing/rest-harness.ts';

async function ask(url: string, isReady: ReadyProbe): Promise<[number, string]> {
  const server = new RestServer({ ...options, isReady });
  const response = await fetch(`http://127.0.0.1:${await server.listen()}${url}`);
  const text = await response.text();
  await server.close();
  return [response.status, text];
}

const fine: ReadyProbe = async () => {};
const waiting: ReadyProbe = () => Promise.reject(new Error('Database not ready'));

test.each(['/-/healthy', '/-/ping', '/health'])(
  '%s: succeeds whether or not the dnode is ready',
  async (url) => {
    expect(await ask(url, waiting)).toEqual([200, 'healthy\n']);
  },
);

test.each(['/-/ready', '/ready'])('%s: succeeds when the dnode is ready', async (url) => {
  expect(await ask(url, fine)).toEqual([200, 'ready\n']);
});

test.each(['/-/ready', '/ready'])('%s: reports why the dnode is not ready', async (url) => {
  expect(await ask(url, waiting)).toEqual([503, 'not ready: Database not ready\n']);
});

test('fastify is loaded once, at a quiet moment', async () => {
  const server = new RestServer(options);
  const port = await server.listen();
  let moments = 0;
  const quiet = async (): Promise<void> => {
    moments++;
  };
  await server.loadFramework(quiet);
  expect(moments).toBe(2);
  expect((await fetch(`http://127.0.0.1:${port}/-/healthy`)).status).toBe(200);
  await server.loadFramework(quiet);
  expect(moments).toBe(3);
  await server.close();
});
