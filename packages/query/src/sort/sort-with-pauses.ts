/** Indexes sorted or merged between two pauses. */
const STEP_SIZE = 8192;

/**
 * Sorts the indexes below `length` with a merge sort that pauses regularly, so that it never blocks
 * the thread for more than a few ms. `compare` must not report ties.
 */
export async function sortWithPauses(
  length: number,
  compare: (a: number, b: number) => number,
  pause: () => Promise<void>,
): Promise<Uint32Array> {
  let order = Uint32Array.from({ length }, (_, i) => i);
  for (let from = 0; from < length; from += STEP_SIZE) {
    order.subarray(from, from + STEP_SIZE).sort(compare);
    if (from + STEP_SIZE < length) await pause();
  }
  let other = new Uint32Array(length > STEP_SIZE ? length : 0);
  for (let width = STEP_SIZE; width < length; width *= 2) {
    for (let from = 0; from < length; from += 2 * width) {
      const merge = new Merge(
        order,
        { from, middle: from + width, end: from + 2 * width },
        compare,
      );
      while (merge.advance(other, STEP_SIZE)) await pause();
    }
    [order, other] = [other, order];
  }
  return order;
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
