/** Continuous queries and rollups whose source loses rows to expiry, deletes and drops. */
import { MS_PER_DAY as DAY, stateSupertableName } from '@tdnode/common';
import { DirectServer, openWithTables } from '@tdnode/testcluster';
import { ManualClock, type MemoryFileSystem } from '@tdnode/testkit';
import { afterEach, expect, test } from 'vitest';

const DAILY = 'create table r as select sum(v) as v from m interval(1d)';
const EACH = 'create table e as select sum(v) as v from m partition by tbname interval(1d)';
const ROLLUP = 'create tsma daily on m function(sum(v)) interval(1d)';

let clock: ManualClock;
let server: DirectServer;
let fs: MemoryFileSystem;
let settings = {};
let midnight: number;

afterEach(() => server.close());

async function open(options = '', dropGraceMs = 0): Promise<void> {
  clock = new ManualClock();
  settings = { dropGrace: dropGraceMs / 1000 };
  midnight = clock.now() - (clock.now() % DAY);
  ({ server, fs } = await openWithTables(clock, options, settings));
}

async function restart(): Promise<void> {
  await server.close();
  server = await DirectServer.open(fs, clock, settings);
}

/** Runs statements, and lets the queries follow. */
async function run(...texts: string[]): Promise<void> {
  for (const text of texts) await server.sql(text);
  for (let i = 0; i < 3; i++) await server.advance(11_000);
}

function ago(days: number): string {
  return `'${new Date(midnight - days * DAY).toISOString()}'`;
}

function put(table: string, ...rows: [daysAgo: number, v: number][]): string {
  return `insert into ${table} (ts, v) values ${rows.map(([days, v]) => `(${ago(days)}, ${v})`).join(' ')}`;
}

async function values(table: string): Promise<unknown[]> {
  return (await server.sql(`select v from ${table}`)).flat();
}

/** The stored sums of a rollup. */
async function states(rollup = 'daily'): Promise<unknown[]> {
  const table = stateSupertableName(rollup);
  return (await server.sql(`select s1 from \`${table}\` order by ts, s1`)).flat();
}

async function health(): Promise<Record<string, unknown>> {
  const [row] = await server.sql('show cluster streams');
  const [, , , status, , , error, , , , heldFrom, recalculations] = row!;
  return { status, error, heldFrom, recalculations };
}

/** Shortens the `keep` of `m`, waits until the oldest row of `a` is this old, and raises it again. */
async function expire(keepDays: number, oldestDays: number): Promise<void> {
  await run(`alter stable m keep ${keepDays}`, 'flush database d');
  const [a] = await server.environment.mnode.tables('d', ['a']);
  await server.advanceUntil(61_000, async () => {
    const [range] = await server.vnodes.rowRanges({ vgId: a!.vgId, uids: Float64Array.of(a!.uid) });
    return range!.from >= midnight - oldestDays * DAY;
  });
  await run('alter stable m keep 1000');
}

test.each(['ms', 'ns'])(
  'a range delete keeps results from late rows until recalculate, in %s',
  async (precision) => {
    await open(`precision '${precision}' keep 36500`);
    await run(
      put('a', [40.75, 10], [40.5, 20], [35.5, 5], [2.5, 1]),
      put('b', [40.5, 100]),
      DAILY,
      EACH,
    );
    await server.sql(`delete from a where ts < ${ago(30)}`);
    await restart();
    await run(put('a', [40.25, 1], [2.25, 1]), put('b', [40.25, 100]));
    expect([await values('r'), await values('e_a'), await values('e_b')]).toEqual([
      [130, 5, 2],
      [30, 5, 2],
      [200],
    ]);
    expect(await health()).toMatchObject({
      status: 'running',
      error: expect.stringMatching(/are skipped/),
    });
    await server.sql(`recalculate stream r from ${ago(41)} to ${ago(40)}`);
    await restart();
    expect(await health()).toMatchObject({ recalculations: 1 });
    await run();
    expect(await values('r')).toEqual([201, 5, 2]);
    await run(put('a', [40.125, 1]), 'recalculate stream d.e from now - 100d');
    expect([await values('r'), await values('e_a')]).toEqual([
      [202, 5, 2],
      [2, 2],
    ]);
    expect(await health()).toMatchObject({ recalculations: 0 });
  },
);

