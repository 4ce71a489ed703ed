/** The messages of TDengine 3's connectors, byte for byte as in docs/internals/protocols/websocket.md. */
import { startDnode } from '@tdnode/testcluster';
import { until } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { SocketClient, bindMessage } from './websocket-client.ts';

const dnode = await startDnode();
let client: SocketClient;
beforeAll(async () => {
  for (const statement of [
    'create database ws3',
    'create table ws3.t (ts timestamp, a int, s binary(8))',
    "insert into ws3.t values (1700000000123, 7, 'ab') (1700000000124, null, null)",
    'create table ws3.meters (ts timestamp, a double, b bigint, s nchar(8)) tags (place binary(16), n int)',
  ])
    expect((await dnode.sql(statement)).status, statement).toBe('succ');
  client = await SocketClient.open(dnode.rest);
});
afterAll(() => client.close());

async function rows(sql: string): Promise<unknown> {
  const answer = await dnode.sql(sql);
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
  await dnode.sql('drop table ws3.m1');
  await client.send(9, id, bound);
  expect(await execute(id)).toMatchObject({ code: 0, affected: 3 });
  expect(await rows('select count(*) from ws3.meters')).toEqual([[3]]);
  expect(await client.request('stmt2_close', { stmt_id: id })).toMatchObject({ code: 0 });
  expect(await execute(id)).toMatchObject({ code: 512 });
});

