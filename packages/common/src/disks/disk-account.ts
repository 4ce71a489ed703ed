/** Decides who may take the free space of a data disk. See docs/internals/disk-space.md. */
import { LedgerShare, type DiskLedger, type LedgerEntry } from './disk-ledger.ts';
import { Reservation } from './reservation.ts';

/**
 * Background work that reserves its space:
 * - `rewrite`: its output replaces other files, as in a compaction, so it needs the space only for a while.
 * - `copy`: its output stays, as for a new replica, a split or a restore.
 */
export type DiskWork = 'rewrite' | 'copy';

/** Background work leaves this share of a disk to writes, but at most `MAX_HEADROOM_BYTES`. */
const HEADROOM_SHARE = 0.1;
const MAX_HEADROOM_BYTES = 1024 ** 3;

/**
 * Where the headroom is nearly or wholly used, work leaves these shares of the free space instead. A
 * small replica must still be rebuilt there, and only a rewrite frees the space of deleted rows.
 */
const LEFT_SHARE = { copy: 9 / 10, rewrite: 1 / 2, criticalRewrite: 1 / 8 } as const;

/** About what clients and leaders may have sent before they are made to wait. */
const WRITES_UNDER_WAY_BYTES = 16 * 1024 ** 2;

/** Writes wait below this share of the working room. The gap gives a shortage time to end first. */
const CRITICAL_SHARE = 3 / 4;

/** The file system's own figures, which include what other programs store. */
export interface DiskGauge {
  freeBytes(): number;
  /** 0 if unknown. */
  totalBytes(): number;
}

/**
 * One thread's access to the account of one disk. Writes and flushes reserve nothing.
 *
 * Getters use the last reading of any thread, and never wait for the disk. `measure`, and the
 * methods that decide about space, take a new one.
 */
export class DiskAccount {
  /** The position of the disk's first folder among the dnode's. */
  readonly number: number;
  readonly #ledger: DiskLedger;
  readonly #thread: number;
  readonly #gauge: DiskGauge;

  constructor(ledger: DiskLedger, thread: number, gauge: DiskGauge) {
    this.number = ledger.get('number');
    this.#ledger = ledger;
    this.#thread = thread;
    this.#gauge = gauge;
  }

  /** `minimalDataDirGB` in bytes. */
  get minimalFreeBytes(): number {
    return this.#ledger.get('minimalFreeBytes');
  }

  set minimalFreeBytes(bytes: number) {
    this.#ledger.set('minimalFreeBytes', bytes);
  }

  /**
   * A shortage gives up what is kept from this time or earlier, in ms since 1970. The mnode sets it,
   * since it alone knows the age of everything. Without an mnode it is Infinity.
   */
  get horizon(): number {
    return this.#ledger.get('horizon');
  }

  set horizon(time: number) {
    this.#ledger.set('horizon', time);
  }

  /** Takes the size of all the dnode's files on this disk. */
  noteUsed(bytes: number): void {
    this.#ledger.set('usedBytes', bytes);
  }

