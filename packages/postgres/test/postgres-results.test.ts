/** Replays the selects whose results a real PostgreSQL has recorded; see clients/postgres-results.test.ts. */
import { silentLogger } from '@tdnode/common';
import { createPostgresServer } from '@tdnode/postgres';
import { RunningWork } from '@tdnode/coordinator';
import { DirectServer } from '@tdnode/testcluster';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';
import { setupOf } from './generated-selects.ts';
import { judge, MAX_UNEQUAL_SHARE, outcomeOf, recording } from './outcomes.ts';
import { errorsOf, message, parse, SYNC, WireClient } from './wire-client.ts';

let client: WireClient;

beforeAll(async () => {
  const clock = new ManualClock(Date.UTC(2025, 0, 1));
  const work = new RunningWork(clock);
  const fs = new MemoryFileSystem();
  const server = await DirectServer.open(fs, clock);
  await server.sql('create database d vgroups 2');
  const listener = createPostgresServer({
    port: 0,
    host: '127.0.0.1',
    maxConnections: 1,
    certificate: undefined,
    isTlsRequired: false,
    service: server.newCoordinator({ work }),
    work,
    logger: silentLogger,
  });
  client = await WireClient.open(await listener.listen(), { database: 'd' });
  for (const sql of setupOf('tdnode')) await client.rows(sql);
  return async () => {
    client.socket.destroy();
    await listener.close();
    await server.close();
  };
});

test.each(['functions', 'operators', 'times'])(
  "%s have PostgreSQL's results, and fail where it does",
  async (name) => {
    const { cases, selects } = recording(name);
    const { same, different, refused, lenient } = await judge(client, cases);
    expect([...different, ...refused, ...lenient]).toEqual([]);
    expect(same).toHaveLength(selects.length);
  },
);

test("generated selects have PostgreSQL's results, or are refused", async () => {
  const { cases } = recording('generated');
  const { different, refused, lenient } = await judge(client, cases);
  expect(different).toEqual([]);
  for (const some of [refused, lenient])
    expect(some.length, some.join('\n')).toBeLessThan(cases.length * MAX_UNEQUAL_SHARE);
});

test.each([
  ["select to_char(1, 'RN')", 'has RN'],
  ["select to_char(ts, 'TZ') from m", 'no abbreviation of Europe/Berlin'],
  ['select to_char(ts, s) from m', 'must be a constant'],
  ["select regexp_matches('ab', 'a')", 'returns arrays'],
  [String.raw`select substring('a12' from '.*?(\d+)')`, 'mixes non-greedy'],
  ["select regexp_like('a', 'a', 'x')", 'the flag x'],
  ["select lpad('a', 2000000000)", 'more than 16384 bytes'],
  ["select regexp_replace(repeat('a', 200), '', repeat('b', 200), 'g')", 'more than 16384 bytes'],
  ['select mode() within group (order by n desc) from m', 'usage: mode'],
  ['select generate_series(1, 2), generate_series(1, 3)', 'one function that adds rows'],
  ['select distinct on (g) generate_series(1, 2) from m', 'with distinct on'],
  ['select round(9223372036854775807, -1)', 'out of range'],
  ["select substring('abc', '1', '2')", 'three strings'],
  [String.raw`select 'a' ~ '\10'`, 'back reference'],
  ['select (1, 2)', 'a row value can only be compared'],
])('%s is refused', async (sql, cause) => {
  expect(await outcomeOf(client, sql)).toContain(cause);
});

test('a view keeps the meaning of these functions', async () => {
  const select = `select i, lpad(rtrim(s, '21'), 7, '*') as p, stddev(n) over () as d, s ~* '^P' as r
    from m, generate_series(1, 2) i where (n, g) in ((7, 1), (12, i + 1))`;
  await client.rows(`create view kept as ${select}`);
  const rows = await client.rows(`${select} order by 1, 2`);
  expect(rows).toHaveLength(5);
  expect(await client.rows('select * from kept order by 1, 2')).toEqual(rows);
});

test.each([
  [
    'select time_bucket_gapfill($1, ts)::date, locf(max(n)) from m where ts between $2 and $3 group by time_bucket_gapfill($1, ts) order by 1',
    ['1 day', '2024-03-31', '2024-04-01'],
    '2024-03-31,12,2024-04-01,12',
  ],
  [
    'select time_bucket_gapfill($1, ts, $2, $3), count(*) from m where g = 9 group by 1',
    ['1 day', '2024-03-31', '2024-04-01'],
    '2024-03-31 00:00:00+01,',
  ],
  [
    'select generate_series($1::date, $2, $3)::date',
    ['2024-01-01', '2024-01-02', '1 day'],
    '2024-01-01,2024-01-02',
  ],
  [
    'select regexp_replace($1, $2, $3, $4), lpad($1, $5), $1 similar to $2',
    ['aa', 'a', 'b', 'g', '3'],
    'bb, aa,f',
  ],
  [
    'select percentile_disc($1) within group (order by n) from m where (g, n) > ($2, $3)',
    ['0.5', '1', '0'],
    '7',
  ],
])('%s is described, and runs with parameters', async (sql, values, expected) => {
  expect(errorsOf(await client.ask(parse('', sql), message('D', 'S'), SYNC))).toEqual([]);
  expect(String(await client.rows(sql, 0, [], values))).toBe(expected);
});

test.each([
  'select max(now() - ts), avg(now() - ts) from m',
  "select count(*) from (select ts - lag(ts) over (order by ts) d from m) x where d > interval '1 hour'",
  'select now() - ts from m order by 1 limit 2',
  'select now() - ts, count(*) from m group by 1',
])('only the result has intervals: %s', async (sql) => {
  const [, ...below] = await client.rows(`explain ${sql}`);
  expect(below.join('\n')).not.toMatch(/pg difference|pg interval adjust/);
  expect(below.length).toBeGreaterThan(0);
});

test('the longest difference of each window can be filled', async () => {
  const sql = `select max(ts - timestamptz '2024-03-30') from m where ts >= '2024-03-30 02:00' and ts < '2024-03-30 04:00' interval(1h) fill(prev)`;
  expect(await outcomeOf(client, sql)).toEqual([['02:30:00'], ['02:30:00']]);
});
