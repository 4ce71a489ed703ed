/** The subscription protocol at /rest/tmq (docs/internals/protocols/websocket.md). */
import { startDnode } from '@tdnode/testcluster';
import { until } from '@tdnode/testkit';
import { afterEach, describe, expect, test } from 'vitest';
import {
  TmqClient,
  readBlock,
  readMessageData,
  type TmqRow,
  type TmqSubscription,
  type TmqValue,
} from './tmq-client.ts';

const dnode = await startDnode({ minTablesPerVnode: 10, maxVgroupsPerDb: 4 });
const clients: TmqClient[] = [];
const T0 = Date.now() - 3_600_000;
/** How long the server may block a poll whose message is certain to come. */
const POLL_MS = 1_200_000;
const AUTOMATIC = { 'enable.auto.commit': 'true', 'auto.commit.interval.ms': '0' };

afterEach(() => clients.splice(0).forEach((client) => client.close()));

async function run(...statements: string[]): Promise<unknown[][]> {
  let rows: unknown[][] = [];
  for (const statement of statements) {
    const response = await dnode.sql(statement);
    expect({ statement, ...response }).toMatchObject({ statement, status: 'succ' });
    rows = response.data as unknown[][];
  }
  return rows;
}

/** A database, its supertable `m (ts, v)`, and a topic of that with the database's name. */
async function createTopic(name: string): Promise<void> {
  await run(
    `create database ${name}`,
    `create table ${name}.m (ts timestamp, v int) tags (t int)`,
    `create topic ${name} as stable ${name}.m`,
  );
}

/** One insert with one row for each value, in the table that `tableOf` names. */
async function write(
  db: string,
  values: readonly number[],
  tableOf: (value: number) => string = () => 'a',
): Promise<void> {
  const parts = values.map(
    (v) => `${db}.${tableOf(v)} using ${db}.m tags (1) values (${T0 + v}, ${v})`,
  );
  await run(`insert into ${parts.join(' ')}`);
}

async function subscribe(topic: string, more: Partial<TmqSubscription> = {}): Promise<TmqClient> {
  const client = await TmqClient.subscribe(dnode, { group: 'g', topics: [topic], ...more });
  clients.push(client);
  return client;
}

/** Polls until there are at least `count` rows. */
async function read(client: TmqClient, count: number): Promise<TmqRow[]> {
  const rows: TmqRow[] = [];
  while (rows.length < count) {
    const more = await client.poll(POLL_MS);
    if (more.length === 0) throw new Error(`only ${rows.length} of ${count} rows arrived`);
    rows.push(...more);
  }
  return rows;
}

async function readValues(client: TmqClient, count: number): Promise<number[]> {
  return (await read(client, count))
    .map(({ values }) => Number(values[1]))
    .toSorted((a, b) => a - b);
}

/** Polls without fetching. */
async function announce(
  client: TmqClient,
  args: object = {},
): Promise<{ id: number; vgId: number; offset: number }> {
  const response = await client.request('poll', { blocking_time: POLL_MS, ...args });
  expect(response).toMatchObject({ have_message: true, message_type: 1 });
  const { message_id: id, vgroup_id: vgId, offset } = response;
  return { id: Number(id), vgId: Number(vgId), offset: Number(offset) };
}

async function consumersOf(topic: string): Promise<unknown[][]> {
  return (await run('show consumers')).filter((row) => row.includes(topic));
}

function range(from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, i) => from + i);
}

function failure(code: number, text: string): object {
  return { code, message: expect.stringContaining(text) as unknown };
}

