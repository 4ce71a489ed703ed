/** Subscriptions and consumer groups on a whole server in memory. */
import { ErrorCode, seededRandom, vectorValue, type VgId } from '@tdnode/common';
import {
  fetchFeedHeader,
  type ConsumerOptions,
  type FeedMessage,
  type FeedReader,
} from '@tdnode/coordinator';
import {
  DirectServer,
  closeAndCopy,
  openWithTables,
  putVnodeBack,
  rowsOf,
} from '@tdnode/testcluster';
import { ManualClock, until, type MemoryFileSystem } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const CONTEXT = {
  user: 'root',
  password: '',
  pathDb: 'd',
  dialect: undefined,
  signal: undefined,
  clientAddress: '127.0.0.1',
};

async function start(options = '') {
  const clock = new ManualClock();
  const { server, fs } = await openWithTables(clock, options);
  return { server, fs: fs as MemoryFileSystem, clock, now: clock.now() };
}

async function subscribe(
  server: DirectServer,
  source: object,
  from: unknown = 'latest',
  user = 'root',
) {
  const reader = await server.coordinator.subscribe(source as never, from as never, {
    ...CONTEXT,
    user,
  });
  onTestFinished(() => reader.close());
  return reader;
}

function consume(server: DirectServer, options: Partial<ConsumerOptions> = {}) {
  const defaults = {
    group: 'g',
    clientId: '',
    topics: ['t'],
    start: 'earliest',
    autoCommitMs: undefined,
  } as const;
  return server.coordinator.consume(
    { ...defaults, sessionMs: 12_000, maxPollMs: 300_000, ...options },
    CONTEXT,
  );
}

/** With the table's name first, where the message has one. */
function rowsIn({ batch, tables }: FeedMessage): unknown[][] {
  return rowsOf(batch).map((row, i) =>
    tables === undefined
      ? row
      : [Buffer.from(vectorValue(tables, i) as Uint8Array).toString(), ...row],
  );
}

/** The server's clock stands still, so a poll waits until there is a message. */
async function take(reader: FeedReader, count: number): Promise<unknown[][]> {
  const rows: unknown[][] = [];
  while (rows.length < count) rows.push(...rowsIn((await reader.poll(1000))!));
  return rows;
}

test('the database of a request may have capitals, and a client that has left gets no subscription', async () => {
  const { server, now } = await start();
  const reader = await server.coordinator.subscribe({ sql: 'select v from m' }, 'latest', {
    ...CONTEXT,
    pathDb: 'D',
  });
  await server.sql(`insert into a (ts, v) values (${now}, 1)`);
  expect(await take(reader, 1)).toEqual([[1]]);
  reader.close();
  const gone = { ...CONTEXT, signal: AbortSignal.abort() };
  const result = server.coordinator.execute(Buffer.from('subscribe select v from m'), gone);
  await expect(result).rejects.toMatchObject({
    detail: expect.stringMatching(/disconnected/),
  });
  await server.close();
});

test('a select delivers its results for late, repeated and NULL rows, in the order of writing', async () => {
  const { server, now } = await start('update 0');
  await server.sql(`insert into a values (${now - 9}, 9, 0, 'before')`);
  const reader = await subscribe(server, {
    sql: 'select ts, v * 2, upper(s), g, tbname from m where v > 0 and g = 1',
  });
  await server.sql(`insert into a values (${now}, 1, 0, 'äb') b values (${now}, 2, 0, 'other')`);
  await server.sql(`insert into a values (${now - 5000}, 3, 0, null) (${now + 1}, 0, 0, 'zero')`);
  await server.sql(`insert into a (ts, v) values (${now}, 4)`);
  expect(await take(reader, 3)).toEqual([
    [now, 2, 'ÄB', 1, 'a'],
    [now - 5000, 6, null, 1, 'a'],
    [now, 8, null, 1, 'a'],
  ]);
  await server.close();
});

