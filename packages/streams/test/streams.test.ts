/**
 * Continuous queries on an in-memory server with a manual clock. However rows, runs, restarts and
 * changes interleave, the result table must equal the result of the select.
 */
import { seededRandom, type Random } from '@tdnode/common';
import { DirectServer, openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const below = (random: Random, n: number): number => Math.floor(random.next() * n);

const SHAPES = [
  { width: '1s', step: 1000, sliding: '' },
  { width: '700a', step: 700, sliding: '' },
  { width: '4s', step: 1000, sliding: ' sliding(1s)' },
  { width: '1s', step: 400, sliding: ' sliding(400a)' },
] as const;
const CALLS = 'count(*), sum(v), avg(f), first(s), last(ts), spread(v)';
/** User-defined names for the result columns. */
const OWN =
  ' (at timestamp, n bigint, total bigint, mean double, word nchar(8), ts timestamp, width double)';

test.each(Array.from({ length: 12 }, (_, seed) => seed + 1))(
  'the result table equals the result of the select under random events: seed %i',
  async (seed) => {
    const random = seededRandom(seed);
    const clock = new ManualClock();
    const opened = await (seed % 3 === 0 ? openWithTables : openWithTables)(clock);
    const { fs } = opened;
    let { server } = opened;
    const shape = SHAPES[seed % SHAPES.length]!;
    const source = random.next() < 0.5 ? 'm' : 'a';
    const where = random.next() < 0.5 ? ' where v < 50' : '';
    const windows = ` interval(${shape.width})${shape.sliding}`;
    const names = seed % 2 === 0 ? OWN : '';
    await server.sql(`create table w${names} as select ${CALLS} from ${source}${where}${windows}`);
    const begin = clock.now();
    for (let step = 0; step < 60; step++) {
      if (random.next() < 0.7) {
        const table = random.next() < 0.5 ? 'a' : 'b';
        const time = clock.now() - below(random, random.next() < 0.2 ? 30_000 : 20); // some are late
        const v = below(random, 100);
        await server.sql(
          `insert into ${table} values (${time}, ${v}, ${v / 4}, '${'äx'.repeat(v % 3)}')`,
        );
      }
      const roll = random.next();
      if (roll < 0.06) {
        await server.close();
        server = await DirectServer.open(fs, clock);
      } else if (roll < 0.1) clock.advance(below(random, 60_000));
      await server.advance(below(random, 900));
    }
    await server.advance(2000);
    await server.advance(10_000);
    const rows = await server.sql('select * from w');
    const wanted = await server.sql(`select ${CALLS} from ${source}${where}${windows}`);
    // The first window is the latest one that contains the creation time, or the window of an
    // earlier row.
    const first = Number(rows[0]![0]);
    expect(rows.length).toBeGreaterThan(3);
    expect(rows).toEqual(wanted.filter(([ts]) => Number(ts) >= first));
    expect(wanted.filter(([ts]) => Number(ts) < first && Number(ts) > begin - shape.step)).toEqual(
      [],
    );
    await server.close();
  },
);

test('partition by tbname writes a supertable with the same tags and one table per source table, including late rows and new tables', async () => {
  const clock = new ManualClock();
  const { server, fs } = await openWithTables(clock);
  const select = 'select sum(v), last(s) from m partition by tbname interval(1s)';
  await server.sql(`create table w as ${select}`);
  const now = clock.now();
  await server.sql(`insert into a values (${now}, 1, 1, 'x''\\\\') b values (${now}, 2, 1, 'ä')`);
  await server.advance(1000);
  await server.advance(3000);
  const rows = 'select ts, sum_v_, last_s_, g, tbname from w order by tbname, ts';
  expect(await server.sql(rows)).toEqual([
    [now, 1, "x'\\", 1, 'w_a'],
    [now, 2, 'ä', 2, 'w_b'],
  ]);
  await server.sql(`insert into c using m tags (3) values (${now + 1}, 4, 1, null)`);
  await server.sql(`insert into a values (${now + 1}, 5, 1, 'y')`);
  await server.advance(6000);
  const whole = [
    [now, 6, 'y', 1, 'w_a'],
    [now, 2, 'ä', 2, 'w_b'],
    [now, 4, null, 3, 'w_c'],
  ];
  expect(await server.sql(rows)).toEqual(whole);
  expect(await server.sql('describe w')).toHaveLength(4);
  const [[id]] = (await server.sql('show streams')) as [[string]];
  await server.sql(`kill stream ${id}`);
  await server.sql(`create table w as ${select}`); // an existing result table is adopted, as after a restore
  await server.close();
  const again = await DirectServer.open(fs, clock);
  await again.advance(0);
  await again.advance(8000);
  expect(await again.sql(rows)).toEqual(whole);
  await again.sql('drop stable w');
  expect(await again.sql('show streams')).toEqual([]);
  await again.close();
});

test('fill(null) stores NULL rows for empty windows, within the time range of where', async () => {
  const clock = new ManualClock();
  const { server, fs } = await openWithTables(clock);
  const now = clock.now();
  await server.sql(
    'create table w as select sum(v), first(s) from m where ts >= now and ts < now + 5s interval(1s) fill(null)',
  );
  await server.sql(`insert into a values (${now - 1}, 1, 1, 'x') (${now + 1500}, 2, 1, 'y')`);
  await server.advance(0); // the runner discovers the query
  await server.advance(3500);
  expect(await server.sql('select * from w')).toEqual([
    [now, null, null],
    [now + 1000, 2, 'y'],
    [now + 2000, null, null],
  ]);
  await server.close();
  const again = await DirectServer.open(fs, clock);
  expect(again.dnode.core.dnode.streams).toHaveLength(1);
  await again.advance(0);
  await again.advance(3000);
  expect((await again.sql('select * from w')).map(([ts]) => ts)).toEqual(
    [0, 1, 2, 3, 4].map((i) => now + i * 1000),
  );
  expect(again.dnode.core.dnode.streams).toHaveLength(0); // all its windows are computed, so the query ends and its table stays
  await again.close();
});

test('history is computed from the first row in several runs, skipping gaps', async () => {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock);
  const now = clock.now();
  const day = 86_400_000;
  const old = Array.from({ length: 300 }, (_, i) => now - 9 * day + i * 60_000);
  const rows = [...old, now - day].map((ts) => `(${ts}, 1, 1, 'x')`);
  await server.sql(`insert into a values ${rows.join(' ')}`);
  await server.sql('create table w as select count(*) from m interval(100a)');
  for (let i = 0; i < 20; i++) await server.advance(1000);
  expect(await server.sql('select count(*), sum(count___) from w')).toEqual([[301, 301]]);
  expect(server.progress.get([...server.progress.keys()][0]!)!.cycles).toBeLessThan(120);
  await server.close();
});

