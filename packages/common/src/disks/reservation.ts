import type { LedgerShare } from './disk-ledger.ts';

/** Running work looks at the disk again after writing this much. */
const CHECK_BYTES = 256 * 1024;

const MIB = 1024 ** 2;

/**
 * Thrown if the disk cannot spare the space for background work. Its `code` is `ENOSPC`, so callers
 * handle it as they handle a full disk.
 */
export class NoRoomError extends Error {
  override readonly name = 'NoRoomError';
  readonly code = 'ENOSPC';
  readonly neededBytes: number;

  constructor(neededBytes: number, roomBytes: number) {
    const needed = Math.ceil(neededBytes / MIB);
    const room = Math.floor(Math.max(0, roomBytes) / MIB);
    super(`it needs ${needed} MiB more, and the disk can spare ${room} MiB`);
    this.neededBytes = neededBytes;
  }
}

/** The space of one piece of background work, which must `release` it. */
export class Reservation {
  readonly #share: LedgerShare;
  readonly #balance: () => number;
  #unchecked = 0;

  /** `balance` returns what the disk has left after all reservations. */
  constructor(share: LedgerShare, balance: () => number, bytes: number) {
    this.#share = share;
    this.#balance = balance;
    // Entered before the check, so that two threads cannot both get the same space.
    share.set('promised', bytes);
    if (bytes > 0) this.#check();
  }

  /**
   * To be called before `bytes` are written. The reservation grows if it was too small. Throws
   * `NoRoomError` if it cannot, or if writes have taken the space; the work must then remove its output.
   */
  spend(bytes: number): void {
    const share = this.#share;
    if (bytes > share.get('promised')) share.set('promised', bytes);
    this.#unchecked += bytes;
    if (this.#unchecked >= CHECK_BYTES) this.#check();
    share.set('promised', share.get('promised') - bytes);
    share.set('written', share.get('written') + bytes);
  }

  /** To be called when the output is in use or has been removed. Calling it again has no effect. */
  release(): void {
    this.#share.clear();
  }

  [Symbol.dispose](): void {
    this.release();
  }

  #check(): void {
    this.#unchecked = 0;
    const needed = this.#share.get('promised');
    try {
      const balance = this.#balance();
      if (balance < 0) throw new NoRoomError(needed, needed + balance);
    } catch (error) {
      // Release the promised bytes at once, or other running work would count them and fail too.
      this.#share.set('promised', 0);
      throw error;
    }
  }
}
