import { expect, test } from 'vitest';
import { currentTables, type UndoEnvironment } from './undo-run.ts';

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
