import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { column, query, text } from '../../test/world.ts';
import type { Value, World } from '../../test/world.ts';

const HIGH = 2n ** 63n;

/** Three tables in two vgroups, with rows of a, u, b and s. */
const tables = [
  [
    [1, HIGH + 6n, 1, 'pear'],
    [2, HIGH + 3n, 1, 'fig'],
    [null, null, null, null],
  ],
  [
    [3, HIGH + 2n, 0, '电'],
    [-10, null, 1, 'figs'],
  ],
  [[9, null, null, null]],
] as const;

const world: World = {
  columns: [
    column('ts', SqlType.TIMESTAMP, 1),
    column('a', SqlType.INT, 2, 4),
    column('u', SqlType.UBIGINT, 3),
    column('b', SqlType.BOOL, 4, 1),
    column('s', SqlType.NCHAR, 5),
  ],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: tables.map((rows, i) => ({
    name: `t${i}`,
    tags: [i % 2],
    vgId: 2 + (i % 2),
    rows: rows.map(([a, u, b, s], at) => ({
      ts: 1000 * (at + 1),
      values: [a, u, b, s === null ? null : text(s)],
    })),
  })),
  options: { blockRows: 2, hasStats: true, hasNewestRow: false },
};

test.each<[string, Value[][]]>([
  ['select var_pop(a), variance(a), var_samp(a) from st', [[38, 38, 47.5]]],
  ['select std(a), stddev_pop(a), stddev_samp(a) from t0', [[0.5, 0.5, Math.sqrt(0.5)]]],
  ['select var_pop(a), var_samp(a), stddev_samp(a) from t2', [[0, null, null]]],
  ['select median(a) from st', [[2]]],
  ['select median(a) from st where g = 0', [[2]]],
  ['select median(a) from st partition by g', [[2], [-3.5]]],
  ['select bit_and(a), bit_or(a) from t1', [[2, -9]]],
  ['select bit_and(u), bit_or(u) from st', [[HIGH + 2n, HIGH + 7n]]],
  ['select bit_or(a), bit_or(u), bool_or(b), min(s) from t2', [[9, null, null, null]]],
  ['select bool_and(b), bool_or(b), min(b), max(b) from st', [[0, 1, 0, 1]]],
  ['select bool_and(b), bool_or(a > 2) from t0', [[1, 0]]],
  ['select min(s), max(s) from st', [['fig', '电']]],
  ['select ts, min(s), tbname from st', [[2000, 'fig', 't0']]],
  ['select max(s) from st partition by g', [['pear'], ['电']]],
])('%s', async (sql, expected) => {
  const close = (value: Value) => (typeof value === 'number' ? expect.closeTo(value, 9) : value);
  expect((await query(sql, world)).rows).toEqual(expected.map((row) => row.map(close)));
});
