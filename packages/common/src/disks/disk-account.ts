/**
 * Decides who may take the free space of a data disk. See docs/internals/disk-space.md.
 *
 * An example, in MiB. A disk of 8,000 has a `minimalDataDirGB` of 1,000. Its dnode has
 *
 * - 100 of *unflushed* rows, whose flush will need about as much again;
 * - 1,200 of dropped tables in segments. They are *kept* for an undrop, but may be given up;
 * - 200 of *lent* files: a compaction has replaced them, and they go when a query ends.
 *
 * These figures give five thresholds:
 *
 *     headroom       800   a tenth of the disk, which background work leaves to writes
 *     working room   700   100 to flush, and 1,200 / 2 to rewrite the segments
 *     short        1,000   the larger of the minimum and the working room
 *     shortfall      800   the same, but the 200 that are lent count towards the minimum
 *     critical       550   100 to flush, and three quarters of the 600 to rewrite
 *
 * As the disk fills, they decide:
 *
 *      free   a rewrite may take   a copy may take   shortfall
 *     3,000        2,200                2,000             0      both leave the headroom
 *       900          450                    0             0      short, until the query ends
 *       750          375                    0            50      kept things are given up
 *       500          400                    0           300      critical: writes wait
 *
 * A copy stops at 1,000, so that it does not cost the dropped tables. A rewrite frees space, so it may
 * take half of what is left, and on a critical disk all but the 100 for the flush. The mnode answers a
 * *shortfall* with a *horizon*: the time up to which kept things are given up, oldest first.
 *
 * Background work takes its space through a *reservation*. A compaction that reserves 500 of the
 * 3,000 leaves 1,700 to other rewrites. Once it has written 300, the file system shows 2,700 free, but
 * the *settled* space is still 3,000, because the compaction removes its output if writes need the
 * room. The thresholds are compared with the settled space, so running work causes no shortage.
 */
import { minimalFreeBytesOn, type FreeMinimum } from '../config/free-minimum.ts';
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
 * Background work leaves this share of the settled space free, if that is less than the headroom.
 * Otherwise a nearly full disk could neither rebuild a small replica nor rewrite away deleted rows.
 */
const LEFT_SHARE = { copy: 9 / 10, rewrite: 1 / 2, criticalRewrite: 1 / 8 } as const;

/** An estimate of the bytes that clients and leaders still send before a pause reaches them. */
const WRITES_UNDER_WAY_BYTES = 16 * 1024 ** 2;

/**
 * A disk is critical, and writes wait, below this share of the working room. It is less than 1, so
 * that giving up kept things can end a shortage before any write has to wait.
 */
const CRITICAL_SHARE = 3 / 4;

/** The value of `minimumShare` in the ledger if the minimum does not depend on the disk's size. */
const NO_SHARE = 0;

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

  /** What `minimalDataDirGB` asks of this disk. It follows the disk's size, which can change. */
  get minimalFreeBytes(): number {
    const bytes = this.#ledger.get('minimumBytes');
    const maxShare = this.#ledger.get('minimumShare');
    if (maxShare === NO_SHARE) return bytes;
    return minimalFreeBytesOn({ bytes, maxShare }, this.#gauge.totalBytes());
  }

  /** Sets `minimalDataDirGB` for all threads. */
  setMinimum({ bytes, maxShare = NO_SHARE }: FreeMinimum): void {
    this.#ledger.set('minimumBytes', bytes);
    this.#ledger.set('minimumShare', maxShare);
  }

  /**
   * While the disk is short, the drops, undos and retained WAL from this time or earlier are given up.
   * It is in ms since 1970. The mnode sets it, since it alone knows the age of all of them. Without
   * an mnode it is Infinity, so that all are given up.
   */
  get horizon(): number {
    return this.#ledger.get('horizon');
  }

  set horizon(time: number) {
    this.#ledger.set('horizon', time);
  }

  /** Records the size of all the dnode's files on this disk. */
  noteUsed(bytes: number): void {
    this.#ledger.set('usedBytes', bytes);
  }

  /** The space that background work leaves to writes; 0 if the disk's size is unknown. */
  get headroomBytes(): number {
    // Under a small quota, a share of the whole file system could exceed all that the dnode has.
    const allowedBytes = this.#ledger.get('usedBytes') + this.#ledger.limit.bytes;
    const sizeBytes = Math.min(this.#gauge.totalBytes(), allowedBytes);
    return Math.min(MAX_HEADROOM_BYTES, sizeBytes * HEADROOM_SHARE);
  }

  /**
   * The space that would be free if running background work removed its output, as it does when writes
   * need the room. It includes removed files whose space the file system has yet to show.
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

  /** The bytes of kept things to give up, as of the last reading; 0 if none need to go. */
  get lastShortfall(): number {
    // Lent files go when their user ends, so nothing is given up to reach the minimum in their place.
    // The working room is needed now, so there they count as used.
    const minimal = this.minimalFreeBytes - this.total('lent');
    // Writes that are waiting would use up the working room as soon as it is free, so the shortfall
    // then includes the headroom as well.
    const forWrites = this.total('delayed') > 0 ? this.headroomBytes : 0;
    const working = this.#workingRoom(this.total('keptInSegments')) + forWrites;
    return Math.max(0, Math.ceil(Math.max(minimal, working) - this.settledBytes));
  }

  /** The bytes to free before writes can go on without taking the room of flushes and rewrites; 0 if they can. */
  get criticalBytes(): number {
    // Running work notices a lack of space only when it next writes, so here its output counts as used.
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

  /** Returns a new `LedgerShare`, through which one owner adds its bytes to the disk's totals. */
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
    // With space to spare and no quota, the bytes are not counted early: that would gain nothing, and
    // could hide the start of a later shortage.
    const hasSpare = this.measure() >= this.shortageBytes && this.lastShortfall === 0;
    if (hasSpare && this.#ledger.limit.bytes === Infinity) return remove();
    const ledger = this.#ledger;
    const bytes = bytesToFree();
    const before = this.#gauge.freeBytes();
    remove();
    ledger.limit.noteRemoval(bytes);
    const note = ledger.beginReading();
    const after = this.#gauge.freeBytes();
    // The new free space is noted before the removal. In the other order, the bytes that the file system
    // has shown already would be subtracted from those that it has yet to show.
    ledger.lateSpace.noteFree(after);
    if (after < Infinity) ledger.lateSpace.noteRemoval(bytes, after - before);
    note(after);
  }

  /** `lastShortfall` after a new reading. */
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
    // A copy's output stays, so it must not cause a shortage in which kept things are given up.
    const mayCauseLoss = work === 'copy' && this.total('kept') > 0 && !hasLostAll;
    return Math.max(forWrites, this.total('unflushed'), mayCauseLoss ? this.shortageBytes : 0);
  }

  /** Returns what is left after all reservations; negative if they no longer fit. */
  #balanceFor(work: DiskWork): number {
    const free = this.measure();
    return free - this.floorFor(work) - this.total('promised');
  }

  /**
   * The settled space below which the disk is critical. Garbage is counted with the kept rows,
   * because it too can only be freed by a rewrite.
   */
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
