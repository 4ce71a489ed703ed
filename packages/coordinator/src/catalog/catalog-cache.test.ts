import type { CatalogChange, DbMeta, MnodeService, TableMeta } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { CatalogCache } from './catalog-cache.ts';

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
    cache.clearIfFull();
    cache.addDatabase({ name: 'd', options: {} } as DbMeta);
    cache.addTable({ ...child, name: `t${uid}`, uid } as TableMeta);
    peak = Math.max(peak, cache.size);
    if (isDropped) notify({ db: 'd', table: `t${uid}` });
  }
  expect(peak).toBe(largest);
});
