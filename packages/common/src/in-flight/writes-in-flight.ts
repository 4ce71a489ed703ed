/** The writes that one piece of work has started and not yet awaited. */
export interface WritesInFlight {
  /**
   * Resolves once `write` has been called. If the limit is reached, it first waits for the oldest
   * write. After any write has failed, it throws instead. Calls must not overlap.
   */
  start(write: () => Promise<void>): Promise<void>;
  /** Waits for all writes, so that the next one follows them. Throws if one has failed. */
  drain(): Promise<void>;
}

/**
 * Runs `work`, which may keep up to `limit` writes in flight, so that it does not stand still while
 * each waits for a disk or a replica. They may be stored in any order. With a limit of 1 they keep
 * their order, and only the preparation of the next overlaps a write.
 *
 * No write is running when this settles. Of several errors it throws the one that would have come
 * first without the overlap: that of the earliest write, or else that of `work`.
 */
export async function withWritesInFlight<Result>(
  limit: number,
  work: (writes: WritesInFlight) => Promise<Result>,
): Promise<Result> {
  const writes = new WriteQueue(limit);
  try {
    return await work(writes);
  } finally {
    await writes.drain();
  }
}

class WriteQueue implements WritesInFlight {
  readonly #limit: number;
  /** The last writes, the oldest first. They never reject. */
  readonly #running: Promise<void>[] = [];
  #started = 0;
  /** The earliest write that has failed so far, by the order of their starts. */
  #failure: { readonly index: number; readonly error: unknown } | undefined;

  constructor(limit: number) {
    this.#limit = limit;
  }

  async start(write: () => Promise<void>): Promise<void> {
    if (this.#running.length === this.#limit) await this.#running.shift();
    if (this.#failure === undefined) this.#running.push(this.#run(write, this.#started++));
    else await this.drain();
  }

  async drain(): Promise<void> {
    await Promise.all(this.#running.splice(0));
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  async #run(write: () => Promise<void>, index: number): Promise<void> {
    try {
      await write();
    } catch (error) {
      if (index < (this.#failure?.index ?? Infinity)) this.#failure = { index, error };
    }
  }
}
