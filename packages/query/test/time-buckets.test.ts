/** A bucket of time gives the same groups as a window as it does as a key, in every spelling. */
import { MS_PER_DAY, SqlType, timeArithmetic, timeZone } from '@tdnode/common';
import type { Precision, SqlDialect } from '@tdnode/common';
import { parseStatement, type SelectStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { explainPlan, planSelect } from '../src/index.ts';
import { clockChanges } from '../src/operators/clock-changes.ts';
import { column, environmentOf, query, text, type World } from './world.ts';

const NOW_MS = Date.UTC(2024, 11, 1);
const MINUTE_MS = 60_000;

interface Scene {
  readonly zone: string;
  readonly precision: Precision;
  /** Rows lie around each change of the clock in this year and in the last one. */
  readonly firstYear: number;
}

/** Table `a` has rows in steps of 23 minutes and at the last tick of some hours; `b` has every other. */
function worldOf({ zone, precision, firstYear }: Scene, dialect: SqlDialect): World {
  const times = timeArithmetic(precision);
  const years = [firstYear, 2024].map((year) => [Date.UTC(year, 0), Date.UTC(year, 11)] as const);
  const centres = years.flatMap(([from, to]) => [
    from,
    ...clockChanges(zone, from, to).map(({ atMs }) => atMs),
  ]);
  const all = centres.flatMap((ms) => [
    ...Array.from({ length: 21 }, (_, i) => times.fromMs(ms + (i - 10) * 23 * MINUTE_MS)),
    ...[-1500, -60, 0, 60, 1500].map((minutes) => times.fromMs(ms + minutes * MINUTE_MS, -1)),
  ]);
  const rows = [...new Set(all)]
    .toSorted((a, b) => a - b)
    .map((ts, i) => ({ ts, values: [i % 7 === 0 ? null : i] }));
  return {
    columns: [column('ts', SqlType.TIMESTAMP, 1), column('v', SqlType.INT, 2, 4)],
    tags: [column('site', SqlType.BINARY, 1)],
    tables: [
      { name: 'a', tags: [text('y')], rows, vgId: 2 },
      { name: 'b', tags: [null], rows: rows.filter((_, i) => i % 2 === 1), vgId: 3 },
    ],
    options: { blockRows: 16, hasStats: true, hasNewestRow: false },
    environment: {
      dialect,
      precision,
      timeZone: timeZone(zone),
      now: times.fromMs(NOW_MS),
      historyDays: (NOW_MS - Date.UTC(firstYear, 0)) / MS_PER_DAY + 2,
    },
  };
}

function planOf(sql: string, world: World): string {
  const environment = environmentOf(world);
  const select = parseStatement(sql, { dialect: environment.dialect }) as SelectStatement;
  return explainPlan(planSelect(select, environment)).join('\n');
}

/** The key with a condition on rows that hides its shape from the planner. */
function hidden(key: string): string {
  return `case when v is null or v >= 0 then ${key} end`;
}

const TDENGINE_KEYS = [
  ...['year', 'quarter', 'month', 'week', 'day', 'hour', 'minute', 'second'].map(
    (unit) => `date_trunc('${unit}', ts)`,
  ),
  'date(ts)',
  'date(ts + 6h) - 6h',
  "date(date_trunc('month', ts))",
  'timetruncate(ts, 1d)',
  'timetruncate(ts, 1w)',
  'timetruncate(ts, 1d, 0)',
  'timetruncate(ts, 15m)',
  'timetruncate(ts, 2h)',
  'time_bucket(7m, ts)',
  "time_bucket('3 days', ts)",
  "time_bucket('5 months', ts, '2020-02-10 00:00:00')",
  "time_bucket(1d, ts, '2020-01-01 02:30:00')",
  "time_bucket(8h, ts, '2024-01-01 06:00:00')",
  "floor(date_part('epoch', ts) / 300) * 300",
  "to_timestamp(floor((date_part('epoch', ts) + 1800) / 3600) * 3600 - 1800)",
  "cast(date_trunc('hour', ts) as bigint)",
];

const POSTGRES_KEYS = [
  'cast(ts as date)',
  "date_trunc('hour', ts, 'Asia/Kolkata')",
  "date_trunc('decade', ts)",
  "date_trunc('day', cast(ts as timestamp))",
  "cast(date_trunc('week', ts) as date)",
  "date_bin('15 minutes', ts, '2001-01-01 00:05:00')",
  "time_bucket('1 day', ts, 'America/New_York')",
  "time_bucket('1 hour', ts, 'Europe/Berlin')",
  "time_bucket('6 hours', ts, 'Europe/Berlin', '1 hour')",
  "time_bucket('1 day', ts, 'Europe/Berlin', '6 hours')",
  "time_bucket('1 month', ts, 'America/Sao_Paulo', '6 hours')",
  "time_bucket('20 minutes', ts, 'Europe/Berlin', '5 minutes')",
  "time_bucket('1 day', ts, '6 hours')",
  "floor(pg_extract('epoch', ts) / 3600) * 3600",
  "floor(pg_extract('epoch', ts) / 60) * 60 * 1000",
  "date_trunc('hour', ts) + 5m * floor(pg_extract('minute', ts) / 5)",
  "date_trunc('minute', ts) + 30s * floor(pg_extract('second', ts) / 30)",
];

/** These round towards zero, or need more digits than a double has in nanoseconds. */
const KEYS_OF_TICKS: readonly (readonly [SqlDialect, string])[] = [
  [3, 'floor(cast(ts as bigint) / 3600000)'],
  [3, 'ts - cast(ts as bigint) % 3600000'],
  [15, 'cast(ts as bigint) / 3600000 * 3600000'],
];

/** A bound of these falls into a repeated or skipped hour, so no windows equal them. */
const UNEVEN_KEYS = [
  "time_bucket('2 hours', ts, 'Europe/Berlin')",
  "time_bucket('1 day', ts, 'Europe/Berlin', '2 hours')",
  "time_bucket('1 day', ts, 'America/Sao_Paulo', '23 hours')",
  "time_bucket('1 hour', ts, 'Australia/Lord_Howe')",
].map((key) => [15, key] as const);

const KEYS = [
  ...TDENGINE_KEYS.map((key) => [3, key] as const),
  ...POSTGRES_KEYS.map((key) => [15, key] as const),
  ...KEYS_OF_TICKS,
];

const SCENES: readonly Scene[] = [
  { zone: 'UTC', precision: 'ms', firstYear: 1970 },
  { zone: '+05:45', precision: 'ms', firstYear: 2000 },
  { zone: 'Europe/Berlin', precision: 'ns', firstYear: 1947 },
  // Its clocks changed at midnight,
  { zone: 'America/Sao_Paulo', precision: 'us', firstYear: 2017 },
  // a minute after midnight,
  { zone: 'America/St_Johns', precision: 'ms', firstYear: 2009 },
  // by half an hour,
  { zone: 'Australia/Lord_Howe', precision: 'ms', firstYear: 2023 },
  // and by a whole day.
  { zone: 'Pacific/Apia', precision: 'ms', firstYear: 2011 },
];

test.each(SCENES)('each key has its own groups in $zone', async (scene) => {
  for (const [dialect, key] of [...KEYS, ...UNEVEN_KEYS]) {
    const world = worldOf(scene, dialect);
    const select = (one: string): string => `select ${one}, count(*), sum(v) from st group by 1`;
    const expected = await query(select(hidden(key)), world);
    expect((await query(select(key), world)).rows, key).toEqual(expected.rows);
  }
});

test.each(KEYS)('in dialect %i, %s is a window', (dialect, key) => {
  const world = worldOf({ zone: '+08:00', precision: 'ms', firstYear: 2020 }, dialect);
  expect(planOf(`select ${key}, avg(v) from st group by 1`, world)).toMatch(
    /avg\(v\) in windows of [^,]* from st$/,
  );
});

const BERLIN: Scene = { zone: 'Europe/Berlin', precision: 'ms', firstYear: 2023 };

test.each([
  ["date_trunc('hour', ts)", '1h'],
  ["date_trunc('day', ts)", '1d'],
  ["time_bucket('1 month', ts)", '1n'],
])('%s has the plan of interval(%s)', (key, width) => {
  const world = worldOf(BERLIN, 3);
  const tail = 'order by 1 desc limit 3';
  const plan = planOf(`select ${key}, max(v) from st group by 1 ${tail}`, world);
  expect(plan).toBe(planOf(`select _wstart, max(v) from st interval(${width}) ${tail}`, world));
});

test.each([
  'select $, site, max(v) from st group by 1, 2',
  'select site, $, first(v) from st group by 1, 2',
  'select $, site, count(v) from st group by 1, 2 order by 1 desc, 2 desc',
  'select $, site, min(v) from st group by 1, 2 order by 1 desc limit 7',
  'select $, v % 2, count(*) from st group by 1, 2',
  'select $, v % 2, count(*) from a group by 1, 2',
  'select $, increase(v) from st group by 1',
  'select $, twa(v), elapsed(ts) from a group by 1',
  'select $, top(v, 2) from a group by 1',
  'select $, max(v), ts from a group by 1 having max(v) > 30',
  'select $, count(*) from a where v < 0 group by 1',
  'select distinct $ from st',
  'select t, sum(v) from (select $ as t, v from a) group by t',
  'select t, last(v) from (select $ as t, v from a) group by t',
  'select $, sum(v) from (select * from a order by ts desc) group by 1',
])('%s keeps its rows and their order', async (sql) => {
  for (const dialect of [2, 3] as const)
    for (const key of ["date_trunc('hour', ts)", "floor(date_part('epoch', ts) / 7200)"]) {
      const world = worldOf(BERLIN, dialect);
      const expected = await query(sql.replace('$', hidden(key)), world);
      expect((await query(sql.replace('$', key), world)).rows, key).toEqual(expected.rows);
    }
});

test('a counter over a union keeps the steps between its buckets', async () => {
  const world = worldOf(BERLIN, 3);
  const united = '(select ts, v from a union all select ts, v from b)';
  const select = (rows: string): string =>
    `select date(ts), increase(v) from ${rows} group by 1 order by 1`;
  expect((await query(select(united), world)).rows).toEqual(
    (await query(select('st'), world)).rows,
  );
});
