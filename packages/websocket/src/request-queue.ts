/** Handles the requests of one connection one at a time, in the order in which they arrived. */
export class RequestQueue {
  #last: Promise<void> = Promise.resolve();
  #waiting = 0;
  #isClosed = false;

  /** Whether a request is waiting behind the current one. */
  get hasWaiting(): boolean {
    return this.#waiting > 0;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Resolves when the request is handled or discarded. `handle` must not reject. */
  add(handle: () => Promise<void>): Promise<void> {
    this.#waiting++;
    this.#last = this.#last.then(() => {
      this.#waiting--;
      return this.#isClosed ? undefined : handle();
    });
    return this.#last;
  }

  /** Discards the requests that have not begun. */
  close(): void {
    this.#isClosed = true;
  }
}
