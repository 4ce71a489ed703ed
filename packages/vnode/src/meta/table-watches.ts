import { BoundedCache, ErrorCode, TaosError } from '@tdnode/common';

/** An evicted watch only makes its coordinator ask again. */
const MAX_WATCHES = 1024;

/**
 * Lets a coordinator reuse what a query has told it about tables and tags. That query starts a
 * *watch*, which lasts until a table is added or changed, and later queries name it. Watches are
 * neither stored nor replicated.
 */
export class TableWatches {
  readonly #ids = new BoundedCache<number, true>(MAX_WATCHES);

  start(id: number): void {
    this.#ids.set(id, true);
  }

  /** Throws TaosError if the watch has ended, or was started on another replica. */
  require(id: number): void {
    if (this.#ids.has(id)) return;
    throw new TaosError(ErrorCode.TDB_TAG_VER_OUT_OF_DATE, undefined, {
      detail: 'the tables of this query may have changed; run it again',
    });
  }

  endAll(): void {
    // Clearing allocates, even for an empty map.
    if (this.#ids.size > 0) this.#ids.clear();
  }
}
