import type { TaosError } from '../errors/taos-error.ts';

/** A limit on bytes. */
export interface Budget {
  /** Each changes the total by `bytes`, as the methods of `Claim` describe. A refusal changes nothing. */
  add(bytes: number): TaosError | undefined;
  tryAdd(bytes: number): boolean;
  waitFor(bytes: number): Promise<void> | undefined;
}

/** The bytes charged for one data structure. */
export class Claim {
  readonly #budget: Budget;
  #bytes = 0;

  constructor(budget: Budget) {
    this.#budget = budget;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Sets the structure's size, in code that cannot wait. If the memory is not free, the account goes
   * into debt, and its work waits at its next `turn` or `pause`. Throws TaosError if the size can
   * never fit, or if this is a session's claim and sessions hold all that they may.
   */
  set(bytes: number): void {
    if (bytes === this.#bytes) return;
    const refusal = this.#budget.add(bytes - this.#bytes);
    if (refusal !== undefined) throw refusal;
    this.#bytes = bytes;
  }

  /** For callers that have a fallback: grows only into memory that is free, and that nobody waits for. */
  trySet(bytes: number): boolean {
    if (bytes !== this.#bytes && !this.#budget.tryAdd(bytes - this.#bytes)) return false;
    this.#bytes = bytes;
    return true;
  }

  /**
   * Sets the size when its turn has come; returns undefined if that is now. Rejects if the size can
   * never fit, after `queueTimeout`, and when the account is aborted or closed.
   */
  wait(bytes: number): Promise<void> | undefined {
    const more = bytes - this.#bytes;
    const turn = this.#budget.waitFor(more);
    if (turn !== undefined) return turn.then(() => void (this.#bytes += more));
    this.#bytes = bytes;
    return undefined;
  }

  [Symbol.dispose](): void {
    this.set(0);
  }
}
