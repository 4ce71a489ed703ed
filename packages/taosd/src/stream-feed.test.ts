/** Continuous queries as readers of the change feed: what they remember through a crash, and `create stream`. */
import { seededRandom } from '@tdnode/common';
import { ManualClock, type MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { Server, openServer } from '../test/stream-server.ts';

const HOUR = 3_600_000;

async function settle(server: Server): Promise<void> {
  for (let i = 0; i < 3; i++) await server.advance(11_000);
}

test.each([1, 2, 3, 4, 5, 6])(
  'late rows of any age are counted, whenever the power fails: seed %i',
  async (seed) => {
    const random = seededRandom(seed);
    const clock = new ManualClock();
    let { server, fs } = await openServer(clock, `update ${seed % 2}`);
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
      server = await Server.open((fs = crashed), clock);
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
  const opened = await openServer(clock);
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
  const server = await Server.open(opened.fs, clock);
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
  const { server } = await openServer(clock, 'wal_retention_size 16');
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
  const { server } = await openServer(clock);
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
  const { server, fs } = await openServer(clock);
  const create = (head: string) =>
    server.sql(`create stream ${head} as select count(*) as n from m interval(1s)`);
  await create('s watermark 1m into r');
  await create('if not exists s into other');
  await expect(create('s into other')).rejects.toThrow(/already exists/);
  await expect(create('second into r')).rejects.toThrow(/already exists/);
  await server.sql('insert into a (ts, v) values (now, 1)');
  await server.close();
  const again = await Server.open(fs, clock);
  await settle(again);
  expect(await again.sql('select n from r')).toEqual([]);
  await settle(again);
  expect(await again.sql('select n from r')).toEqual([[1]]);
  expect((await again.sql('show cluster streams'))[0]!.slice(8)).toEqual([
    's',
    'fill_history 0 watermark 60000a',
  ]);
  await again.sql('drop stream s');
  await again.sql('drop stream if exists s');
  await expect(again.sql('drop stream s')).rejects.toMatchObject({ code: 781 });
  expect([again.streams, await again.sql('select n from r')]).toEqual([0, [[1]]]);
  await again.close();
});

test.each([
  'trigger at_once into r',
  'trigger max_delay 5s into r',
  'ignore expired 1 into r',
  'ignore update 1 into r',
  'delete_mark 1h into r',
  "into r subtable(concat('x', tbname))",
  'into r tags (g int)',
])('create stream s %s is refused by name', async (clauses) => {
  const { server } = await openServer(new ManualClock());
  await expect(
    server.sql(`create stream s ${clauses} as select count(*) from m interval(1s)`),
  ).rejects.toMatchObject({
    code: 256,
    detail: expect.stringMatching(/^\w.* is not supported: /),
  });
  await server.close();
});
