/** Hot loops over rows `[from, to)` of one vector, shared by several functions. */
import { isNullString, MAX_BATCH_ROWS } from '@tdnode/common';
import type { Vector } from '@tdnode/common';
import { maxNumber, minNumber, sumKnown } from '@tdnode/kernels';
import { wideValue } from './cells.ts';

/**
 * Visits the rows as ranges of views that are no longer than a batch. A window function's input is a
 * whole partition, which is too long for arrays that are indexed by row and kept for the next call.
 */
export function inChunks(
  vector: Vector,
  { from, to }: { readonly from: number; readonly to: number },
  visit: (chunk: Vector, from: number, to: number) => void,
): void {
  if (to <= MAX_BATCH_ROWS) return visit(vector, from, to);
  // Start at a multiple of 8 rows, so that a view begins with a whole byte of NULL flags.
  for (let start = from - (from % 8); start < to; start += MAX_BATCH_ROWS)
    visit(rowsFrom(vector, start), Math.max(0, from - start), Math.min(MAX_BATCH_ROWS, to - start));
}

function rowsFrom(vector: Vector, start: number): Vector {
  const nullCount = vector.nullCount === 0 ? 0 : -1;
  switch (vector.kind) {
    case 'f64':
      return { ...vector, data: vector.data.subarray(start), nullCount };
    case 'i64':
      return { ...vector, data: vector.data.subarray(start), nullCount };
    case 'str': {
      const nulls = vector.nulls?.subarray(start / 8);
      return { ...vector, offsets: vector.offsets.subarray(start), nulls, nullCount };
    }
  }
}

/** Counts the rows that are not NULL. */
export function countValues(vector: Vector, from: number, to: number): number {
  if (vector.nullCount === 0) return to - from;
  switch (vector.kind) {
    case 'f64':
      return sumKnown(vector.data, from, to).count;
    case 'i64': {
      const empty = vector.unsigned ? -1n : -(2n ** 63n);
      let count = 0;
      for (let i = from; i < to; i++) if (vector.data[i] !== empty) count++;
      return count;
    }
    case 'str': {
      if (vector.nulls === undefined) return to - from;
      let count = 0;
      for (let i = from; i < to; i++) if (!isNullString(vector, i)) count++;
      return count;
    }
  }
}

/** Sum in doubles; NULL is skipped. */
export function sumNumbers(data: Float64Array, from: number, to: number): number {
  return sumKnown(data, from, to).sum;
}

/** A numeric vector's values as doubles. An f64 vector's array is returned without a copy. */
export function asNumbers(vector: Vector, from: number, to: number): Float64Array {
  if (vector.kind === 'f64') return vector.data;
  const data = new Float64Array(to);
  if (vector.kind === 'i64') {
    for (let i = from; i < to; i++) data[i] = Number(wideValue(vector.data[i]!, vector.unsigned));
  }
  return data;
}

/** What `asNumbers` has rounded away from a value that is not NULL: its *remainder*. */
export function remainderAt(vector: Vector, row: number): number {
  if (vector.kind !== 'i64') return 0;
  const bits = vector.data[row]!;
  const value = vector.unsigned ? BigInt.asUintN(64, bits) : bits;
  return Number(value - BigInt(Number(value)));
}

/** The greatest or least of doubles; NaN when all are NULL. */
export function extremeOf(data: Float64Array, from: number, to: number, isMax: boolean): number {
  const best = isMax ? maxNumber(data, from, to) : minNumber(data, from, to);
  return best !== worstOf(isMax) || hasWorst(data, from, to, isMax) ? best : NaN;
}

/** The infinity that every other value beats. The kernels also return it for a range without values. */
export function worstOf(isMax: boolean): number {
  return isMax ? -Infinity : Infinity;
}

/** Whether `worstOf(isMax)` is really among the values. */
export function hasWorst(data: Float64Array, from: number, to: number, isMax: boolean): boolean {
  return (isMax ? minNumber(data, from, to) : maxNumber(data, from, to)) === worstOf(isMax);
}

/** Row of the greatest or least value, or -1 when all are NULL. */
export function extremeRow(vector: Vector, from: number, to: number, isMax: boolean): number {
  if (vector.kind !== 'f64') return wideBest(vector, from, to, isMax);
  const best = extremeOf(vector.data, from, to, isMax);
  return best === best ? vector.data.indexOf(best, from) : -1;
}

function wideBest(vector: Vector, from: number, to: number, isMax: boolean): number {
  if (vector.kind !== 'i64') return -1;
  let best: number | bigint = NaN;
  let at = -1;
  for (let i = from; i < to; i++) {
    const value = wideValue(vector.data[i]!, vector.unsigned);
    if (value !== value) continue;
    if (at < 0 || (isMax ? value > best : value < best)) {
      best = value;
      at = i;
    }
  }
  return at;
}

/** First index in `[from, to)` of an ascending array whose value is ≥ `bound`; `to` if none. */
export function lowerBound(data: Float64Array, bound: number, from: number, to: number): number {
  let low = from;
  let high = to;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (data[middle]! < bound) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The first index in `[from, to)` of ascending numbers above `bound`; `to` when there is none. */
export function upperBound(data: Float64Array, bound: number, from: number, to: number): number {
  let low = from;
  let high = to;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (data[middle]! <= bound) low = middle + 1;
    else high = middle;
  }
  return low;
}
