/** The oldest missing window holds back the removal of raw rows, so no failure may be forgotten. */
import { expect, test } from 'vitest';
import { FailedTables } from './failed-tables.ts';

const failuresOf = (...tables: string[]) => new Map(tables.map((table) => [table, 'it failed']));

test('the failures of a table add up, and do not postpone its retry', () => {
  const failed = new FailedTables();
  failed.add(failuresOf('a'), { from: 20, end: 30 }, 100);
  failed.add(failuresOf('a'), { from: 40, end: 50 }, 200);
  failed.add(failuresOf('a'), { from: 0, end: 10 }, 300);
  expect(failed.due(99)).toBeUndefined();
  expect(failed.due(100)).toEqual({ from: 0, end: 50, tables: new Set(['a']) });
});

test('only tables that lack the same first window are retried together', () => {
  const failed = new FailedTables();
  failed.add(failuresOf('a', 'b'), { from: 20, end: 30 }, 0);
  failed.add(failuresOf('b'), { from: 30, end: 40 }, 0);
  failed.add(failuresOf('c'), { from: 10, end: 20 }, 0);
  expect(failed.oldest).toBe(10);
  expect(failed.due(0)).toEqual({ from: 20, end: 40, tables: new Set(['a', 'b']) });
});

test.each([
  ['fails again', 30, ['a'], 10],
  ['gets a part of its windows', 20, [], 20],
  ['gets all its windows', 30, [], undefined],
])('a table that %s', (_, next, failing, oldest) => {
  const failed = new FailedTables();
  failed.add(failuresOf('a'), { from: 10, end: 30 }, 0);
  failed.retried(failed.due(0)!, next, failuresOf(...failing), 100);
  expect(failed.oldest).toBe(oldest);
});
