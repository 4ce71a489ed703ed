/** Infinities and ±2⁵³ as keys, bounds and neighbours. `test/edge-values` has the aggregates themselves. */
import { SqlType, type TagValue } from '@tdnode/common';
import { expect, test } from 'vitest';
import { column, query, type Value } from '../test/world.ts';

const INF = Infinity;
const EXACT = 2 ** 53;

/** The last column of a select over `t`, which has a row each second, in blocks of `blockRows`. */
async function select(
  sql: string,
  values: readonly TagValue[],
  type: SqlType = SqlType.DOUBLE,
  blockRows = 4096,
): Promise<Value[]> {
  const rows = values.map((value, i) => ({ ts: 1000 * i, values: [value] }));
  const result = await query(sql, {
    columns: [column('ts', SqlType.TIMESTAMP, 1), column('v', type, 2)],
    tags: [column('g', SqlType.INT, 1)],
    tables: [{ name: 't', tags: [1], vgId: 2, rows }],
    options: { blockRows, hasStats: false, hasNewestRow: false },
    environment: { dialect: 3 },
  });
  return result.rows.map((row) => row.at(-1)!);
}

test.each<[string, Value[]]>([
  ["select v from t where v < 'Infinity' and v > '-Infinity'", [5, 7]],
  ["select v from t where v > 'Infinity' or v < '-Infinity'", []],
  ["select count(*) from t where not v > 'Infinity'", [5]],
  ["select v from t where v >= 'Infinity'", [INF, INF]],
  ["select v from t where v in ('-Infinity', 5)", [-INF, 5]],
  ['select distinct v from t order by v', [null, -INF, 5, 7, INF]],
  ['select v from t order by v limit 2', [null, -INF]],
  ['select count(*) from t group by v order by v', [1, 1, 1, 1, 2]],
  ['select a.v from t a join t b on a.v = b.v order by 1', [-INF, 5, 7, INF, INF, INF, INF]],
  ['select max(v) from t interval(1s)', [INF, INF, -INF, null, 5, 7]],
  ['select min(v) from t interval(1s)', [INF, INF, -INF, null, 5, 7]],
  ['select max(v), ts from t where v < 0', [2000]],
  ['select twa(v) from t where v > 0 interval(2s)', [INF, 6]],
  ['select sum(v) over (order by ts) from t', [INF, INF, null, null, null, null]],
  ['select avg(v) over (order by ts rows 1 preceding) from t', [INF, INF, null, -INF, 5, 6]],
  [
    'select count(*) over (order by v range between 2 preceding and 1 following) from t order by v',
    [1, 1, 1, 2, 2, 2],
  ],
])('%s', async (sql, expected) => {
  expect(await select(sql, [INF, INF, -INF, null, 5, 7])).toEqual(expected);
});

test.each([INF, 3e300])('%d leaves no trace in a moving average', async (large) => {
  expect(await select('select mavg(v, 3) from t', [large, 1, 2, 3, 4, 5, 6])).toEqual([
    large / 3,
    2,
    3,
    4,
    5,
  ]);
});

test('a value whose square overflows does not deviate from itself', async () => {
  const values = [Number.MAX_VALUE, null, Number.MAX_VALUE];
  expect(await select('select stddev(v) from t', values)).toEqual([0]);
});

test('percentiles of many values, and over long frames', async () => {
  const values = Array.from({ length: 70_000 }, (_, i) => (i < 40 ? -INF : i < 69_960 ? i : INF));
  expect(await select('select apercentile(v, 0.01) from t', values)).toEqual([-INF]);
  expect(await select('select apercentile(v, 99.99) from t', values)).toEqual([INF]);
  const running = 'select median(v) over (order by ts) from t';
  expect((await select(running, values.slice(0, 300))).slice(78, 81)).toEqual([-INF, -INF, 40]);
});

test.each<[string, Value[]]>([
  ['select count(*) from t group by v order by v', [2, 1, 1]],
  ['select count(*) from t a join t b on a.v = b.v', [6]],
  ['select bottom(v, 2) from t', [EXACT, EXACT]],
])('2⁵³ is the same beside wider integers: %s', async (sql, expected) => {
  const values = [2n ** 53n, 2n ** 53n + 1n, 2n ** 60n, EXACT];
  expect(await select(sql, values, SqlType.BIGINT, 3)).toEqual(expected);
});
