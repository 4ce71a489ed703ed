/** Results whose clients pause, on a dnode that has none of their rows. */
import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { ErrorCode } from '@tdnode/common';
import { LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { until, sql, NO_FAILOVER, WITH_POSTGRES } from '@tdnode/testkit';
import { Client, Query, type QueryConfig } from 'pg';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { SocketClient } from '../../websocket/test/websocket-client.ts';

const ROWS = 30_000;
/** 30 MB, which is more than sockets buffer. */
const LONG = "select v, repeat('x', 1000) from d.t";

const cluster = new LocalCluster({
  settings: { ...WITH_POSTGRES, ...NO_FAILOVER, numOfMnodes: 1, restfulRowLimit: ROWS },
});
let front: LocalDnode;
let back: LocalDnode;

beforeAll(async () => {
  front = await cluster.join({ role: 1 });
  back = await cluster.join();
  const values = Array.from({ length: ROWS }, (_, i) => `(${1e12 + i},${i})`);
  for (const statement of [
    'create database d keep 36500',
    'create database views',
    'create table d.t (ts timestamp, v int)',
    `insert into d.t values ${values.join('')}`,
    'create view views.v as select * from d.t',
    "create user ann pass 'taosdata'",
  ])
    await sql(front, statement);
});

async function postgres(user = 'root'): Promise<Client> {
  const client = new Client({
    host: '127.0.0.1',
    port: front.postgresPort,
    user,
    password: 'taosdata',
  });
  await client.connect();
  onTestFinished(() => client.end());
  return client;
}

async function webSocket(user = 'root'): Promise<SocketClient> {
  const client = await SocketClient.open(front.rest);
  await client.request('conn', { user, password: 'taosdata' });
  onTestFinished(() => client.close());
  return client;
}

async function metric(server: LocalDnode, name: string): Promise<number> {
  const lines = (await (await fetch(`${server.rest}/metrics`)).text()).split('\n');
  return Number(lines.find((line) => line.startsWith(name))!.slice(name.length));
}

const diskBytes = (): Promise<number> => metric(front, 'tdnode_query_disk_bytes');

async function untilOnlyOnDisk(): Promise<void> {
  await until(async () => {
    expect(await diskBytes()).toBeGreaterThan(0);
    expect(await metric(back, 'tdnode_memory_used_bytes{part="buffers"}')).toBe(0);
    expect((await sql(front, 'show queries')).map((row) => row[7])).toEqual([0]);
  });
}

test('a sorted cursor waits on disk, and a kill frees that', async () => {
  const client = await postgres();
  await client.query(`declare c cursor with hold for ${LONG} order by v desc; fetch 10 from c`);
  await untilOnlyOnDisk();
  await client.query('move 20000 from c');
  expect((await client.query('fetch 2 from c')).rows).toMatchObject([{ v: 9989 }, { v: 9988 }]);
  await sql(front, `kill query ${String((await sql(front, 'show queries'))[0]![0])}`);
  expect(await diskBytes()).toBe(0);
  await expect(client.query('fetch 1 from c')).rejects.toMatchObject({ code: '57014' });
});

test('so does a copy whose client reads nothing', async () => {
  const client = await postgres();
  client.connection.stream.pause();
  const copied = client.query(`copy (${LONG}) to stdout`);
  await untilOnlyOnDisk();
  client.connection.stream.resume();
  expect((await copied).rowCount).toBe(ROWS);
});

test('so does an HTTP response', async () => {
  const sent = request(`${front.rest}/rest/sql`, { method: 'POST', auth: 'root:taosdata' });
  const [response] = (await once(sent.end(LONG), 'response')) as [IncomingMessage];
  await untilOnlyOnDisk();
  const { data } = JSON.parse((await response.toArray()).join('')) as { data: [number, string][] };
  expect(data.filter(([v, text], i) => v === i && text.length === 1000).length).toBe(ROWS);
});

test('so does a WebSocket result, until its client leaves', async () => {
  const client = await webSocket();
  const { id } = await client.request('query', { sql: LONG });
  await untilOnlyOnDisk();
  expect(await client.request('fetch', { id })).toMatchObject({ code: 0, completed: false });
  client.close();
  await until(async () => (await diskBytes()) === 0);
});

test.each([
  ['d', 'select * from d.t'],
  ['d', 'select * from d.t limit 5'],
  ['d', 'select * from views.v'],
  ['views', 'select * from views.v'],
  ['d', 'select 1 union all select (select max(v) from views.v)'],
])('no fetch follows a revoke on %s: %s', async (db, select) => {
  await sql(front, 'grant read on d.* to ann');
  await sql(front, 'grant read on views.* to ann');
  const cursors = await postgres('ann');
  await cursors.query(`declare c cursor with hold for ${select}; fetch 1 from c`);
  const socket = await webSocket('ann');
  const { id } = await socket.request('query', { sql: select });
  const portals = await postgres('ann');
  const portal = new Query({ text: select, rows: 1 } as QueryConfig);
  // Holds back the request for the second row.
  portal.once('row', () => portals.connection.stream.cork());
  await once(portals.query(portal), 'row');

  await sql(front, `revoke read on ${db}.* from ann`);
  await expect(cursors.query('fetch 1 from c')).rejects.toMatchObject({ code: '42501' });
  expect(await socket.request('fetch', { id })).toMatchObject({ code: ErrorCode.MND_NO_RIGHTS });
  portals.connection.stream.uncork();
  expect(await once(portal, 'error')).toMatchObject([{ code: '42501' }]);
});

test.each(['drop database brief', 'alter database brief rename to other'])(
  'a fetch after "%s" names that cause, not the grant that went with it',
  async (change) => {
    await sql(front, 'create database brief');
    await sql(front, 'create view brief.v as select 1 as n union all select 2');
    await sql(front, 'grant read on brief.* to ann');
    const client = await postgres('ann');
    await client.query('declare c cursor with hold for select * from brief.v; fetch 1 from c');
    await sql(front, change);
    await expect(client.query('fetch 1 from c')).rejects.toMatchObject({
      code: '3D000',
      message: expect.stringContaining('database brief was dropped or renamed'),
    });
  },
);
