/** `keep` through SQL, under a clock that the test moves. */
import { MS_PER_DAY } from '@tdnode/common';
import { OLDEST_OFFSET } from '@tdnode/contracts';
import { fetchFeedHeader } from '@tdnode/taosc';
import { ManualClock, until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { openCurrentServer } from '../test/stream-server.ts';

async function open(options = '') {
  const clock = new ManualClock();
  const { server } = await openCurrentServer(clock, `days 1 ${options}`);
  onTestFinished(() => server.close());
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
    clock.advance(MS_PER_DAY);
    await server.tickMnode();
    await server.sql('flush database d');
  };
  const passDaysUntil = (condition: () => Promise<boolean>): Promise<unknown> =>
    until(async () => {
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
