/** Buckets of time around changes of a zone's clock. */
import { DuckDBInstance } from '@duckdb/node-api';
import { SqlType, timeZone, type SqlDialect } from '@tdnode/common';
import { expect, test } from 'vitest';
import { clockChanges } from '../src/operators/clock-changes.ts';
import { column, query, type World } from './world.ts';

const MINUTE_MS = 60_000;
/** The rows reach this far on both sides of a change. */
const REACH_MINUTES = 300;

/** Clocks change by an hour, at midnight, a minute later, by half an hour, by two hours, and by a day. */
const ZONES = [
  ['Europe/Berlin', 2023],
  ['America/Havana', 2023],
  ['America/Sao_Paulo', 2017],
  ['America/St_Johns', 2009],
  ['Australia/Lord_Howe', 2023],
  ['Antarctica/Troll', 2023],
  ['Pacific/Apia', 2011],
] as const;

const CHANGES = ZONES.flatMap(([zone, year]) =>
  clockChanges(zone, Date.UTC(year, 0), Date.UTC(year + 1, 0, 2)).map(({ atMs }) => ({
    zone,
    atMs,
  })),
);

const WIDTHS = [
  '7 minutes',
  '15 minutes',
  '40 minutes',
  '1 hour',
  '90 minutes',
  '2 hours',
  '5 hours',
  '1 day',
  '25 hours',
  '7 days',
  '1 month',
];
const OPTIONS = [
  '',
  ", '30 minutes'",
  ", '-45 minutes'",
  ", '2 hours 30 minutes'",
  ", '1 day'",
  ", '2001-02-04 01:20:00'",
];

/** Table `t` has a row each minute. */
function worldAround(atMs: number, zone: string, dialect: SqlDialect): World {
  const rows = Array.from({ length: 2 * REACH_MINUTES }, (_, i) => ({
    ts: atMs + (i - REACH_MINUTES) * MINUTE_MS,
    values: [i],
  }));
  return {
    columns: [column('ts', SqlType.TIMESTAMP, 1), column('v', SqlType.INT, 2, 4)],
    tags: [column('g', SqlType.INT, 1, 4)],
    tables: [{ name: 't', tags: [1], rows, vgId: 2 }],
    options: { blockRows: 256, hasStats: false, hasNewestRow: false },
    environment: { dialect, timeZone: timeZone(zone) },
  };
}

async function timesOf(sql: string, world: World): Promise<number[]> {
  return (await query(sql, world)).rows.map(([time]) => Number(time));
}

/** A bucket that begins among the rows begins at one of them, and has all up to the next bucket. */
async function expectBuckets(key: string, world: World): Promise<void> {
  const times = await timesOf('select ts from t', world);
  const starts = await timesOf(`select ${key} from t`, world);
  const expected = starts.map((start, i) =>
    i === 0 || start === starts[i - 1] ? start : times[i],
  );
  expect(starts, key).toEqual(expected);
  expect(starts[0], key).toBeLessThanOrEqual(times[0]!);
}

test.each(CHANGES)(
  'time_bucket divides the times around $atMs in $zone',
  async ({ zone, atMs }) => {
    const inUtc = worldAround(atMs, 'UTC', 15);
    const inZone = worldAround(atMs, zone, 15);
    for (const width of WIDTHS)
      for (const option of OPTIONS) {
        await expectBuckets(`time_bucket('${width}', ts, '${zone}'${option})`, inUtc);
        await expectBuckets(`time_bucket('${width}', ts${option})`, inZone);
      }
  },
);

const RELATIVES = [
  [15, "date_trunc('day', ts, '$')"],
  [15, "date_trunc('hour', ts, '$')"],
  [15, "date_bin('40 minutes', ts, '2001-01-01')"],
  [3, "time_bucket(1d, ts, '2001-01-01 02:30:00')"],
  [3, 'timetruncate(ts, 1d)'],
  [3, 'timetruncate(ts, 2h)'],
  [3, 'date(ts)'],
] as const;

test.each(CHANGES)('no relative is after its row at $atMs in $zone', async ({ zone, atMs }) => {
  for (const [dialect, key] of RELATIVES) {
    const later = `select count(*) from t where ${key.replace('$', zone)} > ts`;
    expect((await query(later, worldAround(atMs, zone, dialect))).rows, key).toEqual([[0]]);
  }
});

test.each(CHANGES)('a gap fill has each bucket around $atMs in $zone', async ({ zone, atMs }) => {
  const world = worldAround(atMs, 'UTC', 15);
  const reachMs = REACH_MINUTES * MINUTE_MS;
  const range = `ts >= ${atMs - reachMs} and ts < ${atMs + reachMs}`;
  for (const width of WIDTHS) {
    const args = `('${width}', ts, '${zone}')`;
    const filled = `select time_bucket_gapfill${args} from t where ${range} and v < 0 group by 1`;
    const all = `select distinct time_bucket${args} from t order by 1`;
    expect(await timesOf(filled, world), width).toEqual(await timesOf(all, world));
  }
});

// DuckDB's shorter buckets ignore changes of clocks, so only the widths that divide a change are comparable.
test("the buckets of a zone are DuckDB's", async () => {
  const duckdb = await (await DuckDBInstance.create()).connect();
  for (const { zone, atMs } of CHANGES.filter((one) => one.zone === 'Europe/Berlin')) {
    const world = worldAround(atMs, 'UTC', 15);
    const times = await timesOf('select ts from t', world);
    for (const width of ['15 minutes', '20 minutes', '1 hour', '1 day', '7 days', '1 month']) {
      const key = `time_bucket(interval '${width}', to_timestamp(ms / 1000), '${zone}')`;
      const result = await duckdb.runAndReadAll(
        `select epoch_ms(${key}) from unnest([${times.join()}]) as t (ms) order by ms`,
      );
      const own = await timesOf(`select time_bucket('${width}', ts, '${zone}') from t`, world);
      expect(own, width).toEqual(result.getRows().map(([start]) => Number(start)));
    }
  }
});
