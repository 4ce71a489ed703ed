/** Accounts for the memory of one write's rows while they are parsed and encoded. */
import { ErrorCode, TaosError, type SharedPool } from '@tdnode/common';

const MIB = 1024 * 1024;
/**
 * The memory that a write may use without drawing on the dnode's pool. It is enough for the largest
 * request body if every row has every field.
 */
const ALLOWANCE_BYTES = 64 * MIB;
const MAX_BYTES = 256 * MIB;

/**
 * Counts bytes before they are allocated. Sparse rows take far more memory than their text, because
 * a row has a cell for every field of its request.
 */
export class WriteMemory {
  /**
   * The total of all bytes ever taken; `release` does not reset it. It is an upper bound of the
   * buffers that the owner keeps for reuse.
   */
  allocatedBytes = 0;
  readonly #pool: SharedPool | undefined;
  #bytes = 0;

  /** `pool` is shared with queries; without one, only the limit per write applies. */
  constructor(pool?: SharedPool) {
    this.#pool = pool;
  }

  /** Throws TaosError if the write would be too large, or if the pool cannot spare so much now. */
  take(bytes: number): void {
    const held = this.#bytes + bytes;
    if (held > ALLOWANCE_BYTES) this.#takeFromPool(held);
    this.#bytes = held;
    this.allocatedBytes += bytes;
  }

  /** Releases the memory, after the write has been sent or has failed. */
  release(): void {
    if (this.#bytes > ALLOWANCE_BYTES) this.#pool?.tryResize(this.#bytes - ALLOWANCE_BYTES, 0);
    this.#bytes = 0;
  }

  #takeFromPool(held: number): void {
    const limit = Math.min(MAX_BYTES, ALLOWANCE_BYTES + (this.#pool?.sizeBytes ?? Infinity));
    if (held > limit)
      throw new TaosError(ErrorCode.HTTP_REQUSET_TOO_BIG, undefined, {
        detail: `this write needs more than ${Math.floor(limit / MIB)} MiB for its series, rows and fields: send it in smaller requests`,
      });
    const before = Math.max(0, this.#bytes - ALLOWANCE_BYTES);
    if (this.#pool?.tryResize(before, held - ALLOWANCE_BYTES) === false)
      throw new TaosError(ErrorCode.QRY_NOT_ENOUGH_BUFFER, undefined, {
        detail:
          'queries and other large writes hold the memory that this write needs (queryBufferSize): retry later',
      });
  }
}
