/** Which clients get dialect 3 from a server with its defaults. */
import { connect, type ConnectOptions } from '@tdnode/client';
import { startDnode } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { SocketClient } from '../../websocket/test/websocket-client.ts';

const dnode = await startDnode();
await sql(dnode, 'create database d');
await sql(dnode, 'create table d.t (ts timestamp, v int)');
await sql(dnode, 'insert into d.t values (now, 1)');
await sql(dnode, "create user old pass 'p' privilege write dialect 2");

/** Dialect 2 adds a column with the time of each window. */
const PROBE = 'select max(v) from d.t interval(1h)';
const dialectOf = (columns: unknown): number => (columns === 1 ? 3 : 2);

async function overRest(query: string, login = 'root:taosdata'): Promise<number> {
  const headers = { authorization: `Basic ${btoa(login)}` };
  const url = `${dnode.rest}/rest/sql?${query}`;
  const response = await fetch(url, { method: 'POST', body: PROBE, headers });
  const { data } = (await response.json()) as { data: unknown[][] };
  return dialectOf(data[0]!.length);
}

async function overSocket(url: string, user = 'root', password = 'taosdata'): Promise<number> {
  const client = await SocketClient.open(dnode.rest, url);
  onTestFinished(() => client.close());
  await client.request('conn', { user, password });
  return dialectOf((await client.request('query', { sql: PROBE }))['fields_count']);
}

async function overConnect(options: ConnectOptions): Promise<number> {
  await using db = await connect(dnode.rest, options);
  return dialectOf((await db.query(PROBE)).columns.length);
}

test('drivers get dialect 3, and plain REST dialect 2', async () => {
  expect(await overRest('req_id=1')).toBe(3);
  expect(await overSocket('/ws')).toBe(3);
  expect(await overConnect({})).toBe(3);
  expect(await overRest('')).toBe(2);
  expect(await overRest('response_format=3')).toBe(2);
});

test("the request's or the user's choice comes first", async () => {
  expect(await overRest('req_id=1&dialect=2')).toBe(2);
  expect(await overRest('req_id=1', 'old:p')).toBe(2);
  expect(await overSocket('/ws?dialect=2')).toBe(2);
  expect(await overSocket('/ws', 'old', 'p')).toBe(2);
  expect(await overConnect({ dialect: 2 })).toBe(2);
  expect(await overConnect({ user: 'old', password: 'p' })).toBe(2);
});
