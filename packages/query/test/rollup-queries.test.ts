/** Which queries use a rollup, and what they say when they cannot. */
import { MS_PER_DAY, POSTGRES_DIALECT } from '@tdnode/common';
import { allFunctions } from '@tdnode/query';
import { openWithTables, type DirectServer } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ALL_GREATEST, ALL_LEAST, withSettings } from './tuning.ts';

const clock = new ManualClock();
/** Tables `a` and `b` have a row per minute for two days from this midnight on. */
const FIRST = (Math.floor(clock.now() / MS_PER_DAY) - 20) * MS_PER_DAY;
const MINUTES = 2 * 24 * 60;
let server: DirectServer;

async function settle(): Promise<void> {
  for (let i = 0; i < 6; i++) await server.advance(20_000);
}

async function planOf(sql: string, timezone?: string): Promise<string> {
  return (await server.query(`explain analyze ${sql}`, timezone)).rows.join('\n');
}

beforeAll(async () => {
  ({ server } = await openWithTables(clock));
  const rows = Array.from({ length: MINUTES }, (_, i) => `(${FIRST + i * 60_000}, ${i % 60})`);
  for (const table of ['a', 'b'])
    await server.sql(`insert into ${table} (ts, v) values ${rows.join('')}`);
  await server.sql('create tsma hourly on m function(avg(v), max(v), last(v)) interval(1h)');
  await server.sql('create recursive tsma daily on hourly interval(1d)');
  await server.sql('create view w as select ts, v as reading, g from m');
  await settle();
});
afterAll(() => server.close());

test.each([
  ['select avg(v) from m', 'UTC', 'daily hourly', 4],
  ['select max(v) from a interval(1n)', 'UTC', 'daily hourly', 2],
  ['select avg(reading) from w where g = 1 interval(2h)', 'UTC', 'hourly', 48],
  ['select count(*) from m interval(1d)', 'Europe/Berlin', 'hourly', 96],
  ['select count(*) from a interval(1d)', 'Asia/Kolkata', '', undefined],
  ['select avg(v) from a interval(90m)', 'UTC', '', undefined],
  ["select date_trunc('day', ts), sum(v) from m group by 1", 'UTC', 'daily hourly', 4],
  ["select date_trunc('hour', ts), max(v) from a group by 1", 'Europe/Berlin', 'hourly', 48],
  ["select date_trunc('hour', ts), max(v) from a group by 1", 'Asia/Kolkata', '', undefined],
  [
    'select t, avg(reading) from (select date(ts) t, * from w) group by t',
    'UTC',
    'daily hourly',
    4,
  ],
  ['select year(ts), month(ts), avg(v) from m group by 1, 2', 'UTC', 'daily hourly', 4],
  ['select hour(ts), g % 2, avg(v) from m group by 1, 2', 'Europe/Berlin', 'hourly', 96],
  ['select minute(ts), avg(v) from m group by 1', 'UTC', '', undefined],
  ['select hour(ts) + v, avg(v) from m group by 1', 'UTC', '', undefined],
  ['select avg(v + 1) from a', 'UTC', '', undefined],
  ['select max(v) from a where v is not null', 'UTC', 'daily hourly', 2],
  ['select count(*), max(v) from a where v is not null', 'UTC', '', undefined],
  ['select max(v) from a where v is null', 'UTC', '', undefined],
  ['select min(v) from a', 'UTC', '', undefined],
  ['select /*+ SKIP_TSMA() */ avg(v) from a', 'UTC', '', undefined],
  ['select * from (select /*+ skip_tsma() */ avg(v) from a)', 'UTC', '', undefined],
])('%s in %s uses [%s]', async (sql, zone, rollups, rows) => {
  const plan = await planOf(sql, zone);
  expect((plan.match(/(?<=, rollup )\w+/g) ?? []).join(' ')).toBe(rollups);
  if (rows !== undefined) expect(plan).toContain(` ${rows} rows decoded`);
});

test.each([
  ['least', ALL_LEAST],
  ['greatest', ALL_GREATEST],
])('stored states give the results of raw rows with the %s thresholds', async (_, settings) => {
  const rest = 'tbname, _wstart, avg(v), last(v) from m partition by tbname interval(3h)';
  const { rows } = await server.query(`select /*+ skip_tsma() */ ${rest}`);
  expect(rows).toHaveLength(32);
  expect(await planOf(`select ${rest}`)).toContain('rollup hourly');
  expect((await withSettings(settings, () => server.query(`select ${rest}`))).rows).toEqual(rows);
});

test('a cached plan sees a late row at once, and a hint', async () => {
  for (let late = 1; late <= 4; late++) {
    await server.sql(`insert into b (ts, v) values (${FIRST + late}, ${100 + late})`);
    expect(await server.sql('select max(v) from b')).toEqual([[100 + late]]);
    if (late % 2 === 0) await settle();
  }
  await server.sql('delete from b where v > 100');
  expect(await server.sql('select max(v) from b')).toEqual([[59]]);
});

const STORABLE = allFunctions.flatMap(({ name, aliases = [], stored }) =>
  stored === undefined ? [] : [name, ...aliases],
);

