import { expect, test } from 'vitest';
import { freeName, renameSql, restoreSql } from './restore.ts';

test.each([
  [{ until: ' ', keep: '' }, ''],
  [{ until: '2026-12-24 14:04:59 ', keep: ' 365' }, " until '2026-12-24 14:04:59' keep 365"],
  [{ until: "x' --", keep: '1 --' }, " until 'x'' --' keep '1 --'"],
])('the options %j', (values, clauses) => {
  expect(restoreSql('cluster', 'id', values)).toBe(`restore cluster from 'id'${clauses} async`);
});

test('a new name is given only if it differs', () => {
  expect(renameSql(['d'], ['d'])).toBe('d');
  expect(renameSql(['d', 'a.b'], ['select', 'T`'])).toBe('d.`a.b` as `select`.`T```');
});

test('the proposed name is free', () => {
  expect(freeName('d', ['e'])).toBe('d');
  expect(freeName('d', ['d'])).toBe('d_restored');
  expect(freeName('d', ['d', 'd_restored'])).toBe('d_restored2');
});
