/** Expressions with times in a database that counts nanoseconds: exact to the tick. */
import { SqlType, storedNanoseconds } from '@tdnode/common';
import { expect, test } from 'vitest';
import { column, query } from '../test/world.ts';
import type { Value, World } from '../test/world.ts';

const T = 1_609_459_200_000_000_000n;

const world: World = {
  columns: [column('ts', SqlType.TIMESTAMP, 1), column('a', SqlType.INT, 2, 4)],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: [
    {
      name: 't1',
      tags: [1],
      vgId: 2,
      rows: [1n, 2n, 19n, 2_000_000_003n].map((ticks, i) => ({
        ts: storedNanoseconds(T + ticks),
        values: [i + 1],
      })),
    },
  ],
  options: { blockRows: 2, hasStats: true, hasNewestRow: true },
  environment: { precision: 'ns', now: storedNanoseconds(T + 3_600_000_000_005n) },
};

test.each<[string, Value[][]]>([
  [`select a from t1 where ts = ${T + 1n} or ts > ${T + 19n}`, [[1], [4]]],
  [`select a from t1 where ts <> ${T + 2n} and ts in (${T + 2n}, ${T + 19n})`, [[3]]],
  ['select a from t1 where ts + 1b = 1609459200000000003', [[2]]],
  ['select ts + 1s, ts - 1b from t1 limit 1', [[T + 1_000_000_001n, T]]],
  [
    'select timetruncate(ts, 10b), timetruncate(ts, 1s), timetruncate(ts, 1d) from t1 where a > 2',
    [
      [T + 10n, T, T],
      [T + 2_000_000_000n, T + 2_000_000_000n, T],
    ],
  ],
  [
    'select timediff(ts, today()), timediff(ts, today(), 1s) from t1 where a = 4',
    [[2_000_000_003n, 2n]],
  ],
  [
    'select cast(ts as bigint), to_iso8601(ts), now() - ts from t1 limit 1',
    [[T + 1n, '2021-01-01T00:00:00.000000001+0000', 3_600_000_000_004n]],
  ],
  [
    'select _wstart, _wend, _wduration, count(*) from t1 interval(10b) limit 2',
    [
      [T, T + 10n, 10n, 2],
      [T + 10n, T + 20n, 10n, 1],
    ],
  ],
  [
    'select timediff(last(ts), first(ts)), elapsed(ts, 1s) from t1',
    [[2_000_000_002n, 2.000000002]],
  ],
  ['select ts, a from t1 order by a desc limit 1', [[T + 2_000_000_003n, 4]]],
  ['select distinct ts from t1 where a < 3', [[T + 1n], [T + 2n]]],
])('%s', async (sql, rows) => {
  expect((await query(sql, world)).rows).toEqual(rows);
});