describe('rows', () => {
  const types: readonly (readonly [type: string, literal: string, value: TmqValue])[] = [
    ['bool', 'true', true],
    ['tinyint', '-127', -127],
    ['smallint', '-32767', -32_767],
    ['int', '-2147483647', -2_147_483_647],
    ['bigint', '-4294967297', -4_294_967_297],
    ['bigint', '-9223372036854775807', -9_223_372_036_854_775_807n],
    ['tinyint unsigned', '254', 254],
    ['smallint unsigned', '65534', 65_534],
    ['int unsigned', '4294967294', 4_294_967_294],
    ['bigint unsigned', '18446744073709551614', 18_446_744_073_709_551_614n],
    ['float', '1.5', 1.5],
    ['double', '-1e300', -1e300],
    ['binary(200)', `'${'é'.repeat(100)}'`, 'é'.repeat(100)],
    ['nchar(8)', "'aé水😀'", 'aé水😀'],
    ['nchar(8)', "''", ''],
    ['varbinary(8)', String.raw`'\x00ff'`, Uint8Array.of(0, 255)],
    ['timestamp', '-5', -5],
  ];

  test.each([
    ['ms', 0, T0],
    ['us', 1, T0 * 1000 + 1],
    ['ns', 2, BigInt(T0) * 1_000_000n + 1n],
  ])('every type and NULL arrive from each kind of topic, in %s', async (unit, precision, time) => {
    const db = `types_${unit}`;
    const later = typeof time === 'bigint' ? time + 1n : time + 1;
    await run(
      `create database ${db} precision '${unit}'`,
      `create table ${db}.m (ts timestamp, ${types.map(([type], i) => `c${i} ${type}`).join(', ')}) tags (j json)`,
      `create topic ${db}_db as database ${db}`,
      `create topic ${db}_stable as stable ${db}.m`,
      `create topic ${db}_select as select * from ${db}.m`,
      `insert into ${db}.a using ${db}.m tags ('{"k":"水"}') values (${time}, ${types.map(([, literal]) => literal).join(', ')})` +
        ` (${later}${', null'.repeat(types.length)})`,
    );
    const columns = ['ts', ...types.map((_, i) => `c${i}`)];
    const rows = [
      [time, ...types.map(([, , value]) => value)],
      [later, ...types.map(() => null)],
    ];
    const blocksOf = async (kind: string): Promise<unknown> => {
      const client = await subscribe(`${db}_${kind}`);
      return client.fetch((await announce(client)).id);
    };
    expect(await blocksOf('db')).toMatchObject([{ table: 'a', columns, precision, rows }]);
    expect(await blocksOf('stable')).toMatchObject([{ table: 'a', columns, precision, rows }]);
    const tagged = rows.map((row) => row.concat('{"k":"水"}'));
    expect(await blocksOf('select')).toMatchObject([
      { table: undefined, columns: [...columns, 'j'], precision, rows: tagged },
    ]);
  });

  test('many messages of computed columns keep their own values', async () => {
    await createTopic('many');
    await run("create topic computed as select ts, v * 2, concat(tbname, 'x') from many.m");
    const client = await subscribe('computed');
    await run(
      `insert into many.a using many.m tags (1) values ${range(0, 20_000)
        .map((v) => `(${T0 + v}, ${v})`)
        .join('')}`,
    );
    const rows = await read(client, 20_000);
    expect(rows.map(({ values }) => values.join())).toEqual(
      range(0, 20_000).map((v) => `${T0 + v},${v * 2},ax`),
    );
  });

  test('the three ways to fetch return one block per table, or one in all without names', async () => {
    await createTopic('ways');
    await write('ways', range(0, 12), (v) => ['a', 'b', 'ab'][v % 3]!);
    const client = await subscribe('ways');
    const { id } = await announce(client);
    const args = { message_id: id };
    const blocks = await client.fetch(id);
    expect(
      Object.fromEntries(blocks.map(({ table, rows }) => [table, rows.map(([, v]) => v)])),
    ).toEqual({
      a: [0, 3, 6, 9],
      b: [1, 4, 7, 10],
      ab: [2, 5, 8, 11],
    });
    const raw = await client.requestBytes('fetch_raw', { ...args, req_id: 77 });
    expect([raw.readUInt32LE(8), raw.readUInt32LE(16), raw.readUInt32LE(32)]).toEqual([
      77,
      id,
      raw.length - 38,
    ]);
    expect(readMessageData(raw.subarray(38))).toEqual(blocks);
    await expect(client.requestBytes('fetch_block', args)).rejects.toMatchObject(
      failure(0xffff, 'send fetch first'),
    );
    for (const { table, rows } of blocks) {
      const fields = { fields_names: ['ts', 'v'], fields_types: [9, 4], fields_lengths: [8, 4] };
      expect(await client.request('fetch', args)).toMatchObject({
        completed: false,
        table_name: table,
        rows: 4,
        ...fields,
      });
      expect(readBlock((await client.requestBytes('fetch_block', args)).subarray(24))).toEqual(
        rows,
      );
    }
    expect(await client.request('fetch', args)).toMatchObject({ completed: true });

    const login = {
      user: 'root',
      password: 'taosdata',
      topics: ['ways'],
      offset_reset: 'earliest',
    };
    const node = { connector: 'nodejs-ws-v3.5.0', config: { 'msg.with.table.name': 'true' } };
    for (const more of [{ group_id: 'plain' }, { group_id: 'node', ...node }]) {
      await client.request('subscribe', { ...login, ...more });
      expect(await client.fetch((await announce(client)).id)).toMatchObject([
        { table: undefined, rows: blocks.flatMap(({ rows }) => rows) },
      ]);
    }
  });
});

