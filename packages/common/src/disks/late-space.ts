/**
 * How long the bytes of a removed file count as free without the file system showing them. Btrfs
 * shows them at its next commit, by default within 30 s. A limit is needed because they may never
 * be seen: new writes can mask the rise, and a snapshot of the file system can keep the blocks.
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
 * All threads share it.
 *
 * For example, a file of 100 MiB is removed, and the free space does not change. `bytes` is then
 * 100 MiB, which the account adds to the free space until that rises by as much, or `LATE_SPACE_MS`
 * have passed. Otherwise the shortage would seem to last, and more data would be given up for it.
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
    // A rise of at least half means that the file system has freed the space at once. The rest is
    // assumed to have gone to concurrent writes.
    if (riseBytes >= bytes / 2) return;
    Atomics.add(this.#cells, Cell.removed, BigInt(bytes - Math.max(0, riseBytes)));
  }

  /** Call this with each reading of the free space. A rise is subtracted from the awaited bytes. */
  noteFree(freeBytes: number): void {
    // A file system in memory may have no size.
    if (freeBytes === Infinity) return;
    const before = Atomics.exchange(this.#cells, Cell.lastFree, BigInt(Math.floor(freeBytes)));
    const riseBytes = Math.floor(freeBytes) - Number(before);
    if (riseBytes > 0) this.#closeUpTo(this.#get(Cell.closed) + riseBytes);
  }

  /**
   * Stops counting the bytes that were removed `LATE_SPACE_MS` or longer ago. One thread calls this
   * regularly, with its monotonic time.
   */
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