test('a bound NULL erases a stored value, and NONE keeps it', async () => {
  const times = [1_700_000_000_000, 1_700_000_000_001];
  await rows('create table ws3.twice (ts timestamp, a int)');
  await rows(`insert into ws3.twice values (${times[0]}, 1) (${times[1]}, 2)`);
  const { id } = await prepare('insert or replace into twice values (?, ?)');
  await client.send(
    9,
    id,
    bindMessage([
      {
        name: 'twice',
        tags: [],
        columns: [
          [9, 8, times],
          [4, 4, [null, undefined]],
        ],
      },
    ]),
  );
  expect(await execute(id)).toMatchObject({ code: 0, affected: 2 });
  expect(await rows('select a from ws3.twice')).toEqual([[null], [2]]);
  await rows('drop table ws3.twice');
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

test('a bound name is the exact table if there is one, and a bound number is no other text', async () => {
  await rows('create table ws3.`T` (ts timestamp, s binary(8))');
  const insert = await prepare('insert into ? values (?, ?)');
  const row = [[9, 8, [1_700_000_000_000]] as const, [8, 0, ['north']] as const];
  await client.send(9, insert.id, bindMessage([{ name: 'T', tags: [], columns: row }]));
  expect(await execute(insert.id)).toMatchObject({ code: 0, affected: 1 });

  await rows('alter user root dialect 3');
  const copy = await prepare('insert into `T` select ts + 1a, s from ? where s <> ?');
  const columns = [[8, 0, ['T']] as const, [4, 4, [0]] as const];
  await client.send(9, copy.id, bindMessage([{ name: 'x', tags: [], columns }]));
  expect(await execute(copy.id)).toMatchObject({ code: 0, affected: 1 });
  await rows('alter user root dialect default');
  await rows('drop table ws3.`T`');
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

/** Prepares an insert into a new supertable, and returns a function that writes a table with these JSON tags. */
async function jsonTagWriter(supertable: string, tags: readonly string[]) {
  await rows(`create table ws3.${supertable} (ts timestamp, a int) tags (${tags.join()})`);
  const { stmt_id } = await client.request('init', {});
  const sql = `insert into ? using ${supertable} tags (${tags.map(() => '?').join()}) values (?, ?)`;
  await client.request('prepare', { stmt_id, sql });
  const result = await client.request('query', { sql: 'select ts, a from t limit 1' });
  const block = (await client.fetch(result['id'] as number)).subarray(55);
  return async (name: string, json: string) => {
    await client.request('set_table_name', { stmt_id, name });
    const response = await client.requestJson(
      'set_tags',
      `"stmt_id":${Number(stmt_id)},"tags":${json}}`,
    );
    expect(response).toMatchObject({ action: 'set_tags', stmt_id });
    if (response['code'] !== 0) return response;
    await client.send(2, stmt_id as number, block);
    return client.request('exec', { stmt_id });
  };
}

test('JSON tags are stored exactly, or refused', async () => {
  const tags = ['b bool', 'i bigint', 'd double', 's nchar(8)', 'v varbinary(4)'];
  const write = await jsonTagWriter('tagged', tags);
  const full = String.raw`[true, 9007199254740993, -1.5e-3, "1\"温", "00ff"]`;
  expect(await write('all_tags', full)).toMatchObject({ code: 0, affected: 1 });
  expect(await write('no_tags', '[null,null,null,"null",null]')).toMatchObject({ code: 0 });
  const values = 'b, cast(i as binary(20)), d, s, length(v)';
  expect(await rows(`select ${values} from ws3.tagged order by tbname`)).toEqual([
    [1, '9007199254740993', -0.0015, '1"温', 2],
    [null, null, null, 'null', null],
  ]);
  for (const [json, message] of [
    ['[true]', 'a list of 5 values'],
    ['"x"', 'a list of 5 values'],
    ['[true,1.5,0,"",""]', 'tag "i" is BIGINT and cannot hold "1.5"'],
    ['[true,1,0,{},""]', 'tag "s" is an object'],
    ['[true,1,0,"","[1, 2]"]', 'tag "v" is VARBINARY'],
  ])
    expect(await write('refused', json!)).toMatchObject({
      code: 512,
      message: expect.stringContaining(message!),
    });
});

test('a tag of type JSON is sent as a string', async () => {
  const write = await jsonTagWriter('documents', ['j json']);
  expect(await write('document', JSON.stringify(['{"k":1}']))).toMatchObject({ code: 0 });
  expect(await rows("select count(*) from ws3.documents where j->'k' = 1")).toEqual([[1]]);
});

test('an error has the members by which connectors route it', async () => {
  const { stmt_id } = await client.request('init', {});
  expect(await client.request('prepare', { stmt_id, sql: 'insert into ? ?' })).toMatchObject({
    code: expect.toSatisfy((code) => code !== 0),
    stmt_id,
    is_insert: false,
  });
  for (const action of ['use_result', 'get_tag_fields', 'set_tags', 'bind', 'stmt_get_param'])
    expect(await client.request(action, { stmt_id })).toMatchObject({
      code: expect.toBeOneOf([256, 512]),
      action,
      stmt_id,
    });
  const binary = async (action: number) =>
    JSON.parse((await client.send(action, 77, Buffer.alloc(40))).toString());
  expect(await Promise.all([1, 2, 9, 4, 5, 10].map(binary))).toMatchObject([
    { code: 512, action: 'set_tags', stmt_id: 77 },
    { code: 512, action: 'bind', stmt_id: 77 },
    { code: 512, action: 'stmt2_bind', stmt_id: 77 },
    { code: 256, action: 'write_raw_block' },
    { code: 256, action: 'write_raw_block_with_fields' },
    { code: 256, action: 'validate_sql' },
  ]);
  const consumer = await SocketClient.open(dnode.rest, '/rest/tmq');
  for (const action of ['committed', 'position'])
    expect(await consumer.request(action, {})).toMatchObject({ code: 2, [action]: [] });
  consumer.close();
});

test('an open result cannot be fetched after its user is dropped', async () => {
  await rows("create user ws3_reader pass 'x'");
  const reader = await SocketClient.open(dnode.rest);
  await reader.request('conn', { user: 'ws3_reader', password: 'x' });
  const { id } = await reader.request('query', { sql: 'select * from ws3.t' });
  await rows('drop user ws3_reader');
  await until(async () => (await reader.request('get_current_db', {}))['code'] === 3);
  expect((await reader.fetch(id as number)).readUInt32LE(34)).toBe(3);
  reader.close();
});
