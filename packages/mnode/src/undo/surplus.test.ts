import type { UndoEffect, Undoable } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { surplusOf } from './surplus.ts';

const rows = (count: number) => ({ kind: 'rows', rows: count }) as UndoEffect;
const tags = (length: number) => ({ kind: 'tags', tables: Array.from({ length }) }) as UndoEffect;
const COLUMN = { kind: 'column' } as UndoEffect;
const ids = (first: number, last: number) =>
  Array.from({ length: last - first + 1 }, (_, i) => first + i);

/** A case has the number of changes, by id those that are no delete of 5 rows, and the surplus. */
test.each<[string, number, Record<number, UndoEffect>, number[]]>([
  ['220 changes all stay', 220, {}, []],
  ['of equal ones, the oldest go', 221, {}, ids(1, 21)],
  ['a larger old one stays', 221, { 1: rows(6) }, ids(2, 22)],
  ['a change of tags counts its tables', 221, { 1: tags(6), 2: tags(4) }, ids(2, 22)],
  ['the newest 100 stay, however small', 221, { 121: rows(1), 122: rows(1) }, [...ids(1, 20), 121]],
  ['a dropped column does not count', 221, { 1: COLUMN }, []],
  ['a dropped column stays', 222, { 1: COLUMN }, ids(2, 22)],
])('%s', (_, count, effects, surplus) => {
  const all = ids(1, count).map((id) => ({ id, effect: effects[id] ?? rows(5) }) as Undoable);
  expect(new Set(surplusOf(all).map(({ id }) => id))).toEqual(new Set(surplus));
});
