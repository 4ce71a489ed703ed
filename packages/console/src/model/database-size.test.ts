import { expect, test } from 'vitest';
import type { Vnode } from './cluster-state.ts';
import { databaseSize, isCheapToCount } from './database-size.ts';

const LEADER: Vnode = {
  vgId: 2,
  dnode: 1,
  db: 'plant',
  role: 'master',
  tables: 3,
  rows: 100,
  bytes: 5000,
  version: 10,
  lag: 0,
  move: '',
  damage: '',
};

test('each vgroup of the database counts once, with its largest replica', () => {
  const vnodes: Vnode[] = [
    LEADER,
    { ...LEADER, dnode: 2, role: 'syncing', rows: 40, version: 4 },
    { ...LEADER, vgId: 3, tables: 1, rows: 7, bytes: 0, version: 2 },
    { ...LEADER, vgId: 4, db: 'other' },
  ];
  const size = databaseSize(vnodes, 'plant');
  expect(size).toEqual({ storedRows: 107, tables: 4, bytes: 5000, version: 12 });
  expect(databaseSize(vnodes, 'unseen')).toBeUndefined();
});

test.each([
  [10_000_000, 10_000, true],
  [10_000_001, 1, false],
  [1, 10_001, false],
])('%i rows in %i tables are cheap to count: %s', (storedRows, tables, isCheap) => {
  expect(isCheapToCount({ storedRows, tables, bytes: 0, version: 0 })).toBe(isCheap);
});
