const PAGE_BYTES = 64 * 1024;
/**
 * Layout of the shared 32-bit cells, which count pages of `PAGE_BYTES`: the pages in use, the pool
 * size and the current limit, then the slots (one cell per thread, with the pages that it has
 * reserved), and then, for each slot, the slot of the parent thread. A slot is identified by the
 * index of its cell.
 */
const TAKEN = 0;
const SIZE = 1;
const LIMIT = 2;
const FIRST_SLOT = 3;
const MAX_SLOTS = 1022;
/** Marks an unassigned slot. */
const FREE = -1;

/** One thread's handle on the pool. It can be sent to that thread. */
export interface PoolSlot {
  readonly cells: SharedArrayBuffer;
  readonly slot: number;
}

/**
 * A budget of bytes, of memory or disk, that all threads of a process share through a
 * SharedArrayBuffer. Each thread has a slot that records its usage, so that its bytes can be
 * reclaimed if the thread exits unexpectedly.
 */
export class SharedPool {
  readonly #cells: Int32Array;
  readonly #slot: number;

  /** Creates a pool, and assigns the pool's first slot to the calling thread. */
  static ofSize(bytes: number): SharedPool {
    const cells = new SharedArrayBuffer((FIRST_SLOT + 2 * MAX_SLOTS) * 4);
    const view = new Int32Array(cells);
    view.fill(FREE, FIRST_SLOT, FIRST_SLOT + MAX_SLOTS);
    view[SIZE] = view[LIMIT] = Math.min(2 ** 31 - 1, Math.ceil(bytes / PAGE_BYTES));
    view[FIRST_SLOT] = 0;
    return new SharedPool({ cells, slot: FIRST_SLOT });
  }

  constructor({ cells, slot }: PoolSlot) {
    this.#cells = new Int32Array(cells);
    this.#slot = slot;
  }

  /** The bytes reserved by all threads. */
  get takenBytes(): number {
    return Atomics.load(this.#cells, TAKEN) * PAGE_BYTES;
  }

  /** The pool's capacity. */
  get sizeBytes(): number {
    return this.#cells[SIZE]! * PAGE_BYTES;
  }

  /** The current limit, at most `sizeBytes`. Lowering it does not affect existing reservations. */
  get limitBytes(): number {
    return Atomics.load(this.#cells, LIMIT) * PAGE_BYTES;
  }

  set limitBytes(bytes: number) {
    Atomics.store(this.#cells, LIMIT, Math.min(this.#cells[SIZE]!, Math.ceil(bytes / PAGE_BYTES)));
  }

  /**
   * Resizes a reservation from `before` to `bytes`, each rounded up to pages. Returns false and
   * changes nothing if growth would take the pool's total usage above `share` × the limit. A share
   * below 1 leaves headroom for other callers.
   */
  tryResize(before: number, bytes: number, share = 1): boolean {
    const pages = Math.ceil(bytes / PAGE_BYTES) - Math.ceil(before / PAGE_BYTES);
    if (pages === 0) return true;
    const taken = Atomics.add(this.#cells, TAKEN, pages) + pages;
    if (pages > 0 && taken > Atomics.load(this.#cells, LIMIT) * share) {
      Atomics.sub(this.#cells, TAKEN, pages);
      return false;
    }
    Atomics.add(this.#cells, this.#slot, pages);
    return true;
  }

  /** Allocates a slot for a child thread. */
  newSlot(): PoolSlot {
    for (let slot = FIRST_SLOT; slot < FIRST_SLOT + MAX_SLOTS; slot++) {
      if (Atomics.compareExchange(this.#cells, slot, FREE, 0) !== FREE) continue;
      this.#cells[slot + MAX_SLOTS] = this.#slot;
      return { cells: this.#cells.buffer as SharedArrayBuffer, slot };
    }
    throw new RangeError(`more than ${MAX_SLOTS} threads share memory`);
  }

  /** Frees the slot and reservations of a thread that has exited, and those of its descendants. */
  releaseSlot({ slot }: Pick<PoolSlot, 'slot'>): void {
    const pages = Atomics.exchange(this.#cells, slot, FREE);
    if (pages > 0) Atomics.sub(this.#cells, TAKEN, pages);
    for (let other = FIRST_SLOT; other < FIRST_SLOT + MAX_SLOTS; other++)
      if (this.#cells[other + MAX_SLOTS] === slot && this.#cells[other] !== FREE)
        this.releaseSlot({ slot: other });
  }
}
