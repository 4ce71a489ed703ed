import type { PayloadGroup } from '@tdnode/common';

/**
 * The length of the window. It equals the time over which the mnode averages a vgroup's recent
 * write rate.
 */
const PERIOD_MS = 30_000;

const PAGE_BITS = 7;
const PAGE_TIDS = 1 << PAGE_BITS;

/** Rows by tid, in pages that exist only where a table was written. */
type Counts = (Uint32Array | undefined)[];

/**
 * Counts each table's rows in a sliding window that ends at the vnode's last write, so neither a
 * flush nor a pause empties it. It takes 8 bytes per table that is being written.
 */
export class RecentWrites {
  #current: Counts = [];
  #previous: Counts = [];
  #periodStart = -Infinity;
  #lastWriteAt = 0;

  /** `tids[i]` is the table of the group's segment i, and `now` is monotonic ms. */
  note({ rowFrom }: Pick<PayloadGroup, 'rowFrom'>, tids: Uint32Array, now: number): void {
    if (now - this.#periodStart >= PERIOD_MS) {
      this.#previous = this.#current;
      this.#current = [];
      this.#periodStart = now;
    }
    this.#lastWriteAt = now;
    const counts = this.#current;
    for (let i = 0; i < tids.length; i++) {
      const tid = tids[i]!;
      const page = (counts[tid >>> PAGE_BITS] ??= new Uint32Array(PAGE_TIDS));
      page[tid & (PAGE_TIDS - 1)]! += rowFrom[i + 1]! - rowFrom[i]!;
    }
  }

  rowsOf(tid: number): number {
    const overlap = Math.max(0, 1 - (this.#lastWriteAt - this.#periodStart) / PERIOD_MS);
    return countOf(this.#current, tid) + overlap * countOf(this.#previous, tid);
  }
}

function countOf(counts: Counts, tid: number): number {
  return counts[tid >>> PAGE_BITS]?.[tid & (PAGE_TIDS - 1)] ?? 0;
}
