import { gzipSync } from 'node:zlib';
import type { SiteFile } from '@tdnode/common';
import { fastify } from 'fastify';
import { expect, test } from 'vitest';
import { pathOf } from '../requests/request-url.ts';
import { manualRoutes } from './manual-routes.ts';

const FILES = ['', '/404', '/connect', '/query/pivot', '/assets/a-1.js'].map((name) => ({
  path: `/manual${name}`,
  type: 'text/html',
  gzip: gzipSync(`file ${name}`).toString('base64'),
}));

function serverOf(load: () => Promise<SiteFile[]>) {
  const app = fastify();
  app.decorateRequest('path', {
    getter() {
      return pathOf(this.url);
    },
  });
  void app.register(manualRoutes(load));
  return app;
}

test.each([
  ['/manual', 200, 'file '],
  ['/manual/?q=pivot', 200, 'file '],
  ['/manual/query/pivot', 200, 'file /query/pivot'],
  ['/manual/query/pivot.md', 200, 'file /query/pivot'],
  ['/manual/connect/README.md', 200, 'file /connect'],
  ['/manual/connect/', 200, 'file /connect'],
  ['/manual/internals/architecture', 404, 'file /404'],
])('%s', async (url, status, body) => {
  const response = await serverOf(async () => FILES).inject(url);
  expect([response.statusCode, response.body]).toEqual([status, body]);
  expect(response.headers['cache-control']).toBe('no-cache');
});

test('only files with a hash in their names are cached', async () => {
  const response = await serverOf(async () => FILES).inject('/manual/assets/a-1.js');
  expect(response.headers['cache-control']).toContain('immutable');
});

test('the files are read at a request, once for concurrent ones, and again after a failure', async () => {
  let loads = 0;
  const app = serverOf(async () => {
    if (++loads === 1) throw new Error('the disk has failed');
    return FILES;
  });
  await app.ready();
  expect(loads).toBe(0);
  expect((await app.inject('/manual')).statusCode).toBe(500);
  const responses = await Promise.all([app.inject('/manual'), app.inject('/manual/connect')]);
  expect(responses.map(({ statusCode }) => statusCode)).toEqual([200, 200]);
  expect(loads).toBe(2);
});
