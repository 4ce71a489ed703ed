/**
 * Evenly spaced times, which a file stores as the first, the last and their number. Writer and
 * reader use the same arithmetic.
 */

/** Ticks from row to row; 0 for a single row. */
export function strideOf(first: number, last: number, rows: number): number {
  return rows > 1 ? (last - first) / (rows - 1) : 0;
}

/** Writes the times of `rows` rows from index `at` on, and returns `out`. */
export function fillRegular(
  out: Float64Array,
  at: number,
  rows: number,
  first: number,
  last: number,
): Float64Array {
  const stride = strideOf(first, last, rows);
  for (let i = 0; i < rows; i++) out[at + i] = first + i * stride;
  return out;
}

/** Whether `fillRegular` reproduces the times `[from, to)` exactly. */
export function isRegular(ts: Float64Array, from: number, to: number): boolean {
  const first = ts[from]!;
  const stride = strideOf(first, ts[to - 1]!, to - from);
  for (let i = 1; i < to - from; i++) if (ts[from + i] !== first + i * stride) return false;
  return true;
}
