import { isNullString, type TagValue } from '@tdnode/common';
import type { Batch, StrVector, Vector } from '@tdnode/common';
import { isNull, valueOf } from '../functions/cells.ts';
import type { SortColumn } from '../physical/nodes.ts';

/**
 * Compares rows by key columns: NULL lowest by default, numbers numerically, strings bytewise. Doubles and
 * strings are compared in place, without allocation.
 */
export class RowOrder {
  readonly #keys: readonly SortColumn[];

  constructor(keys: readonly SortColumn[]) {
    this.#keys = keys;
  }

  /** Negative if row `i` of `a` sorts before row `j` of `b`. */
  compare(a: Batch, i: number, b: Batch, j: number): number {
    for (const key of this.#keys) {
      const difference = compareByKey(key, a.columns[key.column]!, i, b.columns[key.column]!, j);
      if (difference !== 0) return difference;
    }
    return 0;
  }

  /** Whether a row differs from the one before it, which may be the last of the `previous` batch. */
  startsRun(previous: Batch | undefined, batch: Batch, row: number): boolean {
    if (row > 0) return this.compare(batch, row - 1, batch, row) !== 0;
    return previous === undefined || this.compare(previous, previous.rows - 1, batch, 0) !== 0;
  }

  /** Whether each row of a batch differs from the one before it. */
  isDistinct(batch: Batch): boolean {
    const key = this.#keys.at(-1);
    const vector = key && batch.columns[key.column]!;
    for (let row = 1; row < batch.rows; row++) {
      if (vector?.kind === 'f64')
        row = strictRunEnd(vector.data, key!.descending ? -1 : 1, row, batch.rows);
      if (vector?.kind === 'str' && vector.nulls === undefined)
        row = nextRepeat(vector, row, batch.rows);
      if (row < batch.rows && this.compare(batch, row - 1, batch, row) === 0) return false;
    }
    return true;
  }

  /** Whether the rows `[from, to)` are in this order. */
  isSorted(batch: Batch, from: number, to: number): boolean {
    const key = this.#keys[0];
    if (key === undefined) return true;
    const vector = batch.columns[key.column]!;
    for (let row = from + 1; row < to; row++) {
      if (vector.kind === 'f64') row = strictRunEnd(vector.data, key.descending ? -1 : 1, row, to);
      if (row < to && this.compare(batch, row - 1, batch, row) > 0) return false;
    }
    return true;
  }

  /**
   * The end of the leading rows of `[from, to)` in `a` that sort before row `j` of `b`. With
   * `isFirst`, ties are included.
   */
  runEnd(
    a: Batch,
    [from, to]: readonly [number, number],
    other: { readonly b: Batch; readonly j: number; readonly isFirst: boolean },
  ): number {
    const { b, j, isFirst } = other;
    const threshold = isFirst ? 1 : 0;
    let i = from;
    const [key] = this.#keys;
    const column = a.columns[key!.column]!;
    const bound = b.columns[key!.column]!;
    if (this.#keys.length === 1 && column.kind === 'f64' && bound.kind === 'f64') {
      const sign = key!.descending ? -1 : 1;
      const value = bound.data[j]!;
      // A NULL ends the run early, which only costs an extra comparison.
      if (isFirst) while (i < to && sign * (column.data[i]! - value) <= 0) i++;
      else while (i < to && sign * (column.data[i]! - value) < 0) i++;
      return i;
    }
    // Gallop: the step doubles within the run, and halves beyond it.
    for (let step = 1; step > 0;)
      if (i + step <= to && this.compare(a, i + step - 1, b, j) < threshold) {
        i += step;
        step *= 2;
      } else step >>= 1;
    return i;
  }
}

/** The first row in `[from, to)` that is not greater than the row before it (with a sign of -1: smaller), or `to`. */
function strictRunEnd(data: Float64Array, sign: number, from: number, to: number): number {
  let row = from;
  while (row < to && sign * data[row]! > sign * data[row - 1]!) row++;
  return row;
}

