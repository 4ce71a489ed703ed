import { MemoryFileSystem, SlowDisk } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { prefetchedInGroups } from './prefetched-groups.ts';
import { Prefetcher } from './prefetcher.ts';

const TABLES = Array.from({ length: 100 }, (_, i) => i);

/** Lists the tables, turning cold after `warmTables`. Returns the sizes of the groups. */
function groupSizes(warmTables, tableBytes) {
  const disk = new SlowDisk(new MemoryFileSystem());
  const prefetcher = new Prefetcher(disk.fs.loads, 'query');
  const sizes = [];
  function* listing() {
    for (const table of TABLES) {
      if (table === warmTables) prefetcher.turnCold();
      yield table;
      yield undefined;
    }
  }
  const tables = prefetchedInGroups(listing(), (group) => {
    sizes.push(group.length);
    return [{ bytes: group.length * tableBytes, wait: () => {} }];
  });
  expect(disk.drive(prefetcher, tables).filter((table) => table !== undefined)).toEqual(TABLES);
  return sizes;
}

test('cached work loads nothing', () => {
  expect(groupSizes(Infinity, 0)).toEqual([]);
});

test('groups grow from the table at which the work has turned cold', () => {
  expect(groupSizes(10, 100)).toEqual([1, 4, 16, 64, 5]);
});

test('groups of large tables stay within half a round', () => {
  expect(Math.max(...groupSizes(0, 1 << 20))).toBe(8);
  expect(Math.max(...groupSizes(0, 100 << 20))).toBe(1);
});
