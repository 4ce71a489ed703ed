/** The time range of a delete. */
import { SqlType } from '@tdnode/common';
import { parseStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { NOW, column, environmentOf } from '../../test/world.ts';
import { deletedRange } from './plan-delete.ts';

const environment = environmentOf({
  columns: [column('ts', SqlType.TIMESTAMP, 1), column('v', SqlType.INT, 2, 4)],
  tags: [column('g', SqlType.INT, 1, 4)],
  tables: [
    { name: 't', tags: [1], vgId: 3, rows: [] },
    { name: 'u', tags: [2], vgId: 4, rows: [] },
  ],
  options: { blockRows: 10, hasStats: true, hasNewestRow: false },
});

function plan(sql: string) {
  const statement = parseStatement(sql, { dialect: 2 });
  if (statement.kind !== 'delete') throw new Error('a delete is wanted');
  return deletedRange(statement.table, statement.where, environment);
}

test.each<[string, number, number]>([
  ['ts = 5', 5, 5],
  ['ts > 5 and ts < 9', 6, 8],
  ['ts >= 5 and ts <= 9', 5, 9],
  ['ts between 5 and 9', 5, 9],
  ['ts between 5 and 9 and ts > 6', 7, 9],
  ['ts < now - 1s and ts > now - 1m', NOW - 60_000 + 1, NOW - 1001],
  ["ts = '2021-01-01 00:00:00'", 1_609_459_200_000, 1_609_459_200_000],
  ['_c0 > 3 and (ts < 9)', 4, 8],
])('where %s', (where, from, to) => {
  expect(plan(`delete from t where ${where}`)).toMatchObject({ from, to });
});

test('an empty range is not an error', () => {
  const { from, to } = plan('delete from t where ts > 9 and ts < 5')!;
  expect(from).toBeGreaterThan(to);
});

test('an open range extends to the largest time', () => {
  const { from, to } = plan('delete from t where ts >= 5')!;
  expect([from, to]).toEqual([5, Number.MAX_SAFE_INTEGER]);
});

test.each([
  'v > 3',
  'g = 1',
  "tbname like 't%'",
  'ts > 5 and v > 3',
  'ts > 5 and g = 1',
  'ts <> 5',
  'ts > 5 and ts <> 7',
  'ts > 5 or ts < 3',
  'ts is not null',
  'ts in (1, 2)',
  'ts',
])('where %s is no range', (where) => {
  expect(plan(`delete from st where ${where}`)).toBeUndefined();
});

test('refuses an unknown table and an invalid time', () => {
  expect(() => plan('delete from nosuch where ts > 1')).toThrow('Table does not exist');
  expect(() => plan("delete from t where ts > 'yesterday'")).toThrow('invalid timestamp');
});

test('a delete without where does not parse', () => {
  expect(() => parseStatement('delete from t', { dialect: 2 })).toThrow('Syntax error in SQL');
});

test.each(['2024-03-30', '2024/03/30', '30/03/2024', '2024-03'])(
  'refuses the unquoted date %s, which evaluates to a time in 1970',
  (date) => {
    expect(() => plan(`delete from t where ts > ${date}`)).toThrow('invalid timestamp');
  },
);
