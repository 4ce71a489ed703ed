import { expect, test } from 'vitest';
import { dropExtraTables } from './mirror.ts';

const layout = { name: 'm', uid: 1, isSupertable: true, columns: [], tags: [] };
const AT_SOURCE = ['m', 'current'];
const AT_TARGET = [
  { name: 'current', uid: 10, isCopy: true },
  { name: 'dropped', uid: 11, isCopy: true },
  { name: 'own', uid: undefined, isCopy: false },
];

/** Returns the requests with which a repair drops tables. */
async function dropsOf({ isMirror }: { isMirror: boolean }) {
  const drops: unknown[] = [];
  const locateTables = async ({ tables }) =>
    tables.map(({ name }) => ({ kind: AT_SOURCE.includes(name) ? 'exists' : 'gone' }));
  const pipe = {
    scope: { isMirror, includes: () => true },
    outflow: { definition: { name: 'p' } },
    environment: { mnode: { feed: { locateTables } } },
    source: { groups: () => [] },
    kept: () => ({ from: 0, to: 10 }),
    target: {
      list: async () => ({ schemas: [{ ...layout, tables: AT_TARGET }], next: undefined }),
      describe: async ({ tables }) => ({ layout, tables }),
      digest: async ({ spans }) => spans.map(() => ({ rows: 1 })),
      remove: async ({ tables, part }) => {
        drops.push({ tables, kind: part.kind });
        return [];
      },
    },
  };
  await dropExtraTables({ pipe, checkpoint: async () => {} });
  return drops;
}

test("a repair drops the copies of dropped tables, and not the target's own", async () => {
  expect(await dropsOf({ isMirror: false })).toEqual([{ tables: ['dropped'], kind: 'tables' }]);
});

test('at a former source, its own tables count as copies', async () => {
  expect(await dropsOf({ isMirror: true })).toEqual([
    { tables: ['dropped', 'own'], kind: 'tables' },
  ]);
});
