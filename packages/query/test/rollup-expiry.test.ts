/** Results that join the states of a rollup with rows that are changed, expired or still kept. */
import { MS_PER_DAY } from '@tdnode/common';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const HOUR = 3_600_000;

/** In each of 40 hours of 20 days ago, `a` has a 1 at the first time and a 2 at the last, and `b` a 10. */
async function setUp() {
  const clock = new ManualClock();
  const first = (Math.floor(clock.now() / MS_PER_DAY) - 20) * MS_PER_DAY;
  const { server } = await openWithTables(clock);
  onTestFinished(() => server.close());
  const hours = Array.from({ length: 40 }, (_, i) => first + i * HOUR);
  await server.sql(`insert into a (ts, v) values ${hours.map((at) => `(${at}, 1)(${at + HOUR - 1}, 2)`).join('')}
    b (ts, v) values ${hours.map((at) => `(${at}, 10)`).join('')}`);
  await server.sql('create tsma hourly on m function(sum(v), count(v), last(v)) interval(1h)');
  const settle = async (): Promise<void> => {
    for (let i = 0; i < 6; i++) await server.advance(20_000);
  };
  await settle();
  const row = async (sql: string) => (await server.query(sql)).rows.flat().map(Number);
  expect((await server.query('explain select sum(v) from m')).rows.join()).toContain(
    'rollup hourly',
  );
  return { server, first, hours, settle, row };
}

test('rows at the edges of a range count once', async () => {
  const { first, row } = await setUp();
  for (const [from, to, sum] of [
    [0, HOUR - 1, 3],
    [0, HOUR - 2, 1],
    [0, HOUR, 4],
    [1, 2 * HOUR - 1, 5],
    [HOUR - 1, 3 * HOUR, 9],
  ] as const) {
    const sql = `select sum(v) from a where ts between ${first + from} and ${first + to}`;
    expect(await row(sql), sql).toEqual([sum]);
  }
});

test('deleted and overwritten rows leave the result before the rollup has followed', async () => {
  const { server, hours, row } = await setUp();
  for (const at of hours.filter((_, i) => i % 2 === 1))
    await server.sql(`delete from a where ts = ${at + HOUR - 1}`);
  expect(await row('select sum(v), count(v), last(v) from a')).toEqual([80, 60, 1]);
  await server.sql(`insert or replace into b (ts, v) values (${hours[0]}, 0)`);
  expect(await row('select sum(v) from m')).toEqual([80 + 390]);
  await server.sql('delete from a where ts > 0');
  expect(await row('select sum(v), count(v) from m')).toEqual([390, 40]);
});

test('the states of expired rows stay with their table, and join the kept rows', async () => {
  const { server, settle, row } = await setUp();
  await server.sql('alter stable m keep 5');
  await settle();
  await server.sql('insert into a (ts, v) values (now, 1000)');
  expect(await row('select /*+ skip_tsma() */ sum(v) from m')).toEqual([1000]);
  expect(await row('select g, sum(v) from m group by g order by g')).toEqual([1, 1120, 2, 400]);
  expect(await row('select g, last(v) from m group by g order by g')).toEqual([1, 1000, 2, 10]);
  await server.sql('drop table b');
  await server.sql('create table b using m tags (2)');
  expect(await row('select sum(v) from m')).toEqual([1120]);
});

test('an expired row counts although the rollup has not stored it yet', async () => {
  const { server, first, row } = await setUp();
  await server.sql(`insert into a (ts, v) values (${first + 5}, 1000)`);
  await server.sql('alter stable m keep 5');
  expect(await row('select sum(v) from a')).toEqual([1120]);
});

test('nothing counts that is older than the keep of both rows and states', async () => {
  const { server, row } = await setUp();
  await server.sql('insert into a (ts, v) values (now, 1000)');
  await server.sql('alter database d keep 10');
  await server.advanceUntil(1000, async () =>
    expect(await row('select /*+ skip_tsma() */ sum(v) from m')).toEqual([1000]),
  );
  expect(await row('select sum(v) from m')).toEqual([1000]);
});
