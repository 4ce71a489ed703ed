/** `expire_tables` and `ttl`, under a clock that the test moves. */
import { ErrorCode, MS_PER_DAY, TaosError, type VgId } from '@tdnode/common';
import type { ExpiryRequest } from '@tdnode/contracts';
import { DirectServer, copyFiles, openWithTables } from '@tdnode/testcluster';
import { ManualClock, temporaryFolder, until, type Condition } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const HOUR_MS = 3_600_000;

/** The database starts with the empty child tables `a` and `b` of `m`. */
async function open(options = 'keep 10 days 1 expire_tables 1', settings = {}) {
  const clock = new ManualClock();
  const { server, fs } = await openWithTables(clock, options, settings);
  onTestFinished(() => server.close());
  const tables = async (): Promise<string[]> =>
    (await server.sql('show tables')).map(([name]) => String(name)).toSorted();
  const passDays = async (days: number): Promise<void> => {
    await server.sql('flush database d');
    clock.advance(days * MS_PER_DAY);
  };
  /** The clock moves by one mnode tick per attempt, so there is a single sweep. */
  const sweepUntil = async (condition: Condition): Promise<void> => {
    await server.advance(HOUR_MS);
    await server.advanceUntil(1000, condition);
  };
  const sweepTo = (left: readonly string[]): Promise<unknown> =>
    sweepUntil(async () => expect(await tables()).toEqual(left));
  /** Sweeps until the expired rows have had their grace period, and their tables have gone. */
  const sweepHourlyTo = (left: readonly string[]): Promise<unknown> =>
    server.advanceUntil(HOUR_MS, async () => expect(await tables()).toEqual(left));
  return { server, fs, clock, tables, passDays, sweepHourlyTo, sweepUntil, sweepTo };
}

/** Runs `step` once, after the vnode has answered and before the mnode has that answer. */
function afterAnswer(
  { vnodes }: DirectServer,
  when: 'unsealed' | 'sealed',
  step: () => Promise<unknown>,
): void {
  const original = vnodes.expiredTables;
  const expiredTables = async (request: ExpiryRequest): Promise<Float64Array> => {
    const uids = await original(request);
    if (request.onlySealed !== (when === 'sealed')) return uids;
    Object.assign(vnodes, { expiredTables: original });
    await step();
    return uids;
  };
  Object.assign(vnodes, { expiredTables });
}

test.each(['ms', 'ns'])('only old child tables without rows go, in %s', async (precision) => {
  const { server, passDays, sweepTo, sweepHourlyTo } = await open(
    `keep 10 days 1 precision '${precision}' expire_tables 1`,
  );
  await server.sql('create table normal (ts timestamp, v int)');
  await server.sql(
    'create table viewed using m tags (3) own using m tags (4) ttl 99 deleted using m tags (5)',
  );
  await server.sql('create view w as select * from viewed');
  await server.sql('insert into a (ts) values (now)');
  await passDays(5);
  await server.sql('insert into b (ts) values (now) deleted (ts) values (now)');
  await server.sql('create table young using m tags (6)');
  await passDays(7);
  await server.sql('delete from deleted where ts < now');
  await until(async () => expect(await server.sql('select ts from a')).toEqual([]));
  await sweepTo(['a', 'b', 'normal', 'own', 'viewed', 'young']);
  await sweepHourlyTo(['b', 'normal', 'own', 'viewed', 'young']);
  expect(await server.sql('show dropped')).toEqual([]);
});

test('a series returns after all tables have gone by the keep of their supertable', async () => {
  const { server, passDays, sweepHourlyTo, tables } = await open('expire_tables 1');
  await server.sql('alter stable m keep 2');
  await server.writeLines(Array.from({ length: 1200 }, (_, g) => `m,g=${g} v=1i`).join('\n'));
  await passDays(3);
  await until(async () => expect(await server.sql('select ts from m')).toHaveLength(0));
  await sweepHourlyTo([]);
  await server.writeLines('m,g=7 v=2i');
  expect(await server.sql('select g, v from m')).toEqual([[7, 2]]);
  expect(await tables()).toHaveLength(1);
});

test('a continuous query follows a series whose source and result tables have gone', async () => {
  const { server, passDays, sweepHourlyTo } = await open('keep 2 days 1 expire_tables 1');
  await server.sql('create table r as select max(v) as v from m partition by tbname interval(1h)');
  const writeAndExpect = async (v: number): Promise<void> => {
    await server.sql(`insert into a using m tags (1) (ts, v) values (now, ${v})`);
    await server.advance(2 * HOUR_MS);
    await server.advanceUntil(20_000, async () => {
      expect(await server.sql('select v from r')).toEqual([[v]]);
    });
  };
  await writeAndExpect(1);
  await passDays(4);
  await until(async () => expect(await server.sql('select ts, v from r')).toEqual([]));
  await sweepHourlyTo([]);
  await writeAndExpect(2);
});

test('nothing goes for a day after keep has changed, or with the option off', async () => {
  const { server, passDays, sweepTo } = await open();
  await server.sql('create table first using m tags (3) ttl 1 second using m tags (4) ttl 13');
  await passDays(12);
  await server.sql('alter database d keep 2');
  await sweepTo(['a', 'b', 'second']);
  await server.sql('alter database d expire_tables 0');
  await passDays(2);
  await sweepTo(['a', 'b']);
});

