/** Decides how much one disk gives up. Pure. */
import { sumOf } from '../balance/shares.ts';
import { Age, type KeptItem } from './kept-items.ts';

/** What was given up counts as free unless none of it goes for this long, like expired rows whose partition has live ones too. */
export const STALL_MS = 10_000;

/** Reports closer together than this, as during an election, may repeat the same passing state. */
const CONFIRM_MS = 500;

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
  /** The time up to which the mnode has done its part. */
  purgedTo: number = Age.leaving;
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
    this.purgedTo = Age.leaving;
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
