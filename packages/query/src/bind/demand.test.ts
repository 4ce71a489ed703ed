/** A select costs the columns that it uses, and a shared one gives the same rows at each use. */
import { SqlType, workDone } from '@tdnode/common';
import { BUILD_LEVEL } from '@tdnode/contracts';
import { parseStatement, type SelectStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { column, environmentOf, queryAt, type World } from '../../test/world.ts';
import { planSelect } from '../plan/plan-select.ts';

const times = <T>(length: number, item: (i: number) => T) =>
  Array.from({ length }, (_, i) => item(i));
const union = (length: number, select: (i: number) => string) =>
  times(length, select).join(' union all ');

function worldOf(width: number, dialect: 2 | 3 = 3): World {
  const rowsOf = (table: number) =>
    times(6, (row) => ({
      ts: row * 1000,
      values: times(width, (i) => (row * (i + 1) + table) % 5),
    }));
  return {
    columns: [
      column('ts', SqlType.TIMESTAMP, 1),
      ...times(width, (i) => column(`c${i}`, SqlType.INT, i + 2, 4)),
    ],
    tags: [column('g', SqlType.INT, 1, 4), column('h', SqlType.INT, 2, 4)],
    tables: times(2, (i) => ({ name: `t${i}`, tags: [i, 7], vgId: 2, rows: rowsOf(i) })),
    options: { blockRows: 4, hasStats: true, hasNewestRow: false },
    environment: { dialect },
  };
}

function unitsOf(sql: string, width: number): number {
  const before = workDone();
  planSelect(parseStatement(sql, { dialect: 2 }) as SelectStatement, environmentOf(worldOf(width)));
  return workDone() - before;
}

const USES = 60;
const averages = (source: string) =>
  `select * from (${union(USES, (i) => `select avg(c${i}) from ${source}`)})`;
const counts = (from: string) => `select count(c1) from (${union(USES, () => from)})`;

test.each<[string, (width: number) => string]>([
  ['a table', () => averages('st')],
  ['a star', () => `with r as (select * from st where ts > 0) ${averages('r')}`],
  [
    'nested stars',
    () => averages('(select *, c1 + 1 as n from (select * from t0 order by c2 limit 5))'),
  ],
  [
    'listed columns',
    (width) =>
      `with r as (select ${times(width, (i) => `c${i} * 2 as c${i}`).join()} from st) ${averages('r')}`,
  ],
  [
    'a union of stars',
    () =>
      `select max(c9) from (${union(USES, (i) => `select ${i} as n, * from t${i % 2} where c${i} > 0`)})`,
  ],
  ['joins', () => counts('select a.* from t0 a join (select * from t1) b using (ts, c3)')],
  ['exists', () => counts('select c1 from t0 a where exists (select * from t1 where c2 = a.c4)')],
  ['values', () => `select ${times(USES, (i) => `(select max(c${i}) from st)`).join()}`],
])('unused columns of %s cost little', (_, sqlOf) => {
  const [narrow, wide] = [100, 1000].map((width) => unitsOf(sqlOf(width), width));
  // Binding one takes at least 100 units.
  expect((wide! - narrow!) / 900 / USES).toBeLessThan(40);
});

test('500 selects of a wide table, and many uses of a wide aggregate, fit into one step', () => {
  const selects = `select * from (${union(500, (i) => `select max(c${i}) from st`)})`;
  const newest = `with r as (select last(*) from st) select * from (${union(USES, (i) => `select \`last(c${i})\` from r`)})`;
  for (const sql of [selects, newest]) expect(() => unitsOf(sql, 1000)).not.toThrow();
});

const rowsOf = async (sql: string, dialect: 2 | 3 = 3) =>
  (await queryAt(BUILD_LEVEL, sql, worldOf(5, dialect))).rows;

test.each([
  'select c0 x, c1 + g y, c2 z from st where c3 > 0 order by c4, ts, g limit 7',
  'select g x, h y, c0 z from st',
  'select distinct c4 x, g y, c2 z from st',
  'select max(c0) x, c1 y, g z from st partition by g',
  'select sum(c0) x, avg(c1) y, min(c2) z from t0 where ts >= 0 and ts < 9000 interval(2s) fill(value, 1, 2, 3)',
  'select count(*) x, sum(c1) y from t0 state_window(c2)',
  'select count(*) x, sum(c1) y from t0 event_window start with c2 > 1 end with c3 > 1',
  'select count(*) x, increase(c1) y from st where ts > 1000 interval(2s)',
  'select c0 x, sum(c1) over (partition by g order by c2, ts) y from st',
  'select a.c0 x, b.c1 y from t0 a left asof join t1 b on a.ts > b.ts',
  'select c0 x, (select max(c1) from t1 where c2 < a.c3) y from t0 a where c1 in (select c2 from t1)',
  'select c0 x, c1 z, c2 y from t0 union all select c3, c4, c0 from t1 union all select 1, 2, 3',
  'select c4 x, c1 z, c2 y from t0 except select c4, c3, c2 from t0',
])('a further use has the rows of the first: %s', async (select) => {
  const reader = (r: string) =>
    `select a.x, b.y, count(*) from ${r} a, ${r} b group by a.x, b.y order by 1, 2`;
  for (const dialect of [2, 3] as const) {
    const expected = await rowsOf(reader(`(${select})`), dialect);
    expect(expected).not.toEqual([]);
    expect(await rowsOf(`with r as (${select}) ${reader('r')}`, dialect)).toEqual(expected);
  }
});

test.each([
  'select distinct * from (select c4, c0, c1 from t0 union all select c4, c2, c1 from t0)',
  'select * from t0 order by 4 desc, 1 limit 3',
  'select * from t0 union all select * from t1 order by c3, c0, ts limit 5',
  'select * from t0 where c2 > 1 union all select * from (select * from t1) where c0 > 1',
  'select * from (select c0, c1, c2 from t0) union all select * from (select c0, c2, c1 from t1)',
  'select *, 1 from (select c0, c1, c2 from t0) union all select 1, * from (select c0, c1, c2 from t0)',
  'select * from t0 union select * from t1',
  'select * from t0 a join t1 b using (c2) order by c3, a.ts, b.ts',
  'select * from (select * from t0) r (a, b, c, c1)',
])('one column is the same as in the whole result: %s', async (select) => {
  const { columns, rows } = await queryAt(BUILD_LEVEL, select, worldOf(5));
  const at = columns.findIndex(({ name }) => name === 'c1');
  expect(await rowsOf(`select c1 from (${select})`)).toEqual(rows.map((row) => [row[at]]));
});

test('a copy keeps its time and series, and has its own random numbers', async () => {
  const shared = 'with r as (select c0, ts, c1, rand() n from st)';
  const [first, second] = await rowsOf(
    `${shared} ${union(2, () => 'select increase(c1), last(c1) from r')}`,
  );
  expect(second).toEqual(first);
  expect(await rowsOf(`${shared} select count(*) from r a, r b where a.n = b.n`)).toEqual([[0]]);
});

test('an unused item is still checked', async () => {
  await expect(rowsOf('select c1 from (select *, missing from t0)')).rejects.toThrow(
    'invalid column name',
  );
});
