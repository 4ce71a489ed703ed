/** Keeps the orders into which queries have sorted a supertable's tables, in the page cache. */
import type { KeyOrder, KeyOrderCache } from '@tdnode/query';
import { CacheEntry, type PageCache } from '@tdnode/tsdb';
import type { MetaSchema } from './meta.ts';

/**
 * An order is cached only if it takes at most this share of the page cache. A larger one would
 * displace what its query needs more: the latest values and the index.
 */
const CACHE_SHARE = 1 / 4;

interface Kept {
  readonly order: KeyOrder;
  readonly revision: number;
  readonly entry: CacheEntry;
}

const bySchema = new WeakMap<MetaSchema, Map<string, Kept>>();

/** The orders that hold for the schema's names and tags as they are at this call. */
export function keyOrdersOf(schema: MetaSchema, cache: PageCache): KeyOrderCache {
  const { revision } = schema;
  const orders = bySchema.getOrInsertComputed(schema, () => new Map<string, Kept>());
  return {
    get(name) {
      const kept = orders.get(name);
      if (kept?.revision !== revision) return undefined;
      kept.entry.isUsed = true;
      return kept.order;
    },
    set(name, order) {
      const replaced = orders.get(name);
      if (replaced !== undefined) cache.evict(replaced.entry);
      if (order.bytes > cache.limitBytes * CACHE_SHARE) return;
      const entry = new CacheEntry(() => orders.delete(name));
      orders.set(name, { order, revision, entry });
      cache.growFor(order.bytes);
      cache.charge(entry, order.bytes);
    },
  };
}
