/** Accounts for the memory of one write's rows while they are parsed and encoded. */
import { Account, ErrorCode, TaosError } from '@tdnode/common';

const MIB = 1024 * 1024;
/**
 * The memory that a write is never refused. It is enough for the largest request body if every row
 * has every field.
 */
const ALLOWANCE_BYTES = 64 * MIB;
const MAX_BYTES = 256 * MIB;

/**
 * Counts bytes before they are allocated. Sparse rows take far more memory than their text, because
 * a row has a cell for every field of its request.
 */
export class WriteMemory {
  /**
   * The total of all bytes ever passed to `take`; `release` does not reset it. It is an upper bound of the
   * buffers that the owner keeps for reuse.
   */
  allocatedBytes = 0;
  /** The account of the current write. */
  account = new Account();
  #bytes = 0;

  /** Throws TaosError if the write would be too large, or if its account cannot hold so much now. */
  take(bytes: number): void {
    this.takeForWrite(bytes);
    this.allocatedBytes += bytes;
  }

  /** Like `take`, for memory that is not kept for the next write. */
  takeForWrite(bytes: number): void {
    const held = this.#bytes + bytes;
    if (held > MAX_BYTES)
      throw new TaosError(ErrorCode.HTTP_REQUSET_TOO_BIG, undefined, {
        detail: `this write needs more than ${MAX_BYTES / MIB} MiB for its series, rows and fields: send it in smaller requests`,
      });
    if (held <= ALLOWANCE_BYTES) this.account.force('buffers', bytes);
    else {
      const refusal = this.account.add('buffers', bytes);
      if (refusal !== undefined) throw refusal;
    }
    this.#bytes = held;
  }

  /** Releases the memory, after the write has been sent or has failed. */
  release(): void {
    this.account.add('buffers', -this.#bytes);
    this.#bytes = 0;
  }
}