describe('offsets', () => {
  test('commit, committed, position, assignment, seek and commit_offset agree', async () => {
    await createTopic('offsets');
    await write('offsets', [1]);
    const client = await subscribe('offsets');
    const { vgId } = (await read(client, 1))[0]!;
    await write('offsets', [2]);
    const { offset } = (await read(client, 1))[0]!;
    const partition = { topic: 'offsets', vgroup_id: vgId };
    const { begin, end } = (await client.assignment('offsets'))[0]!;
    expect(await client.committed('offsets', vgId)).toBe(begin);
    expect(await client.committed('offsets', 999)).toBe(-2_147_467_247);
    await client.commit();
    expect(await client.committed('offsets', vgId)).toBe(end);
    expect(await client.request('position', { topic_vgroup_ids: [partition] })).toMatchObject({
      position: [end],
    });
    await client.seek('offsets', vgId, offset);
    expect(await readValues(client, 1)).toEqual([2]);
    await client.seek('offsets', vgId, 0);
    expect(await readValues(client, 2)).toEqual([1, 2]);
    expect(await client.request('commit_offset', { ...partition, offset })).toMatchObject({
      ...partition,
      offset,
    });
    await client.unsubscribe();
    expect(await client.request('list_topics', {})).toMatchObject({ topics: [] });
    expect(await readValues(await subscribe('offsets'), 1)).toEqual([2]);
  });

  test('a new group begins after the newest row by default', async () => {
    await createTopic('newest');
    await write('newest', [1]);
    const client = await subscribe('newest', { group: 'other' });
    await client.request('subscribe', {
      user: 'root',
      password: 'taosdata',
      group_id: 'g',
      topics: ['newest'],
    });
    await write('newest', [2]);
    expect(await readValues(client, 1)).toEqual([2]);
  });

  test('a message is redelivered until it is fetched and acknowledged', async () => {
    await createTopic('again');
    await write('again', [1, 2], (v) => `t${v}`);
    const client = await subscribe('again');
    const first = await announce(client, { message_id: 0 });
    const args = { message_id: first.id };
    expect(await announce(client, args)).toEqual(first);
    await client.request('fetch', args);
    await client.requestBytes('fetch_block', args);
    expect(await announce(client, args)).toEqual(first);
    expect(await client.fetch(first.id)).toHaveLength(2);
    expect(await announce(client, { message_id: 0 })).toEqual(first);
    for (let block = 0; block < 2; block++) {
      await client.request('fetch', args);
      await client.requestBytes('fetch_block', args);
    }
    expect(await client.request('poll', args)).toMatchObject({ have_message: false });
    await expect(client.fetch(first.id)).rejects.toMatchObject(
      failure(0xffff, `message ${first.id} cannot be fetched`),
    );
  });

  test('no commit or position passes a message that was not fetched', async () => {
    await createTopic('unfetched');
    await write('unfetched', [1]);
    const client = await subscribe('unfetched', { config: AUTOMATIC });
    await read(client, 1);
    await write('unfetched', [2]);
    const { vgId, offset } = await announce(client);
    expect(await client.assignment('unfetched')).toMatchObject([{ offset }]);
    await client.commit();
    expect(await client.committed('unfetched', vgId)).toBe(offset);
    await announce(client);
    await client.unsubscribe();
    expect(await readValues(await subscribe('unfetched'), 1)).toEqual([2]);
  });

  test('automatic commits include the last message after unsubscribe, but not after a lost connection', async () => {
    await createTopic('leaving');
    await write('leaving', [1]);
    const lost = await subscribe('leaving', { config: AUTOMATIC });
    await read(lost, 1);
    lost.close();
    const next = await subscribe('leaving', { config: AUTOMATIC });
    expect(await readValues(next, 1)).toEqual([1]);
    await next.unsubscribe();
    await write('leaving', [2]);
    expect(await readValues(await subscribe('leaving'), 1)).toEqual([2]);
  });
});

