/** The 32-bit cells that a ring's thread and the journal's writer share. Each has one owner. */
const Cell = {
  /** The thread's: the end of the entries that the writer may take. */
  head: 0,
  /** The thread's: no WAL needs its entries of this lap, or of earlier ones. */
  releasedLap: 1,
  /** The thread's: 1 once it has added an entry. */
  wasUsed: 2,
  /** The thread's: 1 while a WAL that has added entries is open, or was closed without a sync. */
  isNeeded: 3,
  /** The writer's: the end of the entries that it has stored or refused. */
  tail: 4,
  /** The writer's: the number of blocks with entries of this ring that it has not stored. */
  refusals: 5,
  /** The writer's: changes whenever the thread should look at the cells. */
  signal: 6,
} as const;

/** The bytes of one ring's cells, which have a cache line to themselves. */
export const RING_CELL_BYTES = 64;

/**
 * A queue of entries in shared memory, from one thread to the journal's writer. It has no lock, so
 * a thread that crashes blocks nobody. A position counts all bytes so far, and wraps at 32 bits.
 */
export class Ring {
  readonly #cells: Int32Array;
  readonly #bytes: Uint8Array;

  /** The length of `bytes` is a power of two. */
  constructor(cells: Int32Array, bytes: Uint8Array) {
    this.#cells = cells;
    this.#bytes = bytes;
  }

  get size(): number {
    return this.#bytes.length;
  }

  get(cell: keyof typeof Cell): number {
    return Atomics.load(this.#cells, Cell[cell]);
  }

  set(cell: keyof typeof Cell, value: number): void {
    Atomics.store(this.#cells, Cell[cell], value);
  }

  /** The free bytes after `position`. */
  roomAfter(position: number): number {
    return this.size - distance(this.get('tail'), position);
  }

  /** Copies `part` to `position`, and returns the position after it. */
  put(part: Uint8Array, position: number): number {
    const at = position & (this.size - 1);
    const untilEnd = this.size - at;
    if (part.length <= untilEnd) {
      this.#bytes.set(part, at);
    } else {
      this.#bytes.set(part.subarray(0, untilEnd), at);
      this.#bytes.set(part.subarray(untilEnd), 0);
    }
    return (position + part.length) | 0;
  }

  /** The bytes from the tail up to `end`, without a copy. */
  partsUpTo(end: number): Uint8Array[] {
    const tail = this.get('tail');
    const from = tail & (this.size - 1);
    const to = from + distance(tail, end);
    if (to <= this.size) return [this.#bytes.subarray(from, to)];
    return [this.#bytes.subarray(from), this.#bytes.subarray(0, to - this.size)];
  }

  /** Wakes the ring's thread. */
  signal(): void {
    Atomics.add(this.#cells, Cell.signal, 1);
    Atomics.notify(this.#cells, Cell.signal);
  }

  /** Resolves once the cell `signal` differs from `seen`. It does not keep a thread alive. */
  async untilSignal(seen: number): Promise<void> {
    await Atomics.waitAsync(this.#cells, Cell.signal, seen).value;
  }
}

/** The bytes from one position of a ring to another; negative if `to` is the earlier one. */
export function distance(from: number, to: number): number {
  return (to - from) | 0;
}
