/** The messages of TDengine 3's connectors, byte for byte as in docs/protocol/websocket.md. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { taosd } from './shared-server.ts';
import { SocketClient, bindMessage } from './websocket-client.ts';

let client: SocketClient;
beforeAll(async () => {
  for (const statement of [
    'create database ws3',
    'create table ws3.t (ts timestamp, a int, s binary(8))',
    "insert into ws3.t values (1700000000123, 7, 'ab') (1700000000124, null, null)",
    'create table ws3.meters (ts timestamp, a double, b bigint, s nchar(8)) tags (place binary(16), n int)',
  ])
    expect((await taosd.sql(statement)).status, statement).toBe('succ');
  client = await SocketClient.open(taosd.rest);
});
afterAll(() => client.close());

async function rows(sql: string): Promise<unknown> {
  const answer = await taosd.sql(sql);
  expect(answer.status, `${sql}: ${answer.desc}`).toBe('succ');
  return answer.data;
}

test('login, a statement and its rows, names from information_schema', async () => {
  expect(await client.request('query', { sql: 'select 1' })).toMatchObject({
    code: 2,
    message: expect.stringContaining('send conn first'),
  });
  expect(await client.request('conn', { user: 'root', password: 'wrong' })).toMatchObject({
    code: 3,
  });
  const login = { user: 'root', password: 'taosdata', db: 'ws3' };
  expect(await client.request('conn', login)).toMatchObject({ code: 0, version: '3.3.8.0' });
  const sql = "select `precision` from information_schema.ins_databases where name = 'ws3'";
  expect(await client.request('query', { sql })).toMatchObject({ fields_names: ['precision'] });
  const result = await client.request('query', { sql: 'select * from t' });
  expect(result).toMatchObject({
    is_update: false,
    fields_names: ['ts', 'a', 's'],
    fields_types: [9, 4, 8],
    precision: 0,
  });
  const id = result['id'] as number;
  const block = (await client.fetch(id)).subarray(55);
  expect([block.readInt32LE(8), block.readInt32LE(12), block.readInt32LE(4)]).toEqual([
    2,
    3,
    block.length,
  ]);
  // After a 28-byte header and 5 + 4 bytes per column come times, numbers and strings, each after
  // its NULL information.
  const data = block.subarray(28 + 3 * 9);
  expect([data[0], data.readBigInt64LE(1)]).toEqual([0, 1_700_000_000_123n]);
  expect([data[17], data.readInt32LE(18)]).toEqual([0b0100_0000, 7]);
  expect([
    data.readInt32LE(26),
    data.readInt32LE(30),
    data.readUInt16LE(34),
    data.toString('utf8', 36, 38),
  ]).toEqual([0, -1, 2, 'ab']);
  expect((await client.fetch(id))[50]).toBe(1);
});

/** Opens and prepares a statement. Returns its id and the response. */
async function prepare(sql: string): Promise<{ id: number; answer: Record<string, unknown> }> {
  const { stmt_id: id } = await client.request('stmt2_init', { single_stb_insert: true });
  const answer = await client.request('stmt2_prepare', { stmt_id: id, sql, get_fields: true });
  return { id: id as number, answer };
}

async function execute(id: number): Promise<Record<string, unknown>> {
  return client.request('stmt2_exec', { stmt_id: id });
}

