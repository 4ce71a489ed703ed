/**
 * Privileges apply on every endpoint. One server has one user, who may read `a`, write `w`, and not
 * access `b`.
 */
import { SqlClient } from '@tdnode/client';
import { startDnode, waitForLog } from '@tdnode/testcluster';
import { sql as run, type SqlResponse } from '@tdnode/testkit';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { WebSocket } from 'ws';
import { SocketClient } from '../../websocket/test/websocket-client.ts';

const GUEST = `Basic ${btoa('guest:secret')}`;

const dnode = await startDnode();
beforeAll(async () => {
  for (const db of ['a', 'b', 'w'])
    for (const sql of [
      `create database ${db}`,
      `create table ${db}.s (ts timestamp, v int) tags (g int)`,
      `insert into ${db}.c using ${db}.s tags (1) values (1700000000000, 1)`,
    ])
      expect((await dnode.sql(sql)).status, sql).toBe('succ');
  for (const sql of [
    "create user guest pass 'secret'",
    'grant read on a.* to guest',
    'grant write on w.* to guest',
  ])
    expect((await dnode.sql(sql)).status, sql).toBe('succ');
});

async function asGuest(sql: string, db = ''): Promise<SqlResponse> {
  const headers = { authorization: GUEST };
  const answer = await fetch(`${dnode.rest}/rest/sql/${db}`, {
    method: 'POST',
    body: sql,
    headers,
  });
  return (await answer.json()) as SqlResponse;
}

function shellOf(user: string, password: string): SqlClient {
  return new SqlClient({ endPoint: `localhost:${dnode.port}`, user, password });
}

interface Connector {
  readonly socket: WebSocket;
  readonly ask: (action: string, args: object) => Promise<{ readonly code: number }>;
}

/** Opens a WebSocket connection as current connectors do. */
async function connector(): Promise<Connector> {
  const socket = new WebSocket(`${dnode.rest.replace('http', 'ws')}/ws`);
  await new Promise((resolve) => socket.once('open', resolve));
  return {
    socket,
    ask: (action, args) =>
      new Promise((resolve) => {
        socket.once('message', (data: Buffer) => resolve(JSON.parse(data.toString())));
        socket.send(JSON.stringify({ action, args: { req_id: 1, ...args } }));
      }),
  };
}

test.each([
  'select * from b.c',
  'select * from a.c x, b.c y where x.ts = y.ts',
  'select * from (select v from b.s)',
  'select v from a.s union all select v from b.s',
  'select (select v from b.c)',
  'select v from a.c where exists (select 1 from b.s)',
  'select v from a.c order by (select v from b.c)',
  'with x as (select v from b.s) select * from x',
  'select * from w.c',
  'explain select * from b.s',
  'insert into a.c values (now, 1)',
  'insert into w.c values (now, 1) b.c values (now, 1)',
  'insert into b.new using b.s tags (1) values (now, 1)',
  'delete from a.c where ts < now',
  'create table b.t (ts timestamp, v int)',
  'create table w.copy as select count(*) from b.s interval(1m)',
  'create table a.copy as select count(*) from a.s interval(1m)',
  'alter table a.s add column n int',
  'drop table b.s',
  'describe b.s',
  'show b.tables',
  'show normal b.tables',
  'show child b.tables',
  'use b',
  'drop database w',
  'create database c',
  'grant read on b.* to guest',
])('refused: %s', async (sql) => {
  expect(await asGuest(sql)).toMatchObject({ code: 771 });
});

test('granted operations work, and listings show nothing else', async () => {
  for (const sql of [
    'select * from a.c',
    'insert into w.c values (now, 1) w.new using w.s tags (2) values (now, 2)',
    'create table w.copy as select count(*) from a.s interval(1m)',
    'delete from w.c where ts < 1700000000001',
    'describe w.s',
  ])
    expect(await asGuest(sql), sql).toMatchObject({ status: 'succ' });
  expect((await asGuest('insert into c values (now, 1)', 'a')).code).toBe(771);
  expect((await asGuest('show databases')).data?.map(([name]) => name)).toEqual(['a', 'w']);
  const tables = await asGuest('select distinct db_name from information_schema.ins_tables');
  expect(tables.data?.flat().toSorted()).toEqual(['a', 'w']);
  const rights = await asGuest(
    'select user_name, `privilege`, db_name from information_schema.ins_user_privileges',
  );
  expect(rights.data).toEqual([
    ['guest', 'read', 'a'],
    ['guest', 'write', 'w'],
  ]);
});

