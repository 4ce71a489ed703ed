/** What a coordinator caches for writing points to one database. */
import type { Account } from '@tdnode/common';
import type { DbMeta } from '@tdnode/contracts';
import { KnownSeries } from './known-series.ts';
import { PointBatch } from './point-batch.ts';
import type { PointNaming } from './stored-names.ts';

/**
 * The maximum number of free batches kept for later requests. It is about the number of requests
 * that wait for new tables at one time, each holding a batch.
 */
const MAX_FREE = 16;
/**
 * The bytes that the first free batch may hold, and that each further one may hold. Both limits are
 * divided by the number of databases.
 */
const FIRST_FREE_BYTES = 32 * 1024 * 1024;
const FREE_BYTES = 2 * 1024 * 1024;

/** The database's options, its known series, and batches to read requests into. */
export class PointDatabase {
  /** Undefined until it has been looked up. */
  meta: DbMeta | undefined;
  known = new KnownSeries();
  readonly naming: PointNaming;
  #free: PointBatch[] = [];
  readonly #databases: { readonly size: number };
  readonly #maxFree: number;

  /** `databases` is the collection of all databases that this coordinator writes points to. */
  constructor(databases: { readonly size: number }, naming: PointNaming, keepsBatches = true) {
    this.#maxFree = keepsBatches ? MAX_FREE : 0;
    this.naming = naming;
    this.#databases = databases;
  }

  /** Returns an empty batch whose rows the account pays for. The caller must `release` it. */
  acquire(known: KnownSeries, account: Account): PointBatch {
    const free = known === this.known ? this.#free.pop() : undefined;
    const batch = free ?? new PointBatch(known, this.naming);
    batch.memory.account = account;
    return batch;
  }

  /**
   * Clears a batch, and keeps it for reuse unless it is outdated or too large, or enough are kept.
   */
  release(batch: PointBatch): void {
    batch.clear();
    const free = this.#free;
    const limit = (free.length === 0 ? FIRST_FREE_BYTES : FREE_BYTES) / this.#databases.size;
    if (
      batch.known === this.known &&
      free.length < this.#maxFree &&
      batch.memory.allocatedBytes <= limit
    )
      free.push(batch);
  }

  /** Forgets at least a quarter of the series. */
  evict(): void {
    this.known = this.known.isMostlyStale ? new KnownSeries() : this.known.afterEviction();
    this.#free = [];
  }
}
