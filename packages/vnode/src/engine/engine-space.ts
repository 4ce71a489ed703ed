import {
  errorMessageOf,
  type Clock,
  type DiskAccount,
  type DiskState,
  type LedgerShare,
  type Logger,
} from '@tdnode/common';
import type { VnodeSpace } from '@tdnode/contracts';

/** A disk is reviewed before writes of 1 GB/s could take an eighth of its free space. */
const FREE_BYTES_PER_MS = 8_000_000;
const MIN_REVIEW_MS = 2;
const MAX_REVIEW_MS = 10_000;
/** At this interval or more, the watchdog's readings are recent enough. */
const WATCHDOG_MS = 2000;

/** Flushes start, and then writes wait, when the WAL of unflushed rows exceeds these shares of the free space. */
const FLUSH_SHARE = 1 / 4;
const WAIT_SHARE = 1 / 2;
/** Each write must leave the WAL within this share, so that a burst between two reviews can be flushed. */
const ADMIT_SHARE = 3 / 4;
/** A smaller WAL is not worth a flush. */
const MIN_FLUSH_BYTES = 128 * 1024;

/** After this, writes take what space there is. */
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
 * One engine's part in the account of one disk. It enters what its vnodes hold, flushes while their
 * rows still fit, and makes writes and leaders' records wait while space is being freed for them.
 */
export class EngineSpace<Vnode extends SpaceUser> {
  readonly #host: EngineSpaceHost<Vnode>;
  readonly #share: LedgerShare;
  #reviewedAt = -Infinity;
  /** Since when writes have had a reason to wait, in monotonic ms. */
  #blockedSince: number | undefined;
  #holdsWrites = false;
  /** Bytes admitted since the last review, which the account does not have yet. */
  #admittedBytes = 0;
  /** The last bytes that `admit` has put off, and when it began to do so, in monotonic ms. */
  #overflow: { readonly bytes: number; readonly since: number } | undefined;

  constructor(host: EngineSpaceHost<Vnode>) {
    this.#host = host;
    this.#share = host.account.newShare();
  }

  get holdsWrites(): boolean {
    return this.#holdsWrites;
  }

  /**
   * Whether `bytes` may go into a WAL now; they are then counted. Otherwise the writes that have
   * waited, or a follower's backlog, could fill the disk with a WAL that has no room for its flush.
   */
  admit(bytes: number): boolean {
    const { account } = this.#host;
    const free = account.settledBytes - this.#admittedBytes;
    const unflushed = account.total('unflushed') + this.#admittedBytes;
    const fits = unflushed + bytes <= (free - bytes) * ADMIT_SHARE;
    const isRoomComing = this.#holdsWrites || unflushed > free * FLUSH_SHARE;
    if (fits || !isRoomComing) this.#overflow = undefined;
    else if (this.#putOff(bytes)) return false;
    this.#admittedBytes += bytes;
    return true;
  }

  /** Notes bytes that do not fit. Returns whether they can wait. */
  #putOff(bytes: number): boolean {
    // On a disk in another state, the replica decides what it takes.
    if (this.#host.diskState() !== 'ok') return false;
    const now = this.#host.clock.monotonic();
    this.#overflow = { bytes, since: this.#overflow?.since ?? now };
    this.#reviewedAt = -Infinity;
    // The wait is limited, since the flush or the purge may itself depend on a record that waits.
    return now - this.#overflow.since < MAX_SPACE_WAIT_MS;
  }

  /** Reviews the disk if that is due. Returns whether it has started a flush or sent a frame. */
  balance(): boolean {
    const { account, clock } = this.#host;
    const now = clock.monotonic();
    const safeMs = account.settledBytes / FREE_BYTES_PER_MS;
    if (now - this.#reviewedAt < Math.max(MIN_REVIEW_MS, Math.min(MAX_REVIEW_MS, safeMs)))
      return false;
    if (safeMs < WATCHDOG_MS) this.#measure();
    const hasOutput = this.#review(now);
    // Counted from the end, since many vnodes may take longer than the interval.
    this.#reviewedAt = clock.monotonic();
    return hasOutput;
  }

  /** To be called with a status report, whose shortfall must not be older than its vnodes' figures. */
  refresh(): void {
    if (this.#host.account.lastShortfall === 0) return;
    this.#measure();
    this.#reviewedAt = -Infinity;
  }

  #measure(): void {
    const { account, logger } = this.#host;
    const state = this.#host.diskState();
    // It could block this thread.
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
    this.#admittedBytes = 0;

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
    // A full follower already takes no rows, and its group goes on without it.
    const mustAsk = this.#holdsWrites && host.diskState() === 'ok';
    const asked = mustAsk ? users.filter(({ vnode }) => vnode.replica.askForPause()) : [];
    return next !== undefined || asked.length > 0;
  }

  /**
   * Whether an early flush should wait, like the writes, for the space that is being freed. One whose
   * WAL is retained frees nothing, and would take the room of the rows that leaders have already sent.
   */
  #defers({ wal, retainedWal }: VnodeSpace, now: number): boolean {
    const isOverdue = now - (this.#blockedSince ?? now) >= MAX_SPACE_WAIT_MS;
    if (isOverdue || !this.#mayBeRelieved) return false;
    const { account } = this.#host;
    return retainedWal > 0 || wal > account.settledBytes - account.total('written');
  }

  /** Whether space is critically short, and enough of it can be freed. Otherwise waiting is useless. */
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
