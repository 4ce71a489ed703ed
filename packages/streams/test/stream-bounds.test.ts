/** What deletes, recalculations and restarts must leave alone in the results of queries and rollups. */
import { MS_PER_DAY as DAY } from '@tdnode/common';
import { DirectServer, openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const DAILY = 'create table r as select sum(v) as v from m interval(1d)';
const EACH = 'create table e as select sum(v) as v from m partition by tbname interval(1d)';

async function open(options = '', settings = {}) {
  const clock = new ManualClock();
  const opened = await openWithTables(clock, options, settings);
  let { server } = opened;
  onTestFinished(() => server.close());
  const midnight = clock.now() - (clock.now() % DAY);
  const ago = (days: number): number => midnight - days * DAY;
  /** Runs statements, and lets the queries follow. */
  const run = async (...texts: string[]): Promise<void> => {
    for (const text of texts) await server.sql(text);
    for (let i = 0; i < 3; i++) await server.advance(11_000);
  };
  return {
    ago,
    run,
    sql: (text: string, user?: string) => server.sql(text, user),
    put: (table: string, ...rows: [daysAgo: number, v: number][]): string =>
      `insert into ${table} (ts, v) values ${rows.map(([days, v]) => `(${ago(days)}, ${v})`).join(' ')}`,
    values: async (table: string) => (await server.sql(`select v from ${table}`)).flat(),
    restart: async () => {
      await server.close();
      server = await DirectServer.open(opened.fs, clock, settings);
    },
  };
}

test('a delete of one timestamp protects no window', async () => {
  const { run, put, ago, values } = await open();
  await run(put('a', [5.5, 100], [5.25, 1]), DAILY);
  await run(`delete from a where ts = ${ago(5.5)}`, put('a', [5.75, 2]));
  expect(await values('r')).toEqual([3]);
});

test("rows of another table do not fill a table's deleted range again", async () => {
  const { run, put, ago, values } = await open();
  await run(put('a', [5.5, 100], [5.25, 200]), DAILY, EACH);
  await run(`delete from a where ts >= ${ago(6)} and ts < ${ago(5)}`);
  await run(put('b', [5.5, 1], [5.25, 1]), put('a', [5.5, 1], [5, 7]));
  expect([await values('r'), await values('e_a')]).toEqual([
    [300, 7],
    [300, 7],
  ]);
});

test('recalculate removes the emptied results in its range, and no others', async () => {
  const { run, put, ago, values } = await open();
  await run(put('a', [9, 1], [8, 2], [7, 3], [6, 4], [5, 5]), put('b', [7, 30]), DAILY, EACH);
  await run(`delete from a where ts >= ${ago(8)} and ts <= ${ago(5)}`);
  await run(
    ...['r', 'e'].map((one) => `recalculate stream ${one} from ${ago(7)} to ${ago(5) - 1}`),
  );
  expect([await values('r'), await values('e_a'), await values('e_b')]).toEqual([
    [1, 2, 30, 5],
    [1, 2, 5],
    [30],
  ]);
});

test('a delete by value empties only its own windows of its own table', async () => {
  const { run, put, values } = await open();
  await run(put('a', [8, 0], [6, 99]), put('b', [8, 0]), EACH);
  // Results that have neither rows nor a loss, as after a dump.
  await run(put('e_a', [7, 1], [5, 3]), put('e_b', [6, 20]));
  await run('delete from m where v = 99', put('c using m tags (3)', [7, 1], [6, 1], [5, 1]));
  expect([await values('e_a'), await values('e_b')]).toEqual([
    [0, 1, 3],
    [0, 20],
  ]);
});

test("a query of a child table keeps its results when its sibling's rows are deleted by value", async () => {
  const { run, put, values } = await open();
  await run(put('a', [7, 0]), put('b', [6, 99]), DAILY.replace('from m', 'from a'));
  await run(put('r', [6, 1]), 'delete from b where v = 99');
  expect(await values('r')).toEqual([0, 1]);
});

test('the last results are computed again after a restart if they were deleted, but no earlier ones', async () => {
  const { run, put, ago, values, restart } = await open();
  await run(put('a', [9, 1], [8, 2], [7, 3], [6, 4]), DAILY);
  await run(`delete from r where ts >= ${ago(7)}`, `delete from r where ts = ${ago(9)}`);
  await restart();
  await run();
  expect(await values('r')).toEqual([2, 3, 4]);
});

test('a late row replaces the results, and keeps a column that the user has added', async () => {
  const { run, put, sql } = await open('update 1');
  await run(put('a', [6, 1]), DAILY);
  await run('alter table r add column note int', 'update r set note = 9 where v = 1');
  await run(put('a', [5.5, 2]));
  expect(await sql('select v, note from r')).toEqual([[3, 9]]);
});

test.each([0, 2])('a late row replaces its result with update %i', async (update) => {
  const { run, put, ago, sql } = await open('update 1');
  await run(
    `create database out update ${update}`,
    `insert into a (ts, v, f) values (${ago(7)}, 1, 1) (${ago(6)}, 2, 2) (${ago(5)}, 3, 3)`,
    'create table out.r as select sum(v) as v, sum(f) as f from d.m interval(1d)',
  );
  await run(put('a', [6, 20]));
  expect(await sql('select v, f from out.r')).toEqual([
    [1, 1],
    [20, null],
    [3, 3],
  ]);
});

test('without the right to read, a query follows no late row or tag, and catches up after a grant', async () => {
  const { run, put, sql } = await open();
  await run(put('a', [6, 1]), 'create database out', "create user eve pass 'x'");
  await sql(EACH.replace('table e', 'table out.e').replace('from m', 'from d.m'), 'eve');
  await run();
  await run('revoke read on *.* from eve', 'grant all on out.* to eve');
  await run(put('a', [5.5, 2]), 'alter table a set tag g = 7');
  expect(await sql('select v, g from out.e')).toEqual([[1, 1]]);
  await run('grant read on d.* to eve');
  expect(await sql('select v, g from out.e')).toEqual([[3, 7]]);
});

test('a tag that the user has added outlasts changes of the source tags', async () => {
  const { run, put, sql } = await open();
  await run(put('a', [6, 1]), 'alter stable m add tag h int', EACH);
  await run('alter stable e add tag own int', 'alter table e_a set tag own = 9');
  await run('alter stable m drop tag h', 'alter table a set tag g = 7');
  expect((await sql('select * from e')).map((row) => row.slice(1))).toEqual([[1, 7, 9]]);
});

test('a window with rows in two vgroups gets the late rows and corrections of both', async () => {
  const { run, put, sql, values } = await open('vgroups 2');
  expect(await sql('show vgroups')).toHaveLength(2);
  await run(put('a', [7, 1], [4, 99]), put('b', [6, 10], [3, 99]), DAILY);
  await run(put('a', [6.5, 1]), put('b', [5.5, 10]), 'delete from m where v = 99');
  expect(await values('r')).toEqual([2, 20]);
});
