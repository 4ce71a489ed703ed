/** Clauses in combination: each one is applied or refused, never ignored. */
import { SqlType, TaosError } from '@tdnode/common';
import { describe, expect, test } from 'vitest';
import { column, query, text, type World } from '../test/world.ts';

const T = 1_700_000_000_000;
const at = (second) => T + second * 1000;

const tables = [
  [
    't1',
    'x',
    1,
    [
      [0, 1, at(9)],
      [1, 2, null],
      [3, 1255, at(5)],
    ],
  ],
  [
    't2',
    'y',
    2,
    [
      [1, 10, null],
      [4, 7, null],
    ],
  ],
  ['t3', 'x', 3, [[2, 5, at(7)]]],
] as const;

const world: World = {
  columns: [
    column('ts', SqlType.TIMESTAMP, 1),
    column('a', SqlType.INT, 2, 4),
    column('due', SqlType.TIMESTAMP, 3),
  ],
  tags: [column('loc', SqlType.BINARY, 1), column('g', SqlType.INT, 2, 4)],
  tables: tables.map(([name, loc, g, rows], i) => ({
    name,
    tags: [text(loc), g],
    vgId: 2 + i,
    rows: rows.map(([second, a, due]) => ({ ts: at(second), values: [a, due] })),
  })),
  options: { blockRows: 2, hasStats: true, hasNewestRow: false },
};

function returns(cases) {
  test.each(cases)('%s', async (sql, rows) => {
    expect((await query(sql, world)).rows).toEqual(rows);
  });
}

function refuses(cases) {
  test.each(cases)('refuses %s', async (sql, reason) => {
    const error = await query(sql, world).catch((thrown) => thrown);
    expect(error).toBeInstanceOf(TaosError);
    expect(`${error.message}: ${error.detail}`).toContain(reason);
  });
}

describe('having and partition by', () => {
  returns([
    ['select tbname from st partition by tbname having max(a) > 100', [['t1']]],
    [`select tbname, loc from st partition by tbname having last(ts) < ${at(3)}`, [['t3', 'x']]],
    ['select upper(loc) from st partition by loc having count(*) < 3', [['Y']]],
    ['select a from st partition by a having count(*) = 1 order by a desc limit 2', [[1255], [10]]],
    [
      'select tbname from st partition by tbname having count(*) > 1 order by tbname desc limit 1',
      [['t2']],
    ],
    ['select avg(a) as a from st partition by loc having avg(a) > 100', [[315.75]]],
    ['select avg(a) as a from st partition by loc having a < 100 and max(a) = 10', [[8.5]]],
    ['select a from t3 partition by tbname', [[5]]],
    ['select tbname from st partition by tbname having top(a, 2) > 5', [['t1'], ['t2'], ['t2']]],
    ['select distinct tbname from st group by tbname having count(*) > 2', [['t1']]],
    ['select count(tbname) from st partition by loc', [[2], [1]]],
    ['select a from st partition by tbname having max(a) > 1', [[1255], [10], [5]]],
    [
      `select loc, interp(a) from (select ts, loc, a from st) where ts = ${at(1)} partition by loc`,
      [
        ['x', 2],
        ['y', 10],
      ],
    ],
    ['select distinct loc from st group by loc', [['x'], ['y']]],
    ['select distinct loc from st group by g', [['x'], ['y']]],
    ['select distinct loc from st interval(1s)', [['x'], ['y']]],
    ['select distinct loc from st partition by g', [['x'], ['y']]],
  ]);
  refuses([
    [
      'select tbname, diff(a) from st partition by tbname having diff(a) > 5',
      'a row per input row',
    ],
    ['select a from st partition by tbname having avg(a) > 1', 'neither aggregated nor grouped'],
    ['select a from t1 partition by nosuch', 'no column nosuch'],
    ['select loc from st partition by nosuch + 1', 'no column nosuch'],
    ['select distinct loc from st group by nosuch', 'no column nosuch'],
    ['select tbname from st partition by tbname having max(nosuch) > 1', 'no column nosuch'],
  ]);
});

describe('order by', () => {
  returns([
    ['select distinct ts from st order by ts desc limit 2', [[at(4)], [at(3)]]],
    [
      'select distinct a, ts from t2 order by ts desc',
      [
        [7, at(4)],
        [10, at(1)],
      ],
    ],
    [
      'select due as ts, a from t1 where due is not null order by ts',
      [
        [at(5), 1255],
        [at(9), 1],
      ],
    ],
    ['select -a as a from t2 order by a', [[-10], [-7]]],
    ['select -g as g, count(*) from st group by g order by g limit 1', [[-3, 1, 3]]],
    ['select max(a) as g from st group by g order by g limit 1', [[5, 3]]],
    ['select loc, count(*) from st partition by loc order by loc desc slimit 1', [['y', 2]]],
    [
      'select g, count(*) from st partition by g order by count(*) slimit 2',
      [
        [3, 1],
        [2, 2],
      ],
    ],
    [
      'select g, max(a) from st partition by g order by 2 slimit 2 soffset 1 limit 5 offset 1',
      [[1, 1255]],
    ],
    [
      'select g as k, count(*) from st partition by loc, g interval(1d) order by k desc slimit 1',
      [[3, 1]],
    ],
    [
      'select a, count(*) from t1 partition by a interval(1d) order by a desc slimit 1',
      [[1255, 1]],
    ],
  ]);
  refuses([['select distinct a from t1 order by ts', 'order by must use the selected columns']]);
});

