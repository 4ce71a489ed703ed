/**
 * Retains flushed WAL for readers outside the vgroup: the backup archive, the change feed, and the
 * backups and splits that have pinned a snapshot. A reader that falls too far behind, or fills the
 * disk, loses its records. See docs/internals/protocols/feed.md.
 *
 * The readers' positions are not persisted. After a restart, each is assumed to need all that its
 * limits allow, until the mnode reports its position.
 */
import {
  diskAccountOf,
  type Clock,
  type DiskAccount,
  type FileSystem,
  type NextRead,
} from '@tdnode/common';
import type { FeedKeep, LogRange, LogReader, RetainedLogReport } from '@tdnode/contracts';
import type { Replica } from '@tdnode/sync';
import type { LogPiece } from '@tdnode/wal';
import { EarlierLog, type CopiedLog } from './earlier-log.ts';

/** Maximum bytes of WAL retained for a pinned snapshot. */
const PINNED_BYTES = 4 * 1024 ** 3;
/**
 * The lease period: the minimum time for which the WAL is retained from the offset (version) of a
 * feed read, even in a database without topics.
 */
const LEASE_MS = 30_000;
/** Maximum bytes of WAL retained for such leases in a database without topics. */
const LEASED_BYTES = 256 * 1024 ** 2;
/** How often flushed WAL is checked against its limits. */
const REVIEW_MS = 2000;
const SHORTAGE_REVIEW_MS = 500;

/** Dependencies and settings of a `RetainedLog`. */
export interface RetentionServices {
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly archiveBytes?: () => number;
}

/**
 * The parts of a vnode that `RetainedLog` uses. `replica` is undefined while it is being opened.
 */
export interface RetentionHost {
  readonly config: { readonly feedKeep?: FeedKeep };
  readonly pins: { readonly logFrom: number };
  readonly replica: Pick<
    Replica,
    | 'firstRetainedVersion'
    | 'logTimes'
    | 'logPieces'
    | 'copyFinal'
    | 'copyFinalUpTo'
    | 'locateFinal'
    | 'locateFinalUpTo'
  >;
}

/** The replica's own WAL, extended backwards by records copied from other replicas. */
export class RetainedLog {
  readonly #services: RetentionServices;
  readonly #account: DiskAccount;
  readonly #host: RetentionHost;
  readonly #earlier: EarlierLog;
  readonly #holds: Record<LogReader, number> = { archive: 0, feed: 0 };
  /** The lowest offset read in the current lease period, and in the previous one. */
  #leases: [number, number] = [Infinity, Infinity];
  #leaseEnd = 0;
  #reviewAt = 0;
  /** The last result of `heldFrom`. */
  #lastHeldFrom = Infinity;
  /** Records below this version are lost, or were removed on purpose and must not be copied here again. */
  #floor = 0;
  /** The records below this version were given up because the disk was short of space. */
  #givenUpBefore = 0;

  constructor(services: RetentionServices, folder: string, host: RetentionHost) {
    this.#services = services;
    this.#account = diskAccountOf(services.fs, folder);
    this.#host = host;
    this.#earlier = new EarlierLog(services.fs, `${folder}/wal_earlier`);
  }

  /** The oldest version that can be read. */
  get first(): number {
    return this.#copied()[0]?.firstVersion ?? this.#host.replica.firstRetainedVersion;
  }

  /** Whether flushed records are kept for a reader that outlasts a restart: the feed or the archive. */
  get hasLastingReader(): boolean {
    return this.#host.config.feedKeep !== undefined || (this.#services.archiveBytes?.() ?? 0) > 0;
  }

