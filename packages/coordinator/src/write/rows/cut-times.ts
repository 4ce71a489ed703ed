import { cutTimeReason, ticksPerSecond, type Precision } from '@tdnode/common';
import type { MeasurementRows } from './measurement-rows.ts';

/**
 * Refuses each row that has the stored time of an earlier row of its table, but was sent with another
 * time. Returns whether it has refused one. `uids` is by series, and `times` has each row's stored time.
 */
export function refuseCutTimes(
  rows: MeasurementRows,
  uids: ArrayLike<number>,
  times: Float64Array,
  precision: Precision,
): boolean {
  if (!hasCutTime(rows, precision)) return false;
  const { series, nanoseconds, refused } = rows;
  const uidOf = (row: number): number => uids[series[row]!]!;
  const order = Uint32Array.from({ length: rows.rows }, (_, row) => row)
    .filter((row) => !refused.has(row))
    .sort((a, b) => uidOf(a) - uidOf(b) || times[a]! - times[b]! || a - b);
  const refusedBefore = refused.size;
  const reason = cutTimeReason(precision);
  let first = order[0]!;
  for (const row of order) {
    if (uidOf(row) !== uidOf(first) || times[row] !== times[first]) first = row;
    else if (nanoseconds[row] !== nanoseconds[first]) rows.refuse(row, reason);
  }
  return refused.size > refusedBefore;
}

function hasCutTime({ rows, nanoseconds }: MeasurementRows, precision: Precision): boolean {
  if (precision === 'ns') return false;
  const tick = 1e9 / ticksPerSecond(precision);
  for (let row = 0; row < rows; row++) if (nanoseconds[row]! % tick !== 0) return true;
  return false;
}
