/** The planner gives vnodes only what every dnode of the cluster has. */
import { SqlType } from '@tdnode/common';
import { BUILD_LEVEL, aggregateName, scalarName } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { column, query, queryAt, text } from '../../test/world.ts';
import { allFunctions, functionForms } from '../functions/table.ts';
import { allScalars } from '../scalar/table.ts';

const row = (seconds, a, s) => ({ ts: 1_609_459_200_000 + seconds * 1000, values: [a, text(s)] });
const world = {
  columns: [
    column('ts', SqlType.TIMESTAMP, 1),
    column('a', SqlType.BIGINT, 2),
    column('s', SqlType.BINARY, 3),
  ],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: [
    { name: 't1', tags: [1], vgId: 2, rows: [row(0, 1, 'a'), row(1, -2, 'B'), row(4, 5, 'c')] },
    { name: 't2', tags: [2], vgId: 3, rows: [row(2, 10, 'x'), row(3, -4, 'y')] },
  ],
  options: { blockRows: 2, hasStats: true, hasNewestRow: true },
};

test('every function has a level', () => {
  const unlisted = (shape, functions) =>
    functions.map(({ name }) => name).filter((name) => shape.levelOf(name) > BUILD_LEVEL);
  expect(unlisted(scalarName, allScalars)).toEqual([]);
  expect(unlisted(aggregateName, [...allFunctions, ...functionForms])).toEqual([]);
});

/** No function has this level, so each stands for one that is newer than the cluster. `queryAt` encodes the fragments at its level. */
const BEFORE_ALL_FUNCTIONS = 0;

test.each([
  'select abs(a), upper(s) from st order by ts',
  'select a from st where abs(a) > 3 and g + 1 = 3 order by ts',
  'select count(*), sum(a), max(abs(a)) from st',
  'select g, avg(a) from st group by g order by g',
  'select min(a) from st interval(2s)',
  'select diff(a) from t1',
  'select top(a, 2) from st',
  'select last_row(a) from st',
  'select distinct abs(g) from st order by 1',
])('the coordinator computes what the vnodes lack: %s', async (sql) => {
  const { rows } = await query(sql, world);
  expect(rows).not.toEqual([]);
  expect((await queryAt(BEFORE_ALL_FUNCTIONS, sql, world)).rows).toEqual(rows);
});

test.each([
  ['a = 99999999999999999999', 0],
  ['a <> 99999999999999999999', 5],
  ['a > -99999999999999999999', 5],
  ['a > 18446744073709551615', 0],
  ['a >= -9223372036854775809 and g < 1e30', 5],
])('a bound beyond 64 bits can be sent to another dnode: %s', async (condition, rows) => {
  expect((await query(`select a from st where ${condition}`, world)).rows).toHaveLength(rows);
});
