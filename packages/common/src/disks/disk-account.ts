/** Decides who may take the free space of a data disk. See docs/internals/disk-space.md. */
import type { DiskLedger } from './disk-ledger.ts';

/**
 * Background work that reserves its space:
 * - `rewrite`: its output replaces other files, as in a compaction, so it needs the space only for a while.
 * - `copy`: its output stays, as for a new replica, a split or a restore.
 */
export type DiskWork = 'rewrite' | 'copy';

/** Background work leaves this share of a disk to writes, but at most `MAX_HEADROOM_BYTES`. */
const HEADROOM_SHARE = 0.1;
const MAX_HEADROOM_BYTES = 1024 ** 3;

/** Running work looks at the disk again after writing this much. */
const CHECK_BYTES = 256 * 1024;

const MIB = 1024 ** 2;

/** Background work does not fit. The code makes callers treat it like a full disk, which it prevents. */
export class NoRoomError extends Error {
  override readonly name = 'NoRoomError';
  readonly code = 'ENOSPC';

  constructor(neededBytes: number, roomBytes: number) {
    const needed = Math.ceil(neededBytes / MIB);
    const room = Math.floor(Math.max(0, roomBytes) / MIB);
    super(`it needs ${needed} MiB more, and the disk can spare ${room} MiB`);
  }
}

/** The file system's own figures, which include what other programs store. */
export interface DiskGauge {
  freeBytes(): number;
  /** 0 if unknown. */
  totalBytes(): number;
}

/** One thread's access to the account of one disk. Writes and flushes never ask it for space. */
export class DiskAccount {
  readonly #ledger: DiskLedger;
  readonly #gauge: DiskGauge;

  constructor(ledger: DiskLedger, gauge: DiskGauge) {
    this.#ledger = ledger;
    this.#gauge = gauge;
  }

  /** Returns the most that `reserve` grants now. It costs a system call. */
  roomFor(work: DiskWork): number {
    return Math.max(0, this.#balanceFor(work));
  }

  /** Sets space aside. Throws `NoRoomError` if there is too little. */
  reserve(work: DiskWork, bytes: number): Reservation {
    return new Reservation(this.#ledger, () => this.#balanceFor(work), bytes);
  }

  /** Returns what is left after all reservations; negative if they no longer fit. */
  #balanceFor(work: DiskWork): number {
    const ledger = this.#ledger;
    const free = this.#gauge.freeBytes();
    const headroom = Math.min(MAX_HEADROOM_BYTES, this.#gauge.totalBytes() * HEADROOM_SHARE);
    // Only a rewrite frees the space of deleted rows, so a crowded disk still lends it half.
    const floor =
      work === 'rewrite'
        ? Math.min(headroom, (free + ledger.total('written')) / 2)
        : Math.max(headroom, ledger.minimalFreeBytes);
    return free - floor - ledger.total('promised');
  }
}

/** The space of one piece of background work, which must `release` it. */
export class Reservation {
  readonly #ledger: DiskLedger;
  readonly #balance: () => number;
  #promised = 0;
  #written = 0;
  #unchecked = 0;

  constructor(ledger: DiskLedger, balance: () => number, bytes: number) {
    this.#ledger = ledger;
    this.#balance = balance;
    // Entered before the check, so that two threads cannot both get the same space.
    this.#promise(Math.ceil(bytes));
    if (bytes > 0) this.#check();
  }

  /**
   * To be called before `bytes` are written. The reservation grows if it was too small. Throws
   * `NoRoomError` if it cannot, or if writes have taken the space; the work must then remove its output.
   */
  spend(bytes: number): void {
    this.#promise(Math.max(0, bytes - this.#promised));
    this.#unchecked += bytes;
    if (this.#unchecked >= CHECK_BYTES) this.#check();
    this.#promise(-bytes);
    this.#written += bytes;
    this.#ledger.add('written', bytes);
  }

  /** To be called when the output is in use or has been removed. Calling it again has no effect. */
  release(): void {
    this.#promise(-this.#promised);
    this.#ledger.add('written', -this.#written);
    this.#written = 0;
  }

  #check(): void {
    this.#unchecked = 0;
    const balance = this.#balance();
    if (balance >= 0) return;
    const needed = this.#promised;
    // Withdrawn at once, so that other work need not give up for the same lack.
    this.#promise(-needed);
    throw new NoRoomError(needed, needed + balance);
  }

  #promise(bytes: number): void {
    this.#promised += bytes;
    this.#ledger.add('promised', bytes);
  }
}
