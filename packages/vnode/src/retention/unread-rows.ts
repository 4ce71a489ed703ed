import { ErrorCode, TaosError, timeArithmetic, type PayloadGroup } from '@tdnode/common';
import type { RowHold } from '@tdnode/contracts';
import type { RecentChanges } from '../feed/recent-changes.ts';
import { lastTimeOf } from '../submit-check.ts';
import type { Retention, RetentionHost } from './retention.ts';

/** Well below the 15 s for which a coordinator repeats a refused write. */
const FENCE_MS = 5000;

/** The parts of a vnode that `UnreadRows` uses. */
export interface UnreadHost extends Pick<RetentionHost, 'clock' | 'options' | 'appliedVersion'> {
  readonly retention: Pick<Retention, 'timeAt'>;
  readonly recentChanges: Pick<RecentChanges, 'since' | 'watch'>;
}

/** What one continuous query allows of a cut. */
interface Allowance {
  readonly hold: RowHold;
  readonly before: number;
  /** Set if unread rows have lowered the cut: a new row before this time would lower it again. */
  readonly neededBefore?: number;
}

/** Makes the writes wait that have rows of some schemas before a time. */
interface Fence {
  readonly uids: ReadonlySet<number>;
  readonly before: number;
  /** The cut that it is to let through. */
  readonly cut: number;
  /** Monotonic ms. */
  readonly until: number;
}

/**
 * Lowers the cuts of `max_size`, so that every row reaches its continuous queries before it goes. A
 * query needs the rows of its pending windows, and those of each window with a change that it has
 * not read from the feed. All times are stored times.
 *
 * For example, a rollup has hourly windows, and has not read a late row of 11:40. A cut at 12:00 is
 * lowered to 10:40, which is certainly before that row's window.
 *
 * A device with a wrong clock may send old rows without end, and must not stop all removal. So if a
 * query has read the rows that lowered a cut, and newer ones lower it again, a *fence* makes such
 * writes wait until the query has caught up.
 */
export class UnreadRows {
  readonly #vnode: UnreadHost;
  /** The version at which unread rows began to lower the cuts. */
  #loweredAt: number | undefined;
  #fence: Fence | undefined;

  constructor(vnode: UnreadHost) {
    this.#vnode = vnode;
  }

  /** Starts to note the changes that later cuts will have to know. */
  watch(holds: readonly RowHold[]): void {
    for (const { uid } of holds) this.#vnode.recentChanges.watch(uid);
  }

  clear(): void {
    this.#loweredAt = undefined;
    this.#fence = undefined;
  }

  /** Returns, for each schema with a hold, the time before which its rows may go now. */
  lower(cut: number, holds: readonly RowHold[]): Map<number, number> {
    const allowances = holds.map((hold) => this.#allowanceOf(hold, cut));
    this.#updateFence(cut, allowances);
    const limits = new Map<number, number>();
    for (const { hold, before } of allowances)
      limits.set(hold.uid, Math.min(before, limits.get(hold.uid) ?? cut));
    return limits;
  }

  /** The error for a write that has to wait, or undefined. The coordinator retries it, as during a split. */
  refusalOf(groups: readonly PayloadGroup[]): TaosError | undefined {
    const fence = this.#fence;
    if (fence === undefined) return undefined;
    if (this.#vnode.clock.monotonic() >= fence.until) return (this.#fence = undefined);
    const isFenced = ({ tsMin, schemaUid, shared }: PayloadGroup): boolean =>
      tsMin < fence.before && (shared?.uids ?? [schemaUid]).some((uid) => fence.uids.has(uid));
    if (!groups.some(isFenced)) return undefined;
    return new TaosError(ErrorCode.TDB_TABLE_RECONFIGURE, undefined, {
      detail: 'max_size is about to remove the rows of these times; try again',
    });
  }

  #allowanceOf(hold: RowHold, cut: number): Allowance {
    const { uid, from, offset, windowMs = Infinity } = hold;
    const before = Math.min(cut, from);
    // A query of one child table reads only that table's vgroup.
    if (offset === Infinity) return { hold, before };
    const changed = this.#vnode.recentChanges.since(uid, { offset });
    // After a restart, nothing is known of the unread rows until the query has caught up once.
    if (changed === undefined) return { hold, before: -Infinity };
    const oldest = changed[0]?.from ?? Infinity;
    // The window that the cut divides ends before this.
    const neededBefore = Math.min(this.#shifted(before, windowMs), from);
    if (oldest >= neededBefore) return { hold, before };
    return { hold, before: Math.min(before, this.#shifted(oldest, -windowMs)), neededBefore };
  }

  #shifted(time: number, ms: number): number {
    const { options, retention } = this.#vnode;
    if (time <= -lastTimeOf(options.precision)) return -Infinity;
    if (!Number.isFinite(ms)) return ms;
    return retention.timeAt(timeArithmetic(options.precision).toMs(time) + ms);
  }

  #updateFence(cut: number, allowances: readonly Allowance[]): void {
    const { clock, appliedVersion } = this.#vnode;
    const lowered = allowances.filter(({ neededBefore }) => neededBefore !== undefined);
    const wanted = this.#fence?.cut ?? cut;
    if (lowered.every(({ before }) => before >= wanted)) return this.clear();
    if (this.#fence !== undefined && clock.monotonic() < this.#fence.until) return;
    this.#fence = undefined;
    const loweredAt = (this.#loweredAt ??= appliedVersion);
    // Waiting writes would not help a query that is stuck.
    if (lowered.some(({ hold }) => hold.offset <= loweredAt)) return;
    this.#loweredAt = appliedVersion;
    this.#fence = {
      uids: new Set(lowered.map(({ hold }) => hold.uid)),
      before: Math.max(...lowered.map(({ neededBefore }) => neededBefore!)),
      cut,
      until: clock.monotonic() + FENCE_MS,
    };
  }
}
