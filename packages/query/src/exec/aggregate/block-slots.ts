import { grown, type RowSlots } from '../../functions/aggregator.ts';
import { NO_DOUBLES, NO_INTS, scratchDoubles, scratchInts } from '../../functions/short-arrays.ts';
import type { KeyVector } from '../../operators/key-table.ts';
import type { WindowCutter } from '../../operators/window-cutter.ts';
import type { Groups } from '../rows/groups.ts';
import type { BlockRange } from '../scan/block-range.ts';
import { numberKeys } from './key-numbers.ts';
import { listKeyRuns } from './key-runs.ts';
import { Stretches } from './stretches.ts';

/** The slot of each row of the block that is being added. */
let rowSlots = NO_INTS;
/**
 * The rows whose keys are looked up, one for each run or combination, with their windows and slots.
 */
let firsts = NO_INTS;
let firstWindows = NO_DOUBLES;
let firstSlots = NO_INTS;

/**
 * Records the starts of a block's windows. It is passed to `Stretches.cut` in place of the real
 * slots, so the "slots" of the stretches are indexes into `starts`.
 */
class WindowStarts {
  starts = NO_DOUBLES;
  count = 0;

  slot(_group: number, start: number): number {
    this.starts = grown(this.starts, this.count + 1, 0);
    this.starts[this.count] = start;
    return this.count++;
  }

  hasNextSlots(slot: number, step: number, count: number): boolean {
    for (let i = 0; i < count; i++) this.slot(0, this.starts[slot + i]! + step);
    return true;
  }
}

/**
 * Finds the slots of a block's rows, if their groups depend on their values.
 *
 * A look-up in a hash table costs far more than adding a row, so rows with the same key and window
 * share one, as far as that is cheap to tell. In order of preference:
 *
 * 1. Keys that come in long runs, such as a machine's state: one look-up for each run.
 * 2. Keys with few combinations, such as a status code: one for each that occurs in a window.
 * 3. Any other keys: one for each row.
 */
export class BlockSlots {
  /** The look-ups that the last block has taken. */
  lookUps = 0;
  readonly #groups: Groups;
  readonly #cutter: WindowCutter | undefined;
  /** The windows of the current block. Without windows, it is one stretch. */
  readonly #windows = new Stretches();
  readonly #starts = new WindowStarts();

  /** The windows must not overlap. */
  constructor(groups: Groups, cutter: WindowCutter | undefined) {
    this.#groups = groups;
    this.#cutter = cutter;
  }

  /**
   * Returns the slot of each row of the range, valid until the thread's next block. If the keys
   * come in long runs, it writes those to `runs` instead, and returns undefined. A key without a
   * vector takes its value from the group `tableGroup`.
   */
  find(
    keys: readonly KeyVector[],
    range: BlockRange,
    tableGroup: number,
    runs: Stretches,
  ): RowSlots | undefined {
    const { from, to } = range;
    rowSlots = scratchInts(rowSlots, to);
    firsts = scratchInts(firsts, to + 1);
    const { bounds, count: windows } = this.#cutWindows(range);

    const runCount = listKeyRuns(keys, bounds, windows, firsts);
    if (runCount > 0) {
      this.#lookUpFirsts(keys, runCount, tableGroup);
      runs.takeRuns(firsts, firstSlots, runCount, to);
      return undefined;
    }

    const keyCount = numberKeys(keys, bounds, windows, rowSlots, firsts);
    if (keyCount > 0) {
      this.#lookUpFirsts(keys, keyCount, tableGroup);
      translate(rowSlots, from, to, firstSlots);
    } else this.#lookUpAll(keys, from, to, tableGroup);
    return { slots: rowSlots, from, to };
  }

  #cutWindows(range: BlockRange): Stretches {
    this.#starts.count = 0;
    if (this.#cutter === undefined) this.#windows.take(range, 0);
    else this.#windows.cut(range, this.#cutter, this.#starts, 0);
    return this.#windows;
  }

  /** Fills `firstSlots` for `count` of `firsts`. */
  #lookUpFirsts(keys: readonly KeyVector[], count: number, tableGroup: number): void {
    this.lookUps = count;
    firstSlots = scratchInts(firstSlots, count);
    this.#groups.groupListed(keys, firsts, count, firstSlots, tableGroup);
    if (this.#cutter === undefined) return this.#groups.toOnlySlots(firstSlots, 0, count);
    const { bounds } = this.#windows;
    const { starts } = this.#starts;
    firstWindows = scratchDoubles(firstWindows, count);
    for (let i = 0, window = 0; i < count; i++) {
      while (firsts[i]! >= bounds[window + 1]!) window++;
      firstWindows[i] = starts[window]!;
    }
    this.#groups.toWindowSlots(firstSlots, firstWindows, 0, count);
  }

  #lookUpAll(keys: readonly KeyVector[], from: number, to: number, tableGroup: number): void {
    this.lookUps = to - from;
    this.#groups.groupAll(keys, from, to, rowSlots, tableGroup);
    if (this.#cutter === undefined) return this.#groups.toOnlySlots(rowSlots, from, to);
    const { bounds, count } = this.#windows;
    const { starts } = this.#starts;
    firstWindows = scratchDoubles(firstWindows, to);
    for (let window = 0; window < count; window++)
      firstWindows.fill(starts[window]!, bounds[window], bounds[window + 1]);
    this.#groups.toWindowSlots(rowSlots, firstWindows, from, to);
  }
}

function translate(numbers: Int32Array, from: number, to: number, by: Int32Array): void {
  for (let row = from; row < to; row++) numbers[row] = by[numbers[row]!]!;
}