describe('membership', () => {
  test('two consumers share the vgroups, and one takes over what the other did not commit', async () => {
    await createTopic('shared');
    await write('shared', range(0, 40), (v) => `t${v}`);
    const a = await subscribe('shared');
    expect(await readValues(a, 40)).toEqual(range(0, 40));
    await a.commit();
    const b = await subscribe('shared');
    await until(async () =>
      expect([
        (await a.assignment('shared')).length,
        (await b.assignment('shared')).length,
      ]).toEqual([2, 2]),
    );
    await write('shared', range(40, 80), (v) => `t${v - 40}`);
    const ofA: number[] = [];
    const ofB: number[] = [];
    while (ofA.length + ofB.length < 40) {
      ofA.push(...(await a.poll(20)).map(({ values }) => Number(values[1])));
      ofB.push(...(await b.poll(20)).map(({ values }) => Number(values[1])));
    }
    expect(new Set([...ofA, ...ofB])).toEqual(new Set(range(40, 80)));
    expect(ofB).not.toEqual([]);
    await a.commit();
    b.close();
    expect(new Set(await readValues(a, ofB.length))).toEqual(new Set(ofB));
  });

  test('the same subscription keeps the consumer, and another replaces it', async () => {
    await createTopic('kept');
    await createTopic('added');
    await write('kept', [1]);
    const client = await subscribe('kept');
    await read(client, 1);
    await client.subscribe({ group: 'g', topics: ['kept'] });
    await write('kept', [2]);
    expect(await readValues(client, 1)).toEqual([2]);
    await client.subscribe({ group: 'g', topics: ['kept', 'added'] });
    expect(await client.request('list_topics', {})).toMatchObject({ topics: ['added', 'kept'] });
    expect(await consumersOf('kept')).toHaveLength(1);
    expect(await readValues(client, 2)).toEqual([1, 2]);
  });

  test('a new Node consumer on a pooled connection begins at the committed offsets', async () => {
    await createTopic('pooled');
    const client = await subscribe('pooled');
    const args = {
      user: 'root',
      password: 'taosdata',
      group_id: 'g',
      topics: ['pooled'],
      connector: 'nodejs-ws-v3.5.0',
    };
    await client.request('subscribe', args);
    await write('pooled', [1]);
    await read(client, 1);
    await client.request('subscribe', args);
    expect(await readValues(client, 1)).toEqual([1]);
  });

  test('a connection that closes during a poll or a subscribe leaves its group', async () => {
    await createTopic('closing');
    const config = { 'session.timeout.ms': '600000' };
    const polling = await subscribe('closing', { config });
    const joining = await TmqClient.open(dnode);
    expect(await consumersOf('closing')).toHaveLength(1);
    const pending = Promise.allSettled([
      polling.poll(-1),
      joining.subscribe({ group: 'h', topics: ['closing'], config }),
    ]);
    polling.close();
    joining.close();
    expect(await pending).toMatchObject([{ status: 'rejected' }, { status: 'rejected' }]);
    await subscribe('closing', { group: 'last' });
    await until(async () =>
      expect(await consumersOf('closing')).toEqual([expect.arrayContaining(['last'])]),
    );
  });

  test('a waiting poll gives way to the next request', async () => {
    await createTopic('waiting');
    const client = await subscribe('waiting');
    const responses = Promise.all([client.poll(-1), client.request('list_topics', {})]);
    expect(await responses).toMatchObject([[], { topics: ['waiting'] }]);
  });
});

describe('access', () => {
  async function createReader(name: string): Promise<void> {
    await createTopic(name);
    await run(`create user ${name} pass 'first-secret'`, `grant read on ${name}.* to ${name}`);
    await write(name, [1]);
  }

  test('a revoke ends a waiting poll', async () => {
    await createReader('revoked');
    const login = { user: 'revoked', password: 'first-secret' };
    const client = await subscribe('revoked', login);
    await read(client, 1);
    const polled = Promise.allSettled([client.poll(POLL_MS)]);
    await run('revoke read on revoked.* from revoked');
    expect(await polled).toMatchObject([{ reason: { code: 771 } }]);
    await expect(subscribe('revoked', login)).rejects.toMatchObject({ code: 771 });
  });

  test('after a change of password, a polled message goes to another consumer', async () => {
    await createReader('changed');
    const client = await subscribe('changed', {
      user: 'changed',
      password: 'first-secret',
      config: AUTOMATIC,
    });
    const { id } = await announce(client);
    await run("alter user changed pass 'second-secret'");
    await expect(client.fetch(id)).rejects.toMatchObject({ code: 3 });
    await expect(client.commit()).rejects.toMatchObject({ code: 3 });
    expect(await readValues(await subscribe('changed'), 1)).toEqual([1]);
  });

  test('a token works in each of its places until it is dropped', async () => {
    await createReader('holder');
    const token = String((await run('create token feed from user holder'))[0]![0]);
    const client = await subscribe('holder', { user: '', password: token });
    expect(await readValues(client, 1)).toEqual([1]);
    await client.subscribe({
      group: 'h',
      topics: ['holder'],
      password: '',
      config: { 'td.connect.token': token },
    });
    expect(await readValues(client, 1)).toEqual([1]);
    await client.request('subscribe', { bearer_token: token, group_id: 'i', topics: ['holder'] });
    const polled = Promise.allSettled([client.poll(POLL_MS)]);
    await run('drop token feed');
    expect(await polled).toMatchObject([{ reason: { code: 3 } }]);
  });
});

