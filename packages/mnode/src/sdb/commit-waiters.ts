interface Waiter {
  readonly version: number;
  resolve(): void;
  reject(error: unknown): void;
}

/**
 * Promises that wait for a version to be committed. Versions must be added in ascending order. The
 * owner rejects the waiters that it cannot acknowledge, so none waits forever.
 */
export class CommitWaiters {
  #waiters: Waiter[] = [];

  /** Resolves when `version` is acknowledged. */
  until(version: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiters.push({ version, resolve, reject });
    });
  }

  get isEmpty(): boolean {
    return this.#waiters.length === 0;
  }

  /** Resolves the waiters up to and including this version. */
  acknowledge(upTo: number): void {
    let count = 0;
    while (count < this.#waiters.length && this.#waiters[count]!.version <= upTo)
      this.#waiters[count++]!.resolve();
    if (count > 0) this.#waiters = this.#waiters.slice(count);
  }

  /** Rejects the waiters above `version`; by default, all of them. */
  reject(error: unknown, version = -1): void {
    const waiters = this.#waiters;
    this.#waiters = waiters.filter((waiter) => waiter.version <= version);
    for (const waiter of waiters) if (waiter.version > version) waiter.reject(error);
  }
}