test.each([
  ['a where', 'ms'],
  ['m where', 'ns'],
  ['m where g = 1 and', 'us'],
])('a range is recomputed once it has been loaded again: %s, in %s', async (source, precision) => {
  await open(`precision '${precision}'`);
  await run(put('a', [9.5, 1], [5.75, 10], [5.5, 9999], [5.25, 10]), DAILY, EACH);
  const deletion = `delete from ${source} ts > ${ago(6)} and ts < ${ago(5)}`;
  await run(deletion, deletion, put('a', [5.75, 10]));
  expect([await values('r'), await values('e_a')]).toEqual([
    [1, 10_019],
    [1, 10_019],
  ]);
  await restart();
  await run(put('a', [5.5, 10], [5.25, 10]));
  expect([await values('r'), await values('e_a')]).toEqual([
    [1, 30],
    [1, 30],
  ]);
});

test('results outlast a recalculation of all times, and a delete that overtakes one', async () => {
  await open();
  await run(put('a', [40.5, 30], [20.75, 3], [20.25, 4], [2.5, 1]), DAILY);
  await run(`delete from m where ts < ${ago(30)}`, 'recalculate stream r from 0');
  await run(put('a', [40.25, 1]));
  expect(await values('r')).toEqual([30, 7, 1]);
  await run(`recalculate stream r from ${ago(25)}`, `delete from m where ts < ${ago(20.5)}`);
  expect(await values('r')).toEqual([30, 7, 1]);
});

test('results from before the oldest row are protected when a query takes over their table', async () => {
  await open();
  const create = 'create stream s fill_history 1 into r as select sum(v) as v from m interval(1d)';
  await run(put('a', [40.5, 30], [2.5, 1]), create);
  await run('drop stream s', `delete from m where ts < ${ago(30)}`, create);
  await run(put('a', [40.25, 1]));
  expect(await values('r')).toEqual([30, 1]);
});

test.each([0, DAY])(
  'a dropped table keeps its share of its own windows, with dropGrace %i',
  async (graceMs) => {
    await open('', graceMs);
    await run(put('a', [9.5, 1], [5.5, 1], [2.5, 1]), put('b', [5.5, 10]), DAILY);
    await run('create table empty using m tags (3)', 'drop table b, empty');
    await run(put('a', [9.25, 1], [5.25, 1], [2.25, 1]));
    expect(await values('r')).toEqual([2, 11, 2]);
    await run(graceMs > 0 ? 'undrop table b' : 'recalculate stream r from 0');
    expect(await values('r')).toEqual([2, graceMs > 0 ? 12 : 2, 2]);
  },
);

test('a source that is dropped with its database and made again replaces no result', async () => {
  await open();
  const create = ['create database s', 'create table s.t (ts timestamp, v int)'];
  await run(
    ...create,
    put('s.t', [5.5, 30]),
    'create table r as select sum(v) as v from s.t interval(1d)',
  );
  await run('drop database s', ...create);
  await run(put('s.t', [5.25, 1], [3.5, 2]));
  expect(await values('r')).toEqual([30, 2]);
});

test('an overwrite of the only matching row clears its filled window', async () => {
  await open('update 1');
  const peaks = 'create table r as select max(v) as v from m where v > 50 interval(1d) fill(null)';
  await run(put('a', [2, 99]), peaks);
  expect(await values('r limit 2')).toEqual([99, null]);
  await run(put('a', [2, 1]));
  expect(await values('r limit 2')).toEqual([null, null]);
});

test('corrections by value recompute and empty windows, also filled and stacked ones', async () => {
  await open();
  await run(
    put('a', [3.5, 9999], [2.75, 1], [2.5, 9999], [1.5, 5]),
    DAILY,
    EACH,
    'create table filled as select sum(v) as v from m interval(1d) fill(null)',
    'create table stacked as select sum(v) as v from r interval(1d)',
  );
  await run('delete from m where v = 9999', 'update m set v = 6 where v = 5');
  for (const table of ['r', 'e', 'stacked']) expect(await values(table)).toEqual([1, 6]);
  expect(await values('filled limit 3')).toEqual([null, 1, 6]);
});