test.each(['ms', 'us', 'ns'])(
  'every topic delivers what a select returns, of all types, in %s',
  async (precision) => {
    const { server } = await start(`precision '${precision}'`);
    const types =
      'bool,tinyint,smallint unsigned,int,bigint,bigint unsigned,float,double,binary(8),nchar(8),varbinary(8),timestamp';
    const columns = types.split(',').map((type, i) => `c${i} ${type}`);
    await server.sql(`create table wide (ts timestamp, ${columns.join()}) tags (g int)`);
    await server.sql(
      `create topic of_select as select ts, ${columns.map((_, i) => `c${i}`).join()} from wide`,
    );
    await server.sql('create topic of_stable as stable wide');
    await server.sql('create topic of_database as database d');
    const values = [
      "true, -127, 65534, 7, 9223372036854775807, 18446744073709551614, 1.5, -2.25, 'x', 'é', '\\x00ff', now",
      columns.map(() => 'null').join(),
      "false, 1, 2, 3, 4, 5, 6, 7, '', '', '', now",
    ];
    for (const [i, row] of values.entries())
      await server.sql(`insert into w using wide tags (1) values (now + ${i}s, ${row})`);
    const stored = await server.sql('select * from w');
    for (const topic of ['of_select', 'of_stable', 'of_database']) {
      const rows = await take(await subscribe(server, { topic }, 'earliest'), 3);
      const expected = topic === 'of_select' ? stored : stored.map((row) => ['w', ...row]);
      expect(rows.map(String), topic).toEqual(expected.map(String));
    }
    await server.close();
  },
);

test('an insert that is longer than a batch arrives whole, and its token resumes only after its last row', async () => {
  const { server, now } = await start();
  const reader = await subscribe(server, { sql: 'select v from a' });
  const before = reader.token;
  const values = Array.from({ length: 10_000 }, (_, v) => `(${now + v}, ${v})`);
  await server.sql(`insert into a (ts, v) values ${values.join('')}`);
  const first = await take(reader, 1);
  expect(reader.token).toBe(before);
  const all = [...first, ...(await take(reader, 10_000 - first.length))];
  expect(all.flat()).toEqual(values.map((_, v) => v));
  await server.sql(`insert into a (ts, v) values (${now}, -1)`);
  expect(
    await take(await subscribe(server, { sql: 'select v from a' }, { token: reader.token }), 1),
  ).toEqual([[-1]]);
  for (const token of ['', 'x', reader.token.slice(0, -3), `1${reader.token}`])
    await expect(subscribe(server, { sql: 'select v from a' }, { token }), token).rejects.toThrow(
      /resume token/,
    );
  await server.close();
});

test('rows have the columns that their table has when they are read', async () => {
  const { server, now } = await start();
  await server.sql('create topic t as stable m');
  await server.sql('create topic named as select ts, f from m');
  const [reader, named] = [
    await subscribe(server, { topic: 't' }),
    await subscribe(server, { sql: 'select ts, f from m' }),
  ];
  await server.sql('alter table m add column w int');
  await expect(server.sql('alter table m drop column f')).rejects.toThrow(/used by a topic/);
  await server.sql('drop topic named');
  await server.sql('alter table m drop column f');
  await server.sql(`insert into a (ts, v, w) values (${now}, 1, 2)`);
  expect(await take(reader, 1)).toEqual([['a', now, 1, null, 2]]);
  await expect(take(named, 1)).rejects.toThrow(/invalid column/);
  await server.sql('drop table m');
  await server.sql('create table m (ts timestamp, v int) tags (g int)');
  await expect(take(reader, 1)).rejects.toMatchObject({
    detail: expect.stringMatching(/d.m was dropped/),
  });
  await server.close();
});

test('a group resumes after its commit, through a flush and a power failure', async () => {
  const { server, fs, clock, now } = await start('wal 1');
  await server.sql('create topic t as select v from m');
  await server.sql(`insert into a (ts, v) values (${now}, 1)`);
  const consumer = await consume(server);
  expect(await take(consumer, 1)).toEqual([[1]]);
  await consumer.commit();
  await server.sql(`insert into a (ts, v) values (${now + 1}, 2)`);
  expect(await take(consumer, 1)).toEqual([[2]]);
  await consumer.close(false);
  await server.sql(`insert into a (ts, v) values (${now + 2}, 3)`); // no reader syncs this one
  await server.sql('flush database d');
  const crashed = fs.crash({ data: 'drop', names: 'drop' });
  await server.close();
  const again = await DirectServer.open(crashed, clock);
  const [resumed, other] = [await consume(again), await consume(again, { group: 'new' })];
  expect(await take(resumed, 2)).toEqual([[2], [3]]);
  expect(await take(other, 3)).toEqual([[1], [2], [3]]);
  for (const one of [resumed, other]) await one.close(true);
  await again.close();
});

