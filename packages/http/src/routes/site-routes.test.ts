/**
 * Site routes on a real port: browsers get the page with a strict content security policy, and
 * other clients get the usual error.
 */
import { gzipSync } from 'node:zlib';
import { Account, silentLogger, timeZone } from '@tdnode/common';
import type { SqlService } from '@tdnode/coordinator';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { disconnectSignal } from '../requests/disconnect-signal.ts';
import { sendLive } from '../responses/live-reply.ts';
import { RestServer } from '../rest-server.ts';
import { siteRoutes } from './site-routes.ts';

const service: SqlService = {
  openAccount: () => new Account(),
  execute: async () => ({ kind: 'affected', rows: 1 }),
  admitDefaultPassword: () => undefined,
  authenticate: async (name) => ({ name, privilege: 'super', passwordId: 'p' }),
};

const file = (path: string, type: string, text: string) => ({
  path,
  type,
  gzip: gzipSync(text).toString('base64'),
});

let ended: () => void;
const pieces = async function* (signal: AbortSignal): AsyncGenerator<string> {
  yield 'one\n';
  await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve()));
  ended();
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
  routes: [
    siteRoutes(async () => [
      file('/', 'text/html', '<p>page</p>'),
      file('/console/app-1.js', 'text/javascript', 'run()'),
    ]),
    async (app) => {
      app.get('/stream', { config: { auth: 'rest' } }, ({ user }, reply) =>
        sendLive(reply.header('X-User', user), pieces(disconnectSignal(reply.raw))),
      );
    },
  ],
});
let url = '';
beforeAll(async () => {
  url = `http://127.0.0.1:${await server.listen()}`;
});
afterAll(() => server.close());

test('a browser gets the page with a policy that blocks external content', async () => {
  const page = await fetch(url, { headers: { Accept: 'text/html,*/*;q=0.8' } });
  expect(await page.text()).toBe('<p>page</p>');
  expect(page.headers.get('content-security-policy')).toContain("default-src 'none'");
  expect(page.headers.get('content-security-policy')).not.toContain('unsafe');
  const script = await fetch(`${url}/console/app-1.js`);
  expect([await script.text(), script.headers.get('cache-control')]).toEqual([
    'run()',
    'public, max-age=31536000, immutable',
  ]);
});

test('a non-browser client gets the usual error', async () => {
  for (const path of ['/', '/console/none.js']) {
    const answer = await fetch(`${url}${path}`, { headers: { Accept: '*/*' } });
    expect([answer.status, await answer.json()]).toEqual([
      404,
      { status: 'error', code: 4353, desc: 'url is not support' },
    ]);
  }
});

test('a stream requires a login, arrives incrementally, and ends when its client disconnects', async () => {
  const anonymous = await fetch(`${url}/stream`);
  expect([anonymous.status, await anonymous.json()]).toMatchObject([401, { code: 4357 }]);
  const leaving = new AbortController();
  const hasEnded = new Promise<void>((resolve) => (ended = resolve));
  const headers = { Authorization: `Basic ${btoa('a:b')}` };
  const answer = await fetch(`${url}/stream`, { headers, signal: leaving.signal });
  expect(answer.headers.get('x-user')).toBe('a');
  const { value } = await answer.body!.getReader().read();
  expect(new TextDecoder().decode(value)).toBe('one\n');
  leaving.abort();
  await hasEnded;
});
