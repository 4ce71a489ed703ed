/**
 * Keeps a cache of databases and tables in step with the mnode, including lookups that are in
 * flight when a change arrives.
 */
import { yieldToEventLoop } from '@tdnode/common';
import type { CatalogChange, MnodeService } from '@tdnode/contracts';

/**
 * The maximum number of attempts of one lookup, so that a steady flow of DDL cannot starve writes.
 */
const MAX_ATTEMPTS = 3;

/** Passes the mnode's changes to a cache, and is the only way to fill that cache from an asynchronous lookup. */
export class CacheInvalidator {
  /** Stops listening to the mnode. */
  readonly close: () => void;
  readonly #invalidate: (change: CatalogChange) => void;
  readonly #lookups = new Set<{ readonly db: string; readonly changes: CatalogChange[] }>();
  /** The number of possibly stale results in the cache whose invalidation is still pending. */
  #outdated = 0;

  constructor(mnode: Pick<MnodeService, 'onChange'>, invalidate: (change: CatalogChange) => void) {
    this.#invalidate = invalidate;
    this.close = mnode.onChange((change) => {
      if (change.user !== undefined) return;
      invalidate(change);
      for (const { db, changes } of this.#lookups)
        if (change.db === '' || change.db === db) changes.push(change);
    });
  }

  /** Whether the cache reflects all changes that have arrived. */
  get isExact(): boolean {
    return this.#outdated === 0;
  }

  /**
   * Runs a lookup in database `db`, then stores and returns its result. If a change arrives
   * meanwhile, the result may be stale, so the lookup is repeated. If a change also arrives during
   * the last attempt, that result is stored and returned anyway, and the change is passed to the
   * cache again in the next event loop iteration.
   */
  async fill<T>(db: string, lookUp: () => Promise<T>, store: (result: T) => void): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      const changes: CatalogChange[] = [];
      const lookup = { db, changes };
      this.#lookups.add(lookup);
      try {
        const result = await lookUp();
        if (changes.length > 0 && attempt < MAX_ATTEMPTS) continue;
        store(result);
        if (changes.length > 0) void this.#repeatSoon(changes);
        return result;
      } finally {
        this.#lookups.delete(lookup);
      }
    }
  }

  async #repeatSoon(changes: readonly CatalogChange[]): Promise<void> {
    this.#outdated++;
    await yieldToEventLoop();
    changes.forEach(this.#invalidate);
    this.#outdated--;
  }
}
