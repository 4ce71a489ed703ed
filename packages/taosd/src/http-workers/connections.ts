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
  constructor(
    threads: number,
    cells = new SharedArrayBuffer(threads * Int32Array.BYTES_PER_ELEMENT),
  ) {
    this.cells = cells;
    this.#counts = new Int32Array(cells);
  }

  /**
   * Returns the thread in `open` with the fewest connections. Ties go to the last one, because the
   * main thread has other work.
   */
  leastLoaded(open: readonly number[]): number {
    let found = open[0]!;
    for (const thread of open) if (this.of(thread) <= this.of(found)) found = thread;
    return found;
  }

  /** Returns the thread's number of open connections. */
  of(thread: number): number {
    return Atomics.load(this.#counts, thread);
  }

  increment(thread: number): void {
    Atomics.add(this.#counts, thread, 1);
  }

  decrement(thread: number): void {
    Atomics.sub(this.#counts, thread, 1);
  }

  /** Resets the count of a thread that has exited, which closes all its connections. */
  reset(thread: number): void {
    Atomics.store(this.#counts, thread, 0);
  }
}