test('third-party protocols require the same privileges', async () => {
  const status = async (path: string, body?: string): Promise<number> =>
    (
      await fetch(dnode.rest + path, {
        method: body === undefined ? 'GET' : 'POST',
        headers: { authorization: GUEST },
        ...(body === undefined ? {} : { body }),
      })
    ).status;
  expect(await status('/write?db=w', 'm,g=1 v=1')).toBe(204);
  expect(await status('/write?db=b', 'm,g=1 v=1')).toBe(403);
  expect(await status('/write?db=none', 'm,g=1 v=1')).toBe(403);
  expect(await status('/api/put?db=b', '{"metric":"m","timestamp":1,"value":1,"tags":{}}')).toBe(
    403,
  );
  const create = async (db: string): Promise<string> => {
    const path = `/query?q=${encodeURIComponent(`CREATE DATABASE "${db}"`)}`;
    const headers = { authorization: GUEST };
    return (await fetch(dnode.rest + path, { method: 'POST', headers })).text();
  };
  expect(await create('w')).toBe('{"results":[{"statement_id":0}]}\n');
  expect(await create('mine')).toContain('error');
  const query = `/query?db=b&q=${encodeURIComponent('show field keys from s')}`;
  const answer = await fetch(dnode.rest + query, { headers: { authorization: GUEST } });
  expect(await answer.text()).toContain('may not read database b');
});

test('a token works on every endpoint and in every supported form, until it is dropped', async () => {
  const { data } = await dnode.sql('create token ci from user guest ttl 30 days');
  const token = String(data![0]![0]);
  const status = async (
    path: string,
    authorization?: string,
    body = 'm,g=1 v=1',
  ): Promise<number> =>
    (
      await fetch(dnode.rest + path, {
        method: 'POST',
        headers: authorization === undefined ? {} : { authorization },
        body,
      })
    ).status;
  const everywhere = async (): Promise<number[]> => [
    await status('/rest/sql', `Bearer ${token}`, 'select * from a.c'),
    await status('/rest/sql', `Basic ${btoa(`guest:${token}`)}`, 'select * from a.c'),
    await status('/api/v2/write?bucket=w', `Token ${token}`),
    await status(`/write?db=w&u=any&p=${token}`),
    await status(`/write?db=w&p=${token}`),
  ];
  const { socket, ask } = await connector();
  expect(await everywhere()).toEqual([200, 200, 204, 204, 204]);
  expect((await ask('conn', { user: '', password: token })).code).toBe(0);
  expect((await ask('query', { sql: 'select * from a.c' })).code).toBe(0);
  const shell = shellOf('guest', token);
  await expect(shell.execute("alter user guest pass 'mine'")).rejects.toMatchObject({ code: 771 });
  await dnode.sql('drop token ci');
  expect((await everywhere()).every((code) => code >= 400)).toBe(true);
  expect((await ask('query', { sql: 'select * from a.c' })).code).toBe(3);
  await expect(shell.execute('select * from a.c')).rejects.toMatchObject({ code: 3 });
  await shell.close();
  socket.terminate();
});

test('WebSockets and the shell accept a token too', async () => {
  const { socket, ask } = await connector();
  expect((await ask('conn', { user: 'guest', password: 'secret' })).code).toBe(0);
  expect((await ask('query', { sql: 'select * from b.c' })).code).toBe(771);
  socket.terminate();
  const shell = shellOf('guest', 'secret');
  await expect(shell.execute('select * from b.c')).rejects.toMatchObject({ code: 771 });
  await shell.close();
});

