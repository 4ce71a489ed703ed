/** A real browser on the server's host, in which other sites' pages try root's default password. */
import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { skipUnless, sql } from '@tdnode/testkit';
import { chromium } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { clusterOf } from '../cluster-harness.ts';
import { CHROMIUM } from './console-harness.ts';

/** Runs in a page. Says which ways to log in at `server` work. */
const LOGINS = `async (server) => {
  const headers = { authorization: 'Basic ' + btoa('root:taosdata') };
  const isOk = (request) => request.then(({ ok }) => ok, () => false);
  const socket = new WebSocket(server.replace('http', 'ws') + '/ws');
  const args = { req_id: 1, user: 'root', password: 'taosdata' };
  socket.onopen = () => socket.send(JSON.stringify({ action: 'conn', args }));
  const webSocket = await new Promise((resolve) => {
    socket.onmessage = ({ data }) => resolve(JSON.parse(data).code === 0);
    socket.onclose = () => resolve(false);
  });
  const rest = await isOk(fetch(server + '/rest/sql', { method: 'POST', headers, body: 'show users' }));
  const get = await isOk(fetch(server + '/query?q=show+databases', { headers, referrer: '' }));
  return { rest, get, webSocket };
}`;

test("only the server's own pages can log in", async (context) => {
  skipUnless(context, CHROMIUM !== undefined, 'there is no Chromium');
  const { first } = await clusterOf(1);
  const port = first.port + 11;
  const site = http.createServer((_request, response) => response.end('a page'));
  await once(site.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void site.close());
  const args = [
    '--no-sandbox',
    '--no-proxy-server',
    '--host-resolver-rules=MAP *.example 127.0.0.1',
  ];
  const browser = await chromium.launch({ executablePath: CHROMIUM!, args });
  onTestFinished(() => browser.close());
  const page = await browser.newPage({ bypassCSP: true });
  const loginsOf = async (url: string, server: string) => {
    await page.goto(url);
    return page.evaluate(`(${LOGINS})('${server}')`);
  };
  const own = `http://localhost:${port}`;
  const foreign = `http://page.example:${(site.address() as AddressInfo).port}`;
  const rebound = `http://page.example:${port}`;
  const none = { rest: false, get: false, webSocket: false };

  expect(await loginsOf(own, own)).toEqual({ rest: true, get: true, webSocket: true });
  expect(await loginsOf(rebound, rebound)).toEqual(none);
  expect(await loginsOf(foreign, own)).toEqual(none);

  // A request whose response the page cannot read could still change something.
  const blind = `${rebound}/write?db=planted&u=root&p=taosdata`;
  await page.evaluate(
    `fetch('${blind}', { method: 'POST', mode: 'no-cors', body: 'm v=1' }).then(() => {})`,
  );
  expect(await sql(first, 'show databases')).toEqual([]);
});
