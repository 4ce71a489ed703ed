/** Decides how much one disk gives up. Pure. */
import { sumOf } from '../balance/shares.ts';
import { Age, type KeptItem } from './kept-items.ts';

/** What was given up counts as free unless none of it goes for this long, like expired rows whose partition has live ones too. */
export const STALL_MS = 10_000;

/** Reports closer together than this, as during an election, may repeat the same passing state. */
const CONFIRM_MS = 500;

/** A dnode is told of a purge for this long, in which each of its vnodes reviews its WAL several times. */
export const FOLLOW_MS = 10_000;

/** What one status report says of a disk that is short. */
export interface Round {
  readonly shortfall: number;
  readonly items: readonly KeptItem[];
  /** Whether every vnode has listed its holdings. */
  readonly isComplete: boolean;
  /** Whether a rewrite is running that may free some of them. */
  readonly isFreeing: boolean;
}

/** The horizon of one disk: everything from that time or earlier is given up. */
export class Horizon {
  /** Infinity if all that is kept is not enough. */
  time: number = Age.leaving;
  /** The finite time up to which the mnode has lately done its part, and when it did. */
  #purged: { readonly time: number; readonly at: number } | undefined;
  #hasPurgedAll = false;
  /** The outcome of the last round. A loss cannot be undone, so two rounds must agree on it. */
  #proposed: number = Age.leaving;
  #proposedAt: number | undefined;
  /** The bytes that were given up and are still there, and when they last shrank or the horizon moved on. */
  #leavingBytes = 0;
  #progressAt = 0;
  /** The part of them that is no longer expected to go. */
  #stuckBytes = 0;

  /** Called when the disk is not short. What was stuck stays so, or each shortage would wait for it again. */
  rest(): void {
    this.time = Age.leaving;
    this.#hasPurgedAll = false;
    this.#proposed = Age.leaving;
    this.#proposedAt = undefined;
  }

  /** `now` is monotonic. */
  advance(round: Round, now: number): void {
    if (this.#proposedAt === undefined) {
      this.#proposedAt = now - CONFIRM_MS;
      this.#progressAt = now;
    }
    // A vnode that never answers must not let the disk fill.
    if (now - this.#proposedAt < (round.isComplete ? CONFIRM_MS : STALL_MS)) return;
    this.#noteProgress(round, now);
    const needed = timeThatFrees(round.items, round.shortfall + this.#stuckBytes);
    const time = Math.min(needed, this.#proposed);
    if (time > this.time) this.#progressAt = now;
    this.time = time;
    this.#proposed = needed;
    this.#proposedAt = now;
  }

  /** Called when the mnode has purged its part up to `time`. */
  notePurged(time: number, now: number): void {
    this.#hasPurgedAll = time === Infinity && this.time === Infinity;
    if (time < Infinity && time >= this.#purgedTime(now)) this.#purged = { time, at: now };
  }

  /**
   * Returns the time up to which vnodes drop retained WAL. It follows the purges, so that newer WAL
   * cannot save an older drop. It outlasts the shortage, so that a newer drop cannot save older WAL.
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
