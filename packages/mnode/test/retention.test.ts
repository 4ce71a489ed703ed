/** `keep` through SQL, under a clock that the test moves. */
import { MS_PER_DAY } from '@tdnode/common';
import { OLDEST_OFFSET } from '@tdnode/contracts';
import { fetchFeedHeader } from '@tdnode/coordinator';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock, until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

/** Long enough for a continuous query to look for late rows and to store its progress. */
const RUN_MS = 60_000;

async function open(options = '') {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock, `days 1 ${options}`);
  onTestFinished(() => server.close());
  const { settings } = server.dnode.core;
  /** Each row's value is its age in days. */
  const insert = (table: string, ages: readonly number[]): Promise<unknown> =>
    server.sql(
      `insert into ${table} (ts, v) values ${ages.map((age) => `(now - ${age}d, ${age})`).join('')}`,
    );
  const removedBefore = async (table: string): Promise<number> => {
    const [meta] = await server.environment.mnode.tables('d', [table]);
    const selection = { kind: 'times', schemaUid: meta!.schemaUid } as const;
    const request = { selection, from: OLDEST_OFFSET, splits: [] };
    return (await fetchFeedHeader(server.vnodes, meta!.vgId, request)).removedBefore!;
  };
  /** The mnode orders a removal. Continuous queries do not run. */
  const passDay = async (): Promise<void> => {
    settings.change('stream', '0');
    await server.advance(MS_PER_DAY);
    settings.change('stream', '1');
    await server.sql('flush database d');
  };
  const passDaysUntil = (condition: () => Promise<boolean>): Promise<unknown> =>
    until(async () => {
      await server.advance(0); // the runner finds its queries again
      await server.advance(RUN_MS);
      await passDay();
      return condition();
    });
  return { server, clock, insert, removedBefore, passDay, passDaysUntil };
}

const QUERIES = [
  'select ts, v from m where $ order by ts',
  'select v from a where $ order by ts desc',
  'select count(*) from m where $',
  'select count(*) from b where $',
  'select count(*), sum(v) from m where $ and ts < now - 15d',
  'select sum(v), max(v), first(v) from m where $',
  'select last_row(v) from m where $ group by tbname',
  'select last(v) from b where $',
  'select count(*) from m where $ interval(7d)',
];

test.each([
  ['database d', 'ms'],
  ['stable m', 'us'],
  ['database d', 'ns'],
])('the keep of %s acts like a condition on the time, in %s', async (owner, precision) => {
  const { server, insert } = await open(`keep 365000 cachelast 1 precision '${precision}'`);
  const results = (condition?: string): Promise<unknown> =>
    Promise.all(
      QUERIES.map((sql) =>
        server.sql(
          sql.replace(condition === undefined ? /\$ and|where \$(?! and)/u : '$', condition ?? ''),
        ),
      ),
    );
  await insert('a', [20, 11, 10, 9, 0]);
  await insert('b', [30, 12]);
  const [all, kept] = [await results(), await results('ts >= now - 10d')];
  for (const place of ['memory', 'files']) {
    await server.sql(`alter ${owner} keep 10`);
    expect(await results(), place).toEqual(kept);
    await server.sql(`alter ${owner} keep 40`);
    expect(await results(), place).toEqual(all);
    await server.sql('flush database d');
  }
});

test("a supertable's keep ends with a database's that has become shorter", async () => {
  const { server, insert } = await open();
  await insert('a', [20, 0]);
  await server.sql('alter stable m keep 30');
  await server.sql('alter database d keep 10');
  expect(await server.sql('select v from m')).toEqual([[0]]);
});

test('trim database ends the grace period', async () => {
  const { server, insert, removedBefore } = await open();
  await insert('a', [20, 0]);
  await server.sql('flush database d');
  await server.sql('alter database d keep 10');
  await server.sql('trim database d');
  await until(async () => (await removedBefore('a')) > 0);
  await server.sql('alter database d keep 30');
  expect(await server.sql('select v from m')).toEqual([[0]]);
});

test('hidden rows that were deleted do not come back', async () => {
  const { server, insert } = await open();
  await insert('a', [20]);
  await insert('b', [21]);
  await server.sql('alter stable m keep 10');
  await server.sql('delete from m where g = 1 and ts < now');
  await server.sql('alter stable m keep 30');
  expect(await server.sql('select v from m')).toEqual([[21]]);
});

test('both halves of a split know what was removed', async () => {
  const { server, insert, removedBefore, passDaysUntil } = await open();
  await insert('a', [200, 0]);
  await server.sql('alter database d keep 100');
  await passDaysUntil(async () => (await removedBefore('a')) > 0);
  const before = await removedBefore('a');
  await server.sql('alter database d keep 300');
  await server.sql('split vgroup 2');
  expect([await removedBefore('a'), await removedBefore('b')]).toEqual([before, before]);
  expect(await server.sql('select v from m')).toEqual([[0]]);
});

test.each(['has never run', 'has stopped'])(
  'rows wait for a continuous query that %s',
  async (state) => {
    const { server, insert, removedBefore, passDay, passDaysUntil } = await open();
    await server.sql('create database results');
    await server.sql('create table unread (ts timestamp, v int)');
    await insert('unread', [60]);
    await insert('a', [62, 61, 60]);
    await server.sql('create table results.r as select sum(v) as s from m interval(30d)');
    if (state === 'has stopped') for (let i = 0; i < 4; i++) await server.advance(RUN_MS);
    await insert('b', [61]);
    await server.sql('alter database d keep 7');
    await until(async () => {
      await passDay();
      return (await removedBefore('unread')) > 0;
    });
    expect(await removedBefore('a')).toBeLessThan(0);
    expect(await server.sql('select v from m')).toEqual([]);
    await passDaysUntil(async () => (await removedBefore('a')) > 0);
    expect(await server.sql('select sum(s) from results.r')).toEqual([[244]]);
  },
);

test("a rollup's states outlive the database's keep, and the raw rows leave the files", async () => {
  const { server, insert, passDaysUntil } = await open();
  await insert('a', [3000, 100]);
  await server.sql('insert into a (ts, v) values (now - 2401h, 1)');
  await server.sql('create tsma daily on m function(sum(v)) interval(1d) keep 3650');
  await server.sql('alter database d keep 30');
  const [meta] = await server.environment.mnode.tables('d', ['a']);
  await passDaysUntil(async () => (await server.vnodes.stats({ vgId: meta!.vgId })).rows === 2);
  expect(await server.sql('select sum(v) from m')).toEqual([[3101]]);
});
