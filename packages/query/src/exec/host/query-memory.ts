import { Claim, ErrorCode, TaosError, isHeapFull, type Account } from '@tdnode/common';
import { MIN_SPILL_BYTES } from '../../tuning/thresholds.ts';

/** A query of at most this size runs even if the thread's heap is nearly full. */
const SMALL_QUERY_BYTES = 4 * 1024 * 1024;

/**
 * The state of the operators of one fragment, or of one plan at the coordinator. Each data structure
 * reports its size through a claim. The total must stay within the query's budget, and is charged to
 * its account.
 */
export class QueryMemory {
  /** The size that operators plan for. They spill to stay within it. */
  readonly budgetBytes: number;
  readonly account: Account;
  readonly #limitBytes: number;
  #bytes = 0;
  #isReleased = false;

  /** Operators that can spill keep to a `share` of the limit. */
  constructor(limitBytes: number, account: Account, share = 1) {
    this.#limitBytes = limitBytes;
    this.budgetBytes = limitBytes * share;
    this.account = account;
  }

  /** What is left of the whole limit, of which `budgetBytes` may be only a share. */
  get unusedBytes(): number {
    return this.#limitBytes - this.#bytes;
  }

  /** Creates an empty claim for one data structure. */
  claim(): Claim {
    const claim: Claim = new Claim({
      add: (bytes) => this.add(bytes),
      tryAdd: (bytes) => this.#tryAdd(bytes, claim.bytes + bytes),
      waitFor: (bytes) => this.#waitFor(bytes),
    });
    return claim;
  }

  /**
   * Changes the total by `bytes`. If that is refused, it returns the error that `Claim.set` would
   * throw.
   */
  add(bytes: number): TaosError | undefined {
    if (this.#isReleased) return undefined;
    const held = this.#bytes + bytes;
    const refusal =
      (bytes > 0 ? this.#check(held) : undefined) ?? this.account.add('queries', bytes);
    if (refusal === undefined) this.#bytes = held;
    return refusal;
  }

  /** `size` is that of the structure after the change. */
  #tryAdd(bytes: number, size: number): boolean {
    const held = this.#bytes + bytes;
    if (size <= MIN_SPILL_BYTES.value || bytes < 0 || this.#isReleased)
      return this.add(bytes) === undefined;
    if (this.#check(held) !== undefined || !this.account.tryAdd('queries', bytes)) return false;
    this.#bytes = held;
    return true;
  }

  /** Changes the total by `bytes`, and waits for the account's turn. */
  #waitFor(bytes: number): Promise<void> | undefined {
    const refusal = this.add(bytes);
    return refusal === undefined ? this.account.turn() : Promise.reject(refusal);
  }

  /** Gives back all the memory before the account is closed. Later changes have no effect. */
  release(): void {
    this.add(-this.#bytes);
    this.#isReleased = true;
  }

  [Symbol.dispose](): void {
    this.release();
  }

  #check(held: number): TaosError | undefined {
    if (held > this.#limitBytes)
      return refused(
        `the query would hold ${held} bytes, its budget is ${this.#limitBytes}: narrow the time range, add a limit, or use fewer groups`,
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
