/** Aim: who asks without a password learns whether statements are answered here, and why not. */
import { expect, test } from 'vitest';
import type { ReadyProbe } from './health.ts';
import { RestServer } from './rest-server.ts';
import { options } from './testing/rest-harness.ts';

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
  '%s: the process answers, ready or not',
  async (url) => {
    expect(await ask(url, waiting)).toEqual([200, 'healthy\n']);
  },
);

test.each(['/-/ready', '/ready'])('%s: statements are answered', async (url) => {
  expect(await ask(url, fine)).toEqual([200, 'ready\n']);
});

test.each(['/-/ready', '/ready'])('%s: says why they are not', async (url) => {
  expect(await ask(url, waiting)).toEqual([503, 'not ready: Database not ready\n']);
});

test('the framework is loaded when nobody is disturbed, and once', async () => {
  const server = new RestServer(options);
  const port = await server.listen();
  let moments = 0;
  const quiet = async (): Promise<void> => void moments++;
  await server.loadFramework(quiet);
  expect(moments).toBe(2);
  expect((await fetch(`http://127.0.0.1:${port}/-/healthy`)).status).toBe(200);
  await server.loadFramework(quiet);
  expect(moments).toBe(3);
  await server.close();
});
