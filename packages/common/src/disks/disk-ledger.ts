/**
 * The bytes that each thread enters:
 * - `promised`: reserved by background work, and not written yet.
 * - `written`: the output of background work that has not ended.
 */
const ENTRIES = ['promised', 'written'] as const;
type Entry = (typeof ENTRIES)[number];

/** The first cell has `minimalFreeBytes`, and each thread's entries follow. */
const FIRST_ENTRY = 1;

/** The figures of a `DiskAccount`, in memory that all threads share. */
export class DiskLedger {
  readonly #cells: BigInt64Array;
  readonly #own: number;

  static allocate(threads: number, minimalFreeBytes: number): SharedArrayBuffer {
    const cells = FIRST_ENTRY + threads * ENTRIES.length;
    const buffer = new SharedArrayBuffer(cells * BigInt64Array.BYTES_PER_ELEMENT);
    new BigInt64Array(buffer)[0] = BigInt(Math.round(minimalFreeBytes));
    return buffer;
  }

  constructor(buffer: SharedArrayBuffer, thread: number) {
    this.#cells = new BigInt64Array(buffer);
    this.#own = FIRST_ENTRY + thread * ENTRIES.length;
    // A crashed predecessor of this thread may have left its entries.
    this.#cells.fill(0n, this.#own, this.#own + ENTRIES.length);
  }

  /** `minimalDataDirGB` in bytes. */
  get minimalFreeBytes(): number {
    return Number(this.#cells[0]);
  }

  add(entry: Entry, bytes: number): void {
    Atomics.add(this.#cells, this.#own + ENTRIES.indexOf(entry), BigInt(bytes));
  }

  /** Returns the sum over all threads. */
  total(entry: Entry): number {
    const cells = this.#cells;
    let sum = 0;
    for (let at = FIRST_ENTRY + ENTRIES.indexOf(entry); at < cells.length; at += ENTRIES.length)
      sum += Number(Atomics.load(cells, at));
    return sum;
  }
}
