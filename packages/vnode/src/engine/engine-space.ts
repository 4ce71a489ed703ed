import {
  errorMessageOf,
  type Clock,
  type DiskAccount,
  type DiskState,
  type LedgerShare,
  type Logger,
} from '@tdnode/common';
import type { VnodeSpace } from '@tdnode/contracts';

/**
 * Sets the interval between reviews of a disk: 1 ms for each 8 MB that are free. In that time,
 * writes of 1 GB/s take an eighth of the free space.
 */
const FREE_BYTES_PER_MS = 8_000_000;
const MIN_REVIEW_MS = 2;
const MAX_REVIEW_MS = 10_000;
/**
 * If reviews are at least this far apart, they use the watchdog's reading of the free space instead
 * of taking their own.
 */
const WATCHDOG_MS = 2000;

/** Flushes start, and then writes wait, when the WAL of unflushed rows exceeds these shares of the free space. */
const FLUSH_SHARE = 1 / 4;
const WAIT_SHARE = 1 / 2;
/**
 * A write is admitted only if the unflushed WAL stays within this share of the free space. This
 * leaves room for the flush even if a burst arrives between two reviews.
 */
const ADMIT_SHARE = 3 / 4;
/** A smaller WAL is not worth a flush. */
const MIN_FLUSH_BYTES = 128 * 1024;

/** The longest time for which writes wait for space. After it, they use whatever is free. */
export const MAX_SPACE_WAIT_MS = 15_000;

/** The part of a vnode that `EngineSpace` looks at. */
export interface SpaceUser {
  readonly space: VnodeSpace;
  readonly canFlush: boolean;
  readonly isFlushing: boolean;
  readonly replica: { askForPause(): boolean };
}

/** The parts of the engine that `EngineSpace` uses. */
export interface EngineSpaceHost<Vnode extends SpaceUser> {
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly logger: Logger;
  readonly account: DiskAccount;
  diskState(): DiskState;
  /** The engine's vnodes on this disk. */
  vnodes(): readonly Vnode[];
  /** Bytes of the delayed writes. */
  waitingBytes(): number;
  flush(vnode: Vnode): void;
}

/**
 * Keeps one engine from filling a disk with rows that it could not flush. A periodic *review*
 * enters the sizes of the engine's vnodes in the disk's account, flushes early, and makes writes
 * and replicated records wait while space is being freed.
 *
 * For example, with 400 MiB free, an unflushed WAL of more than 100 MiB starts a flush of the vnode
 * with the largest WAL. Above 200 MiB, writes wait for that flush, for at most 15 s.
 */
export class EngineSpace<Vnode extends SpaceUser> {
  readonly #host: EngineSpaceHost<Vnode>;
  readonly #share: LedgerShare;
  #reviewedAt = -Infinity;
  /** Since when writes have had a reason to wait, in monotonic ms. */
  #blockedSince: number | undefined;
  #holdsWrites = false;
  /**
   * The size of the last write that `admit` found too large, and since when writes have not fitted,
   * in monotonic ms.
   */
  #overflow: { readonly bytes: number; readonly since: number } | undefined;

  constructor(host: EngineSpaceHost<Vnode>) {
    this.#host = host;
    this.#share = host.account.newShare();
  }

  get holdsWrites(): boolean {
    return this.#holdsWrites;
  }

