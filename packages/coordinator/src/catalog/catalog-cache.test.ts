import type { CatalogChange, DbMeta, MnodeService, TableMeta } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { CatalogCache, storedName } from './catalog-cache.ts';

test.each([
  { isDropped: true, largest: 10_000 },
  { isDropped: false, largest: 30_000 },
])('of 30,000 tables, it holds $largest (dropped: $isDropped)', ({ isDropped, largest }) => {
  let notify!: (change: CatalogChange) => void;
  const onChange = (listener: typeof notify) => void (notify = listener);
  const cache = new CatalogCache({ onChange } as unknown as MnodeService);
  const child = { db: 'd', kind: 'child', stableName: 's', schemaUid: 1, schema: { version: 1 } };
  let peak = 0;
  for (let uid = 0; uid < 30_000; uid++) {
    cache.makeRoom();
    cache.addDatabase({ name: 'd', options: {} } as DbMeta);
    cache.addTable({ ...child, name: `t${uid}`, uid } as TableMeta);
    peak = Math.max(peak, cache.size);
    if (isDropped) notify({ db: 'd', table: `t${uid}` });
  }
  expect(peak).toBe(largest);
});

/** A cache with room for 1,000 tables, unless it has no limit. */
function openCache(limitBytes = 90_000) {
  const cache = new CatalogCache({ onChange: () => {} } as unknown as MnodeService, limitBytes);
  /** Uses a table as a statement would. Returns whether it was cached. */
  const use = (uid: number, kind = 'child'): boolean => {
    cache.makeRoom();
    cache.addDatabase({ name: 'd', options: {} } as DbMeta);
    const name = `t${uid}`;
    const schemaUid = kind === 'child' ? 0 : uid;
    const found = cache.findTable(0, storedName(name));
    const meta = { db: 'd', name, uid, kind, schemaUid, schema: { version: 1 } } as TableMeta;
    const table = found < 0 ? cache.addTable(meta) : found;
    if (cache.uid(table) !== uid || cache.schema(table).schemaUid !== schemaUid)
      throw new Error(`${name} has the entry of another table`);
    return found >= 0;
  };
  const hitsOfRound = (first: number, length: number, kind?: string): number =>
    Array.from({ length }, (_, i) => use(first + i, kind)).filter(Boolean).length;
  return { cache, use, hitsOfRound };
}

test.each([1100, 2000])(
  'a fleet of %i tables that are written in turn keeps most of the cache',
  (fleet) => {
    const { cache, hitsOfRound } = openCache();
    const hits = Array.from({ length: 20 }, () => hitsOfRound(1, fleet));
    expect(Math.min(...hits.slice(1))).toBeGreaterThanOrEqual(875);
    expect(cache.size).toBeLessThanOrEqual(1000);
  },
);

test('a fleet that has replaced another gets the cache', () => {
  const { hitsOfRound } = openCache();
  hitsOfRound(1, 1000);
  const hits = Array.from({ length: 10 }, () => hitsOfRound(5001, 600));
  expect(hits.at(-1)).toBe(600);
});

test('of too many normal tables most stay, and none gets the schema of another', () => {
  const { cache, use, hitsOfRound } = openCache(Infinity);
  use(1, 'normal');
  hitsOfRound(2, 60_000, 'normal');
  // An early table gets one of the newest schema slots.
  const altered = { db: 'd', name: 't1', uid: 1, kind: 'normal', schemaUid: 1 };
  cache.addTable({ ...altered, schema: { version: 2 } } as TableMeta);
  hitsOfRound(60_002, 10_000, 'normal');
  expect(use(1, 'normal')).toBe(false);
  expect(hitsOfRound(2, 70_000, 'normal')).toBeGreaterThan(57_000);
});

test('an evicted series is not found under the ordinal of a later table', () => {
  const { cache, use, hitsOfRound } = openCache();
  use(1);
  const supertable = cache.schema(0);
  for (let i = 0; i < 1000; i++) cache.addSeries(supertable, [i], { uid: 5000 + i, vgId: 2 });
  hitsOfRound(2, 100);
  expect(cache.uid(cache.findSeries(supertable, [7]))).toBe(5007);
  expect(cache.findSeries(supertable, [900])).toBe(-1);
});

test('nothing is evicted during a protected load', async () => {
  const { cache, hitsOfRound } = openCache();
  await cache.withoutEviction(async () => void hitsOfRound(1, 1500));
  expect(cache.size).toBe(1500);
  cache.makeRoom();
  expect(cache.size).toBe(875);
});
