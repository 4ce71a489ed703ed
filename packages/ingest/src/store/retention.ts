/** Points that a database does not take for their time: one of them must not cost its neighbours their place. Pure. */
import type { DbOptions } from '@tdnode/common';
import type { MeasurementRows } from '../points/measurement-rows.ts';

const SECONDS_PER_DAY = 86_400;

/** Rows older than `keep` or later than `days` from now, with the reason. */
export function rowsOutside(
  { rows, seconds }: MeasurementRows,
  { keep, days }: Pick<DbOptions, 'keep' | 'days'>,
  nowMs: number,
): ReadonlyMap<number, string> {
  const now = nowMs / 1000;
  const from = now - keep[2] * SECONDS_PER_DAY;
  const to = now + days * SECONDS_PER_DAY;
  let outside: Map<number, string> | undefined;
  for (let row = 0; row < rows; row++) {
    const time = seconds[row]!;
    if (time >= from && time <= to) continue;
    outside ??= new Map();
    if (time < from)
      outside.set(row, `points beyond retention policy: older than keep ${keep[2]} (days)`);
    else outside.set(row, `a point is more than ${days} days in the future`);
  }
  return outside ?? NONE;
}

const NONE: ReadonlyMap<number, string> = new Map();
