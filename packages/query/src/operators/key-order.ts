import type { KeyColumn } from './key-column.ts';

/** The groups that are visited between two yield points. */
const GROUPS_PER_STEP = 65_536;

/**
 * Returns the groups in the order of their keys. `codes` has the codes of each key, group after
 * group. Yields between pieces of work.
 *
 * This is a multikey quicksort: it compares one number per group, and goes on to the next part of
 * the key only among groups for which that number is equal.
 */
export function* orderByKeys(
  columns: readonly KeyColumn[],
  codes: Float64Array,
  count: number,
): Generator<undefined, Uint32Array> {
  const sort = new KeySort(columns, codes, count);
  while (sort.step()) yield undefined;
  return sort.order;
}

class KeySort {
  readonly order: Uint32Array;
  readonly #columns: readonly KeyColumn[];
  readonly #codes: Float64Array;
  /** The current sort key of each element of `order`. */
  readonly #keys: Float64Array;
  /** The unsorted ranges, four numbers each: start, end, and the column and depth of their sort keys. */
  readonly #ranges: number[] = [];
  /** Chooses pivots. */
  #random = 1;

  constructor(columns: readonly KeyColumn[], codes: Float64Array, count: number) {
    this.#columns = columns;
    this.#codes = codes;
    this.#keys = new Float64Array(count);
    this.order = new Uint32Array(count);
    for (let group = 0; group < count; group++) this.order[group] = group;
    this.#descend(0, count, 0, 0);
  }

  /** Returns whether work remains. */
  step(): boolean {
    const ranges = this.#ranges;
    for (let visited = 0; ranges.length > 0 && visited < GROUPS_PER_STEP;) {
      const depth = ranges.pop()!;
      const k = ranges.pop()!;
      const to = ranges.pop()!;
      const from = ranges.pop()!;
      this.#partition(from, to, k, depth);
      visited += to - from;
    }
    return ranges.length > 0;
  }

  /** Loads the sort keys of a range whose groups are equal in all earlier ones. */
  #descend(from: number, to: number, k: number, depth: number): void {
    const column = this.#columns[k];
    if (to - from < 2 || column === undefined) return;
    this.#loadKeys(column, from, to, k, depth);
    // Tables are often created in the order of their keys.
    if (!isAscending(this.#keys, from, to)) this.#ranges.push(from, to, k, depth);
  }

  #loadKeys(column: KeyColumn, from: number, to: number, k: number, depth: number): void {
    const width = this.#columns.length;
    for (let i = from; i < to; i++)
      this.#keys[i] = column.sortKey(this.#codes[this.order[i]! * width + k]!, depth);
  }

  #partition(from: number, to: number, k: number, depth: number): void {
    this.#random = (Math.imul(this.#random, 1_664_525) + 1_013_904_223) | 0;
    const pivot = this.#keys[from + ((this.#random >>> 2) % (to - from))]!;
    const low = this.#moveToFront(from, to, pivot, 0);
    const high = this.#moveToFront(low, to, pivot, 1);
    if (low - from > 1) this.#ranges.push(from, low, k, depth);
    if (to - high > 1) this.#ranges.push(high, to, k, depth);
    if (high - low < 2) return;
    if (this.#columns[k]!.continues(pivot, depth)) this.#descend(low, high, k, depth + 1);
    else this.#descend(low, high, k + 1, 0);
  }

  /** Moves the keys below the pivot, or those equal to it, to the front. Returns their end. */
  #moveToFront(from: number, to: number, pivot: number, isEqual: 0 | 1): number {
    const keys = this.#keys;
    const { order } = this;
    let end = from;
    for (let i = from; i < to; i++) {
      const key = keys[i]!;
      if (isEqual === 1 && key !== pivot) continue;
      // Swapping always is faster than a branch that cannot be predicted.
      const group = order[i]!;
      keys[i] = keys[end]!;
      order[i] = order[end]!;
      keys[end] = key;
      order[end] = group;
      end += isEqual | +(key < pivot);
    }
    return end;
  }
}

/** Whether each number is greater than the one before it. */
function isAscending(keys: Float64Array, from: number, to: number): boolean {
  for (let i = from + 1; i < to; i++) if (keys[i]! <= keys[i - 1]!) return false;
  return true;
}
