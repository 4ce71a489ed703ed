/**
 * The memory that one fragment, or the merge of one plan, holds: each structure of it says how much it has now. Together they
 * stay below the query's budget, and with all other queries of the dnode within the pool. Whoever runs the query releases it.
 */
import { ErrorCode, TaosError, isHeapFull, type SharedPool } from '@tdnode/common';

/** A query that holds no more is short: it is answered even where its thread's heap is nearly full, and others hold all that they may. */
const SHORT_BYTES = 4 * 1024 * 1024;

/** Of the pool, what those that are not short may hold together. */
const SHARE_OF_LONG = 7 / 8;

/** See the head of this file. */
export class QueryMemory {
  readonly #budgetBytes: number;
  readonly #pool: SharedPool | undefined;
  #bytes = 0;

  /** Without a pool the budget alone counts. */
  constructor(budgetBytes: number, pool: SharedPool | undefined) {
    this.#budgetBytes = budgetBytes;
    this.#pool = pool;
  }

  /** What this query may hold at most. */
  get budgetBytes(): number {
    return this.#budgetBytes;
  }

  /** The claim of one structure, which holds nothing yet. */
  claim(): MemoryClaim {
    return new MemoryClaim(this);
  }

  /** Adds to what is held. Where that is too much nothing changes, and the refusal, 1803, is returned. */
  add(bytes: number): TaosError | undefined {
    const held = this.#bytes + bytes;
    const tooMuch = bytes > 0 ? this.#check(held) : undefined;
    if (tooMuch !== undefined) return tooMuch;
    const share = held > SHORT_BYTES ? SHARE_OF_LONG : 1;
    if (this.#pool?.change(this.#bytes, held, share) === false) {
      const { takenBytes, limitBytes, sizeBytes } = this.#pool;
      const bound = limitBytes < sizeBytes ? 'what memoryLimit leaves them' : 'queryBufferSize';
      return refused(
        `the queries of this dnode hold ${takenBytes} of ${limitBytes} bytes (${bound}), and this one would hold ${held}: retry when others have finished, or use fewer groups`,
      );
    }
    this.#bytes = held;
    return undefined;
  }

  /** The query has ended. */
  release(): void {
    this.#pool?.change(this.#bytes, 0);
    this.#bytes = 0;
  }

  #check(held: number): TaosError | undefined {
    if (held > this.#budgetBytes)
      return refused(
        `the query would hold ${held} bytes, its budget is ${this.#budgetBytes}: narrow the time range, add a limit, or use fewer groups`,
      );
    if (held > SHORT_BYTES && isHeapFull())
      return refused(
        `the memory of this thread is nearly full, and the query would hold ${held} bytes: retry when other queries have finished, or use fewer groups`,
      );
    return undefined;
  }
}

function refused(detail: string): TaosError {
  return new TaosError(ErrorCode.QRY_NOT_ENOUGH_BUFFER, undefined, { detail });
}

/** What one structure holds. */
export class MemoryClaim {
  readonly #memory: QueryMemory;
  #bytes = 0;

  constructor(memory: QueryMemory) {
    this.#memory = memory;
  }

  /** The structure holds so many bytes now; throws 1803 where that is too much. */
  set(bytes: number): void {
    const refusal = this.#change(bytes);
    if (refusal !== undefined) throw refusal;
  }

  /** As `set`, for who can do with less: false, and nothing changes, where that is too much. */
  fits(bytes: number): boolean {
    return this.#change(bytes) === undefined;
  }

  #change(bytes: number): TaosError | undefined {
    if (bytes === this.#bytes) return undefined;
    const refusal = this.#memory.add(bytes - this.#bytes);
    if (refusal === undefined) this.#bytes = bytes;
    return refusal;
  }
}