test.each([2, 3])(
  'increase keeps the step from a deleted reading, in dialect %i',
  async (dialect) => {
    await open();
    await server.sql(`alter user root dialect ${dialect}`);
    const create =
      'create table e as select increase(v) as v from m partition by tbname interval(1d)';
    await run(
      ...['a', 'b'].map((table) => put(table, [40.5, 100], [5.5, 200], [2.5, 300])),
      create,
    );
    await run(
      `delete from a where ts < ${ago(30)}`,
      put('a', [5.25, 201], [2.25, 310]),
      put('b', [5.25, 201]),
    );
    expect([await values('e_a'), await values('e_b')]).toEqual([
      [0, 100, 109],
      [0, 101, 99],
    ]);
  },
);

test('expiry protects its windows and the next step of increase, also after keep is raised', async () => {
  await open();
  const steps = 'create table steps as select increase(v) as v from m interval(1d)';
  await run(put('a', [40.5, 100], [5.5, 200]), DAILY, steps);
  await expire(10, 10);
  await run(put('a', [5.25, 201]));
  await run(put('b', [40.25, 1]));
  expect([await values('r'), await values('steps')]).toEqual([
    [100, 401],
    [0, 100],
  ]);
  expect((await health())['error']).toMatch(/are skipped, because other rows .* have expired/);
});

test('a new query computes no window from which expiry has removed rows', async () => {
  await open();
  await run(put('a', [40.5, 100], [5.5, 200]));
  await expire(10, 10);
  await run(put('a', [40.25, 1]), DAILY);
  expect(await values('r')).toEqual([200]);
  expect((await health())['error']).toMatch(/are skipped, because other rows .* have expired/);
});

test('a window that is longer than keep holds back removal, and gets all its rows', async () => {
  await open();
  const offsetHours = ((midnight + DAY) % (30 * DAY)) / 3_600_000;
  await run(put('a', [40.5, 1], [28.5, 10], [15.5, 10], [0.5, 10]));
  await run(`create table r as select sum(v) as v from m interval(720h, ${offsetHours}h)`);
  expect(await health()).toMatchObject({ heldFrom: null });
  await expire(7, 29);
  await run('alter stable m keep 7');
  expect(await health()).toMatchObject({ heldFrom: midnight - 29 * DAY });
  await server.advance(DAY);
  expect(await values('r')).toEqual([1, 30]);
});

test('recalculate refuses what it cannot do', async () => {
  await open();
  await run(DAILY, "create user reader pass 'a-password'", 'alter user reader privilege read');
  const refusals = {
    'stream m from 0': 'there is no stream m',
    'tsma r from 0': 'there is no tsma r',
    'stream r from now to now - 1d': 'is after',
    'stream r from now + 1d': 'is after now',
    "stream r from 'May'": "'May' is not a time",
    'stream r from 2024-01-01': 'is not a time',
  };
  for (const [text, detail] of Object.entries(refusals))
    await expect(server.sql(`recalculate ${text}`)).rejects.toMatchObject({
      detail: expect.stringContaining(detail),
    });
  await expect(server.sql('recalculate stream r from 0', 'reader')).rejects.toMatchObject({
    detail: expect.stringContaining('reader'),
  });
});

test.each(['ms', 'ns'])(
  'a rollup follows every delete, rename and undrop, in %s',
  async (precision) => {
    await open(`precision '${precision}' keep 36500`, DAY);
    await run(put('a', [9.5, 1], [5.75, 2], [5.25, 3]), put('b', [9.5, 10], [5.5, 20]), ROLLUP);
    expect(await states()).toEqual([1, 10, 5, 20]);
    await run(`delete from a where ts < ${ago(5.5)}`, 'delete from b where v = 10', 'drop table b');
    expect(await states()).toEqual([10, 3, 20]);
    await run('alter table a rename to c', 'undrop table b as a', put('c', [5.5, 1]));
    expect(await states()).toEqual([4, 20]);
    await server.sql('delete from m where ts > 0');
    await restart();
    await run('recalculate tsma daily from 0');
    expect(await states()).toEqual([]);
    expect([...server.progress.values()]).toMatchObject([{ error: '' }]);
  },
);