test('rows older than keep are not queried', async () => {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock);
  const day = 86_400_000;
  await server.sql('alter database d keep 10');
  await server.sql(`insert into a values (${clock.now() - 9.5 * day}, 1, 1, 'x')`);
  clock.advance(day);
  await server.sql(`insert into a values (${clock.now() - 1}, 1, 1, 'x')`);
  await server.sql('create table w as select count(*) from m where ts > 0 interval(1s)');
  for (let i = 0; i < 5; i++) await server.advance(2000);
  expect(await server.sql('select count(*) from w')).toEqual([[1]]);
  await server.close();
});

test('dropping the source pauses a stream and recreating it resumes it; kill and drop end it', async () => {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock);
  await server.sql('create table s (ts timestamp, v int)');
  await server.sql('create table w as select sum(v) from s interval(1s)');
  await server.advance(2000);
  await server.sql('drop table s');
  await server.advance(2000);
  await server.sql('create table s (ts timestamp, v int)');
  await server.sql(`insert into s values (${clock.now()}, 7)`);
  await server.advance(12_000);
  expect((await server.sql('select * from w')).map(([, sum]) => sum)).toEqual([7]);
  const [[id, , table]] = (await server.sql('show streams')) as [[string, string, string]];
  expect(table).toBe('d.w');
  await server.sql(`kill stream ${id}`);
  expect(await server.sql('show streams')).toEqual([]);
  expect(await server.sql('select sum(sum_v_) from w')).toEqual([[7]]);
  await expect(server.sql(`kill stream ${id}`)).rejects.toMatchObject({ code: 781 });
  await server.sql('create table w2 as select sum(v) from s interval(1s)');
  await server.sql('drop table w2');
  expect(await server.sql('show streams')).toEqual([]);
  await server.close();
});

test.each([3_600_000, -3_600_000, 86_400_000 * 400])(
  'a wall clock that is off by %i ms for a few seconds does not stop a continuous query',
  async (wrong) => {
    const clock = new ManualClock();
    const { server } = await openWithTables(clock);
    await server.sql('create table w as select count(*) from a interval(1s)');
    const second = async (): Promise<void> => {
      await server.sql(`insert into a values (${clock.now()}, 1, 1, 'x')`);
      await server.advance(1000);
    };
    for (let i = 0; i < 5; i++) await second();
    clock.jump(wrong);
    for (let i = 0; i < 5; i++) await server.advance(1000);
    clock.jump(-wrong);
    const right = clock.now();
    for (let i = 0; i < 8; i++) await second();
    const rows = await server.sql(`select * from w where ts >= ${right}`);
    expect(rows.length).toBeGreaterThan(4);
    await server.close();
  },
);
