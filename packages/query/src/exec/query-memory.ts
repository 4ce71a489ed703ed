import { ErrorCode, TaosError, isHeapFull, type SharedPool } from '@tdnode/common';

/**
 * A query of at most this size is small: it runs even if the thread's heap is nearly full and large
 * queries have used up their share.
 */
const SMALL_QUERY_BYTES = 4 * 1024 * 1024;

/** The share of the pool that large queries may use. */
const LARGE_QUERY_SHARE = 7 / 8;

/**
 * Accounts for the memory of one fragment, or of one plan at the coordinator. Each data structure
 * reports its size through a claim. The total must stay within the query's budget and, together
 * with the dnode's other queries, within the pool. The caller that runs the query must call
 * `release`.
 */
export class QueryMemory {
  readonly #budgetBytes: number;
  readonly #pool: SharedPool | undefined;
  #bytes = 0;

  /** Without a pool, only the budget applies. */
  constructor(budgetBytes: number, pool: SharedPool | undefined) {
    this.#budgetBytes = budgetBytes;
    this.#pool = pool;
  }

  get budgetBytes(): number {
    return this.#budgetBytes;
  }

  /** Creates an empty claim for one data structure. */
  claim(): MemoryClaim {
    return new MemoryClaim(this);
  }

  /**
   * Changes the total by `bytes`. If that exceeds a limit, changes nothing and returns error 1803.
   */
  add(bytes: number): TaosError | undefined {
    const held = this.#bytes + bytes;
    const tooMuch = bytes > 0 ? this.#check(held) : undefined;
    if (tooMuch !== undefined) return tooMuch;
    const share = held > SMALL_QUERY_BYTES ? LARGE_QUERY_SHARE : 1;
    if (this.#pool?.tryResize(this.#bytes, held, share) === false) {
      const { takenBytes, limitBytes, sizeBytes } = this.#pool;
      const bound = limitBytes < sizeBytes ? 'what memoryLimit leaves them' : 'queryBufferSize';
      return refused(
        `the queries of this dnode hold ${takenBytes} of ${limitBytes} bytes (${bound}), and this one would hold ${held}: retry when others have finished, or use fewer groups`,
      );
    }
    this.#bytes = held;
    return undefined;
  }

  /** Returns all of the query's memory to the pool. */
  release(): void {
    this.#pool?.tryResize(this.#bytes, 0);
    this.#bytes = 0;
  }

  #check(held: number): TaosError | undefined {
    if (held > this.#budgetBytes)
      return refused(
        `the query would hold ${held} bytes, its budget is ${this.#budgetBytes}: narrow the time range, add a limit, or use fewer groups`,
      );
    if (held > SMALL_QUERY_BYTES && isHeapFull())
      return refused(
        `the memory of this thread is nearly full, and the query would hold ${held} bytes: retry when other queries have finished, or use fewer groups`,
      );
    return undefined;
  }
}

function refused(detail: string): TaosError {
  return new TaosError(ErrorCode.QRY_NOT_ENOUGH_BUFFER, undefined, { detail });
}

/** The memory charged for one data structure. */
export class MemoryClaim {
  readonly #memory: QueryMemory;
  #bytes = 0;

  constructor(memory: QueryMemory) {
    this.#memory = memory;
  }

  /** Sets the structure's size. Throws TaosError 1803 if that exceeds a limit. */
  set(bytes: number): void {
    const refusal = this.#change(bytes);
    if (refusal !== undefined) throw refusal;
  }

  /**
   * Like `set`, for callers that have a fallback: returns false and changes nothing instead of
   * throwing.
   */
  trySet(bytes: number): boolean {
    return this.#change(bytes) === undefined;
  }

  #change(bytes: number): TaosError | undefined {
    if (bytes === this.#bytes) return undefined;
    const refusal = this.#memory.add(bytes - this.#bytes);
    if (refusal === undefined) this.#bytes = bytes;
    return refusal;
  }
}
