/** Continuous queries as readers of the change feed: what they remember through a crash, and `create stream`. */
import { seededRandom } from '@tdnode/common';
import { DirectServer, closeAndCopy, openWithTables, putVnodeBack } from '@tdnode/testcluster';
import { ManualClock, type MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const HOUR = 3_600_000;

async function settle(server: DirectServer): Promise<void> {
  for (let i = 0; i < 3; i++) await server.advance(11_000);
}

test.each([1, 2, 3, 4, 5, 6])(
  'late rows of any age are counted, whenever the power fails: seed %i',
  async (seed) => {
    const random = seededRandom(seed);
    const clock = new ManualClock();
    let { server, fs } = await (seed > 3 ? openWithTables : openWithTables)(
      clock,
      `update ${seed % 2} wal 1`,
    );
    const begin = clock.now();
    await server.sql(
      'create table r as select count(*) as n from m partition by tbname interval(1s)',
    );
    await settle(server);
    for (let step = 0; step < 25; step++) {
      const time = begin - HOUR - 200_000 * Math.floor(random.next() * 5) + step;
      await server.sql(
        `insert into ${random.next() < 0.5 ? 'a' : 'b'} (ts, v) values (${time}, 1)`,
      );
      if (random.next() < 0.3) await server.sql('flush database d');
      if (random.next() < 0.7) await server.advance(Math.floor(random.next() * 12_000));
      if (random.next() < 0.6) continue;
      const crashed = (fs as MemoryFileSystem).crash({ data: 'drop', names: 'drop' });
      await server.close();
      server = await DirectServer.open((fs = crashed), clock);
    }
    await settle(server);
    for (const table of ['a', 'b'])
      expect(await server.sql(`select * from r_${table}`)).toEqual(
        await server.sql(`select count(*) from ${table} interval(1s)`),
      );
    await server.close();
  },
);

test('a child table that could not be written catches up after a restart', async () => {
  const clock = new ManualClock();
  const opened = await openWithTables(clock);
  await opened.server.sql('create table r_b (ts timestamp, v int)');
  await opened.server.sql(
    'create table r as select sum(v) as v from m partition by tbname interval(1s)',
  );
  for (let v = 1; v <= 10; v++) {
    await opened.server.sql(
      `insert into a (ts, v) values (now, ${v}) b (ts, v) values (now, ${v})`,
    );
    await opened.server.advance(20_000);
  }
  await opened.server.close();
  const server = await DirectServer.open(opened.fs, clock);
  await server.sql('drop table r_b');
  await settle(server);
  expect(await server.sql('select sum(v) from r group by tbname')).toEqual([
    [55, 'r_a'],
    [55, 'r_b'],
  ]);
  await server.close();
});

test('a query that fell behind the retained WAL reports it and recomputes everything', async () => {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock, 'wal_retention_size 16');
  await server.sql('insert into a (ts, v) values (now, 1)');
  await server.sql('create table r as select count(*) as n from m interval(1s)');
  await settle(server);
  for (let i = 0; i < 600; i++)
    await server.sql(`insert into a (ts, v) values (${clock.now() - HOUR - i * 100}, 1)`);
  await server.sql('flush database d');
  await settle(server);
  expect(await server.sql('select sum(n) from r')).toEqual([[601]]);
  expect((await server.sql('show cluster streams'))[0]![6]).toMatch(/fell behind the retained WAL/);
  await server.close();
});

test('create stream computes history only with fill_history 1, but always the windows of new rows', async () => {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock);
  const now = clock.now();
  await server.sql(`insert into a (ts, v) values (${now - HOUR}, 1)`);
  const select = 'as select _wstart, sum(v) as v from m interval(1s)';
  await server.sql(`create stream recent trigger window_close ignore expired 0 into r ${select}`);
  await server.sql(`create stream whole fill_history 1 async into w ${select}`);
  await server.sql(`insert into a (ts, v) values (${now - 2 * HOUR}, 2) (${now}, 3)`);
  await server.sql(`insert into a (ts, v) values (${now - 3 * HOUR}, 4)`);
  await settle(server);
  expect((await server.sql('select v from w')).flat()).toEqual([4, 2, 1, 3]);
  expect((await server.sql('select v from r')).flat()).toEqual([4, 2, 3]);
  await server.close();
});

