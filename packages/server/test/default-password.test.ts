/** Who may use root's default password over HTTP. Other hosts and ports are tried in `taosd/test/hosts`. */
import { once } from 'node:events';
import http from 'node:http';
import { text } from 'node:stream/consumers';
import { startDnode } from '@tdnode/testcluster';
import { refusal, sql } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const dnode = await startDnode();
const { host, port } = new URL(dnode.rest);
const ROOT = { authorization: `Basic ${btoa('root:taosdata')}` };
const PROXIED = { 'x-forwarded-for': '192.0.2.7' };
const BROWSER = { 'accept-language': 'en', 'user-agent': 'Mozilla/5.0' };
const NODE = { 'accept-language': '*', 'user-agent': 'node' };
await sql(dnode, 'create database d');

async function send(path: string, headers: http.OutgoingHttpHeaders, body?: string) {
  const method = body === undefined ? 'GET' : 'POST';
  const request = http.request(`${dnode.rest}${path}`, { method, headers }).end(body);
  const [response] = (await once(request, 'response')) as [http.IncomingMessage];
  return { status: response.statusCode, body: await text(response) };
}

async function statusOf(headers: http.OutgoingHttpHeaders) {
  return (await send('/rest/sql', { ...ROOT, ...headers }, 'show users')).status;
}

test.each([
  '/rest/sql',
  '/rest/sql?req_id=1',
  '/rest/login',
  '/grafana/login',
  '/write?db=d',
  '/api/v2/write?bucket=d',
  '/query?q=show+databases',
  '/otlp/d/v1/metrics',
  '/metrics',
])('%s refuses another host with a status that is retried, and both remedies', async (path) => {
  const method = path === '/metrics' ? 'GET' : 'POST';
  const response = await fetch(`${dnode.rest}${path}`, {
    method,
    headers: { ...ROOT, ...PROXIED },
  });
  expect(response.status).toBe(503);
  expect(await response.text()).toMatch(/192\.0\.2\.7.*alter user root pass.*defaultPasswordFrom/u);
});

test.each([
  ['a program', {}],
  ['a program that uses an alias', { host: `db.example:${port}` }],
  ['the console', { ...BROWSER, origin: `http://${host}`, 'sec-fetch-site': 'same-origin' }],
  ['the console by address', { ...BROWSER, host: `[::1]:${port}`, origin: `http://[::1]:${port}` }],
  ['the fetch of Node.js with an alias', { ...NODE, host: `db.example:${port}` }],
])('%s on this host is accepted', async (_name, headers) => {
  expect(await statusOf(headers)).toBe(200);
});

test.each([
  ['another site', { origin: 'https://page.example' }],
  ['another port', { origin: 'http://localhost:3000' }],
  ['a sandboxed page', { origin: 'null' }],
  ['a site whose name leads here', { host: 'page.example', origin: 'http://page.example' }],
])('%s is refused, also from a listed network', async (_name, headers) => {
  await sql(dnode, "alter cluster defaultPasswordFrom '0.0.0.0/0,::/0'");
  onTestFinished(async () => {
    await sql(dnode, 'alter cluster reset defaultPasswordFrom');
  });
  expect(await statusOf(headers)).toBe(503);
});

test("a GET, which need not have an origin, is accepted only if it can be no other site's", async () => {
  const path = '/query?q=show+databases';
  const withLogin = `${path}&u=root&p=taosdata`;
  expect((await send(path, { ...ROOT, ...BROWSER })).status).toBe(200);
  expect((await send(path, { ...ROOT, ...NODE, host: 'page.example' })).status).toBe(503);
  expect((await send(withLogin, NODE)).status).toBe(200);
  expect((await send(withLogin, BROWSER)).status).toBe(503);
});

test('a listed network is accepted behind a proxy, unless a forged address hides another', async () => {
  await sql(dnode, "alter cluster defaultPasswordFrom '192.0.2.0/24, 2001:db8::1'");
  const statuses = [];
  for (const clients of [
    '192.0.2.7',
    '2001:db8::1',
    '198.51.100.1',
    '192.0.2.7, 198.51.100.1',
    '127.0.0.1',
  ])
    statuses.push(await statusOf({ 'x-forwarded-for': clients }));
  expect(statuses).toEqual([200, 200, 503, 503, 503]);
  expect(await statusOf({ via: 'proxy' })).toBe(503);
  await sql(dnode, 'alter cluster reset defaultPasswordFrom');
  expect(await statusOf(PROXIED)).toBe(503);
});

test.each(['lan', '10.1', '10.0.0.0/33', '10.0.0.0/8,', '010.0.0.1'])(
  '%s is no network',
  async (list) => {
    expect(await refusal(dnode, `alter cluster defaultPasswordFrom '${list}'`)).toContain(
      'IP addresses',
    );
  },
);

test('any other password works from everywhere, and the former default is then simply wrong', async () => {
  await sql(dnode, "alter user root pass 'changed'");
  const headers = { ...PROXIED, origin: 'https://page.example' };
  expect(await statusOf({ ...headers, authorization: `Basic ${btoa('root:changed')}` })).toBe(200);
  expect((await send('/write?db=d', { ...ROOT, ...headers }, 'm v=1')).status).toBe(401);
});