test('the ttl of a restored table counts from the restore', async () => {
  const folder = temporaryFolder('ttl');
  const { server, passDays, sweepTo } = await open('', {
    backupTarget: `file://${folder}`,
    backupWal: 0,
  });
  await server.sql('create table idle (ts timestamp, v int) ttl 3');
  await server.sql('insert into idle values (now, 1)');
  await server.sql('create table later using m tags (3) ttl 6');
  await server.sql('backup database d');
  await passDays(5);
  await server.sql('restore table d.idle as d.restored');
  await sweepTo(['a', 'b', 'later', 'restored']);
  // Only the next sweep shows that this one has ended.
  await passDays(2);
  await sweepTo(['a', 'b', 'restored']);
  await passDays(2);
  await sweepTo(['a', 'b']);
});

test('a ttl drops an idle table with its rows, and undrop brings it back for good', async () => {
  const { server, passDays, sweepTo } = await open("precision 'ns'");
  for (const name of ['idle', 'busy', 'backfilled', 'renewed', 'cleared'])
    await server.sql(`create table ${name} (ts timestamp, v int) ttl 3`);
  await server.sql('insert into idle values (now, 1)');
  await passDays(2);
  await server.sql('insert into busy values (now, 1)');
  await server.sql('alter table renewed ttl 3');
  await server.sql('alter table cleared ttl 0');
  await passDays(2);
  afterAnswer(server, 'unsealed', () => server.sql('insert into backfilled values (now - 9d, 1)'));
  await sweepTo(['a', 'b', 'backfilled', 'busy', 'cleared', 'renewed']);
  await server.sql('undrop table idle');
  await server.sql('insert into idle values (now - 9d, 2)');
  await passDays(2);
  await sweepTo(['a', 'b', 'cleared', 'idle']);
  expect(await server.sql('select v from idle')).toEqual([[2], [1]]);
});

test('a row that arrives before the seal keeps its table', async () => {
  const { server, passDays, sweepTo } = await open();
  await passDays(11);
  afterAnswer(server, 'unsealed', () => server.sql('insert into a (ts, v) values (now, 1)'));
  await sweepTo(['a']);
  await server.sql('insert into a (ts, v) values (now + 1s, 2)');
  expect(await server.sql('select v from m')).toEqual([[1], [2]]);
});

test('rows that arrive after the seal wait, and go to new tables', async () => {
  const { server, passDays, sweepUntil } = await open();
  await server.writeLines('m,g=7 v=0i');
  await server.sql('delete from m where ts <= now');
  await passDays(11);
  const { vnodes } = server;
  const original = vnodes.write;
  let refusals = 0;
  const write: typeof original = (...request) =>
    original(...request).catch((error: unknown) => {
      refusals++;
      throw error;
    });
  Object.assign(vnodes, { write });
  const writes: Promise<unknown>[] = [];
  afterAnswer(server, 'sealed', () => {
    writes.push(
      server.sql('insert into a using m tags (1) (ts, v) values (now, 1)'),
      server.writeLines('m,g=7 v=2i'),
    );
    return until(() => refusals >= 4);
  });
  await sweepUntil(() => writes.length > 0);
  await Promise.all(writes);
  expect(await server.sql('select g, v from m order by g')).toEqual([
    [1, 1],
    [7, 2],
  ]);
  expect(await server.sql('show tables')).toHaveLength(2);
});

test.each([
  ['the answer is lost', () => Promise.reject(new TaosError(ErrorCode.VND_NOT_SYNCED))],
  [
    'the option is turned off',
    (server: DirectServer) => server.sql('alter database d expire_tables 0'),
  ],
])('sealed tables stay if %s', async (_, event) => {
  const { server, passDays, sweepUntil, tables } = await open();
  await passDays(11);
  let isSealed = false;
  afterAnswer(server, 'sealed', () => {
    isSealed = true;
    return event(server);
  });
  await sweepUntil(() => isSealed);
  await server.sql('insert into a (ts) values (now)');
  expect(await tables()).toEqual(['a', 'b']);
});

test('a seal outlasts a restart, and the next mnode leader releases it', async () => {
  const { server, fs, clock, passDays, sweepUntil } = await open();
  const [{ uid, vgId }] = await server.coordinator.catalog('root').tables('d', ['a']);
  await passDays(11);
  let isSealed = false;
  afterAnswer(server, 'sealed', () => new Promise(() => (isSealed = true)));
  await sweepUntil(() => isSealed);
  const next = await DirectServer.open(copyFiles(fs), clock);
  onTestFinished(() => next.close());
  const request = { ...requestFor(vgId, uid), nowMs: 0, onlySealed: true };
  expect(await next.vnodes.expiredTables(request)).toHaveLength(1);
  await next.advance(0);
  await next.sql('insert into a (ts) values (now)');
  expect(String(await next.sql('show create database d'))).toContain('EXPIRE_TABLES 1');
});

function requestFor(vgId: VgId, uid: number): Omit<ExpiryRequest, 'nowMs'> {
  return {
    vgId,
    uids: Float64Array.of(uid),
    keptFromMs: Float64Array.of(-Infinity),
    onlySealed: false,
  };
}

test('neither the mnode nor a vnode follows a clock that jumps', async () => {
  const { server, clock, passDays, sweepTo } = await open();
  await server.sql('create table due using m tags (3) ttl 1 later using m tags (4) ttl 5');
  await passDays(2);
  clock.jump(400 * MS_PER_DAY);
  await sweepTo(['a', 'b', 'later']);
  const [{ uid, vgId }] = await server.coordinator.catalog('root').tables('d', ['a']);
  await expect(
    server.vnodes.expiredTables({ ...requestFor(vgId, uid), nowMs: clock.now() }),
  ).rejects.toMatchObject({ detail: expect.stringContaining('retention clock') });
});
