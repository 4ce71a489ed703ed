/**
 * Bytes that all threads of a program take from, of memory or disk, counted in a SharedArrayBuffer: what one holds the others
 * cannot have. Each thread has a place in it, so that what it held is free again when it ends in the middle.
 */

const PAGE_BYTES = 64 * 1024;
/** Cells: all that is taken, how much there is, how much may be taken at present, then a cell a place, all in pages; behind these, by whose place each was made. */
const TAKEN = 0;
const SIZE = 1;
const LIMIT = 2;
const FIRST_PLACE = 3;
const PLACES = 1022;
/** A place that nobody has. */
const FREE = -1;

/** One thread's hold of the pool; may be sent to the thread that it is meant for. */
export interface PoolPlace {
  readonly cells: SharedArrayBuffer;
  readonly place: number;
}

/** See the head of this file. */
export class SharedPool {
  readonly #cells: Int32Array;
  readonly #place: number;

  /** The pool of a program, with its first place. */
  static ofSize(bytes: number): SharedPool {
    const cells = new SharedArrayBuffer((FIRST_PLACE + 2 * PLACES) * 4);
    const view = new Int32Array(cells);
    view.fill(FREE, FIRST_PLACE, FIRST_PLACE + PLACES);
    view[SIZE] = view[LIMIT] = Math.min(2 ** 31 - 1, Math.ceil(bytes / PAGE_BYTES));
    view[FIRST_PLACE] = 0;
    return new SharedPool({ cells, place: FIRST_PLACE });
  }

  constructor({ cells, place }: PoolPlace) {
    this.#cells = new Int32Array(cells);
    this.#place = place;
  }

  /** Bytes that all threads hold. */
  get takenBytes(): number {
    return Atomics.load(this.#cells, TAKEN) * PAGE_BYTES;
  }

  /** Bytes that there are. */
  get sizeBytes(): number {
    return this.#cells[SIZE]! * PAGE_BYTES;
  }

  /** Bytes that may be taken at present, at most `sizeBytes`. Lowering it takes nothing away from anyone. */
  get limitBytes(): number {
    return Atomics.load(this.#cells, LIMIT) * PAGE_BYTES;
  }

  set limitBytes(bytes: number) {
    Atomics.store(this.#cells, LIMIT, Math.min(this.#cells[SIZE]!, Math.ceil(bytes / PAGE_BYTES)));
  }

  /**
   * Holds `bytes` in place of `before`, each rounded up to pages; false, and nothing changes: so much is not there. `share`: how much
   * of the pool may be taken afterwards, so that something is left for who asks for all of it.
   */
  change(before: number, bytes: number, share = 1): boolean {
    const pages = Math.ceil(bytes / PAGE_BYTES) - Math.ceil(before / PAGE_BYTES);
    if (pages === 0) return true;
    const taken = Atomics.add(this.#cells, TAKEN, pages) + pages;
    if (pages > 0 && taken > Atomics.load(this.#cells, LIMIT) * share) {
      Atomics.sub(this.#cells, TAKEN, pages);
      return false;
    }
    Atomics.add(this.#cells, this.#place, pages);
    return true;
  }

  /** A place for another thread. */
  newPlace(): PoolPlace {
    for (let place = FIRST_PLACE; place < FIRST_PLACE + PLACES; place++) {
      if (Atomics.compareExchange(this.#cells, place, FREE, 0) !== FREE) continue;
      this.#cells[place + PLACES] = this.#place;
      return { cells: this.#cells.buffer as SharedArrayBuffer, place };
    }
    throw new RangeError(`more than ${PLACES} threads share memory`);
  }

  /** The thread of a place has ended, and with it those that it had started: what they held is free. */
  forget({ place }: Pick<PoolPlace, 'place'>): void {
    const pages = Atomics.exchange(this.#cells, place, FREE);
    if (pages > 0) Atomics.sub(this.#cells, TAKEN, pages);
    for (let other = FIRST_PLACE; other < FIRST_PLACE + PLACES; other++)
      if (this.#cells[other + PLACES] === place && this.#cells[other] !== FREE)
        this.forget({ place: other });
  }
}