test.each([
  ['wal_retention_size 32', 0],
  ['wal_retention_period 60', 61_000],
])('with %s, a reader that falls behind gets an error until it seeks', async (options, ms) => {
  const { server, clock, now } = await start(options);
  await server.sql('create topic t as select v from m');
  await (await consume(server)).close(true);
  for (let v = 0; v < 1000; v++)
    await server.sql(`insert into a (ts, v) values (${now + v}, ${v})`);
  clock.advance(ms);
  await server.sql('flush database d');
  clock.advance(2 * ms); // the first reader's lease runs out
  await server.sql(`insert into b (ts, v) values (${now}, 1000)`);
  await server.sql('flush database d');
  const consumer = await consume(server);
  await expect(take(consumer, 1)).rejects.toMatchObject({ code: ErrorCode.WAL_SIZE_LIMIT });
  const [{ vgId, begin, end }] = (await consumer.assignment('t')) as [never];
  await expect(consumer.seek('t', vgId, begin - 1)).rejects.toThrow(/Invalid offset/);
  await expect(consumer.seek('t', vgId, end + 1)).rejects.toThrow(/Invalid offset/);
  await consumer.seek('t', vgId, begin);
  const rows = await take(consumer, Math.max(1, end - begin - 2));
  expect(rows.at(-1)).toEqual([1000]);
  await consumer.close(true);
  await server.close();
});

test('a database without readers keeps no flushed WAL', async () => {
  const { server, fs, now } = await start();
  const walBytes = (): number =>
    fs
      .list('/data/vnode/vnode2/wal')
      .reduce((sum, name) => sum + fs.readFile(`/data/vnode/vnode2/wal/${name}`).length, 0);
  const write = async (at: number): Promise<void> => {
    for (let v = 0; v < 300; v++)
      await server.sql(`insert into a (ts, v) values (${now + at + v}, ${v})`);
    await server.sql('flush database d');
  };
  await server.sql('create topic t as database d');
  await write(0);
  expect(walBytes()).toBeGreaterThan(30_000);
  await server.sql('drop topic t');
  await write(1000);
  await until(() => expect(walBytes()).toBeLessThan(200));
  await server.close();
});

test('automatic commits never cover a message that the client may not have processed', async () => {
  const { server, now } = await start();
  await server.sql('create topic t as select v from m');
  const options = { autoCommitMs: 1 };
  const first = await consume(server, options);
  await server.sql(`insert into a (ts, v) values (${now}, 1)`);
  await take(first, 1);
  await server.sql(`insert into a (ts, v) values (${now + 1}, 2)`);
  await take(first, 1);
  await first.close(false);
  const second = await consume(server, options);
  expect(await take(second, 1)).toEqual([[2]]);
  await second.close(true);
  await server.sql(`insert into a (ts, v) values (${now + 2}, 3)`);
  const third = await consume(server, options);
  expect(await take(third, 1)).toEqual([[3]]);
  await third.close(true);
  await server.close();
});

test('topics and groups are listed, and dropped only without consumers or by force', async () => {
  const { server } = await start();
  await server.sql('create topic t as stable m');
  await server.sql('create topic if not exists t as database d');
  await expect(server.sql('create topic t as database d')).rejects.toMatchObject({ code: 917 });
  await expect(consume(server, { start: 'none' })).rejects.toThrow(/Invalid offset/);
  const consumer = await consume(server, { group: 'Group-1', clientId: 'c' });
  expect((await server.sql('show topics')).map((row) => row[3])).toEqual([
    'create topic t as stable m',
  ]);
  expect(
    await server.sql(
      'select consumer_group, client_id, status, `topics` from performance_schema.perf_consumers',
    ),
  ).toEqual([['Group-1', 'c', 'ready', 't']]);
  expect(
    await server.sql('select topic_name, vgroup_id from information_schema.ins_subscriptions'),
  ).toEqual([['t', 2]]);
  for (const text of ['drop topic t', "drop consumer group 'Group-1' on t"])
    await expect(server.sql(text)).rejects.toThrow(/subscribed/);
  await server.sql('drop consumer group force `Group-1` on t');
  await expect(take(consumer, 1)).rejects.toThrow(/group does not exist/);
  await server.sql('drop topic force t');
  await consumer.close(true);
  await server.sql('drop topic if exists t');
  await expect(server.sql('drop topic d')).rejects.toMatchObject({ code: 914 });
  expect(await server.sql('show tables')).toHaveLength(2);
  await server.close();
});

