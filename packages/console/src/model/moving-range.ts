import { QUOTED } from '@tdnode/sql';
import { endsOf, withRange, type TimeRange } from './time-range.ts';

// Backtracking: `QUOTED` is checked, and the other alternative has no loop.
const ENDS = new RegExp(`${QUOTED}|\\$(from|to)\\b`, 'gu');

/**
 * Substitutes the range variables for a statement that runs repeatedly: the range keeps its length,
 * rounded up to seconds, and ends at the server's `now`. Pure.
 */
export function withMovingRange(sql: string, range: TimeRange): string {
  const { from, to } = endsOf(range, 0);
  const start = `(now - ${Math.ceil((to - from) / 1000)}s)`;
  const moving = sql.replaceAll(ENDS, (whole, end: string | undefined) => {
    if (end === undefined) return whole;
    return end === 'from' ? start : 'now';
  });
  return withRange(moving, range, 0);
}