test('a watermark is how long a window waits, and drop stream leaves the table', async () => {
  const clock = new ManualClock();
  const { server, fs } = await openWithTables(clock);
  const create = (head: string) =>
    server.sql(`create stream ${head} as select count(*) as n from m interval(1s)`);
  await create('s watermark 1m into r');
  await create('if not exists s into other');
  await expect(create('s into other')).rejects.toThrow(/already exists/);
  await expect(create('second into r')).rejects.toThrow(/already exists/);
  await server.sql('insert into a (ts, v) values (now, 1)');
  await server.close();
  const again = await DirectServer.open(fs, clock);
  await settle(again);
  expect(await again.sql('select n from r')).toEqual([]);
  await settle(again);
  expect(await again.sql('select n from r')).toEqual([[1]]);
  expect((await again.sql('show cluster streams'))[0]!.slice(8, 10)).toEqual([
    's',
    'fill_history 0 watermark 60000a',
  ]);
  await again.sql('drop stream s');
  await again.sql('drop stream if exists s');
  await expect(again.sql('drop stream s')).rejects.toMatchObject({ code: 781 });
  expect([again.dnode.core.dnode.streams?.length, await again.sql('select n from r')]).toEqual([
    0,
    [[1]],
  ]);
  await again.close();
});

test.each([
  'trigger force_window_close into r',
  'trigger continuous_window_close into r',
  'ignore expired 1 into r',
  'ignore update 1 into r',
  'into r (ts, n primary key)',
])('create stream s %s is refused by name', async (clauses) => {
  const { server } = await openWithTables(new ManualClock());
  await expect(
    server.sql(`create stream s ${clauses} as select count(*) from m interval(1s)`),
  ).rejects.toMatchObject({
    code: 256,
    detail: expect.stringMatching(/^\w.* is not supported: /),
  });
  await server.close();
});

/** Opens a server whose results go to the database `out`, and returns a time an hour ago. */
async function openWithResults(outOptions = ''): Promise<{ server: DirectServer; past: number }> {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock, 'update 1');
  await server.sql(`create database out ${outOptions}`);
  return { server, past: Math.floor(clock.now() / HOUR) * HOUR - HOUR };
}

test.each([0, 1, 2])(
  'corrections empty windows, also in stacked results, with update %i',
  async (update) => {
    const { server, past } = await openWithResults(`update ${update}`);
    const put = (table: string, second: number, values: string) =>
      server.sql(`insert into ${table} (ts, v, f) values (${past + second * 1000}, ${values})`);
    for (const second of [0, 5, 70])
      for (const table of ['a', 'b']) await put(table, second, '99, 1');
    const peaks = 'select max(v) as v, max(f) as f from d.m where v > 50';
    const selects = {
      plain: `${peaks} interval(1s)`,
      slid: `${peaks} interval(2s) sliding(1s)`,
      filled: `${peaks} and ts >= ${past} and ts < ${past + 2 * HOUR} interval(1m) fill(null)`,
      each: `${peaks} partition by tbname interval(1s)`,
      stacked: 'select count(*) as n from out.plain interval(1m)',
      stacked_each: 'select count(*) as n from out.each partition by tbname interval(1m)',
    };
    for (const [name, select] of Object.entries(selects))
      await server.sql(`create table out.${name} as ${select}`);
    await settle(server);
    for (const table of ['a', 'b']) await put(table, 70, '11, 1');
    await put('a', 0, '11, 1');
    await put('b', 0, '60, null');
    await settle(server);
    for (const name of ['plain', 'slid', 'stacked'] as const)
      expect(await server.sql(`select * from out.${name}`)).toEqual(
        await server.sql(selects[name]),
      );
    expect(await server.sql('select v, f from out.filled limit 2')).toEqual([
      [99, 1],
      [null, null],
    ]);
    expect(await server.sql('select ts, v from out.each_a')).toEqual([[past + 5000, 99]]);
    expect(await server.sql('select v, f from out.each_b')).toEqual([
      [60, null],
      [99, 1],
    ]);
    expect(await server.sql('select * from out.stacked_each_each_a')).toEqual([[past, 1]]);
    expect(await server.sql('select * from out.stacked_each_each_b')).toEqual([[past, 2]]);
    await server.close();
  },
);

