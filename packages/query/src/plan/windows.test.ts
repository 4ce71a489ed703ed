/**
 * The errors of functions, windows and fill, with TDengine's messages, and one accepted query for
 * each kind of error.
 */
import { SqlType, TaosError } from '@tdnode/common';
import { expect, test } from 'vitest';
import { NOW, column, query } from '../../test/world.ts';
import type { World } from '../../test/world.ts';

const T = 1_609_459_200_000;
const world: World = {
  columns: [
    column('ts', SqlType.TIMESTAMP, 1),
    column('a', SqlType.INT, 2, 4),
    column('f', SqlType.DOUBLE, 3),
    column('s', SqlType.BINARY, 4, 8),
    column('u', SqlType.UINT, 5, 4),
  ],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: [{ name: 't', tags: [1], vgId: 2, rows: [{ ts: T, values: [1, 2, null, 3] }] }],
  options: { blockRows: 10, hasStats: true, hasNewestRow: false },
};
const RANGE = `where ts >= ${T} and ts <= ${T + 5000}`;

test.each<[string, string]>([
  ['select percentile(a, 101) from t', 'parameter is out of range [0, 100]'],
  ['select apercentile(a, -1) from t', 'parameter is out of range [0, 100]'],
  ['select percentile(a) from t', 'invalid parameters'],
  ['select leastsquares(a, 1) from t', 'invalid parameters'],
  ['select twa(s) from t', 'not support column types'],
  ['select diff(u) from t', 'diff can no be applied to unsigned numeric type'],
  ['select diff(a) from st', 'function not support for super table query'],
  ['select diff(a) from t interval(1s)', 'column projection is not compatible with interval'],
  ['select leastsquares(a, 1, 1) from st', 'function not support for super table query'],
  ['select twa(a) from st', 'TWA not allowed to apply to super table directly'],
  ['select twa(a) from st group by g', 'TWA only support group by tbname for super table query'],
  ['select interp(a) from t', 'point interpolation query needs timestamp'],
  ['select count(*) from t session(a, 1s)', 'invalid column name'],
  ['select count(*) from t session(ts, 1n)', 'gap should be fixed time window'],
  ['select count(*) from t session(ts, 0s)', 'invalid time window'],
  ['select count(*) from t state_window(f)', 'invalid column name'],
  [`select sum(a) from t ${RANGE} fill(prev)`, 'fill only available for interval query'],
  [`select sum(a) from t ${RANGE} interval(1s) fill(nosuch)`, 'invalid fill option'],
  [`select sum(a) from t ${RANGE} interval(1s) fill(value)`, 'value is expected'],
  [`select sum(a) from t ${RANGE} interval(1s) fill(value, 'x')`, 'illegal value or data overflow'],
  [`select top(a, 1) from t ${RANGE} interval(1s) fill(null)`, 'top/bottom not support fill'],
  [
    'select sum(a) from t where ts > 0 interval(1s) fill(prev)',
    'start(end) time of query range required or time range too large',
  ],
])('refuses %s', async (sql, reason) => {
  const error = await query(sql, world).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(TaosError);
  expect((error as TaosError).message).toBe(`invalid SQL: invalid operation: ${reason}`);
});

test('a query that keeps values stays within its budget', async () => {
  const rows = Array.from({ length: 5000 }, (_, i) => ({ ts: T + i, values: [i, i, null, i] }));
  const large: World = {
    ...world,
    tables: [{ ...world.tables[0]!, rows }],
    environment: { memoryBudgetBytes: 20_000 },
  };
  const error = await query('select percentile(a, 50) from t', large).catch((e: unknown) => e);
  expect((error as TaosError).message).toBe('Query buffer limit has reached');
});

test('fill without an upper bound ends now, or at the last row if that is later', async () => {
  const later: World = {
    ...world,
    tables: [
      {
        name: 't',
        tags: [1],
        vgId: 2,
        rows: [NOW - 2000, NOW + 1000].map((ts) => ({ ts, values: [1, 2, null, 3] })),
      },
    ],
  };
  const count = `select count(*) from t where ts >= ${NOW - 3000} interval(1s) fill(null)`;
  expect((await query(count, later)).rows).toEqual([
    [NOW - 3000, null],
    [NOW - 2000, 1],
    [NOW - 1000, null],
    [NOW, null],
    [NOW + 1000, 1],
  ]);
  expect((await query(`${count} order by ts desc`, later)).rows[0]).toEqual([NOW + 1000, 1]);
  const past = count.replace('from t where', 'from t where a = 1 and');
  const ended: World = {
    ...later,
    tables: [{ ...later.tables[0]!, rows: later.tables[0]!.rows.slice(0, 1) }],
  };
  expect((await query(past, ended)).rows.at(-1)).toEqual([NOW, null]);
});

test('order by a number means an item, in backquotes a column', async () => {
  const named: World = {
    ...world,
    columns: world.columns.map((one) => (one.name === 'a' ? { ...one, name: '1' } : one)),
    tables: [
      {
        name: 't',
        tags: [1],
        vgId: 2,
        rows: [1, 2].map((n) => ({ ts: T + n, values: [-n, n, null, 3] })),
      },
    ],
  };
  const first = async (key: string): Promise<unknown> =>
    (await query(`select f, \`1\` from t order by ${key}`, named)).rows[0];
  expect(await first('1')).toEqual([1, -1]);
  expect(await first('`1`')).toEqual([2, -2]);
});
