/**
 * The types for cutting one partition's rows into session, state or event windows again: the range
 * to cut, and the windows that are stored there. `recut.ts` has an example. Pure.
 */
import type { SourceLoss } from '@tdnode/contracts';
import type { WindowRange } from './result-batch.ts';

/** The times of a window's first and last row. */
export interface RowWindow {
  readonly start: number;
  readonly end: number;
}

/**
 * The time range of one partition in which a change may have moved windows. No window is in
 * progress at `from`, so cutting can start there.
 */
export interface Cut extends WindowRange {
  readonly partition: string;
  /** Windows that end earlier are history that the stream leaves out. */
  readonly historyEnd: number;
  /**
   * Whether two windows can contain rows of the same time. This happens if a partition has several
   * tables that are in different states at that time.
   */
  readonly canShareTimes: boolean;
}

/** The first window of a partition that has no result yet, because it is open. */
export interface OpenWindow extends RowWindow {
  /** The stored time at which the clock closes it. Undefined if only a row can. */
  readonly closesAt: number | undefined;
  /**
   * Whether the preceding stored window overlaps a loss. A stored window counts as reaching to the
   * next stored start, so the loss may cease to be its own once this window is stored.
   */
  readonly followsLoss?: boolean;
}

/** Rows that the source has lost, and when. */
export type Loss = Pick<SourceLoss, 'from' | 'to' | 'at'>;

/** The starts of one partition's stored windows. A window counts as reaching to the next start. */
export class StoredStarts {
  readonly #starts: readonly number[];

  constructor(starts: Iterable<number>) {
    this.#starts = [...starts].toSorted((a, b) => a - b);
  }

  has(start: number): boolean {
    return this.startAt(start) === start;
  }

  /** The start of the window after the one that contains `time`, or Infinity. */
  after(time: number): number {
    return this.#starts[this.#countUpTo(time)] ?? Infinity;
  }

  /** The start of the window that contains `time`, if there is one. */
  startAt(time: number): number | undefined {
    return this.#starts[this.#countUpTo(time) - 1];
  }

  /** Whether a loss overlaps the stored window that contains `time`. That window ends at `next`. */
  hasLoss(time: number, losses: readonly Loss[], next = this.after(time)): boolean {
    const start = this.startAt(time);
    return start !== undefined && losses.some(({ from, to }) => from < next && to >= start);
  }

  /**
   * Whether a newly cut window is a *remnant*: what is left of stored windows after a loss. It must
   * neither replace those nor be stored beside them.
   *
   * For example, the stored window at 0 has counted rows at 0, 5, 10 and 15, and a delete removes
   * the first two. Cutting again finds a window from 10 to 15, whose rows are already counted at 0.
   *
   * `nextStart` is the start of the next new window that is due. It serves as the end of the last
   * stored window.
   */
  isRemnant({ start, end }: RowWindow, nextStart: number, losses: readonly Loss[]): boolean {
    // The end of the last stored window is unknown, so a window that starts after its start is
    // taken to be a new one.
    if (this.after(start) === Infinity && !this.has(start)) return false;
    const storedFrom = this.startAt(start) ?? this.after(start);
    if (storedFrom > end) return false;
    const storedEnd = this.after(end) === Infinity ? nextStart : this.after(end);
    // A window with rows from after the time of the loss was still growing then. It is no remnant,
    // so that its result keeps following its rows.
    return losses.some(({ from, to, at }) => from < storedEnd && to >= storedFrom && end <= at);
  }

  #countUpTo(time: number): number {
    let [low, high] = [0, this.#starts.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#starts[middle]! <= time) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/**
 * Cuts share a select if the distances from their starts to the change differ by less than about
 * this factor.
 */
const DISTANCE_FACTOR = 4;
/** Shorter distances count as equal. */
const NEAR_MS = 60_000;

/**
 * Groups the cuts that can share a select. A partition with a long window before the change, or
 * with no stored window after it, is kept apart, so that it does not widen the read for all.
 */
export function groupCuts(
  cuts: readonly Cut[],
  distanceMsOf: (cut: Cut) => number,
  endOfTime: number,
): Cut[][] {
  const groups = new Map<string, Cut[]>();
  for (const cut of cuts) {
    const distance = Math.max(1, distanceMsOf(cut) / NEAR_MS);
    const key = `${Math.ceil(Math.log(distance) / Math.log(DISTANCE_FACTOR))} ${cut.end === endOfTime}`;
    groups.getOrInsert(key, []).push(cut);
  }
  return [...groups.values()];
}
