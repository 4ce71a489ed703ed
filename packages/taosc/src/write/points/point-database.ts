/** What a coordinator caches for writing points to one database. */
import type { SharedPool } from '@tdnode/common';
import type { DbMeta } from '@tdnode/contracts';
import { KnownSeries } from './known-series.ts';
import { PointBatch } from './point-batch.ts';

/** Batches kept for later requests: about as many as wait for new tables at a time. */
const MAX_FREE = 16;
/** Bytes that the first kept batch may hold, and each further one; divided among the databases. */
const FIRST_FREE_BYTES = 32 * 1024 * 1024;
const FREE_BYTES = 2 * 1024 * 1024;

/** The database's options, its known series, and batches to read requests into. */
export class PointDatabase {
  /** Undefined until it has been looked up. */
  meta: DbMeta | undefined;
  known = new KnownSeries();
  #free: PointBatch[] = [];
  readonly #pool: SharedPool | undefined;
  readonly #databases: { readonly size: number };

  /** `databases` is the collection of all databases that this coordinator writes points to. */
  constructor(pool: SharedPool | undefined, databases: { readonly size: number }) {
    this.#databases = databases;
    this.#pool = pool;
  }

  /** Returns an empty batch. The caller must `release` it. */
  acquire(): PointBatch {
    if (this.known.series.isFull) this.forget();
    return this.#free.pop() ?? new PointBatch(this.known, this.#pool);
  }

  /** Returns a batch to the free list. */
  release(batch: PointBatch): void {
    batch.clear();
    const free = this.#free;
    const limit = (free.length === 0 ? FIRST_FREE_BYTES : FREE_BYTES) / this.#databases.size;
    if (
      batch.known === this.known &&
      free.length < MAX_FREE &&
      batch.memory.allocatedBytes <= limit
    )
      free.push(batch);
  }

  /** Forgets all series and supertables. */
  forget(): void {
    this.known = new KnownSeries();
    this.#free = [];
  }
}