test('/metrics names no database that the user may not access', async () => {
  const headers = { authorization: GUEST, 'x-forwarded-for': '10.0.0.9' };
  const seen = async (more: Record<string, string>): Promise<string[]> => {
    const page = await (await fetch(`${dnode.rest}/metrics`, { headers: more })).text();
    const names = page.matchAll(/^tdnode_vnode_tables\{.*db="(\w+)"/gmu);
    return Array.from(names, ([, name]) => name!).sort();
  };
  expect(await seen(headers)).toEqual(['a', 'w']);
  expect(await seen({})).toEqual(['a', 'b', 'w']);
});

test('a refusal does not reveal the database of a topic, stream or alert', async () => {
  for (const text of [
    'create database merger',
    'create table merger.t (ts timestamp, v int)',
    'create topic news as database merger',
    'create stream sums into merger.sums as select sum(v) from merger.t interval(1d)',
    'create alert high every 1h as select v from merger.t where v > 1',
  ])
    await run(dnode, text);
  const client = await SocketClient.open(dnode.rest);
  const consumer = await SocketClient.open(dnode.rest, '/rest/tmq');
  const login = { user: 'guest', password: 'secret' };
  await client.request('conn', login);
  const refusals = [
    await consumer.request('subscribe', { ...login, group_id: 'g', topics: ['news'] }),
  ];
  for (const text of [
    'drop topic news',
    'drop consumer group g on news',
    'drop stream sums',
    'drop alert high',
  ])
    refusals.push(await client.request('query', { sql: text }));
  client.close();
  consumer.close();
  for (const { code, message } of refusals) {
    expect(code).toBe(771);
    expect(message).toMatch(
      /no privileges on the database of (topic news|stream sums|alert high)$/,
    );
  }
  const stream = await fetch(`${dnode.rest}/rest/sql`, {
    method: 'POST',
    body: 'subscribe news',
    headers: { authorization: GUEST },
  });
  expect(JSON.stringify([await stream.text(), ...stream.headers])).not.toContain('merger');
});

test('a password of 255 bytes works on every endpoint', async () => {
  const password = `${'温'.repeat(5)}${'x'.repeat(240)}`;
  await run(dnode, `create user long pass '${password}'`);
  const statusWith = async (authorization: string): Promise<number> => {
    const request = { method: 'POST', body: 'show databases', headers: { authorization } };
    return (await fetch(`${dnode.rest}/rest/sql`, request)).status;
  };
  const basic = (text: string) => `Basic ${Buffer.from(`long:${text}`).toString('base64')}`;
  expect(await statusWith(basic(password))).toBe(200);
  expect(await statusWith(basic(`${password.slice(0, -1)}y`))).not.toBe(200);
  const login = await fetch(`${dnode.rest}/rest/login/long/${encodeURIComponent(password)}`);
  const { desc: token } = (await login.json()) as { desc: string };
  expect(await statusWith(`Taosd ${token}`)).toBe(200);
  const client = await SocketClient.open(dnode.rest);
  expect(await client.request('conn', { user: 'long', password })).toMatchObject({ code: 0 });
  client.close();
  const shell = shellOf('long', password);
  onTestFinished(() => shell.close());
  expect(await shell.execute('select server_status()')).toMatchObject({ kind: 'rows' });
});

test('a password cannot be too long, or be mistaken for a token or a hash', async () => {
  const hash = /'(\$scrypt[^']+)'/.exec(JSON.stringify(await run(dnode, 'show create user guest')));
  for (const password of ['x'.repeat(256), `tdn.guest.${'a'.repeat(32)}`, hash![1]])
    expect(await asGuest(`alter user guest pass '${password}'`)).toMatchObject({ code: 512 });
});

test('dropping a table and deleting rows are in the audit log', async () => {
  const statements = ['delete from w.gone where ts < 5', 'drop table w.gone'];
  await run(dnode, 'create table w.gone (ts timestamp, v int)');
  for (const text of statements) {
    expect(await asGuest(text)).toMatchObject({ status: 'succ' });
    await waitForLog(dnode, new RegExp(`user guest at \\S+: ${text}`));
  }
});
