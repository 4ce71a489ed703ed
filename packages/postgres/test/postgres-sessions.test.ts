/** PostgreSQL sessions message by message, on a server in memory whose accounts the tests can see. */
import { ResourcePool, seededRandom, silentLogger } from '@tdnode/common';
import { createPostgresServer } from '@tdnode/postgres';
import { RunningWork, type CoordinatorOptions } from '@tdnode/coordinator';
import { DirectServer } from '@tdnode/testcluster';
import { ManualClock, MemoryFileSystem, pause, until } from '@tdnode/testkit';
import { afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import { dialogue, messageOf, runDialogue } from './dialogue.ts';
import {
  SYNC,
  WireClient,
  bind,
  errorsOf,
  execute,
  fieldOf,
  int32,
  message,
  parse,
  valuesOf,
} from './wire-client.ts';

const SEED = Number(process.env['TDNODE_SEED'] ?? 1);
const ROUNDS = process.env['TDNODE_FULL'] === '1' ? 10_000 : 1000;
const MB = 1 << 20;
const ROWS = 10_000;
/** Gigabytes of rows. */
const HUGE = 'select a.ts, b.ts from big a join big b on a.k = b.k';

const clock = new ManualClock(Date.UTC(2024, 5, 1));
const pool = ResourcePool.of({ queries: 64 * MB, buffers: 24 * MB, disk: 0 });
const work = new RunningWork(clock, undefined, pool);
const bugs: string[] = [];
const clients: WireClient[] = [];
let server: DirectServer;
let port: number;

beforeAll(async () => {
  const fs = new MemoryFileSystem();
  server = await DirectServer.open(fs, clock);
  await server.sql('create database d');
  await server.sql('create table big (ts timestamp, k int, s binary(8))');
  const rows = Array.from(
    { length: ROWS },
    (_, i) => `(${clock.now() + i}, 0, ${i % 3 === 0 ? null : `'${i}'`})`,
  );
  await server.sql(`insert into big values ${rows.join('')}`);
  const listener = listenerOf({});
  port = await listener.listen();
  return async () => {
    await listener.close();
    await server.close();
  };
});

function listenerOf(options: Partial<CoordinatorOptions>): ReturnType<typeof createPostgresServer> {
  return createPostgresServer({
    port: 0,
    host: '127.0.0.1',
    maxConnections: 100,
    certificate: undefined,
    isTlsRequired: false,
    service: server.newCoordinator({ pool, work, ...options }),
    work,
    logger: { ...silentLogger, error: (_, text) => void bugs.push(text) },
  });
}

// Whatever a test leaves open, a disconnect gives everything back.
afterEach(async () => {
  for (const client of clients.splice(0)) client.socket.destroy();
  await until(() => expect(work.list()).toMatchObject({ connections: [], queries: [] }));
  await until(() => expect(pool.usage()).toEqual([]));
  expect(bugs.splice(0)).toEqual([]);
});

async function open(parameters: Record<string, string> = {}): Promise<WireClient> {
  const client = await WireClient.open(port, { database: 'd', ...parameters });
  clients.push(client);
  return client;
}

const query = (sql: string): Buffer => message('Q', sql);

test.each(['common', 'syntax', 'time-types', 'writes', 'parameters'])(
  'the replies are those of PostgreSQL: %s',
  async (name) => {
    const { text } = dialogue(name);
    expect(await runDialogue(text, await open())).toBe(text);
  },
);

test.each(['own', 'own-writes', 'own-parameters', 'catalog', 'pivot', 'named-arguments'])(
  "TDnode's own replies: %s",
  async (name) => {
    const { file, text } = dialogue(name);
    await expect(await runDialogue(text, await open())).toMatchFileSnapshot(file);
  },
);

test.each([
  'current_timestamp - 30',
  'now() - 30',
  "now() - interval '6M'",
  'to_timestamp(0) or ts < 1709424000000000',
])('a delete before %s gets a notice that says how to undo it', async (bound) => {
  const client = await open();
  const ask = (sql: string) => runDialogue(`send texts\nQ ${sql}\n----\n`, client);
  await ask('create database slips; use slips; create table t (ts timestamptz, v int)');
  await ask("insert into t values ('2024-01-01', 7)");
  const replies = await ask(`delete from t where ts < ${bound}`);
  expect(replies).toMatch(/WARNING 01000 .* is read as .*undo \d+ \| C DELETE 1/u);
  const undo = /undo \d+/u.exec(replies)![0];
  expect(await ask(`${undo}; select v from t; drop database slips`)).toContain('| D 7 |');
});

test('startup parameters and options are the defaults of the session', async () => {
  const client = await open({
    TimeZone: 'GMT-08:00',
    options: '-c application_name=a\\ b --statement-timeout=1h -cjit=1',
  });
  expect(client.greeting.map(({ body }) => String(body))).toContain('TimeZone\0GMT-08:00\0');
  await client.ask(query('set statement_timeout = 0; reset all'));
  expect(
    Object.fromEntries((await client.rows('show all')).map((row) => row.map(String))),
  ).toMatchObject({ application_name: 'a b', statement_timeout: '1h', jit: 'on' });
  for (const [options, sqlState] of Object.entries({
    '-x': '42601',
    '-c a=1': '42704',
    '-c client_encoding=GBK': '22023',
    '-c search_path=none': '3D000',
  }))
    expect(errorsOf((await open({ options })).greeting)).toEqual([sqlState]);
});

test('an insert asks the mnode only for a table that is unknown or has changed', async () => {
  const calls: string[] = [];
  // Like the mnode of another dnode, whose notifications are late.
  const mnode = new Proxy(server.environment.mnode, {
    get(
      target,
      name: 'tables' | 'peekTable' | 'freshness' | 'directory' | 'peekUser' | 'onChange',
    ) {
      if (name === 'peekTable' || name === 'freshness') return undefined;
      if (name === 'directory') return target.directory;
      if (name === 'onChange') return () => () => {};
      if (name !== 'peekUser') calls.push(name);
      return target[name]!.bind(target);
    },
  });
  const listener = listenerOf({ mnode });
  onTestFinished(() => listener.close());
  const client = await WireClient.open(await listener.listen(), { database: 'd' });
  clients.push(client);
  await server.sql('drop database if exists public');
  await server.sql('create table known (ts timestamp, v int) tags (k int)');
  const insert =
    "insert into public.k1 using known tags (1) values ('2024-01-01', 1) known values ('2024-01-01', 1, 2)";
  await client.rows(insert);
  expect(calls.splice(0)).toContain('tables');
  await client.rows(insert);
  expect(calls).toEqual([]);
  await server.sql('alter table known add column w int');
  await client.rows("insert into k1 values ('2024-01-02', 1, 7)");
  expect(await server.sql('select sum(w) from known')).toEqual([[7]]);
});

test('messages may arrive byte by byte', async () => {
  const client = await open();
  const bytes = Buffer.concat([
    parse('', 'select $1'),
    bind('', '', ['é']),
    message('D', 'P'),
    execute(),
    SYNC,
  ]);
  const whole = await client.ask(bytes);
  for (const byte of bytes) {
    client.send(Buffer.of(byte));
    await pause();
  }
  expect(errorsOf(whole)).toEqual([]);
  expect(await client.readTo('Z')).toEqual(whole);
});

test.each([3, 4096, 4097])('a portal with a limit of %i returns every row once', async (limit) => {
  const client = await open();
  const executes = Array<Buffer>(Math.ceil(ROWS / limit)).fill(execute('', limit));
  const replies = await client.ask(parse('', 'select * from big'), bind('', ''), ...executes, SYNC);
  expect(replies.filter(({ type }) => type === 's')).toHaveLength(executes.length - 1);
  expect(
    replies
      .filter(({ type }) => type === 'D')
      .map(valuesOf)
      .join('\n'),
  ).toBe((await client.rows('select * from big')).join('\n'));
});

test.each([
  [HUGE, 'D'],
  [`copy (${HUGE}) to stdout`, 'd'],
  ['copy big from stdin', 'G'],
  [`declare c cursor with hold for ${HUGE}; fetch all from c`, 'D'],
])('a cancel request stops %s, and nothing after it', async (sql, first) => {
  const client = await open();
  client.send(query(sql));
  await client.readTo(first);
  await client.cancel();
  expect(fieldOf((await client.readTo('Z')).at(-2)!, 'M')).toContain('due to user request');
  expect(work.list().queries).toEqual([]);
  await client.cancel();
  expect(String(await client.rows('select 1'))).toBe('1');
});

test('statement_timeout stops a query', async () => {
  const client = await open({ statement_timeout: '1' });
  expect(fieldOf((await client.ask(query(HUGE))).at(-2)!, 'M')).toContain('statement timeout');
});

test('a session stays listed, and its queries and itself can be killed', async () => {
  const client = await open({ application_name: 'report' });
  clock.advance(3_600_000);
  expect(work.list().connections).toMatchObject([{ user: 'root', program: 'report' }]);
  await client.ask(query(`declare c cursor with hold for ${HUGE}; fetch c`));
  const { connectionId, number } = work.list().queries[0]!;
  work.kill({ connectionId, query: number });
  expect(errorsOf(await client.ask(query('fetch all c')))).toEqual(['57014']);
  work.kill({ connectionId, query: undefined });
  expect(errorsOf(await client.readTo(''))).toEqual(['57P01']);
});

test('a client that does not read can be killed', async () => {
  const client = await open();
  client.send(query(HUGE));
  await client.readTo('D');
  work.kill({ connectionId: work.list().connections[0]!.id, query: undefined });
  await until(() => expect(pool.usage()).toEqual([]));
});

test('an array parameter may have 100,000 items, also with a cast', async () => {
  const roomy = listenerOf({ pool: ResourcePool.of({}) });
  const client = await WireClient.open(await roomy.listen(), { database: 'd' });
  onTestFinished(() => roomy.close());
  const items = Array.from({ length: 100_000 }, (_, i) => i * 20_000);
  const sql = 'select count(*) from big where k = any($1::int[])';
  const replies = await client.ask(
    parse('', sql),
    bind('', '', [`{${items.join()}}`]),
    execute(),
    SYNC,
  );
  client.socket.destroy();
  expect(replies.filter(({ type }) => type === 'E').map((one) => fieldOf(one, 'M'))).toEqual([]);
  expect(String(valuesOf(replies.find(({ type }) => type === 'D')!))).toBe(String(ROWS));
});

test('the strings of show create mean the same when it is run again', async () => {
  const client = await open();
  const run = async (sql: string): Promise<void> =>
    expect(errorsOf(await client.ask(query(sql)))).toEqual([]);
  const texts = async (sql: string): Promise<string[][]> =>
    (await client.rows(sql)).map((row) => row.map(String));
  await run(String.raw`create stable paths (ts timestamp, s binary(9)) tags (t binary(9));
    create table path using paths tags ('c:\''\');
    insert into path values ('2024-05-01', 'a\n'), ('2024-05-02', 'a_1'), ('2024-05-03', 'a\_')`);
  await client.rows(
    String.raw`create view replayed as select s, 'it''s \' as x from path where s like 'a\_%' or s ~ '\\n'`,
  );
  await server.sql(
    String.raw`create view native as select s as "S" from path where s like 'a\_' and s <> "a\n" or s match '\d'`,
  );
  for (const [kind, name, select] of [
    ['view', 'replayed', 'select * from replayed'],
    ['view', 'native', 'select * from native'],
    ['table', 'path', 'select distinct t from paths'],
  ] as const) {
    const before = await texts(select);
    expect(before).toHaveLength(kind === 'view' ? 2 : 1);
    const [shown] = await texts(`show create ${kind} ${name}`);
    await run(`drop ${kind} ${name}; ${shown![1]}`);
    if (kind === 'table') await client.rows("insert into path values ('2024-05-01', '')");
    expect(await texts(select)).toEqual(before);
  }
});

test('statements, portals and input are bounded', async () => {
  const client = await open();
  const errors = async (count: number, one: (name: string) => Buffer): Promise<string[]> =>
    errorsOf(await client.ask(...Array.from({ length: count }, (_, i) => one(`n${i}`)), SYNC));
  expect(await errors(10_001, (name) => parse(name, 'select $1'))).toEqual(['54000']);
  expect(await errors(101, (name) => bind(name, 'n0', ['']))).toEqual(['54000']);
  expect(await errors(4, (name) => bind(name, 'n0', ['x'.repeat(2 * MB)]))).toEqual(['53200']);
  await client.rows('deallocate all');
  expect(await errors(4, (name) => parse(name, 'select 1'.padEnd(MB / 3)))).toEqual(['53200']);
  expect(await errors(1, (name) => parse(name, ' '.repeat(MB + 1)))).toEqual(['54000']);
  await client.rows('discard all');
  await until(() => pool.takenBytes('buffers') === 0);
  expect(errorsOf(await client.ask(query(' '.repeat(15 * MB))))).toEqual(['54000']);
  expect(errorsOf(await (await open()).ask(Buffer.from('Q'), int32(17 * MB)))).toEqual(['08P01']);
});

test(`damaged messages in any order cause only ordinary errors (seed ${SEED})`, async () => {
  const random = seededRandom(SEED);
  const below = (n: number): number => Math.floor(random.next() * n);
  const samples = [
    ...`${dialogue('common').text}${dialogue('own').text}`.matchAll(/^send.*\n([^]*?)\n----/gmu),
  ]
    .flatMap(([, input]) => input!.split('\n'))
    .filter((line) => !/timeout|drop|create database|^\?/u.test(line))
    .map(messageOf);
  const damaged = (bytes: Buffer): Buffer => {
    const at = below(bytes.length + 1);
    const other = samples[below(samples.length)]!;
    const patches = [
      Buffer.of(below(256)),
      Buffer.of(),
      int32(-1),
      int32(2 ** 31 - 1),
      other.subarray(below(other.length)),
    ];
    const patch = patches[below(patches.length)]!;
    return Buffer.concat([
      bytes.subarray(0, at),
      patch,
      bytes.subarray(at + [patch.length, 1, bytes.length][below(3)]!),
    ]);
  };
  const seen = new Set<string>();
  let client = await open();
  for (let round = 0; round < ROUNDS; round++) {
    const from = below(samples.length);
    const messages = samples
      .slice(from, from + 1 + below(10))
      .map((bytes) => (below(15) === 0 ? samples[below(samples.length)]! : bytes))
      .map((bytes) =>
        below(4) === 0
          ? message(String.fromCharCode(bytes[0]!), damaged(bytes.subarray(5)))
          : bytes,
      );
    // With damaged framing the server may wait for more, so the client then leaves.
    if (below(30) === 0) client.socket.end(damaged(Buffer.concat(messages)));
    else client.send(...messages, message('c'), SYNC, query('rollback'), query("select 'in step'"));
    let reply = await client.next();
    for (
      ;
      reply.type !== '' && !(reply.type === 'D' && reply.body.includes('in step'));
      reply = await client.next()
    )
      for (const sqlState of errorsOf([reply])) seen.add(sqlState);
    if (reply.type === '') client = await open();
    expect(bugs, `round ${round}`).toEqual([]);
  }
  expect([...seen]).toEqual(expect.arrayContaining(['08P01', '22021', '26000', '34000', '42601']));
  expect(seen).not.toContain('XX000');
});