test('a rollup of a normal table catches up on what changed while it was dropped', async () => {
  await open('', DAY);
  await run(
    'create table n (ts timestamp, v int)',
    put('n', [9.5, 1], [5.5, 2]),
    ROLLUP.replace('on m', 'on n'),
  );
  await run('drop tsma daily', 'delete from n where v = 1', put('n', [5.25, 1]));
  await server.advance(0);
  await run('undrop tsma daily');
  expect(await states()).toEqual([3]);
});

test('without raw rows, a delete must cover whole windows', async () => {
  await open();
  await run(
    put('a', [42.5, 1], [41.5, 2], [40.5, 3], [39.5, 4], [2.5, 5]),
    put('b', [41.5, 20]),
    ROLLUP,
  );
  await expire(10, 10);
  await run(put('a', [42.25, 100]), `delete from a where ts >= ${ago(42)} and ts < ${ago(41)}`);
  expect(await states()).toEqual([1, 20, 3, 4, 5]);
  await expect(server.sql(`delete from m where ts < ${ago(39.25)}`)).rejects.toMatchObject({
    detail: expect.stringContaining('one window of rollup daily'),
  });
  await run(`delete from m where ts < ${ago(40)}`);
  expect(await states()).toEqual([4, 5]);
});

test('history that is loaded after a removal gets states, also in parts and while the rollup is stopped', async () => {
  await open();
  await run(put('a', [40.5, 30], [2.5, 5]), ROLLUP);
  await expire(10, 10);
  await run('alter stable m keep 10', put('b', [60.5, 100], [40.5, 200]));
  await server.sql(put('b', [60.25, 1]));
  await server.sql(put('a', [70.5, 7], [40.25, 1], [40.125, 1]));
  await server.sql('flush database d');
  clock.advance(61_000);
  await server.advance(0);
  await server.sql('flush database d');
  await expire(10, 10);
  expect(await states()).toEqual([7, 101, 30, 200, 5]);
  expect(await server.sql('select sum(v) from m')).toEqual([[343]]);
  expect(await health()).toMatchObject({ error: expect.stringContaining('are skipped') });
});

test('a recursive rollup begins with the states of its base, where the raw rows are gone', async () => {
  await open();
  await run(
    put('a', [40.75, 1], [40.25, 2], [2.5, 5]),
    'create tsma hourly on m function(sum(v)) interval(1h) keep 1000',
  );
  await expire(10, 10);
  await run('create recursive tsma daily on hourly interval(1d)');
  expect(await states()).toEqual([3, 5]);
  await run(put('a', [2.25, 1]));
  expect(await states()).toEqual([3, 6]);
});

test('after a costly recomputation, a rollup waits until late rows stop arriving', async () => {
  await open();
  await run(ROLLUP);
  const { coordinator } = server;
  const writeRows = coordinator.writeRows.bind(coordinator);
  let writes = 0;
  coordinator.writeRows = (...parts) => {
    writes++;
    clock.advance(3000);
    return writeRows(...parts);
  };
  for (let row = 1; row <= 6; row++) {
    await server.sql(put('a', [5 + row / 8, 1]));
    await server.advance(11_000);
  }
  await run();
  expect([writes, await states()]).toEqual([2, [6]]);
});

test('a longer keep brings back no outdated state', async () => {
  await open('', DAY); // within `dropGrace`, expired states are only hidden
  await run(put('a', [40.5, 1], [30.5, 2]), ROLLUP);
  await run('alter tsma daily keep 10');
  await run(put('a', [40.25, 1]));
  await run('alter tsma daily keep 100');
  expect(await states()).toEqual([2]);
});

test('a new rollup leaves an open window to the raw rows, although its first ones are removed', async () => {
  await open('days 1');
  await run(put('a', [9, 1], [1, 2]));
  await expire(3, 1);
  await run('create tsma monthly on m function(sum(v)) interval(1n)');
  await run(put('a', [0.5, 4]));
  await restart();
  await run(put('a', [0, 8]));
  expect(await server.sql('select sum(v) from m')).toEqual([[14]]);
  expect(await states('monthly')).toEqual([]);
  await server.advance(20 * DAY);
  await run();
  expect(await states('monthly')).toEqual([14]);
});
