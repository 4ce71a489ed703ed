import { MAX_RADIX_ROWS, radixSort, type NumberKey } from './radix-sort.ts';
import type { Comparison } from './row-order.ts';
import { MIN_RADIX_ROWS, SORT_STEP_ROWS } from '../tuning/thresholds.ts';

/** An order of rows. `compare` breaks ties by the row numbers, and `numbers` are its keys if all are doubles. */
export interface Ordering {
  readonly compare: Comparison;
  readonly numbers?: readonly NumberKey[] | undefined;
}

/**
 * Sorts ascending row numbers in place, with a merge sort that pauses regularly, so that it never
 * blocks the thread for more than a few ms.
 */
export async function sortWithPauses(
  rows: Uint32Array,
  { compare, numbers }: Ordering,
  pause: () => Promise<void>,
): Promise<void> {
  const { length } = rows;
  const runRows =
    numbers === undefined
      ? SORT_STEP_ROWS.value
      : Math.ceil(MAX_RADIX_ROWS / Math.max(1, numbers.length));
  for (let from = 0; from < length; from += runRows) {
    const run = rows.subarray(from, from + runRows);
    if (numbers === undefined || run.length < MIN_RADIX_ROWS.value) run.sort(compare);
    else radixSort(run, numbers);
    if (from + runRows < length) await pause();
  }
  if (length <= runRows) return;
  let order = rows;
  let other: Uint32Array = new Uint32Array(length);
  for (let width = runRows; width < length; width *= 2) {
    for (let from = 0; from < length; from += 2 * width) {
      const merge = new Merge(
        order,
        { from, middle: from + width, end: from + 2 * width },
        compare,
      );
      while (merge.advance(other, SORT_STEP_ROWS.value)) await pause();
    }
    [order, other] = [other, order];
  }
  if (order !== rows) rows.set(order);
}

/** An incremental merge of two adjacent runs. */
class Merge {
  readonly #numbers: Uint32Array;
  readonly #compare: (a: number, b: number) => number;
  readonly #middle: number;
  readonly #end: number;
  #left: number;
  #right: number;
  #at: number;

  constructor(
    numbers: Uint32Array,
    runs: { readonly from: number; readonly middle: number; readonly end: number },
    compare: (a: number, b: number) => number,
  ) {
    this.#numbers = numbers;
    this.#compare = compare;
    this.#middle = Math.min(runs.middle, numbers.length);
    this.#end = Math.min(runs.end, numbers.length);
    this.#left = runs.from;
    this.#right = this.#middle;
    this.#at = runs.from;
  }

  /** Writes up to `count` more indexes to `target`. Returns false when the merge is complete. */
  advance(target: Uint32Array, count: number): boolean {
    const numbers = this.#numbers;
    const to = Math.min(this.#end, this.#at + count);
    for (; this.#at < to; this.#at++) {
      const isLeft =
        this.#right === this.#end ||
        (this.#left < this.#middle &&
          this.#compare(numbers[this.#left]!, numbers[this.#right]!) < 0);
      target[this.#at] = numbers[isLeft ? this.#left++ : this.#right++]!;
    }
    return to < this.#end;
  }
}