describe('bad input', () => {
  test('a subscription is refused with the option and the cause', async () => {
    await createTopic('refused');
    const cases: readonly (readonly [Partial<TmqSubscription>, number, string])[] = [
      [{ password: 'wrong' }, 3, 'uthentication'],
      [{ topics: ['absent'] }, 914, 'absent'],
      [{ topics: [] }, 512, '0 topics'],
      [{ group: '' }, 512, 'group.id is missing'],
      [{ config: { 'auto.offset.reset': 'none' } }, 915, 'auto.offset.reset is none'],
      [{ config: { 'auto.offset.reset': 'middle' } }, 512, 'auto.offset.reset is "middle"'],
      [{ config: { 'enable.auto.commit': 'yes' } }, 512, 'enable.auto.commit is "yes"'],
      [{ config: { 'auto.commit.interval.ms': '-1' } }, 512, 'auto.commit.interval.ms is "-1"'],
      [{ config: { 'session.timeout.ms': 5 } }, 512, 'session.timeout.ms 5'],
      [{ config: { 'max.poll.interval.ms': '1e9' } }, 512, 'max.poll.interval.ms is "1e9"'],
      [{ config: { 'client.id': [] } }, 512, 'client.id is []'],
      [{ config: { 'auto.ofset.reset': 'latest' } }, 512, 'no option auto.ofset.reset'],
      [
        { config: { 'experimental.snapshot.enable': 'true' } },
        256,
        'experimental.snapshot.enable is true',
      ],
      [{ config: { 'enable.replay': true } }, 256, 'enable.replay is true'],
    ];
    for (const [more, code, text] of cases)
      await expect(subscribe('refused', more)).rejects.toMatchObject(failure(code, text));
    await subscribe('refused', {
      config: { 'enable.replay': 'false', 'min.poll.rows': '10', 'td.connect.ip': 'h' },
    });
    expect(await consumersOf('refused')).toHaveLength(1);
  });

  test('a bad request is refused, and the subscription goes on', async () => {
    await createTopic('requests');
    await write('requests', [1]);
    const client = await TmqClient.open(dnode);
    clients.push(client);
    expect(await client.request('version', {})).toMatchObject({ version: '3.3.8.0' });
    await expect(client.poll()).rejects.toThrow('send subscribe first');
    await client.subscribe({ group: 'g', topics: ['requests'] });
    const { vgId } = (await read(client, 1))[0]!;
    const topic = 'requests';
    const cases: readonly (readonly [string, object, number, string])[] = [
      ['fetch_json_meta', {}, 256, 'fetch_json_meta'],
      ['subscribe', { topics: topic }, 512, 'topics is "requests"'],
      ['subscribe', { topics: [topic], config: 'x' }, 512, 'config is "x"'],
      ['poll', { blocking_time: 'long' }, 512, 'blocking_time is "long"'],
      ['fetch_raw', {}, 512, 'message_id is missing'],
      ['fetch', { message_id: 99 }, 0xffff, 'message 99'],
      ['assignment', { topic: 'absent' }, 914, 'absent'],
      ['position', { topic_vgroup_ids: [null] }, 512, 'topic_vgroup_ids is [null]'],
      ['seek', { topic, vgroup_id: vgId, offset: 1.5 }, 512, 'offset is 1.5'],
      ['seek', { topic, vgroup_id: vgId, offset: 999 }, 915, 'not 999'],
      ['seek', { topic, vgroup_id: 999, offset: 0 }, 915, 'vgroup 999'],
      ['commit_offset', { topic, vgroup_id: vgId, offset: -1 }, 915, 'not -1'],
    ];
    for (const [action, args, code, text] of cases)
      await expect(client.request(action, args)).rejects.toMatchObject(failure(code, text));
    await write('requests', [2]);
    expect(await readValues(client, 1)).toEqual([2]);
    await client.unsubscribe();
    await expect(client.poll()).rejects.toMatchObject(failure(0xffff, 'no subscription'));
  });
});