/** The first row in `[from, to)` that has the bytes of the row before it, or `to`. */
function nextRepeat({ offsets, bytes }: StrVector, from: number, to: number): number {
  for (let row = from; row < to; row++) {
    const start = offsets[row]!;
    const length = offsets[row + 1]! - start;
    if (length !== start - offsets[row - 1]!) continue;
    // Compare backwards, since neighbours in sorted strings differ near their ends.
    let at = start + length - 1;
    while (at >= start && bytes[at] === bytes[at - length]) at--;
    if (at < start) return row;
  }
  return to;
}

/** Compares two rows, given by their numbers. */
export type Comparison = (i: number, j: number) => number;

/** Compares rows of one vector by a key. */
export function comparisonOf(key: SortColumn, vector: Vector): Comparison {
  if (vector.kind !== 'f64' || (key.nullsHigh === true && vector.nullCount !== 0))
    return (i, j) => compareByKey(key, vector, i, vector, j);
  const { data } = vector;
  return key.descending
    ? (i, j) => compareDoubles(data[j]!, data[i]!)
    : (i, j) => compareDoubles(data[i]!, data[j]!);
}

/** Each comparison breaks the ties of those before it, and the row number breaks the rest. */
export function inTurn(comparisons: readonly Comparison[]): Comparison {
  const [first] = comparisons;
  if (comparisons.length === 1) return (i, j) => first!(i, j) || i - j;
  return (i, j) => {
    for (let k = 0; k < comparisons.length; k++) {
      const difference = comparisons[k]!(i, j);
      if (difference !== 0) return difference;
    }
    return i - j;
  };
}

/** Negative if row `i` of `a` precedes row `j` of `b` in the order of the key. */
export function compareByKey(key: SortColumn, a: Vector, i: number, b: Vector, j: number): number {
  const difference = compareCells(a, i, b, j);
  const isFlipped = key.nullsHigh === true && (isNull(a, i) || isNull(b, j));
  return key.descending === isFlipped ? difference : -difference;
}

/** Compares two values of the same column, whatever the kinds of their vectors. */
export function compareCells(a: Vector, i: number, b: Vector, j: number): number {
  if (a.kind === 'f64' && b.kind === 'f64') return compareDoubles(a.data[i]!, b.data[j]!);
  if (a.kind === 'str' && b.kind === 'str') return compareStrings(a, i, b, j);
  return compareKeys(valueOf(a, i), valueOf(b, j));
}

/** NULL, which is NaN, comes first. */
export function compareDoubles(x: number, y: number): number {
  if (x < y) return -1;
  if (x > y) return 1;
  return x === y ? 0 : Number(x === x) - Number(y === y);
}

function compareStrings(a: StrVector, i: number, b: StrVector, j: number): number {
  const isMissing = isNullString(a, i);
  if (isMissing || isNullString(b, j)) return Number(isNullString(b, j)) - Number(isMissing);
  const from = a.offsets[i]!;
  const to = a.offsets[i + 1]!;
  const otherFrom = b.offsets[j]!;
  const otherTo = b.offsets[j + 1]!;
  const shorter = Math.min(to - from, otherTo - otherFrom);
  for (let at = 0; at < shorter; at++) {
    const difference = a.bytes[from + at]! - b.bytes[otherFrom + at]!;
    if (difference !== 0) return difference;
  }
  return to - from - (otherTo - otherFrom);
}

/** Compares two key values: NULL first, numbers numerically, strings bytewise. */
export function compareKeys(a: TagValue, b: TagValue): number {
  if (a === null || b === null) return a === b ? 0 : a === null ? -1 : 1;
  if (a instanceof Uint8Array && b instanceof Uint8Array) return Buffer.compare(a, b);
  // Both values come from one key column, so if they are not strings, both are numbers.
  const x = a as number | bigint;
  const y = b as number | bigint;
  return x < y ? -1 : x > y ? 1 : 0;
}
