/**
 * The number of open connections per HTTP thread, in shared memory. Thread 0 is the main thread.
 *
 * The main thread increments a count when it assigns a connection, and the serving thread
 * decrements it on close.
 */
export class ConnectionCounts {
  readonly cells: SharedArrayBuffer;
  readonly #counts: Int32Array;

  /** Pass another instance's `cells` to share its counts across threads. */
  constructor(doors: number, cells = new SharedArrayBuffer(doors * Int32Array.BYTES_PER_ELEMENT)) {
    this.cells = cells;
    this.#counts = new Int32Array(cells);
  }

  /**
   * Returns the thread in `open` with the fewest connections. Ties go to the last one, because the
   * main thread has other work.
   */
  fewest(open: readonly number[]): number {
    let found = open[0]!;
    for (const door of open) if (this.of(door) <= this.of(found)) found = door;
    return found;
  }

  /** Returns the thread's number of open connections. */
  of(door: number): number {
    return Atomics.load(this.#counts, door);
  }

  enter(door: number): void {
    Atomics.add(this.#counts, door, 1);
  }

  leave(door: number): void {
    Atomics.sub(this.#counts, door, 1);
  }

  /** Resets the count of a thread that has exited, which closes all its connections. */
  forget(door: number): void {
    Atomics.store(this.#counts, door, 0);
  }
}
