import { MS_PER_DAY } from '@tdnode/common';
import type { WindowClause, WindowDuration } from '@tdnode/sql';

const HOUR_MS = 3_600_000;

/** The most ms of each unit. A duration without one counts ticks, of which none is longer than a ms. */
const LONGEST_MS: Readonly<Record<WindowDuration['unit'], number>> = {
  '': 1,
  b: 1e-6,
  u: 1e-3,
  a: 1,
  s: 1000,
  m: 60_000,
  h: HOUR_MS,
  d: MS_PER_DAY,
  w: 7 * MS_PER_DAY,
  n: 31 * MS_PER_DAY,
  y: 366 * MS_PER_DAY,
};

/** An upper bound of the length of a clause's windows, or Infinity if the rows decide their length. */
export function longestWindowMs(window: WindowClause | undefined): number {
  if (window?.kind !== 'interval') return Infinity;
  const { amount, unit } = window.width;
  // A window that follows the local clock is longer when that clock goes back.
  const isLocal = window.isLocal === true || LONGEST_MS[unit] >= MS_PER_DAY;
  return Math.ceil(amount * LONGEST_MS[unit]) + (isLocal ? HOUR_MS : 0);
}