  get range(): LogRange {
    const { first } = this;
    return {
      first,
      wantsEarlier: Math.max(1, this.#floor, this.#neededFrom(this.#pieces())) < first,
    };
  }

  /** Like `range`, but records that have outlived the feed's time limit do not count as lacking. */
  get report(): RetainedLogReport {
    const { first, wantsEarlier } = this.range;
    const { config, replica } = this.#host;
    const since = this.#services.clock.now() - (config.feedKeep?.ms ?? Infinity);
    return { first, isIncomplete: wantsEarlier && replica.logTimes.timeBefore >= since };
  }

  /** The size of all files. */
  get sizeBytes(): number {
    return this.#pieces().reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /**
   * The version below which records are dropped even if a lagging follower needs them. It is 0
   * unless the disk is so full that writes need their space.
   */
  get withdrawnBefore(): number {
    return this.#account.isCritical ? this.#givenUpBefore : 0;
  }

  /** Returns the files whose records are all flushed, oldest first. */
  flushedPieces(flushed: number): LogPiece[] {
    return this.#pieces().filter(
      ({ firstVersion, lastVersion }) => firstVersion <= lastVersion && lastVersion <= flushed,
    );
  }

  /** Returns final records starting at `from`, like `Replica.copyFinal`. */
  copy(from: number, maxBytes: number): CopiedLog | undefined {
    const piece = this.#copiedWith(from);
    if (piece === undefined) return this.#host.replica.copyFinal(from, maxBytes);
    return this.#earlier.read(piece, from, Infinity);
  }

  /**
   * Returns final records that end directly before `version`, or undefined if they are not here.
   */
  copyBefore(version: number, maxBytes: number): Uint8Array<ArrayBuffer> | undefined {
    const piece = this.#copiedWith(version - 1);
    if (piece === undefined) return this.#host.replica.copyFinalUpTo(version - 1, maxBytes);
    return this.#earlier.read(piece, piece.firstVersion, version - 1).bytes;
  }

  /** Locates what `copy` would read. Undefined if that is nothing, or lies in the WAL's tail. */
  locate(from: number, maxBytes: number): NextRead | undefined {
    const piece = this.#copiedWith(from);
    if (piece === undefined) return this.#host.replica.locateFinal(from, maxBytes);
    return this.#earlier.locate(piece);
  }

  /** The same for `copyBefore`. */
  locateBefore(version: number, maxBytes: number): NextRead | undefined {
    const piece = this.#copiedWith(version - 1);
    if (piece === undefined) return this.#host.replica.locateFinalUpTo(version - 1, maxBytes);
    return this.#earlier.locate(piece);
  }

  /**
   * Stores the records that another replica returned for `copyBefore(this.first)`. An empty result
   * means that the earlier records are lost. Throws `NoRoomError`.
   */
  prepend(records: Uint8Array): void {
    // A disk that is too full to retain any WAL would give these records up at once.
    if (records.length === 0 || this.#account.keepsNothing()) {
      this.#floor = this.first;
      return;
    }
    const reservation = this.#account.reserve('copy', records.length);
    try {
      this.#earlier.prepend(records, this.first);
    } finally {
      reservation.release();
    }
  }

  /** Records the first version that a reader still needs, as reported by the mnode. */
  hold(reader: LogReader, from: number): void {
    this.#holds[reader] = from;
    this.#reviewAt = 0;
  }

  /** Retains the WAL from the offset of a feed read for one to two lease periods. */
  lease(offset: number): void {
    this.#rotateLeases(this.#services.clock.monotonic());
    this.#leases[0] = Math.min(this.#leases[0], offset);
  }

  /**
   * Whether it is time to drop records that are no longer needed. It is true at most once per
   * review, unless `hold` was called. `now` is monotonic; versions up to `flushed` are in
   * segment files.
   */
  isTrimDue(now: number, flushed: number): boolean {
    if (now < this.#reviewAt) return false;
    this.#reviewAt = now + (this.#account.lastShortfall > 0 ? SHORTAGE_REVIEW_MS : REVIEW_MS);
    this.#rotateLeases(now);
    if (this.#giveUp(flushed) || !this.#earlier.isEmpty) return true;
    return this.#lastHeldFrom <= flushed && this.#neededFrom(this.#pieces()) > this.#lastHeldFrom;
  }

  /**
   * Returns the first version that the replica's WAL must keep for the readers, or Infinity.
   * `isOpening` means that the WAL has not been read yet, so the limits on its size and age cannot
   * be applied.
   */
  heldFrom(isOpening = false): number {
    return (this.#lastHeldFrom = this.#neededFrom(isOpening ? [] : this.#pieces()));
  }

  /**
   * Removes the copied records that no reader needs, or that are no longer contiguous with the
   * replica's WAL.
   */
  trimCopiedRecords(): void {
    if (this.#earlier.isEmpty) return;
    const needed = this.heldFrom();
    const copied = this.#copied();
    const kept = copied.filter(({ lastVersion }) => lastVersion >= needed);
    this.#earlier.keepOnly(kept);
    if (kept.length < copied.length) this.#floor = this.first;
  }

  #neededFrom(pieces: readonly LogPiece[]): number {
    const { clock, archiveBytes } = this.#services;
    const { config, pins } = this.#host;
    const { feedKeep } = config;
    const bytes = pieces.reduce((sum, piece) => sum + piece.bytes, 0);
    const leased = Math.min(...this.#leases);
    const from = Math.min(
      bytes < (archiveBytes?.() ?? 0) ? this.#holds.archive : Infinity,
      bytes < PINNED_BYTES ? pins.logFrom : Infinity,
      Math.max(leased, firstWithin(pieces, feedKeep?.bytes ?? LEASED_BYTES, -Infinity)),
      feedKeep === undefined
        ? Infinity
        : Math.max(
            this.#holds.feed,
            firstWithin(pieces, feedKeep.bytes, clock.now() - feedKeep.ms),
          ),
    );
    return Math.max(from, this.#givenUpBefore);
  }

  /**
   * While the disk is short of space, gives up the oldest flushed WAL files, up to the disk's
   * `horizon`. Returns whether there were any.
   */
  #giveUp(flushed: number): boolean {
    const { horizon } = this.#account;
    const old = this.flushedPieces(flushed).filter(({ lastTime }) => lastTime <= horizon);
    if (old.length === 0) return false;
    // If the mnode has chosen the horizon, all files up to it go, even if giving up newer data has
    // already ended the shortage. Otherwise only enough go to cover the shortfall.
    const isChosen = horizon > 0 && horizon < Infinity;
    let lacking = isChosen ? Infinity : this.#account.shortfall();
    if (lacking === 0) return false;
    for (const { lastVersion, bytes } of old) {
      if (lacking <= 0) break;
      this.#givenUpBefore = Math.max(this.#givenUpBefore, lastVersion + 1);
      lacking -= bytes;
    }
    return true;
  }

  #rotateLeases(now: number): void {
    if (now < this.#leaseEnd) return;
    this.#leases = [Infinity, now < this.#leaseEnd + LEASE_MS ? this.#leases[0] : Infinity];
    this.#leaseEnd = now + LEASE_MS;
  }

  #copied(): readonly LogPiece[] {
    return this.#earlier.before(this.#host.replica.firstRetainedVersion);
  }

  #copiedWith(version: number): LogPiece | undefined {
    if (version >= this.#host.replica.firstRetainedVersion) return undefined;
    return this.#copied().find(
      (piece) => piece.firstVersion <= version && version <= piece.lastVersion,
    );
  }

  #pieces(): readonly LogPiece[] {
    return [...this.#copied(), ...this.#host.replica.logPieces()];
  }
}

/**
 * Returns the first version to keep under a size and an age limit. Goes back from the newest piece
 * (WAL file) until the pieces reach `maxBytes`, or the next one was last written before `since` (ms
 * since 1970). Returns 0 if all pieces are within both limits.
 */
export function firstWithin(pieces: readonly LogPiece[], maxBytes: number, since: number): number {
  let bytes = 0;
  for (const piece of pieces.toReversed()) {
    const isEmpty = piece.lastVersion < piece.firstVersion;
    if (piece.lastTime < since && !isEmpty) return piece.lastVersion + 1;
    bytes += piece.bytes;
    if (bytes >= maxBytes) return piece.firstVersion;
  }
  return 0;
}
