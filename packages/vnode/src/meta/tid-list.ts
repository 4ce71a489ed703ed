/**
 * The ascending tids of one schema's tables, at four bytes each. Dropped tids are removed once they
 * make up half of the list.
 */
export class TidList {
  #tids = new Uint32Array(4);
  #count = 0;
  #removed = 0;

  /** Number of live tables. */
  get size(): number {
    return this.#count - this.#removed;
  }

  /** Number of positions, including those of dropped tables. */
  get length(): number {
    return this.#count;
  }

  at(position: number): number {
    return this.#tids[position]!;
  }

  /** Appends a tid, which must be above all others. */
  add(tid: number): void {
    if (this.#count === this.#tids.length) {
      const grown = new Uint32Array(this.#count * 2);
      grown.set(this.#tids);
      this.#tids = grown;
    }
    this.#tids[this.#count++] = tid;
  }

  /**
   * Records that a table was dropped. Returns whether the list was compacted to the tids that pass
   * `isLive`, which changes their positions.
   */
  noteRemoved(isLive: (tid: number) => boolean): boolean {
    this.#removed++;
    if (this.#removed * 2 < this.#count) return false;
    // Use a new array, so that running iterations continue over the old one.
    this.#tids = this.#tids.slice(0, this.#count).filter(isLive);
    this.#count = this.#tids.length;
    this.#removed = 0;
    if (this.#count === 0) this.#tids = new Uint32Array(4);
    return true;
  }

  /**
   * Returns the current tids, possibly including dropped ones, as a view that later changes do not
   * affect.
   */
  all(): Uint32Array {
    return this.#tids.subarray(0, this.#count);
  }

  /** Iterates over `all()`. */
  *[Symbol.iterator](): Generator<number> {
    const tids = this.#tids;
    const count = this.#count;
    for (let i = 0; i < count; i++) yield tids[i]!;
  }
}