test('values bound to an insert become rows of automatically created tables', async () => {
  const { id, answer } = await prepare(
    'insert into ? using meters tags (?, 5) values (?, ?, ?, ?)',
  );
  expect(answer).toMatchObject({ code: 0, is_insert: true, fields_count: 6 });
  const fields = answer['fields'] as { name: string; bind_type: number }[];
  expect(fields.map(({ name, bind_type }) => [name, bind_type])).toEqual([
    ['tbname', 4],
    ['place', 2],
    ...['ts', 'a', 'b', 's'].map((name) => [name, 1]),
  ]);
  const time = 1_700_000_000_000;
  const bound = bindMessage([
    {
      name: 'm1',
      tags: [[8, 0, ["it's"]]],
      columns: [
        [9, 8, [time + 1, time]],
        [7, 8, [1.5, null]],
        [5, 8, [2, -3]],
        [10, 0, ['é', null]],
      ],
    },
    {
      name: 'ws3.m2',
      tags: [[8, 0, [null]]],
      columns: [
        [9, 8, [time]],
        [7, 8, [4]],
        [5, 8, [5]],
        [10, 0, ['x']],
      ],
    },
  ]);
  expect(JSON.parse((await client.send(9, id, bound)).toString())).toMatchObject({
    code: 0,
    action: 'stmt2_bind',
    req_id: 5,
  });
  expect(await execute(id)).toMatchObject({ code: 0, affected: 3 });
  expect(
    await rows('select tbname, a, b, s, place, n from ws3.meters order by tbname, ts'),
  ).toEqual([
    ['m1', null, -3, null, "it's", 5],
    ['m1', 1.5, 2, 'é', "it's", 5],
    ['m2', 4, 5, 'x', null, 5],
  ]);
  // Tables that were dropped meanwhile are created again.
  await taosd.sql('drop table ws3.m1');
  await client.send(9, id, bound);
  expect(await execute(id)).toMatchObject({ code: 0, affected: 3 });
  expect(await rows('select count(*) from ws3.meters')).toEqual([[3]]);
  expect(await client.request('stmt2_close', { stmt_id: id })).toMatchObject({ code: 0 });
  expect(await execute(id)).toMatchObject({ code: 512 });
});

test('a value that does not fit its column is refused by name, and the statement can be bound again', async () => {
  const { id } = await prepare('insert into meters (tbname, ts, s, n) values (?, ?, ?, ?)');
  const one = (text: string, type = 10): Buffer =>
    bindMessage([
      {
        name: 'm3',
        tags: [[4, 4, [9]]],
        columns: [
          [9, 8, [1.7e12]],
          [type, 0, [text]],
        ],
      },
    ]);
  await client.send(9, id, one('nine char'));
  expect(await execute(id)).toMatchObject({
    code: 512,
    message: expect.stringContaining('column "s" is NCHAR(8), and the value has length 9'),
  });
  await client.send(9, id, one('eight ch'));
  expect(await execute(id)).toMatchObject({ code: 0, affected: 1 });
  const cut = await client.send(9, id, one('x').subarray(0, 60));
  expect(JSON.parse(cut.toString())).toMatchObject({
    code: 512,
    message: expect.stringContaining('malformed bind message'),
  });
  expect((await prepare('insert into nosuch values (?)')).answer).toMatchObject({ code: 866 });
});

test('a query with bound values', async () => {
  const { id, answer } = await prepare('select a from t where s = ? and a > ?');
  expect(answer).toMatchObject({ is_insert: false, fields_count: 2 });
  const columns = [[8, 0, ['ab']] as const, [4, 4, [6]] as const];
  await client.send(9, id, bindMessage([{ name: 'x', tags: [], columns }]));
  expect(await execute(id)).toMatchObject({ code: 0, affected: 0 });
  const result = await client.request('stmt2_result', { stmt_id: id });
  expect(result).toMatchObject({ fields_names: ['a'] });
  const block = (await client.fetch(result['id'] as number)).subarray(55);
  expect([block.readInt32LE(8), block.readInt32LE(28 + 9 + 1)]).toEqual([1, 7]);
});

test('the older statement API binds values as raw blocks', async () => {
  const { stmt_id: id } = await client.request('init', {});
  const sql = 'insert into ? values (?, ?, ?)';
  expect(await client.request('prepare', { stmt_id: id, sql })).toMatchObject({ is_insert: true });
  expect(await client.request('set_table_name', { stmt_id: id, name: 't' })).toMatchObject({
    code: 0,
  });
  // A fetched block, here with shifted timestamps, can be bound again.
  const result = await client.request('query', { sql: 'select ts + 10a, a, s from t' });
  const block = (await client.fetch(result['id'] as number)).subarray(55);
  expect(JSON.parse((await client.send(2, id as number, block)).toString())).toMatchObject({
    code: 0,
    action: 'bind',
  });
  expect(await client.request('add_batch', { stmt_id: id })).toMatchObject({ code: 0 });
  expect(await client.request('exec', { stmt_id: id })).toMatchObject({ code: 0, affected: 2 });
  expect(await rows('select a, s from ws3.t')).toEqual([
    [7, 'ab'],
    [null, null],
    [7, 'ab'],
    [null, null],
  ]);
});
