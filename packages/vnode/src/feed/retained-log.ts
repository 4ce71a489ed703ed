/**
 * The WAL as readers outside the vgroup see it, and how much of it is kept for them after a flush: for the backup archive, the change
 * feed and pinned snapshots. A reader that is too far behind, or fills the disk, loses its records. Page: docs/protocol/feed.md.
 *
 * The readers' positions are not saved. After a restart each is assumed to need all that its limits allow, until the mnode says otherwise.
 */
import type { Clock, FileSystem } from '@tdnode/common';
import type { FeedKeep, LogRange, LogReader } from '@tdnode/contracts';
import type { Replica } from '@tdnode/sync';
import type { LogPiece } from '@tdnode/wal';
import { EarlierLog, type CopiedLog } from './earlier-log.ts';

/** Bytes of WAL that a pinned snapshot may hold. */
const PINNED_BYTES = 4 * 1024 ** 3;
/** A read of the feed holds its position for at least this long, ms, also in a database without topics. */
const LEASE_MS = 30_000;
/** Bytes of WAL that such reads may hold there. */
const LEASED_BYTES = 256 * 1024 ** 2;
/** How often flushed WAL is checked against its limits, ms. */
const REVIEW_MS = 2000;

/** What it needs of the dnode. */
export interface RetentionServices {
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly reserveBytes?: number;
  readonly archiveBytes?: number;
}

/** What it needs of its vnode. `replica` is undefined while that is being opened. */
export interface RetentionHost {
  readonly config: { readonly feedKeep?: FeedKeep };
  readonly pins: { readonly logFrom: number };
  readonly replica: Pick<Replica, 'firstVersion' | 'logPieces' | 'copyFinal' | 'copyFinalUpTo'>;
}

/** The replica's own log, continued backwards by what was copied from other replicas. */
export class RetainedLog {
  readonly #services: RetentionServices;
  readonly #folder: string;
  readonly #host: RetentionHost;
  readonly #earlier: EarlierLog;
  readonly #holds: Record<LogReader, number> = { archive: 0, feed: 0 };
  /** The lowest offset that was read in this lease period, and in the one before. */
  #leases: [number, number] = [Infinity, Infinity];
  #leaseEnd = 0;
  #reviewAt = 0;
  /** What the replica was told last. */
  #held = Infinity;
  /** Earlier records were removed on purpose, so they are not copied here again. */
  #floor = 0;

  constructor(services: RetentionServices, folder: string, host: RetentionHost) {
    this.#services = services;
    this.#folder = folder;
    this.#host = host;
    this.#earlier = new EarlierLog(services.fs, `${folder}/wal_earlier`);
  }

  /** The oldest version that can be read. */
  get first(): number {
    return this.#copied()[0]?.firstVersion ?? this.#host.replica.firstVersion;
  }

  get range(): LogRange {
    const { first } = this;
    return {
      first,
      wantsEarlier: Math.max(1, this.#floor, this.#neededFrom(this.#pieces())) < first,
    };
  }

  /** Final records from `from` on, as `Replica.copyFinal`. */
  copy(from: number, maxBytes: number): CopiedLog | undefined {
    const piece = this.#copiedWith(from);
    if (piece === undefined) return this.#host.replica.copyFinal(from, maxBytes);
    return this.#earlier.read(piece, from, Infinity);
  }

  /** Final records that end just before a version; undefined: that one is not here. */
  copyBefore(version: number, maxBytes: number): Uint8Array<ArrayBuffer> | undefined {
    const piece = this.#copiedWith(version - 1);
    if (piece === undefined) return this.#host.replica.copyFinalUpTo(version - 1, maxBytes);
    return this.#earlier.read(piece, piece.firstVersion, version - 1).bytes;
  }

  /** Takes what `copyBefore(first)` returned on another replica. */
  prepend(records: Uint8Array): void {
    this.#earlier.prepend(records, this.first);
  }

  /** The mnode says what a reader still needs. */
  hold(reader: LogReader, from: number): void {
    this.#holds[reader] = from;
    this.#reviewAt = 0;
  }

  /** A reader of the feed is at this offset. */
  lease(offset: number): void {
    this.#turnLeases(this.#services.clock.monotonic());
    this.#leases[0] = Math.min(this.#leases[0], offset);
  }

  /** Whether it is time to drop what is no longer needed. `now` is monotonic; versions up to `flushed` are in segment files. */
  isReviewDue(now: number, flushed: number): boolean {
    if (now < this.#reviewAt) return false;
    this.#reviewAt = now + REVIEW_MS;
    this.#turnLeases(now);
    if (!this.#earlier.isEmpty) return true;
    return this.#held <= flushed && this.#neededFrom(this.#pieces()) > this.#held;
  }

  /** The first version that the replica's log must keep. `isOpening`: the log has not been read yet. */
  heldFrom(isOpening = false): number {
    return (this.#held = this.#neededFrom(isOpening ? [] : this.#pieces()));
  }

  /** Removes the copied records that nobody needs, or that no longer lead up to the replica's log. */
  dropEarlier(): void {
    if (this.#earlier.isEmpty) return;
    const needed = this.heldFrom();
    const copied = this.#copied();
    const kept = copied.filter(({ lastVersion }) => lastVersion >= needed);
    this.#earlier.keepOnly(kept);
    if (kept.length < copied.length) this.#floor = this.first;
  }

  #neededFrom(pieces: readonly LogPiece[]): number {
    const { fs, clock, archiveBytes = 0, reserveBytes = 0 } = this.#services;
    const { config, pins } = this.#host;
    const { feedKeep } = config;
    const bytes = pieces.reduce((sum, piece) => sum + piece.bytes, 0);
    const leased = Math.min(...this.#leases);
    const from = Math.min(
      bytes < archiveBytes ? this.#holds.archive : Infinity,
      bytes < PINNED_BYTES ? pins.logFrom : Infinity,
      Math.max(leased, firstWithin(pieces, feedKeep?.bytes ?? LEASED_BYTES, -Infinity)),
      feedKeep === undefined
        ? Infinity
        : Math.max(
            this.#holds.feed,
            firstWithin(pieces, feedKeep.bytes, clock.now() - feedKeep.ms),
          ),
    );
    const isShort = from < Infinity && (fs.freeBytes?.(this.#folder) ?? Infinity) < reserveBytes;
    return isShort ? Infinity : from;
  }

  #turnLeases(now: number): void {
    if (now < this.#leaseEnd) return;
    this.#leases = [Infinity, now < this.#leaseEnd + LEASE_MS ? this.#leases[0] : Infinity];
    this.#leaseEnd = now + LEASE_MS;
  }

  #copied(): readonly LogPiece[] {
    return this.#earlier.before(this.#host.replica.firstVersion);
  }

  #copiedWith(version: number): LogPiece | undefined {
    if (version >= this.#host.replica.firstVersion) return undefined;
    return this.#copied().find(
      (piece) => piece.firstVersion <= version && version <= piece.lastVersion,
    );
  }

  #pieces(): readonly LogPiece[] {
    return [...this.#copied(), ...this.#host.replica.logPieces()];
  }
}

/** Where the newest pieces begin that hold `maxBytes` and were written since a time; 0: there is room for more than all of them. */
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
