/**
 * Computes, in one pass, the column statistics used by the block index and to choose an encoding.
 */

/** The result of `measure`. `sum`, `min` and `max` ignore NULLs. */
export interface Measure {
  nullCount: number;
  sum: number;
  /** +Infinity and -Infinity when all are NULL. */
  min: number;
  max: number;
  /** The values of the first and last row; NaN for NULL. */
  first: number;
  last: number;
}

/** Returns the statistics of an empty column. */
export function newMeasure(): Measure {
  return { nullCount: 0, sum: 0, min: Infinity, max: -Infinity, first: NaN, last: NaN };
}

/** Measures the first `rows` values; NaN is NULL. */
export function measure(values: Float64Array, rows: number, into: Measure): void {
  let nulls = 0;
  let sum = 0;
  let min = Infinity;
  let max = -Infinity;
  let i = 0;
  // Four values at a time, up to the first NULL.
  for (; i + 3 < rows; i += 4) {
    const a = values[i]!;
    const b = values[i + 1]!;
    const c = values[i + 2]!;
    const d = values[i + 3]!;
    const next = sum + a + b + c + d;
    if (next !== next) break;
    sum = next;
    if (a < min) min = a;
    if (a > max) max = a;
    if (b < min) min = b;
    if (b > max) max = b;
    if (c < min) min = c;
    if (c > max) max = c;
    if (d < min) min = d;
    if (d > max) max = d;
  }
  for (; i < rows; i++) {
    const value = values[i]!;
    if (value !== value) {
      nulls++;
      continue;
    }
    sum += value;
    if (value < min) min = value;
    if (value > max) max = value;
  }
  into.nullCount = nulls;
  into.sum = sum;
  into.min = min;
  into.max = max;
  into.first = values[0]!;
  into.last = values[rows - 1]!;
}
