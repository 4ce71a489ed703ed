/**
 * Removed bytes are awaited for one to two of these periods. Btrfs shows them at its next commit, by
 * default within 30 s. Bytes that a snapshot of the file system holds never return.
 */
export const LATE_SPACE_PERIOD_MS = 45_000;

/**
 * Indexes of the 64-bit cells. The first three are sums of bytes that only grow:
 * - `removed`: the file system did not show them as free when they were removed.
 * - `closed`: the part of `removed` that has shown since, or is no longer awaited.
 * - `removedBeforePeriod`: `removed` at the start of the current period.
 */
const Cell = {
  removed: 0,
  closed: 1,
  removedBeforePeriod: 2,
  periodStartMs: 3,
  lastFree: 4,
} as const;

/**
 * The space of removed files that the file system does not show as free yet, as on btrfs and ZFS.
 * Without it, a shortage would seem to last, and would give up ever more. All threads share it.
 */
export class LateSpace {
  static readonly BYTES = Object.keys(Cell).length * BigInt64Array.BYTES_PER_ELEMENT;
  readonly #cells: BigInt64Array;

  constructor(buffer: SharedArrayBuffer, offset: number) {
    this.#cells = new BigInt64Array(buffer, offset, Object.keys(Cell).length);
  }

  get bytes(): number {
    return Math.max(0, this.#get(Cell.removed) - this.#get(Cell.closed));
  }

  /** Notes the removal of `bytes`, during which the free space rose by `riseBytes`. */
  noteRemoval(bytes: number, riseBytes: number): void {
    // The space has come back, and other threads' writes have taken the difference.
    if (riseBytes >= bytes / 2) return;
    Atomics.add(this.#cells, Cell.removed, BigInt(bytes - Math.max(0, riseBytes)));
  }

  /** Takes each reading of the free space. A rise is awaited space that has come back. */
  noteFree(freeBytes: number): void {
    // A file system in memory may have no size.
    if (freeBytes === Infinity) return;
    const before = Atomics.exchange(this.#cells, Cell.lastFree, BigInt(Math.floor(freeBytes)));
    const riseBytes = Math.floor(freeBytes) - Number(before);
    if (riseBytes > 0) this.#closeUpTo(this.#get(Cell.closed) + riseBytes);
  }

  /** Stops awaiting what is overdue. One thread calls this regularly, with its monotonic time. */
  expire(nowMs: number): void {
    if (nowMs - this.#get(Cell.periodStartMs) < LATE_SPACE_PERIOD_MS) return;
    this.#closeUpTo(this.#get(Cell.removedBeforePeriod));
    this.#set(Cell.removedBeforePeriod, this.#get(Cell.removed));
    this.#set(Cell.periodStartMs, Math.floor(nowMs));
  }

  #closeUpTo(bytes: number): void {
    const closed = Math.min(bytes, this.#get(Cell.removed));
    if (closed > this.#get(Cell.closed)) this.#set(Cell.closed, closed);
  }

  #get(cell: number): number {
    return Number(Atomics.load(this.#cells, cell));
  }

  #set(cell: number, value: number): void {
    Atomics.store(this.#cells, cell, BigInt(value));
  }
}
