import { expect, test } from 'vitest';
import { UndoCounts, currentTables, type UndoEnvironment } from './undo-run.ts';

test.each([
  ['stays', { uid: 1 }, { uid: 1 }],
  ['is dropped', undefined, undefined],
  ['is replaced', { uid: 9 }, undefined],
])('if a table %s between the two lookups, %j gives %j', async (_, found, expected) => {
  const mnode = {
    feed: { tableNames: async () => ['a', undefined, 'a'] },
    async tables(_db: string, names: string[]) {
      expect(names).toEqual(['a']);
      return [found];
    },
  };
  const likely = [1, 2, 1].map((uid) => ({ uid, name: '' }));
  const tables = await currentTables({ mnode } as UndoEnvironment['select'], 'd', likely);
  expect(tables).toEqual([expected, undefined, expected]);
});

test.each([
  ['are met again', { restored: 5, rewritten: 7 }, { restored: 109, rewritten: 13 }],
  ['were dropped', { restored: 0, rewritten: 0 }, { restored: 100, rewritten: 10 }],
])('after a rewind, restored rows that %s count once', (_, second, expected) => {
  const start = Object.assign(new UndoCounts(), { restored: 100, rewritten: 10 });
  const counts = Object.assign(start.copy(), { restored: 105, unchanged: 1, rewritten: 12 });
  counts.rewind(start);
  counts.rewind(start);
  counts.restored += second.restored;
  counts.rewritten += second.rewritten;
  counts.settle(start);
  expect(counts).toMatchObject(expected);
});