test.each(STORABLE)('a rollup of %s has the result of the rows', async (name) => {
  const table = `of_${name}`;
  const rows = [3, 1, 4, 1, 5, 9].map((v, i) => `(${FIRST + i * 1_500_000}, ${v})`);
  await server.sql(`create table ${table} (ts timestamp, v int)`);
  await server.sql(`insert into ${table} values ${rows.join('')}`);
  await server.sql(`create tsma r_${name} on ${table} function(${name}(v)) interval(1h)`);
  await settle();
  const select = `${name}(v) from ${table}`;
  expect(await planOf(`select ${select}`)).toContain(`rollup r_${name}`);
  const [[expected]] = (await server.query(`select /*+ skip_tsma() */ ${select}`)).rows;
  expect(Number((await server.query(`select ${select}`)).rows[0]![0])).toBeCloseTo(
    Number(expected),
    9,
  );
  await server.sql(`drop tsma r_${name}`);
});

describe('after the raw rows have expired', () => {
  beforeAll(async () => {
    await server.sql('alter stable m keep 5');
    await settle();
  });

  test.each([
    ['select count(*), avg(v) from m', [[2 * MINUTES, 29.5]]],
    [`select count(*) from a where ts >= ${FIRST + 3_600_000}`, [[MINUTES - 60]]],
    ['select sum(v) from m', [[59 * MINUTES]]],
    [
      "select date_trunc('day', ts), count(v) from a group by 1",
      [FIRST, FIRST + MS_PER_DAY].map((day) => [day, MINUTES / 2]),
    ],
    [
      'select hour(ts) < 6, count(v) from a group by 1',
      [
        [1, MINUTES / 4],
        [0, (3 * MINUTES) / 4],
      ],
    ],
    ['select last(v), ts from a', [[59, FIRST + (MINUTES - 1) * 60_000]]],
    ['select /*+ skip_tsma() */ count(*) from m', [[0]]],
    ['select v from m where ts > now - 10d', []],
    ['select v from m order by ts desc limit 1', []],
  ])('%s has no warning', async (sql, rows) => {
    expect(await server.query(sql)).toEqual({ rows, warning: undefined });
  });

  const DAYS = `${FIRST},${FIRST + MS_PER_DAY}`;
  const RANGE = `ts >= ${FIRST} and ts < ${FIRST + 2 * MS_PER_DAY}`;
  const TOP_SERIES = 'select g as g__, max(v) as n from m group by g order by n desc, g limit 1';

  test.each([
    `select date_trunc('day', ts) as ts, avg(v) from (select * from m) as virtual_table where ${RANGE} group by date_trunc('day', ts) order by 2 desc limit 100`,
    `select date_trunc('day', ts), avg(v), g from m join (${TOP_SERIES}) as top on g = g__ group by 1, g order by 1`,
    `select time_bucket('1 day', ts), avg(v) from m join (${TOP_SERIES}) as top on g = g__ group by 1 order by 1`,
    `select time_bucket_gapfill('1 day', ts), avg(v) from m where ${RANGE} group by 1 order by 1`,
    `select floor(pg_extract('epoch', ts) / 86400) * 86400 * 1000 as "time", avg(reading) from w group by "time" order by 1`,
    "select date_bin('1 day', ts, '2001-01-01'), avg(v) from a group by 1",
    'select cast(ts as date), avg(v) from a group by 1',
  ])("a chart in PostgreSQL's dialect has every day: %s", async (sql) => {
    const { rows, warning } = await server.query(sql, 'UTC', POSTGRES_DIALECT);
    expect(warning).toBeUndefined();
    expect(rows.map(([day]) => day).join()).toBe(DAYS);
    expect(rows.map(([, mean]) => mean)).toEqual([29.5, 29.5]);
  });

  test.each([
    ['select v from a', 'single rows'],
    ['select min(v) from m', 'does not store min()'],
    ['select max(v), ts from m', 'other values of the row'],
    ['select avg(v) from m where v > 1', 'a condition on single rows'],
    ['select avg(v) from m interval(10m)', 'do not consist of'],
    ['select avg(v) from m group by minute(ts)', 'do not consist of'],
    [`select avg(v) from m where ts > ${FIRST + 60_000}`, 'begins or ends within'],
    [`select avg(v) from m where ts < ${FIRST + 60_000}`, 'begins or ends within'],
    ['select v from m where ts > now and v > (select min(v) from m)', 'does not store min()'],
  ])('%s has one', async (sql, reason) => {
    const { warning } = await server.query(sql);
    expect(warning).toContain('rows of d.');
    expect(warning).toContain(reason);
  });
});

test.each([
  ['select min(v) from a', 'does not store min() of that argument: add it with alter tsma hourly'],
  ['select avg(v + 1) from a', 'aggregate a plain column'],
  ['select percentile(v, 5) from a', 'no rollup can store this function'],
  ['select avg(v) from a interval(90m)', 'those of interval(1h) do in the time zone UTC'],
  ['select avg(v) from m where v > 1', 'filter only by time range, tags and tbname'],
  ['select v, avg(v) from m group by v', 'group only by tags, tbname and time'],
  ['select v from a', 'it needs single rows'],
  ['select /*+ skip_tsma() */ avg(v) from a', 'remove the hint'],
])('the plan of %s says why it uses no rollup', async (sql, advice) => {
  const lines = (await server.query(`explain ${sql}`, 'UTC')).rows.map(String);
  const notes = lines.filter((line) => line.includes('Rollup hourly is not used for this query'));
  expect(notes).toEqual([expect.stringContaining(advice)]);
});

test('a plan has no note on a rollup that it uses', async () => {
  const plan = await planOf('select avg(v) from m interval(2h)', 'UTC');
  expect(plan.match(/Rollup \w+ is not used/g)).toEqual(['Rollup daily is not used']);
});
