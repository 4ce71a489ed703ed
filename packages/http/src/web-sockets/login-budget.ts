import type { Duplex } from 'node:stream';

/** Enough for the logins of about 10,000 clients at once. */
const MAX_TOTAL_BYTES = 16 * 1024 * 1024;

/**
 * Limits the input that all WebSockets hold before their login. Each holds less than the page from
 * which an account counts, but anybody can open thousands.
 */
export class LoginBudget {
  readonly #charges = new Map<Duplex, number>();
  #totalBytes = 0;

  /** Sets what a connection holds. This may destroy it, or others. */
  charge(connection: Duplex, bytes: number): void {
    this.#set(connection, bytes);
    // A login is small, so dropping the largest holders keeps logins possible.
    while (this.#totalBytes > MAX_TOTAL_BYTES) {
      const [largest] = [...this.#charges].reduce((a, b) => (b[1] > a[1] ? b : a));
      this.#set(largest, 0);
      largest.destroy();
    }
  }

  #set(connection: Duplex, bytes: number): void {
    this.#totalBytes += bytes - (this.#charges.get(connection) ?? 0);
    if (bytes === 0) this.#charges.delete(connection);
    else this.#charges.set(connection, bytes);
  }
}
