/** Binary search in ascending times. */

/** The first row in [begin, end) at or after `time`, or `end`. */
export function lowerBound(ts: Float64Array, time: number, begin: number, end: number): number {
  let low = begin;
  let high = end;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (ts[middle]! >= time) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** As `lowerBound`, but faster if the row is near `begin`. */
export function seek(ts: Float64Array, time: number, begin: number, end: number): number {
  const near = Math.min(end, begin + NEAR_ROWS);
  for (let row = begin; row < near; row++) if (ts[row]! >= time) return row;
  return lowerBound(ts, time, near, end);
}

const NEAR_ROWS = 8;