test('reading needs the right to read, and a revoke ends it', async () => {
  const { server, now } = await start();
  await server.sql('create topic t as select v from m');
  await server.sql("create user u pass 'secret-1'");
  await server.sql('revoke all on *.* from u');
  await expect(subscribe(server, { topic: 't' }, 'latest', 'u')).rejects.toMatchObject({
    code: 771,
  });
  await expect(
    subscribe(server, { sql: 'select v from nosuch' }, 'latest', 'u'),
  ).rejects.toMatchObject({ code: 771 });
  await server.sql('grant read on d.* to u');
  const reader = await subscribe(server, { topic: 't' }, 'latest', 'u');
  await server.sql(`insert into a (ts, v) values (${now}, 1)`);
  expect(await take(reader, 1)).toEqual([[1]]);
  await server.sql('revoke read on d.* from u');
  await server.sql(`insert into a (ts, v) values (${now + 1}, 2)`);
  await expect(take(reader, 1)).rejects.toMatchObject({ code: 771 });
  await server.close();
});

test.each([
  ['as select count(*) from m', /aggregates/],
  ['as select last(v) from m interval(1s)', /a window/],
  ['as select diff(v) from a', /several rows/],
  ['as select v, row_number() over (order by ts) from a', /several rows/],
  ['as select v from m order by ts', /order by/],
  ['as select v from m limit 1', /limit/],
  ['as select distinct v from m', /distinct/],
  ['as select tbname from m', /only tags/],
  ['as select 1', /one table/],
  ['as select a.v from a, b where a.ts = b.ts', /one table/],
  ['as select v from (select v from m)', /one table/],
  ['as select v from m where v in (select v from b)', /subquery/],
  ['as select * from information_schema.ins_tables', /no database/],
  ['as select nosuch from m', /nosuch/],
  ['as stable a', /not a supertable/],
  ['as database nosuch', /no database/],
  ['with meta as database d', /rows only/],
])('create topic t %s is refused', async (rest, detail) => {
  const { server } = await start();
  await expect(server.sql(`create topic t ${rest}`)).rejects.toMatchObject({
    detail: expect.stringMatching(detail),
  });
  expect(await server.sql('show topics')).toEqual([]);
  await server.close();
});

/** Writes a row to table `a`, and returns the rows that are delivered before it. */
async function drain(server: DirectServer, reader: FeedReader, time: number): Promise<unknown[][]> {
  await server.sql(`insert into a (ts, v) values (${time}, 0)`);
  const rows: unknown[][] = [];
  while (!rows.some(([, ts]) => ts === time)) rows.push(...(await take(reader, 1)));
  return rows.filter(([table]) => table !== 'a');
}

