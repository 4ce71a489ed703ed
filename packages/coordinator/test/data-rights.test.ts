/** The rights of statements, readers and feeds that the coordinator serves without the mnode. */
import { ErrorCode, type TaosError } from '@tdnode/common';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { TableAccess } from '../src/tables/table-access.ts';

const REFUSED = { code: ErrorCode.MND_NO_RIGHTS };
const CONTEXT = {
  user: 'u',
  password: '',
  pathDb: 'd',
  dialect: undefined,
  signal: undefined,
  clientAddress: '127.0.0.1',
};

const { server } = await openWithTables(new ManualClock());
afterAll(() => server.close());

async function run(...statements: string[]): Promise<void> {
  for (const text of statements) await server.sql(text);
}

beforeAll(() =>
  run(
    'insert into a (ts, v) values (now, 1)',
    'create topic news as select v from m',
    ...['own', 'sink'].flatMap((db) => [
      `create database ${db}`,
      `create table ${db}.m (ts timestamp, v int) tags (g int)`,
      `insert into ${db}.t using ${db}.m tags (1) values (now, 1)`,
    ]),
    'create view own.through as select * from d.m',
    'create view own.leak as select * from sink.m',
    'create view sink.hidden as select * from own.m',
    "create user u pass 'x'",
    'grant all on own.* to u',
    'grant write on sink.* to u',
  ),
);
/** The user may do all in `own`, only write in `sink`, and only read in `d`. */
beforeEach(() => run('grant read on d.* to u'));

test.each([
  'delete from m where g = 1',
  'update a set v = 2 where true',
  'update m set g = 2 where true',
  'insert into a (ts, v) select ts, v from own.t',
  'flush database d',
  'compact database d',
  'compact vnodes in (2)',
  'check database own',
  'insert into own.t select ts, v from sink.t',
  'update sink.m set g = 2 where true',
  'delete from sink.m where v = 1',
  'delete from own.t where v in (select v from sink.t)',
  'delete from own.m where g in (select v from sink.t)',
  'delete from own.t where ts <= (select last(ts) from sink.t)',
  'delete from own.t where v in (select v from own.leak)',
  'update own.t set v = (select max(v) from sink.t) + 1 where true',
  'update own.m set g = (select max(v) from sink.t) + 1 where true',
  'select * from sink.hidden',
  'select * from own.leak',
  'show table tags g from sink.m',
  'create topic mine as select v from sink.m',
  'create topic mine as select nosuch from sink.m',
  'create view own.x as select nosuch from sink.m',
  'create alert mine every 1m as no data from sink.m for 1m',
  'subscribe select v from sink.m',
])('%s is refused, and changes nothing', async (text) => {
  const code = await server.sql(text, 'u').then(
    () => 0,
    (error: TaosError) => error.code,
  );
  expect({ code }).toEqual(REFUSED);
  for (const db of ['d', 'own', 'sink'])
    expect(await server.sql(`select v, g from ${db}.m`)).toEqual([[1, 1]]);
});

test('the right to write suffices for a delete of a time range with tags', async () => {
  await run('insert into sink.x using sink.m tags (2) values (now, 2)');
  await server.sql('delete from sink.m where g = 2 and ts <= now', 'u');
  expect(await server.sql('select v from sink.m')).toEqual([[1]]);
});

test("a pipe's user reads the target only with the right to read", async () => {
  const access = await TableAccess.open('sink', { user: 'u' }, server.environment);
  expect(() => access.reader()).toThrow(expect.objectContaining(REFUSED));
  expect(() => access.forPipe('p', 1).reader()).toThrow(expect.objectContaining(REFUSED));
});

test.each(['select v from m', 'select v from own.through'])(
  '%s is refused after a revoke, however often it ran',
  async (text) => {
    for (let i = 0; i < 4; i++) expect(await server.sql(text, 'u')).toEqual([[1]]);
    await run('revoke read on d.* from u');
    await expect(server.sql(text, 'u')).rejects.toMatchObject(REFUSED);
  },
);

test('a revoke ends a subscription to a select', async () => {
  const reader = await server.coordinator.subscribe({ sql: 'select v from m' }, 'latest', CONTEXT);
  onTestFinished(() => reader.close());
  await run('revoke read on d.* from u');
  await expect(reader.poll(0)).rejects.toMatchObject(REFUSED);
});

test('after a revoke, a consumer neither reads nor moves the offsets of its group', async () => {
  const options = {
    group: 'g',
    clientId: '',
    topics: ['news'],
    start: 'earliest',
    autoCommitMs: undefined,
    sessionMs: 12_000,
    maxPollMs: 300_000,
  } as const;
  const consumer = await server.coordinator.consume(options, CONTEXT);
  onTestFinished(() => consumer.close());
  await run('revoke read on d.* from u');
  await expect(consumer.commit()).rejects.toMatchObject(REFUSED);
  await expect(consumer.commitOffset('news', 2, 1)).rejects.toMatchObject(REFUSED);
  await expect(consumer.assignment('news')).rejects.toMatchObject(REFUSED);
  await expect(consumer.poll(0)).rejects.toMatchObject(REFUSED);
  await expect(server.coordinator.consume(options, CONTEXT)).rejects.toMatchObject(REFUSED);
});