  /** 0 if the disk's size is unknown. */
  get headroomBytes(): number {
    // Under a small quota, a share of the whole file system could exceed all that the dnode has.
    const allowedBytes = this.#ledger.get('usedBytes') + this.#ledger.limit.bytes;
    const sizeBytes = Math.min(this.#gauge.totalBytes(), allowedBytes);
    return Math.min(MAX_HEADROOM_BYTES, sizeBytes * HEADROOM_SHARE);
  }

  /**
   * The space that would be free without background work, which gives way when it must. It includes
   * removed files whose space the file system has yet to show.
   */
  get settledBytes(): number {
    const settled = this.#ledger.get('settledBytes');
    const limit = this.#ledger.limit.bytes;
    return limit === Infinity ? settled : Math.min(settled, limit + this.total('written'));
  }

  /** The free space below which the disk is short. */
  get shortageBytes(): number {
    return Math.max(this.minimalFreeBytes, this.#workingRoom(this.total('keptInSegments')));
  }

  /** The bytes to free before the disk is no longer short; 0 if it is not. */
  get lastShortfall(): number {
    // Lent files come back by themselves, so they count only where writes are in danger.
    const minimal = this.minimalFreeBytes - this.total('lent');
    // Waiting writes would at once take the least that lets them go on.
    const forWrites = this.total('delayed') > 0 ? this.headroomBytes : 0;
    const working = this.#workingRoom(this.total('keptInSegments')) + forWrites;
    return Math.max(0, Math.ceil(Math.max(minimal, working) - this.settledBytes));
  }

  /** The bytes to free before further writes leave room for the work that frees space; 0 if they do. */
  get criticalBytes(): number {
    // Running work gives way only at its next write.
    const forWrites = this.#workingRoom(0, CRITICAL_SHARE) + this.total('written');
    return Math.max(0, Math.max(this.#criticalRoom, forWrites) - this.settledBytes);
  }

  /** Whether `criticalBytes` would be above 0 even without running work. */
  get isCritical(): boolean {
    return this.settledBytes < this.#criticalRoom;
  }

  total(entry: LedgerEntry): number {
    return this.#ledger.total(entry);
  }

  /** Returns a place for one owner's entries. */
  newShare(): LedgerShare {
    return new LedgerShare(this.#ledger, this.#thread);
  }

  /** Reads the file system's free space, and returns what writes can take of it. */
  measure(): number {
    const note = this.#ledger.beginReading();
    const free = this.#gauge.freeBytes();
    note(free);
    return Math.min(free, this.#ledger.limit.bytes);
  }

  /**
   * Runs `remove`. On a disk that is short, or would be without running work, the bytes that it frees
   * count at once, even if the file system shows them later.
   */
  countRemoval(bytesToFree: () => number, remove: () => void): void {
    // With space to spare nothing is gained, and a later shortage could be noticed too late.
    const hasSpare = this.measure() >= this.shortageBytes && this.lastShortfall === 0;
    if (hasSpare && this.#ledger.limit.bytes === Infinity) return remove();
    const ledger = this.#ledger;
    const bytes = bytesToFree();
    const before = this.#gauge.freeBytes();
    remove();
    ledger.limit.noteRemoval(bytes);
    const note = ledger.beginReading();
    const after = this.#gauge.freeBytes();
    // The rise is noted first, or it would be taken for the return of this removal's late part.
    ledger.lateSpace.noteFree(after);
    if (after < Infinity) ledger.lateSpace.noteRemoval(bytes, after - before);
    note(after);
  }

  shortfall(): number {
    this.measure();
    return this.lastShortfall;
  }

  /** Whether the disk is so short that not even the newest drop or change can be kept. */
  keepsNothing(): boolean {
    return this.horizon === Infinity && this.shortfall() > 0;
  }

  /** Returns the most that `reserve` grants now. */
  roomFor(work: DiskWork): number {
    return Math.max(0, this.#balanceFor(work));
  }

  /** What running background work has written or may still write. */
  get reservedBytes(): number {
    return this.#ledger.total('promised') + this.#ledger.total('written');
  }

  /** Sets space aside. Throws `NoRoomError` if there is too little. */
  reserve(work: DiskWork, bytes: number): Reservation {
    return new Reservation(this.newShare(), () => this.#balanceFor(work), bytes);
  }

  /** Returns the space that work must leave free, as of the last reading. */
  floorFor(work: DiskWork): number {
    const share = LEFT_SHARE[work === 'rewrite' && this.isCritical ? 'criticalRewrite' : work];
    const forWrites = Math.min(this.headroomBytes, this.settledBytes * share);
    const hasLostAll = this.horizon === Infinity && this.lastShortfall > 0;
    const mayCauseLoss = work === 'copy' && this.total('kept') > 0 && !hasLostAll;
    return Math.max(forWrites, this.total('unflushed'), mayCauseLoss ? this.shortageBytes : 0);
  }

  /** Returns what is left after all reservations; negative if they no longer fit. */
  #balanceFor(work: DiskWork): number {
    const free = this.measure();
    return free - this.floorFor(work) - this.total('promised');
  }

  get #criticalRoom(): number {
    return this.#workingRoom(this.total('keptInSegments') + this.total('garbage'), CRITICAL_SHARE);
  }

  /**
   * Returns the space for the next flushes, and for rewrites that are to free `inSegments` bytes.
   * Without it, a disk could fill with dropped rows and have no room to remove them.
   */
  #workingRoom(inSegments: number, share = 1): number {
    const { headroomBytes } = this;
    const forRewrites = Math.min(inSegments / 2, 2 * headroomBytes);
    const forWrites = Math.max(headroomBytes / 2, Math.min(headroomBytes, WRITES_UNDER_WAY_BYTES));
    return Math.max(forWrites, forRewrites) * share + this.total('unflushed');
  }
}