test.each([
  ['stable m', 1, 4],
  ['stable m', 2, 4],
  ['database d', 3, 3],
  ['database d', 4, 3],
  ['stable m', 5, 24],
  ['database d', 6, 24],
])(
  'a topic of %s delivers the skipped rows of undropped tables: seed %i, %i tables',
  async (source, seed, count) => {
    const { server, now } = await start();
    const random = seededRandom(seed);
    const pick = (items: readonly string[]): string =>
      items[Math.floor(random.next() * items.length)]!;
    await server.sql(`create topic t as ${source}`);
    const parents = new Map(Array.from({ length: count }, (_, i) => [`c${i}`, 'm']));
    if (source === 'database d') {
      await server.sql('create table s (ts timestamp, v int) tags (g int)');
      await server.sql('create table plain (ts timestamp, v int)');
      parents.set('s0', 's').set('s1', 's');
    }
    for (const [name, parent] of parents)
      await server.sql(`create table ${name} using ${parent} tags (1)`);
    const tables = [...parents.keys(), ...(source === 'database d' ? ['plain'] : [])];
    const objects = [...tables, ...(source === 'database d' ? ['s', 's'] : [])];
    const written = new Map(tables.map((name) => [name, [] as unknown[]]));
    const delivered = new Map(tables.map((name) => [name, [] as unknown[]]));
    const dropped = new Set<string>();
    const isVisible = (name: string): boolean =>
      !dropped.has(name) && !dropped.has(parents.get(name)!);
    const toggle = async (name: string): Promise<void> => {
      if (dropped.has(parents.get(name)!)) return;
      await server.sql(`${dropped.has(name) ? 'undrop' : 'drop'} table ${name}`);
      if (!dropped.delete(name)) dropped.add(name);
    };
    let from: unknown = 'earliest';
    for (let round = 0; round < 12; round++) {
      for (const name of tables.filter(isVisible)) {
        await server.sql(`insert into ${name} (ts, v) values (${now + round}, ${round})`);
        written.get(name)!.push(now + round);
      }
      for (let i = 0; i < count; i++) await toggle(pick(objects));
      const reader = await subscribe(server, { topic: 't' }, from);
      const rows = await drain(server, reader, now + 100 + round);
      // Tables of other schemas may follow the last row of `a` in the same response.
      rows.push(...(await drain(server, reader, now + 200 + round)));
      for (const [name, ts] of rows) delivered.get(name as string)!.push(ts);
      expect(rows.filter(([name]) => !isVisible(name as string))).toEqual([]);
      from = { token: reader.token };
      reader.close();
      // A token lists a few tables exactly. The rows of further ones may be repeated.
      const normal = (times: unknown[]): unknown[] => (count < 8 ? times : [...new Set(times)]);
      for (const name of tables.filter(isVisible))
        expect([name, normal(delivered.get(name)!)]).toEqual([name, written.get(name)]);
    }
    await server.close();
  },
);

test('a group gets the skipped rows of an undropped table after a restart', async () => {
  const { server, fs, clock, now } = await start();
  await server.sql('create topic t as stable m');
  await server.sql(`insert into b (ts, v) values (${now}, 1)`);
  await server.sql('drop table b');
  const consumer = await consume(server);
  expect(await drain(server, consumer, now + 1)).toEqual([]);
  await consumer.commitOffset('t', 2, consumer.position('t', 2));
  await consumer.close(false);
  const again = await DirectServer.open(await closeAndCopy(server, fs), clock);
  await again.sql('undrop table b as c');
  const resumed = await consume(again);
  expect(await drain(again, resumed, now + 2)).toEqual([['c', now, 1, null, null]]);
  await resumed.close(true);
  await again.close();
});

test('skipped rows that are no longer retained are an error at the undrop, but not at a purge', async () => {
  const { server, clock, now } = await start('wal_retention_period 60');
  await server.sql('create topic t as stable m');
  await server.sql(
    `insert into b (ts, v) values (${now}, 1) c using m tags (3) (ts) values (${now})`,
  );
  for (const name of ['b', 'c']) await server.sql(`drop table ${name}`);
  const reader = await subscribe(server, { topic: 't' }, 'earliest');
  await writeRows(server, now + 10, 200); // more than a WAL segment
  await drain(server, reader, now + 1);
  clock.advance(200_000);
  await server.sql('flush database d');
  await server.sql('purge table c');
  expect(await drain(server, reader, now + 2)).toEqual([]);
  await server.sql('undrop table b');
  await expect(take(reader, 1)).rejects.toMatchObject({
    code: ErrorCode.WAL_SIZE_LIMIT,
    detail: expect.stringMatching(/^table b was undropped/),
  });
  await server.close();
});

test('the feed has an event for each change of visibility, before the rows that follow it', async () => {
  const { server, now } = await start();
  await server.sql('create topic t as database d');
  const read = (from: number) =>
    fetchFeedHeader(server.vnodes, 2 as VgId, {
      selection: { kind: 'database' },
      from,
      splits: [],
      withEvents: true,
    });
  const bounds = { selection: { kind: 'bounds' }, from: Infinity, splits: [] } as const;
  const { end } = await fetchFeedHeader(server.vnodes, 2, bounds);
  for (const statement of [
    'create table c using m tags (3)',
    `insert into c (ts) values (${now})`,
    'alter table m add column w int',
    'alter table c set tag g = 4',
    `delete from c where ts = ${now}`,
    'drop table c',
    'undrop table c',
    'drop table b',
    'purge table b',
  ])
    await server.sql(statement);
  await fetchFeedHeader(server.vnodes, 2, bounds);
  const first = await read(end);
  expect(first.events).toMatchObject([{ kind: 'created', name: 'c', offset: end }]);
  expect((await read(first.next)).events).toMatchObject([
    { kind: 'schemaChanged', name: 'm', offset: end + 2 },
    { kind: 'tagChanged', name: 'c' },
    { kind: 'deleted', name: 'c', from: now, to: now, isRetraction: false },
    { kind: 'dropped', name: 'c' },
    { kind: 'undropped', name: 'c' },
    { kind: 'dropped', name: '' },
    { kind: 'purged', name: '' },
  ]);
  await server.close();
});

