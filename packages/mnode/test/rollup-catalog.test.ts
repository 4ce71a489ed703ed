/** The state tables of rollups follow their source tables. See also packages/query/testdata/rollup-statements.txt. */
import { ErrorCode, MS_PER_DAY, stateTableName } from '@tdnode/common';
import { DirectServer, closeAndCopy, openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const HOUR_MS = 3_600_000;

/** The tables `a` and `b` of `m` have one state each, with the sums 1 and 2. */
async function open(options = '') {
  const clock = new ManualClock();
  const { server, fs } = await openWithTables(clock, options);
  const run = async (...texts: string[]): Promise<void> => {
    for (const text of texts) await server.sql(text);
  };
  await run(
    'insert into a (ts, v) values (now - 3h, 1) b (ts, v) values (now - 3h, 2)',
    'create tsma h on m function(sum(v), max(f)) interval(1h) keep 100',
  );
  await server.advanceUntil(60_000, async () => {
    expect(await sums(server)).toEqual([1, 2]);
  });
  return { server, fs, clock, run };
}

async function sums(server: DirectServer, table = '`$tsma$h`'): Promise<number[]> {
  const rows = await server.sql(`select s1 from ${table}`);
  return rows.map(([sum]) => Number(sum)).toSorted((a, b) => a - b);
}

async function column(server: DirectServer, sql: string, at = 0): Promise<unknown[]> {
  return (await server.sql(sql)).map((row) => row[at]);
}

function refusal(detail: string): object {
  return { detail: expect.stringContaining(detail) };
}

test('a split moves state tables with their source tables, and no list has them', async () => {
  const { server, run } = await open();
  onTestFinished(() => server.close());
  await run('drop tsma h');
  await expect(run('split vgroup 2')).rejects.toMatchObject(refusal('undrop tsma d.h'));
  await run('undrop tsma h', 'split vgroup 2');
  const { database, tables } = (await server.environment.mnode.lookUp('d', ['a', 'b']))!;
  const names = tables.map((table) => stateTableName(database.rollups![0]!.uid, table!.uid));
  const states = await server.environment.mnode.tables('d', names);
  expect([...tables, ...states].map((table) => table?.vgId)).toEqual([2, 3, 2, 3]);
  expect(await sums(server)).toEqual([1, 2]);
  expect(await column(server, 'show tables')).toEqual(['a', 'b']);
  expect(await column(server, 'show vgroups', 1)).toEqual([1, 1]);
  expect(await column(server, 'show databases', 2)).toEqual([2]);
});

test('states outlast the drop of their source table, but not its purge', async () => {
  const { server, run } = await open('vgroups 2');
  onTestFinished(() => server.close());
  await run(
    'create table c using m tags (3)',
    'drop table a, b',
    'undrop table b as z',
    'purge table a',
  );
  expect(await sums(server)).toEqual([2]);
  await run('drop tsma h', 'drop table m');
  await expect(run('undrop tsma h')).rejects.toMatchObject(refusal('undrop it first'));
  await run('purge table m');
  expect(await server.sql('show dropped')).toEqual([]);
});

test('an undrop catches up with the source, also after a restart', async () => {
  const { server: first, fs, clock, run } = await open();
  await run(
    'drop tsma h',
    'drop table a',
    'purge table a',
    'alter table m rename to n',
    'alter table n rename column v w',
    'alter database d rename to e',
  );
  const server = await DirectServer.open(await closeAndCopy(first, fs), clock);
  onTestFinished(() => server.close());
  expect(await column(server, 'show dropped')).toEqual(['tsma']);
  await server.sql('undrop tsma e.h as g');
  expect(await server.sql('show create tsma e.g')).toEqual([
    ['g', 'create tsma g on e.n function(sum(w), max(f)) interval(1h) keep 100'],
  ]);
  await server.sql('insert into e.b (ts, w) values (now, 5)');
  await server.advanceUntil(HOUR_MS, async () => {
    expect(await sums(server, 'e.`$tsma$g`')).toEqual([2, 5]);
  });
});

test('a table expires only after its states', async () => {
  const { server, clock, run } = await open('keep 10 days 1 expire_tables 1');
  onTestFinished(() => server.close());
  const sweepTo = (left: readonly string[]): Promise<unknown> =>
    server.advanceUntil(HOUR_MS, async () => {
      expect(await column(server, 'show tables')).toEqual(left);
    });
  await run('create table empty using m tags (3)', 'alter table a ttl 1', 'flush database d');
  clock.advance(20 * MS_PER_DAY);
  await sweepTo(['a', 'b']);
  expect(await sums(server)).toEqual([1, 2]);
  clock.advance(100 * MS_PER_DAY);
  await sweepTo([]);
});

test('changing a rollup needs the right to write, and its query cannot be killed', async () => {
  const { server, run } = await open();
  onTestFinished(() => server.close());
  await run("create user ann pass 'secret123'", 'alter user ann privilege read');
  for (const text of [
    'create recursive tsma x on h interval(1d)',
    'alter tsma h keep 1',
    'drop tsma h',
    'purge tsma h',
  ])
    await expect(server.sql(text, 'ann')).rejects.toMatchObject({ code: ErrorCode.MND_NO_RIGHTS });
  expect(await server.sql('show tsmas', 'ann')).toHaveLength(1);
  const [id] = await column(server, 'show streams');
  await expect(run(`kill stream ${String(id)}`)).rejects.toMatchObject(refusal('drop tsma d.h'));
});

test.each(['tinyint', 'bigint', 'int unsigned', 'float', 'double'])(
  'the states of a %s have the types that the planner gives them',
  async (type) => {
    const { server } = await openWithTables(new ManualClock());
    onTestFinished(() => server.close());
    const typesOf = async (table: string): Promise<unknown[]> =>
      (await server.sql(`describe ${table}`)).map((row) => row.slice(0, 3));
    await server.sql(`create table t (ts timestamp, v ${type}, s nchar(3))`);
    await server.sql(
      'create tsma h on t function(sum(v), spread(v), stddev(v), first(v), last(s), last(ts)) interval(1h)',
    );
    const [select] = await column(server, 'show streams', 7);
    await server.sql(`create table planned as ${String(select)}`);
    expect(await typesOf('`$tsma$h`')).toEqual([
      ...(await typesOf('planned')),
      ['source', 'BIGINT', 8],
    ]);
  },
);
