/**
 * Expressions are exact over integers beyond the precision of a double, and over multi-byte
 * strings.
 */
import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { column, query, text } from '../test/world.ts';
import type { Value, World } from '../test/world.ts';

const T = 1_609_459_200_000;
const at = (seconds: number): number => T + seconds * 1000;

const wide: World = {
  columns: [
    column('ts', SqlType.TIMESTAMP, 1),
    column('b', SqlType.BIGINT, 2),
    column('f', SqlType.FLOAT, 3, 4),
    column('n', SqlType.NCHAR, 4, 4),
  ],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: [
    {
      name: 't1',
      tags: [1],
      vgId: 2,
      rows: [1n, 5n, 105n].map((rest, i) => ({
        ts: at(i),
        values: [1_609_459_200_000_000_000n + rest, Math.fround(1.1 + i), text('电表电表')],
      })),
    },
  ],
  options: { blockRows: 2, hasStats: true, hasNewestRow: true },
};

test.each<[string, Value[][]]>([
  // Counters beyond 2⁵³.
  [
    'select diff(b), derivative(b, 1s, 0) from t1',
    [
      [at(1), 4n, 4],
      [at(2), 100n, 100],
    ],
  ],
  [
    'select csum(x) from (select ts, case when b > 1609459200000000001 then -1000 else 9007199254740993 end as x from t1)',
    [
      [at(0), 9_007_199_254_740_993n],
      [at(1), 9_007_199_254_739_993n],
      [at(2), 9_007_199_254_738_993n],
    ],
  ],
  // 64-bit integers beside fractions.
  [
    'select case when f < 2 then 1.5 else b end from t1 limit 2',
    [[1.5], [1_609_459_200_000_000_000]],
  ],
  ["select b - b from t1 where f in ('1.1') and f in (1.1)", [[0]]],
  [
    "select cast(1e300 as float), cast('1e999' as double), cast(n as binary), round(f, null) from t1 limit 1",
    [[null, null, '电表电表', null]],
  ],
  [
    "select timediff(ts, '2021-01-01', 1.5), timetruncate(ts, 2000.5) from t1 limit 1",
    [[0, at(0)]],
  ],
])('exact: %s', async (sql, rows) => {
  expect((await query(sql, wide)).rows).toEqual(rows);
});
