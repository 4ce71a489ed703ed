/** Each action runs with the rights that its connection's login has at that moment. */
import { ErrorCode } from '@tdnode/common';
import { startDnode } from '@tdnode/testcluster';
import { sql, until } from '@tdnode/testkit';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { SocketClient, bindMessage } from './websocket-client.ts';

const dnode = await startDnode();
const REFUSED = { code: expect.toBeOneOf([ErrorCode.MND_NO_RIGHTS, ErrorCode.TSC_NO_WRITE_AUTH]) };
const BINARY_QUERY = 6;
const BINARY_BIND = 9;

beforeAll(async () => {
  await sql(dnode, 'create database d');
  await sql(dnode, 'create database hidden');
  await sql(dnode, 'create table d.t (ts timestamp, v int)');
  await sql(dnode, 'insert into d.t values (now, 1)');
});

async function connectAs(user: string, right: string): Promise<SocketClient> {
  await sql(dnode, `create user ${user} pass 'x'`);
  await sql(dnode, `grant ${right} on d.* to ${user}`);
  const client = await SocketClient.open(dnode.rest);
  onTestFinished(() => client.close());
  expect(await client.request('conn', { user, password: 'x', db: 'd' })).toMatchObject({ code: 0 });
  return client;
}

async function binaryQuery(client: SocketClient, text: string): Promise<unknown> {
  const head = Buffer.from([1, 0, text.length, 0, 0, 0]);
  return JSON.parse(
    String(await client.send(BINARY_QUERY, 0, Buffer.concat([head, Buffer.from(text)]))),
  );
}

async function expectUnchanged(): Promise<void> {
  expect([await sql(dnode, 'select v from d.t'), await sql(dnode, 'show d.stables')]).toEqual([
    [[1]],
    [],
  ]);
}

test('a reader changes nothing by a statement, in text or binary', async () => {
  const client = await connectAs('reader', 'read');
  for (const text of [
    'delete from t where ts > 0',
    'drop table t',
    'drop database d',
    'use hidden',
  ]) {
    expect(await client.request('query', { sql: text }), text).toMatchObject(REFUSED);
    expect(await binaryQuery(client, text), text).toMatchObject(REFUSED);
  }
  await expectUnchanged();
});

test('a reader writes no points', async () => {
  const client = await connectAs('points', 'read');
  expect(await client.request('insert', { protocol: 1, data: 'm v=1' })).toMatchObject(REFUSED);
  await expectUnchanged();
});

test('a failed login does not change the user', async () => {
  const client = await connectAs('second', 'read');
  expect(await client.request('conn', { user: 'root', password: 'x' })).toMatchObject({ code: 3 });
  expect(await client.request('query', { sql: 'drop table d.t' })).toMatchObject(REFUSED);
});

test('a change of password ends every kind of request', async () => {
  const client = await connectAs('changed', 'all');
  await sql(dnode, "alter user changed pass 'y'");
  await until(async () => (await client.request('get_current_db', {}))['code'] === 3);
  expect(await client.request('insert', { protocol: 1, data: 'm v=1' })).toMatchObject({ code: 3 });
  expect(await client.request('stmt2_init', {})).toMatchObject({ code: 3 });
  expect(await binaryQuery(client, 'drop table t')).toMatchObject({ code: 3 });
  await expectUnchanged();
});

test('a prepared insert needs the right to write when it runs', async () => {
  const client = await connectAs('prepared', 'all');
  const { stmt_id: id } = await client.request('stmt2_init', {});
  await client.request('stmt2_prepare', { stmt_id: id, sql: 'insert into ? values (?, ?)' });
  const bound = bindMessage([
    {
      name: 't',
      tags: [],
      columns: [
        [9, 8, [dnode.clock.now() + 1000]],
        [4, 4, [2]],
      ],
    },
  ]);
  expect(JSON.parse(String(await client.send(BINARY_BIND, id as number, bound)))).toMatchObject({
    code: 0,
  });
  await sql(dnode, 'revoke write on d.* from prepared');
  expect(await client.request('stmt2_exec', { stmt_id: id })).toMatchObject(REFUSED);
  await expectUnchanged();
});
