import type { TaosError } from '../errors/taos-error.ts';

/** A limit on bytes. */
export interface Budget {
  /** Changes the total by `bytes`. If that exceeds a limit, changes nothing and returns the error. */
  add(bytes: number): TaosError | undefined;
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

  /** Sets the structure's size. Throws TaosError if that exceeds a limit. */
  set(bytes: number): void {
    const refusal = this.#change(bytes);
    if (refusal !== undefined) throw refusal;
  }

  /** Like `set`, for callers that have a fallback: returns false instead of throwing. */
  trySet(bytes: number): boolean {
    return this.#change(bytes) === undefined;
  }

  #change(bytes: number): TaosError | undefined {
    if (bytes === this.#bytes) return undefined;
    const refusal = this.#budget.add(bytes - this.#bytes);
    if (refusal === undefined) this.#bytes = bytes;
    return refusal;
  }
}