const ABANDONED = {
  code: ErrorCode.WAL_SIZE_LIMIT,
  detail: expect.stringMatching(/history that was abandoned/),
};

async function writeRows(server: DirectServer, time: number, count: number): Promise<void> {
  for (let i = 0; i < count; i++)
    await server.sql(`insert into a (ts, v) values (${time + i}, ${i})`);
}

test.each([2, 3, 5])(
  'a token and a group that passed 3 abandoned writes get an error after %i new ones',
  async (count) => {
    const { server, fs, clock, now } = await start();
    await server.sql('create topic t as select v from m');
    const copy = await closeAndCopy(server, fs);
    const second = await DirectServer.open(fs, clock);
    const [reader, consumer] = [await subscribe(second, { topic: 't' }), await consume(second)];
    const early = reader.token;
    await writeRows(second, now, 3);
    for (const one of [reader, consumer]) await take(one, 3);
    const tokens = [reader.token, (await subscribe(second, { topic: 't' })).token];
    await consumer.commit();
    await consumer.close(true);
    await second.close();
    putVnodeBack(fs, copy);
    const third = await DirectServer.open(fs, clock);
    await writeRows(third, now + 100, count);
    for (const token of tokens)
      await expect(
        take(await subscribe(third, { topic: 't' }, { token }), 1),
      ).rejects.toMatchObject(ABANDONED);
    const before = await subscribe(third, { topic: 't' }, { token: early });
    expect(await take(before, count)).toHaveLength(count);
    const resumed = await consume(third);
    await expect(take(resumed, 1)).rejects.toMatchObject(ABANDONED);
    await resumed.seek('t', 2, (await resumed.assignment('t'))[0]!.begin);
    expect(await take(resumed, count)).toHaveLength(count);
    await resumed.close(true);
    await third.close();
  },
);

test('a token at the start of the retained WAL is valid, unless it is from an abandoned history', async () => {
  const { server, fs, clock, now } = await start();
  const select = { sql: 'select v from m' };
  const copy = await closeAndCopy(server, fs);
  const tokenAfterWrites = async (files: MemoryFileSystem): Promise<string> => {
    const one = await DirectServer.open(files, clock);
    const reader = await subscribe(one, select);
    await writeRows(one, now, 3);
    await take(reader, 3);
    reader.close();
    clock.advance(100_000);
    await one.close();
    return reader.token;
  };
  const [abandoned, valid] = [await tokenAfterWrites(fs), await tokenAfterWrites(copy)];
  const last = await DirectServer.open(copy, clock);
  const reader = await subscribe(last, select, { token: valid });
  await writeRows(last, now + 10, 1);
  expect(await take(reader, 1)).toEqual([[0]]);
  await expect(take(await subscribe(last, select, { token: abandoned }), 1)).rejects.toMatchObject(
    ABANDONED,
  );
  await last.close();
});

test("a merged successor's rows arrive under its predecessor, and none is missed", async () => {
  const { server, now } = await start();
  const reader = await subscribe(server, { sql: 'select v from m' });
  const insert = (v: number) =>
    server.sql(`insert into a using m tags (1) (ts, v) values (${now + v}, ${v})`);
  await insert(1);
  expect(await take(reader, 1)).toEqual([[1]]);
  await server.sql('drop tables from m where g = 1');
  await insert(2);
  await server.sql('undo last');
  await insert(3);
  const values: unknown[] = [];
  while (!values.includes(3)) values.push(...(await take(reader, 1)).flat());
  expect([...new Set(values)]).toEqual([2, 3]);
  await server.close();
});
