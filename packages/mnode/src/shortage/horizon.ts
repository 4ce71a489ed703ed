/**
 * Decides how much kept data a disk gives up in a shortage. Pure.
 *
 * For example, a disk has a shortfall of 300 MiB, and keeps:
 *
 *     09:00   a dropped table    200 MiB
 *     10:00   retained WAL       150 MiB
 *     11:00   an undo            500 MiB
 *
 * The two oldest items cover the shortfall, so the horizon is 10:00 and the undo stays. Each status
 * report that is evaluated is a *round*.
 */
import { sumOf } from '../balance/shares.ts';
import { Age, type KeptItem } from './kept-items.ts';

/**
 * Data that was given up is expected to become free space. If none of it is freed for this long, it
 * counts as stuck, and the horizon moves on to newer data. Expired rows can be stuck, for example,
 * if their time partition also has live rows.
 */
export const STALL_MS = 10_000;

/**
 * The minimum time between two rounds. Reports that are closer together, as during an election,
 * could both show the same momentary shortage, and so would not confirm each other.
 */
const CONFIRM_MS = 500;

/**
 * After a purge, status responses carry its horizon for this long, so that each vnode of the dnode
 * checks its retained WAL against it several times.
 */
export const FOLLOW_MS = 10_000;

/** What one status report says of a disk that is short. */
export interface Round {
  readonly shortfall: number;
  readonly items: readonly KeptItem[];
  /** Whether every vnode has listed its holdings. */
  readonly isComplete: boolean;
  /** Whether a rewrite is running that may free some of the items. */
  readonly isFreeing: boolean;
}

/** The horizon of one disk: everything from that time or earlier is given up. */
export class Horizon {
  /** The horizon. It is Infinity if all the kept data together does not cover the shortfall. */
  time: number = Age.leaving;
  /**
   * The last finite horizon up to which the mnode has purged drops and changes, and when it did.
   */
  #purged: { readonly time: number; readonly at: number } | undefined;
  #hasPurgedAll = false;
  /**
   * The horizon that the last round called for. Giving up data is irreversible, so `time` is the
   * earlier of two consecutive proposals.
   */
  #proposed: number = Age.leaving;
  #proposedAt: number | undefined;
  /** The bytes that were given up and are still there, and when they last shrank or the horizon moved on. */
  #leavingBytes = 0;
  #progressAt = 0;
  /** The part of `#leavingBytes` that is not expected to be freed. It is added to the shortfall. */
  #stuckBytes = 0;

  /**
   * Resets the horizon when the disk is not short. `#stuckBytes` is kept, or each new shortage
   * would wait `STALL_MS` for the same bytes again.
   */
  rest(): void {
    this.time = Age.leaving;
    this.#hasPurgedAll = false;
    this.#proposed = Age.leaving;
    this.#proposedAt = undefined;
  }

  /** Updates the horizon from a status report. `now` is monotonic. */
  advance(round: Round, now: number): void {
    if (this.#proposedAt === undefined) {
      this.#proposedAt = now - CONFIRM_MS;
      this.#progressAt = now;
    }
    // Wait longer if a vnode has not listed its holdings, but not forever, or the disk would fill.
    if (now - this.#proposedAt < (round.isComplete ? CONFIRM_MS : STALL_MS)) return;
    this.#noteProgress(round, now);
    const needed = timeThatFrees(round.items, round.shortfall + this.#stuckBytes);
    const time = Math.min(needed, this.#proposed);
    if (time > this.time) this.#progressAt = now;
    this.time = time;
    this.#proposed = needed;
    this.#proposedAt = now;
  }

  /** Called when the mnode has purged the drops and changes up to `time`. */
  notePurged(time: number, now: number): void {
    this.#hasPurgedAll = time === Infinity && this.time === Infinity;
    if (time < Infinity && time >= this.#purgedTime(now)) this.#purged = { time, at: now };
  }

  /**
   * Returns the time up to which vnodes remove retained WAL. Two rules keep the order oldest first:
   * - It advances only after the mnode's purge. Otherwise removing newer WAL could end the shortage
   *   while an older drop is still kept.
   * - It stays for `FOLLOW_MS` even if the purge has ended the shortage. Otherwise older WAL would
   *   outlive a newer drop.
   */
  forVnodes(now: number): number {
    return this.#hasPurgedAll && this.time === Infinity ? Infinity : this.#purgedTime(now);
  }

  #purgedTime(now: number): number {
    const purged = this.#purged;
    return purged !== undefined && now - purged.at < FOLLOW_MS ? purged.time : Age.leaving;
  }

  #noteProgress({ items, isFreeing }: Round, now: number): void {
    const leaving = bytesUpTo(items, this.time);
    if (isFreeing || leaving < this.#leavingBytes) this.#progressAt = now;
    this.#leavingBytes = leaving;
    const stillThere = Math.min(
      this.#stuckBytes,
      bytesUpTo(items, Math.max(this.time, Age.expired)),
    );
    this.#stuckBytes = now - this.#progressAt >= STALL_MS ? leaving : stillThere;
  }
}

function bytesUpTo(items: readonly KeptItem[], last: number): number {
  return sumOf(items.filter(({ time }) => time <= last).map(({ bytes }) => bytes));
}

function timeThatFrees(items: readonly KeptItem[], bytes: number): number {
  let freed = 0;
  for (const item of items.toSorted((a, b) => a.time - b.time)) {
    freed += item.bytes;
    if (freed >= bytes) return item.time;
  }
  return Infinity;
}