describe('a subquery whose first timestamp can be NULL', () => {
  const from = 'from (select due, a from t1)';
  returns([
    [`select a ${from} where due is null`, [[2]]],
    [`select a ${from} where due is not null`, [[1], [1255]]],
    [`select a ${from} where due < ${at(6)}`, [[1255]]],
    [`select a ${from} where due <> ${at(9)}`, [[1255]]],
    [`select a ${from} where due < ${at(6)} or a = 1`, [[1], [1255]]],
    [`select a ${from} where not due > ${at(6)}`, [[1255]]],
    [`select count(due), min(due), count(*) ${from}`, [[2, at(5), 3]]],
    [
      `select due, a ${from} where a > 1`,
      [
        [null, 2],
        [at(5), 1255],
      ],
    ],
    [
      `select * ${from} order by due limit 2`,
      [
        [null, 2],
        [at(5), 1255],
      ],
    ],
    [`select cast(due as bigint) ${from} where a = 2`, [[null]]],
    [`select due, max(a) ${from} where a = 2`, [[null, 2]]],
    [`select due, count(*) ${from} where a = 2 partition by due`, [[null, 1]]],
    [`select count(*) ${from} interval(10s)`, [[T, 2]]],
    [`select diff(a) ${from}`, [[at(9), -1254]]],
    [`select a from (select due, a ${from}) where due is null`, [[2]]],
    [
      'select a from (select ts as t, a from t3 union all select due as t, a from t2) where t is null',
      [[10], [7]],
    ],
    [`select x.a, y.a ${from} x, (select due, a from t2) y where x.due = y.due`, []],
    [
      `select x.a, y.a ${from} x, (select due, a from st) y where x.due = y.due`,
      [
        [1255, 1255],
        [1, 1],
      ],
    ],
  ]);
});

describe('fill keeps expressions of the window and the group', () => {
  const range = `ts >= ${at(1)} and ts <= ${at(2)}`;
  returns([
    [
      `select cast(_wstart as bigint), max(a) from t1 where ${range} interval(1s) fill(prev)`,
      [
        [at(1), 2],
        [at(2), 2],
      ],
    ],
    [
      `select upper(loc), max(a) from st where g = 1 and ${range} partition by loc interval(1s) fill(null)`,
      [
        ['X', 2],
        ['X', null],
      ],
    ],
    [
      `select _wstart + 1s, max(a), min(a) from t1 where ${range} interval(1s) fill(value, 7, 8)`,
      [
        [at(2), 2, 2],
        [at(3), 7, 8],
      ],
    ],
    [
      `select _wstart + 1s, max(a), min(a) from t1 where ${range} interval(1s) fill(value, 0, 7, 8)`,
      [
        [at(2), 2, 2],
        [at(3), 7, 8],
      ],
    ],
    [
      `select _wstart, abs(max(a)) from t1 where ${range} interval(1s) fill(value, 7)`,
      [
        [at(1), 2],
        [at(2), 7],
      ],
    ],
  ]);
});

describe('arithmetic in where', () => {
  refuses([
    ...['a % 2', 'a - 1', '1 + a', 'a > 0 and a * 1', 'g / 2'].map((where) => [
      `select a from st where ${where}`,
      'where requires conditions',
    ]),
    ...['2024/03/30', '30/3/2024', '03-30-2024', '24/03/30', '2024-03', '2024/3/30 + 1000'].map(
      (date) => [`select a from t1 where ts > ${date}`, 'write a date in quotes'],
    ),
    ['select a from t1 where ts % 2000', '% requires numbers'],
    ['select a from t1 where due between 2024/03/30 and now', 'write a date in quotes'],
  ]);
  returns([[`select a from t1 where ts > ${at(2) * 10} / 10 / 1`, [[1255]]]]);
});

describe('values and names', () => {
  returns([
    [
      'select round(a, -2), round(a, 1), round(a, -30) from t1 where a > 1',
      [
        [0, 2, 0],
        [1300, 1255, 0],
      ],
    ],
    [
      'select round(-1250, -2), round(9007199254740995, -1), round(9223372036854775807, -1), round(5, null)',
      [[-1300, 9_007_199_254_741_000n, null, null]],
    ],
    ['select 1 as x union all select 2.5', [[1], [2.5]]],
    ["select null as x union all select 'ab'", [[null], ['ab']]],
    ['select ts from (select last(ts) as ts from t1 interval(10s))', [[at(3)]]],
    ['select _c0 from (select last(ts) as ts from t1 interval(10s))', [[T]]],
    ['select count(case when a > 1 then 1 end), count(due + 1s) from t1', [[2, 2]]],
  ]);
  refuses([["select 2 as x union all select 'a'", 'no common type']]);
});