test('an emptied window is found behind windows that have no result', async () => {
  const { server, past } = await openWithResults();
  await server.sql(`insert into a (ts, v) values (${past + 50_000}, 99)`);
  await server.sql(
    'create table out.r as select max(v) as v from d.m x where x.v > 50 interval(10a)',
  );
  await settle(server);
  expect(await server.sql('select v from out.r')).toEqual([[99]]);
  await server.sql(`insert into a (ts, v) values (${past}, 1) (${past + 50_000}, 1)`);
  await settle(server);
  expect(await server.sql('select v from out.r')).toEqual([]);
  await server.close();
});

test.each(['delete from a where ts > 0', 'drop table a'])(
  'results outlast %s, also when their window is recomputed',
  async (removal) => {
    const { server, past } = await openWithResults();
    await server.sql(`insert into a (ts, v) values (${past}, 7)`);
    await server.sql(
      'create table out.one as select sum(v) as v from d.m where g = 1 and v > 0 interval(1s)',
    );
    await server.sql(
      'create table out.each as select sum(v) as v from d.m partition by tbname interval(1s)',
    );
    await server.sql('create table out.total as select sum(v) as v from out.one interval(1m)');
    await settle(server);
    await server.sql(removal);
    await server.sql(`insert into b (ts, v) values (${past}, 1)`);
    await settle(server);
    for (const table of ['one', 'each_a'])
      expect(await server.sql(`select v from out.${table}`)).toEqual([[7]]);
    expect(await server.sql('select v from out.each_b')).toEqual([[1]]);
    await server.sql(`delete from out.one where ts <= ${past}`);
    await settle(server);
    expect(await server.sql('select v from out.total')).toEqual([[7]]);
    await server.close();
  },
);

test('an undrop recomputes the windows from the first to the last row of its table, and no others', async () => {
  const { server, past } = await openWithResults();
  const early = past - HOUR;
  await server.sql(`insert into a (ts, v) values (${early}, 1) (${early + 1}, 1)`);
  await server.sql(`insert into b (ts, v) values (${past}, 1)`);
  await server.sql('flush database d');
  await server.sql(`insert into b (ts, v) values (${past + 600_000}, 1)`);
  await server.sql('drop table b');
  await server.sql('create table out.r as select count(*) as n from d.m interval(1s)');
  await settle(server);
  await server.sql('update out.r set n = 9 where n = 2');
  await server.sql('undrop table b');
  await settle(server);
  expect((await server.sql('select n from out.r')).flat()).toEqual([9, 1, 1]);
  await server.close();
});

test('a query whose position is from an abandoned history reports it and recomputes everything', async () => {
  const clock = new ManualClock();
  const { server, fs } = await openWithTables(clock);
  await server.sql('create database out');
  await server.sql('create table out.r as select sum(v) as v from d.m interval(1s)');
  await settle(server);
  const copy = await closeAndCopy(server, fs);
  const past = clock.now() - HOUR;
  const second = await DirectServer.open(fs, clock);
  await second.sql(`insert into a (ts, v) values (${past}, 1)`);
  await settle(second);
  await second.close();
  putVnodeBack(fs, copy);
  const third = await DirectServer.open(fs, clock);
  for (const time of [past, past + 600_000])
    await third.sql(`insert into a (ts, v) values (${time}, 2)`);
  await settle(third);
  expect(await third.sql('select v from out.r')).toEqual([[2], [2]]);
  expect((await third.sql('show cluster streams'))[0]![6]).toMatch(/history that was abandoned/);
  await third.close();
});
