import { grownFloat64 } from '../memtable/grow.ts';
import { NO_SLOT, TidSlots } from '../tid-slots.ts';

/**
 * Tracks dropped tables that may still have rows in segment files. A drop enters the manifest with
 * the flush that covers its version. Until then it is only in the WAL. One purge may add a million.
 */
export class DroppedTables {
  readonly #slots = new TidSlots();
  /** The version of each drop, by slot; 0 for drops loaded from the manifest. */
  #versions = new Float64Array(1);
  #count = 0;

  constructor(known: readonly number[]) {
    for (const tid of known) this.add(tid, 0);
  }

  add(tid: number, version: number): void {
    if (!this.has(tid)) this.#count++;
    const slot = this.#slots.add(tid);
    if (slot >= this.#versions.length) this.#versions = grownFloat64(this.#versions, slot + 1);
    this.#versions[slot] = version;
  }

  get isEmpty(): boolean {
    return this.#count === 0;
  }

  has(tid: number): boolean {
    return this.#slots.of(tid) !== NO_SLOT;
  }

  /** Returns a test for the tables that are dropped now, which later drops do not change. */
  snapshot(): (tid: number) => boolean {
    const slots = this.#slots.copy();
    return (tid) => slots.of(tid) !== NO_SLOT;
  }

  /** The tids dropped up to a version, ascending, for the manifest. */
  upTo(version: number): number[] {
    const tids: number[] = [];
    this.#slots.forEach((tid, slot) => {
      if (this.#versions[slot]! <= version) tids.push(tid);
    });
    return tids;
  }

  /**
   * Called after a manifest is installed. Forgets the drops up to its `flushedVersion` that it does
   * not list, because those tables have no rows left.
   */
  retainListed(listed: readonly number[], flushedVersion: number): void {
    if (this.isEmpty) return;
    const isListed = new Uint8Array(this.#slots.end);
    for (const tid of listed) isListed[this.#slots.of(tid)] = 1;
    this.#slots.forEach((tid, slot) => {
      if (this.#versions[slot]! > flushedVersion || isListed[slot] === 1) return;
      this.#slots.remove(tid);
      this.#count--;
    });
  }
}
