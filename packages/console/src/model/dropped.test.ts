/** Undo refers to the drop that the server would undo, even when names repeat. */
import { expect, test } from 'vitest';
import { changesOf, droppedOf, graceOf, latestDrop } from './dropped.ts';

const all = droppedOf(
  (
    [
      ['table', 'e', 'd', 4000],
      ['stable', 'd', 'd', 3000],
      ['table', 'd', 'd', 2000],
      ['database', 'd', 'd', 1000],
    ] as const
  ).map(([kind, db_name, name, at]) => ({
    kind,
    db_name,
    name,
    tables: 1,
    dropped_time: at,
    purge_time: at + 60_000,
  })),
);

test('the latest drop is found by kind, database and name', () => {
  expect(latestDrop(all, { kind: 'database', db: undefined, name: 'd' })).toBe(all[3]);
  expect(latestDrop(all, { kind: 'table', db: 'd', name: 'd' })).toBe(all[1]);
  expect(latestDrop(all, { kind: 'stable', db: 'e', name: 'd' })).toBeUndefined();
  expect(latestDrop(all, { kind: 'table', db: undefined, name: 'd' })).toBeUndefined();
});

test('dropGrace comes from a listed drop, or else from the parameter', () => {
  expect(graceOf(all, '5')).toBe(60_000);
  expect(graceOf([], '5')).toBe(5000);
  expect(graceOf([], '0')).toBe(0);
  expect(graceOf([], undefined)).toBeUndefined();
});

test('changes are listed apart from dropped objects', () => {
  const times = { dropped_time: 1, purge_time: 2 };
  const common = { db_name: 'd', name: 't', user: 'root', sql: 'text', ...times };
  const rows = [
    { ...common, kind: 'delete', id: 7, rows: 3, tables: null },
    { ...common, kind: 'table', id: null, rows: null, tables: 1 },
  ];
  expect(changesOf(rows)).toMatchObject([{ id: 7, kind: 'delete', rows: 3, tables: undefined }]);
  expect(droppedOf(rows)).toMatchObject([{ kind: 'table' }]);
});
