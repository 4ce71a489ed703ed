import type { Batch, CodedColumn, TagValue, Vector } from '@tdnode/common';
import { valueOf } from '../functions/cells.ts';
import type { BlockRows } from '../operators/project.ts';
import type { SortColumn } from '../physical/nodes.ts';
import { compareByKey, compareKeys, comparisonOf, inTurn } from './row-order.ts';
import { selectFirst } from './select-first.ts';
import { SPARE_TOP_ROWS } from '../tuning/thresholds.ts';

/** The key columns of some rows. A column without a vector has one value in all rows. */
export interface KeySource {
  readonly vectorOf: (column: number) => Vector | undefined;
  /** A column as a dictionary, if the source has one for it. */
  readonly dictionaryOf?: (column: number) => CodedColumn | undefined;
  readonly values: readonly TagValue[];
}

const NO_ORDERS = new Int8Array(0);
/** In `#orders`, marks a value that has not been compared yet. The others have -1, 0 or 1. */
const NOT_COMPARED = 2;

/** One key of the threshold. */
interface Bound {
  readonly key: SortColumn;
  /** One row. */
  readonly vector: Vector;
  readonly value: TagValue;
}

/**
 * Finds the rows that may be among the first `count` of a stable sort. Its threshold is a row that
 * has at least `count - 1` rows before it, so a later row must sort strictly before the threshold.
 */
export class TopFilter {
  readonly count: number;
  readonly #keys: readonly SortColumn[];
  #threshold: readonly Bound[] | undefined;
  /** The rows that precede the threshold, and those that equal it in the keys so far. */
  #before = new Uint32Array(0);
  #tied = new Uint32Array(0);
  #beforeCount = 0;
  /** For each value of a dictionary, how it compares with the threshold. */
  #orders = NO_ORDERS;

  constructor(keys: readonly SortColumn[], count: number) {
    this.#keys = keys;
    this.count = count;
  }

  /** With this many rows, the caller should keep only the first `count` and call `tighten`. */
  get maxRows(): number {
    return this.#threshold === undefined ? this.count : 2 * this.count + SPARE_TOP_ROWS.value;
  }

  /** Makes the only row of the batch the threshold. */
  tighten({ columns }: Batch): void {
    this.#threshold = this.#keys.map((key) => {
      const vector = columns[key.column]!;
      return { key, vector, value: valueOf(vector, 0) };
    });
  }

  /**
   * Whether no row of a set can pass. `bestOf` gives a value that none of them precedes in a key,
   * or undefined if there is no such bound.
   */
  excludes(bestOf: (key: SortColumn) => TagValue | undefined): boolean {
    if (this.#threshold === undefined) return false;
    for (const { key, value } of this.#threshold) {
      const best = bestOf(key);
      const difference = best === undefined ? -1 : compareValues(key, best, value);
      if (difference !== 0) return difference > 0;
    }
    return true;
  }

  /** The rows that pass, ascending; valid until the next call. A key is read only to break ties. */
  select(rows: BlockRows, source: KeySource): Uint32Array {
    const passed = this.#beforeThreshold(rows, source);
    if (passed.length <= 2 * this.count + SPARE_TOP_ROWS.value) return passed.sort();
    const comparisons = this.#keys.flatMap((key) => {
      const vector = source.vectorOf(key.column);
      return vector === undefined ? [] : [comparisonOf(key, vector)];
    });
    // A block is short, so the yield points are ignored.
    for (const _ of selectFirst(passed, this.count, inTurn(comparisons)));
    return passed.subarray(0, this.count).sort();
  }

  #beforeThreshold({ selection, from, to }: BlockRows, source: KeySource): Uint32Array {
    let count = to - from;
    if (this.#tied.length < count) {
      this.#tied = new Uint32Array(count);
      this.#before = new Uint32Array(count);
    }
    const tied = this.#tied;
    if (selection === undefined) fillAscending(tied, from, count);
    else tied.set(selection.subarray(from, to));
    if (this.#threshold === undefined) return tied.subarray(0, count);
    this.#beforeCount = 0;
    for (const bound of this.#threshold) {
      const { key, value } = bound;
      // A number is compared as fast as its code would be looked up.
      const coded = bound.vector.kind === 'str' ? source.dictionaryOf?.(key.column) : undefined;
      const vector = coded ?? source.vectorOf(key.column);
      if (vector === undefined) {
        const difference = compareValues(key, source.values[key.column]!, value);
        if (difference < 0) this.#before.set(tied.subarray(0, count), this.#beforeCount);
        if (difference < 0) this.#beforeCount += count;
        if (difference !== 0) break;
      } else if (vector.kind === 'coded') count = this.#splitCoded(bound, vector, count);
      else if (vector.kind === 'f64' && typeof value === 'number')
        count = this.#splitNumbers(key, vector.data, value, count);
      else count = this.#split(bound, vector, count);
      if (count === 0) break;
    }
    return this.#before.subarray(0, this.#beforeCount);
  }

  /** Decides tied rows by one more key. Returns how many are still tied. */
  #split({ key, vector: bound }: Bound, vector: Vector, count: number): number {
    const tied = this.#tied;
    let left = 0;
    for (let i = 0; i < count; i++) {
      const row = tied[i]!;
      const difference = compareByKey(key, vector, row, bound, 0);
      if (difference < 0) this.#before[this.#beforeCount++] = row;
      else if (difference === 0) tied[left++] = row;
    }
    return left;
  }

  /** The same, comparing each value of the dictionary at most once. */
  #splitCoded({ key, vector: bound }: Bound, coded: CodedColumn, count: number): number {
    const { values, size, codes } = coded;
    if (this.#orders.length < size) this.#orders = new Int8Array(2 * size);
    const orders = this.#orders.fill(NOT_COMPARED, 0, size);
    const tied = this.#tied;
    let left = 0;
    for (let i = 0; i < count; i++) {
      const row = tied[i]!;
      const code = codes[row]!;
      if (orders[code] === NOT_COMPARED)
        orders[code] = Math.sign(compareByKey(key, values, code, bound, 0));
      if (orders[code]! < 0) this.#before[this.#beforeCount++] = row;
      else if (orders[code] === 0) tied[left++] = row;
    }
    return left;
  }

  #splitNumbers(key: SortColumn, data: Float64Array, value: number, count: number): number {
    const tied = this.#tied;
    const sign = key.descending ? -1 : 1;
    const bound = sign * value;
    const nullPasses = hasNullsFirst(key);
    let left = 0;
    for (let i = 0; i < count; i++) {
      const row = tied[i]!;
      const number = sign * data[row]!;
      if (number > bound) continue;
      if (number === bound) tied[left++] = row;
      else if (nullPasses || number === number) this.#before[this.#beforeCount++] = row;
    }
    return left;
  }
}

/** Whether NULL precedes all values in the order of this key. */
export function hasNullsFirst({ descending, nullsHigh = false }: SortColumn): boolean {
  return descending === nullsHigh;
}

function compareValues(key: SortColumn, a: TagValue, b: TagValue): number {
  // A computed NULL may be NaN.
  const value = a === a ? a : null;
  if ((value === null) !== (b === null)) return (value === null) === hasNullsFirst(key) ? -1 : 1;
  return key.descending ? compareKeys(b, value) : compareKeys(value, b);
}

function fillAscending(rows: Uint32Array, from: number, count: number): void {
  for (let i = 0; i < count; i++) rows[i] = from + i;
}
