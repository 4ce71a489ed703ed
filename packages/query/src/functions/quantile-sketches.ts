import type { StrVector } from '@tdnode/common';
import { maxNumber, minNumber } from '@tdnode/kernels';
import { grown, type RowSlots } from './aggregator.ts';
import { interpolate } from './interpolate.ts';
import { neighbours } from './order-statistic.ts';
import { RankTree } from './rank-tree.ts';
import { numbersOf, ValueLists } from './value-lists.ts';

const EXACT_MAX = 65_536;
/** The first number of an encoded tree. It is unambiguous, since no value is NaN. */
const TREE_MARK = NaN;
const NUMBERS_PER_STRETCH = 3;

/**
 * One quantile sketch per slot. It is exact up to 65,536 values, which are stored as they are;
 * beyond that it is a `RankTree`, with a rank error below 1 %. It is deterministic: the same values
 * in the same order give the same result.
 */
export class QuantileSketches {
  readonly #keepsEnds: boolean;
  #least: Float64Array = new Float64Array(0);
  #greatest: Float64Array = new Float64Array(0);
  readonly #values = new ValueLists();
  /** The trees of the slots that have more than EXACT_MAX values. */
  readonly #trees = new Map<number, RankTree>();
  #treeBytes = 0;

  /** `keepsEnds` tracks the exact minimum and maximum, for `at(slot, 0)` and `at(slot, 1)`. */
  constructor(keepsEnds: boolean) {
    this.#keepsEnds = keepsEnds;
  }

  get heldBytes(): number {
    return this.#values.heldBytes + this.#treeBytes;
  }

  grow(slots: number): void {
    this.#values.grow(slots);
    this.#least = grown(this.#least, slots, Infinity);
    this.#greatest = grown(this.#greatest, slots, -Infinity);
  }

  count(slot: number): number {
    return this.#trees.get(slot)?.total ?? this.#values.length(slot);
  }

  /**
   * Adds the numbers of `data[from, to)`, skipping NaN. `isDense` promises that there is no NaN.
   */
  add(slot: number, data: Float64Array, from: number, to: number, isDense = false): void {
    if (this.#keepsEnds) this.#widen(slot, minNumber(data, from, to), maxNumber(data, from, to));
    const isLong = this.#trees.has(slot) || this.#values.length(slot) + to - from > EXACT_MAX;
    if (!isLong) {
      this.#values.append(slot, data, from, to, isDense);
      return;
    }
    this.#changeTree(slot, (tree) => tree.add(data, from, to, isDense));
  }

  /** Adds each row to its own slot. Returns false, and does nothing, if a slot needs more than a list. */
  tryAddRows(data: Float64Array, rows: RowSlots): boolean {
    if (this.#keepsEnds || this.#trees.size > 0) return false;
    const { slots, from, to } = rows;
    const maxLength = EXACT_MAX - (to - from);
    for (let row = from; row < to; row++)
      if (this.#values.length(slots[row]!) > maxLength) return false;
    this.#values.appendRows(data, rows);
    return true;
  }

  /** Merges another sketch's encoded state. */
  merge(slot: number, bytes: Uint8Array): void {
    const numbers = numbersOf(bytes);
    if (numbers.length === 0 || numbers[0] === numbers[0]) {
      this.add(slot, numbers, 0, numbers.length, true);
      return;
    }
    this.#widen(slot, numbers[1]!, numbers[2]!);
    this.#changeTree(slot, (tree) => {
      for (let i = 3; i < numbers.length; i += NUMBERS_PER_STRETCH) {
        const key = numbers[i]!;
        const [level, count] = [numbers[i + 1]!, numbers[i + 2]!];
        tree.addStretch({ key, level, count, low: key, high: key });
      }
    });
  }

  /**
   * Encodes each slot as its values or, for a tree, as TREE_MARK, minimum, maximum, and the key,
   * level and count of each stretch.
   */
  toVector(slots: number): StrVector {
    const trees = new Map<number, Float64Array>();
    for (const [slot, tree] of this.#trees) {
      const numbers = [TREE_MARK, this.#least[slot]!, this.#greatest[slot]!];
      for (const { key, level, count } of tree.stretches()) numbers.push(key, level, count);
      trees.set(slot, Float64Array.from(numbers));
    }
    return this.#values.toVector(slots, trees);
  }

  /** The quantile at `share` (0 to 1) of a non-empty slot. */
  at(slot: number, share: number): number {
    if (this.#keepsEnds && share <= 0) return this.#least[slot]!;
    if (this.#keepsEnds && share >= 1) return this.#greatest[slot]!;
    const rank = share * this.count(slot);
    const tree = this.#trees.get(slot);
    return tree === undefined
      ? valueAtRank(this.#values.values(slot), rank)
      : treeValueAtRank(tree, rank);
  }

  free(): void {
    this.#values.free();
  }

  #widen(slot: number, least: number, greatest: number): void {
    if (least < this.#least[slot]!) this.#least[slot] = least;
    if (greatest > this.#greatest[slot]!) this.#greatest[slot] = greatest;
  }

  #changeTree(slot: number, change: (tree: RankTree) => void): void {
    let tree = this.#trees.get(slot);
    if (tree === undefined) {
      tree = new RankTree();
      this.#trees.set(slot, tree);
      const values = this.#values.values(slot);
      tree.add(values, 0, values.length, true);
      this.#values.clear(slot);
    } else this.#treeBytes -= tree.heldBytes;
    change(tree);
    this.#treeBytes += tree.heldBytes;
  }
}

function treeValueAtRank(tree: RankTree, rank: number): number {
  let before = 0;
  let last = NaN;
  for (const { low, high, count } of tree.spread()) {
    if (before + count >= rank) return interpolate(low, high, (rank - before) / count);
    before += count;
    last = high;
  }
  return last;
}

/**
 * The value at a fractional rank, where the i-th smallest value has rank i (from 1). It is
 * interpolated linearly from the next smaller distinct value, over at most 1 % of all ranks, so
 * that a rank within a long run of equal values gives that value.
 */
function valueAtRank(values: Float64Array, rank: number): number {
  const [value] = neighbours(values, Math.max(0, Math.ceil(rank) - 1));
  let below = 0;
  let before = -Infinity;
  for (let i = 0; i < values.length; i++) {
    const other = values[i]!;
    if (other >= value) continue;
    below++;
    if (other > before) before = other;
  }
  if (below === 0) return value;
  const share = (rank - below) / Math.max(1, values.length / 100);
  return share >= 1 ? value : interpolate(before, value, share);
}
