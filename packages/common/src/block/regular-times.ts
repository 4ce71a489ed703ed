/** Binary search is unnecessary for evenly spaced timestamps: a row's position can be computed. */

/** Evenly spaced timestamps: row i has the time `first + i * stride`, with `stride` > 0. */
export interface RegularTimes {
  readonly first: number;
  readonly stride: number;
}

/** Returns the first row in `[from, to)` at or after `time`, or `to` if there is none. */
export function firstRegularRow(
  { first, stride }: RegularTimes,
  time: number,
  from: number,
  to: number,
): number {
  let row = Math.min(to, Math.max(from, Math.ceil((time - first) / stride)));
  // Correct for rounding in the division.
  while (row > from && first + (row - 1) * stride >= time) row--;
  while (row < to && first + row * stride < time) row++;
  return row;
}