  /**
   * Whether `bytes` may be appended to a WAL now; if so, they are counted. Without this check, the
   * writes that have waited, or a follower's backlog, could arrive all at once and leave no room to
   * flush them.
   */
  admit(bytes: number): boolean {
    const { account } = this.#host;
    // The writes of all engines count, or else each engine would take the whole share.
    const admitted = account.total('admitted');
    const free = account.settledBytes - admitted;
    const unflushed = account.total('unflushed') + admitted;
    const fits = unflushed + bytes <= (free - bytes) * ADMIT_SHARE;
    const isRoomComing = this.#holdsWrites || unflushed > free * FLUSH_SHARE;
    if (fits || !isRoomComing) this.#overflow = undefined;
    else if (this.#putOff(bytes)) return false;
    this.#share.set('admitted', this.#share.get('admitted') + bytes);
    return true;
  }

  /**
   * Records that a write of `bytes` does not fit. Returns true if it should wait, and false if it
   * should be admitted anyway.
   */
  #putOff(bytes: number): boolean {
    // If the disk is full, failed or stalled, the replica itself decides which records it accepts.
    if (this.#host.diskState() !== 'ok') return false;
    const now = this.#host.clock.monotonic();
    this.#overflow = { bytes, since: this.#overflow?.since ?? now };
    this.#reviewedAt = -Infinity;
    // The wait is limited, since the flush or the purge may itself depend on a record that waits.
    return now - this.#overflow.since < MAX_SPACE_WAIT_MS;
  }

  /**
   * Reviews the disk if a review is due. Returns whether that started a flush or asked a leader to
   * pause writes.
   */
  balance(): boolean {
    const { account, clock } = this.#host;
    const now = clock.monotonic();
    const safeMs = account.settledBytes / FREE_BYTES_PER_MS;
    if (now - this.#reviewedAt < Math.max(MIN_REVIEW_MS, Math.min(MAX_REVIEW_MS, safeMs)))
      return false;
    if (safeMs < WATCHDOG_MS) this.#measure();
    const hasOutput = this.#review(now);
    // The interval starts when the review ends, since a review of many vnodes can take longer than
    // the interval itself.
    this.#reviewedAt = clock.monotonic();
    return hasOutput;
  }

  /**
   * Call this for each status report. In a shortage it measures the disk again, so that the
   * reported shortfall is as recent as the reported sizes of the vnodes.
   */
  refresh(): void {
    if (this.#host.account.lastShortfall === 0) return;
    this.#measure();
    this.#reviewedAt = -Infinity;
  }

  #measure(): void {
    const { account, logger } = this.#host;
    const state = this.#host.diskState();
    // Asking such a disk for its free space could block this thread.
    if (state === 'failed' || state === 'stalled') return;
    try {
      account.measure();
    } catch (error) {
      // The last reading stays, and the watchdog reports a disk that has failed.
      logger.debug('VND', () => `free space was not measured: ${errorMessageOf(error)}`);
    }
  }

  #review(now: number): boolean {
    const host = this.#host;
    const { account } = host;
    const users = host.vnodes().map((vnode) => ({ vnode, space: vnode.space }));
    this.#enter(users.map(({ space }) => space));
    this.#share.set('admitted', 0);

    const walShare = account.total('unflushed') / account.settledBytes;
    const isTight = walShare > FLUSH_SHARE && host.diskState() === 'ok';
    const large = isTight ? users.filter(({ space }) => space.wal >= MIN_FLUSH_BYTES) : [];
    large.sort((a, b) => b.space.wal - a.space.wal);
    const isFlushing = large.some(({ vnode }) => vnode.isFlushing);
    const ready = large.filter(({ vnode, space }) => vnode.canFlush && !this.#defers(space, now));
    const next = isFlushing ? undefined : ready[0];
    if (next !== undefined) host.flush(next.vnode);

    const isFlushBehind = walShare > WAIT_SHARE && (isFlushing || next !== undefined);
    const isBlocked = isFlushBehind || this.#mayBeRelieved;
    this.#blockedSince = isBlocked ? (this.#blockedSince ?? now) : undefined;
    const waitingBytes = host.waitingBytes() + (this.#overflow?.bytes ?? 0);
    this.#share.set('delayed', isBlocked && account.isCritical ? waitingBytes : 0);
    this.#holdsWrites = now - (this.#blockedSince ?? -Infinity) < MAX_SPACE_WAIT_MS;
    // A follower with a full disk asks for no pause: it accepts no rows anyway, and the other
    // replicas continue without it.
    const mustAsk = this.#holdsWrites && host.diskState() === 'ok';
    const asked = mustAsk ? users.filter(({ vnode }) => vnode.replica.askForPause()) : [];
    return next !== undefined || asked.length > 0;
  }

  /**
   * Whether a vnode's early flush should wait for the space that is being freed, as writes do. It
   * waits if it may not fit, or if the vnode retains its WAL: the flush would then free nothing,
   * and would take the space for the rows that leaders have already sent.
   */
  #defers({ wal, retainedWal }: VnodeSpace, now: number): boolean {
    const isOverdue = now - (this.#blockedSince ?? now) >= MAX_SPACE_WAIT_MS;
    if (isOverdue || !this.#mayBeRelieved) return false;
    const { account } = this.#host;
    return retainedWal > 0 || wal > account.settledBytes - account.total('written');
  }

  /**
   * Whether the disk is critical, and giving up kept data, garbage and the output of running work
   * would end that. Writes wait for space only in this case, since otherwise none would come.
   */
  get #mayBeRelieved(): boolean {
    const { account } = this.#host;
    const { criticalBytes } = account;
    const freeable = account.total('kept') + account.total('garbage') + account.total('written');
    return criticalBytes > 0 && criticalBytes <= freeable;
  }

  #enter(spaces: readonly VnodeSpace[]): void {
    const sum = (purpose: Exclude<keyof VnodeSpace, 'holdings' | 'sizeBytes'>): number =>
      spaces.reduce((total, space) => total + space[purpose], 0);
    const inSegments = sum('dropped') + sum('moved');
    this.#share.set('unflushed', sum('wal'));
    this.#share.set('lent', sum('replaced'));
    this.#share.set('garbage', sum('garbage'));
    this.#share.set('keptInSegments', inSegments);
    this.#share.set('kept', inSegments + sum('undo') + sum('retainedWal') + sum('expired'));
  }
}
