/**
 * Removed bytes are awaited for this long. Btrfs shows them at its next commit, by default within
 * 30 s. Writes may hide their return, and a snapshot of the file system may hold them for good.
 */
export const LATE_SPACE_MS = 45_000;

/**
 * Indexes of the 64-bit cells. The first two are sums of bytes that only grow:
 * - `removed`: the file system did not show them as free when they were removed.
 * - `closed`: the part of `removed` that has shown since, or is no longer awaited.
 */
const Cell = { removed: 0, closed: 1, lastFree: 2 } as const;

/**
 * The space of removed files that the file system does not show as free yet, as on btrfs and ZFS.
 * Without it, a shortage would seem to last, and would give up ever more. All threads share it.
 */
export class LateSpace {
  static readonly BYTES = Object.keys(Cell).length * BigInt64Array.BYTES_PER_ELEMENT;
  readonly #cells: BigInt64Array;
  /** The values of `removed` that `expire` has seen, the oldest first. */
  readonly #history: { readonly atMs: number; readonly removed: number }[] = [];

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
    const history = this.#history;
    if (this.bytes > 0) history.push({ atMs: nowMs, removed: this.#get(Cell.removed) });
    while (history.length > 0 && nowMs - history[0]!.atMs >= LATE_SPACE_MS)
      this.#closeUpTo(history.shift()!.removed);
  }

  #closeUpTo(bytes: number): void {
    const closed = Math.min(bytes, this.#get(Cell.removed));
    if (closed > this.#get(Cell.closed)) Atomics.store(this.#cells, Cell.closed, BigInt(closed));
  }

  #get(cell: number): number {
    return Number(Atomics.load(this.#cells, cell));
  }
}
