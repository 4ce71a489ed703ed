/** The times in which a partition's session, state or event windows are cut again, and its stored windows. Pure. */
import type { SourceLoss } from '@tdnode/contracts';
import type { WindowRange } from './result-batch.ts';

/** The times of a window's first and last row. */
export interface RowWindow {
  readonly start: number;
  readonly end: number;
}

/** The windows of one partition that a change may have affected. Cutting may begin at `from`. */
export interface Cut extends WindowRange {
  readonly partition: string;
  /** Windows that end earlier are history that the stream leaves out. */
  readonly historyEnd: number;
  /** Whether two windows can have rows of the same time, as those of merged tables with different states. */
  readonly canShareTimes: boolean;
}

/** The first window of a partition that has no result yet, because it is open. */
export interface OpenWindow extends RowWindow {
  /** The stored time at which the clock closes it. Undefined if only a row can. */
  readonly closesAt: number | undefined;
  /** Whether the stored window before it has a loss. It may have none once this one is stored, and ends it. */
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

  /** Whether the stored window that contains `time` has lost rows before `next`, where it ends. */
  hasLoss(time: number, losses: readonly Loss[], next = this.after(time)): boolean {
    const start = this.startAt(time);
    return start !== undefined && losses.some(({ from, to }) => from < next && to >= start);
  }

  /**
   * Whether a new window has rows of stored ones that have lost others. It must not replace or repeat
   * those. `nextStart` is that of the next new window that is due, where the last stored one then ends.
   */
  isRemnant({ start, end }: RowWindow, nextStart: number, losses: readonly Loss[]): boolean {
    // Nothing says where the last stored window ends, so a later start may be that of a new one.
    if (this.after(start) === Infinity && !this.has(start)) return false;
    const storedFrom = this.startAt(start) ?? this.after(start);
    if (storedFrom > end) return false;
    const storedEnd = this.after(end) === Infinity ? nextStart : this.after(end);
    // A window that went on after the loss must still follow its rows.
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

/** Cuts that begin within this factor of each other's distance from the change share a select. */
const DISTANCE_FACTOR = 4;
/** Shorter distances count as equal. */
const NEAR_MS = 60_000;

/**
 * Groups the cuts for selects, so that one partition with a long window, or without a later one,
 * does not make all be read that far.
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
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key)!.push(cut);
  }
  return [...groups.values()];
}
