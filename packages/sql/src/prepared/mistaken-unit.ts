import type { Precision } from '@tdnode/common';

/** As milliseconds, these are the times from 2001 to 2103. In a finer unit, they are early in 1970. */
const LIKELY_MS_MIN = 1e12;
const LIKELY_MS_MAX = 4.2e12;

/**
 * Explains why a JavaScript number is hardly a time in this unit. Returns undefined if it may be one.
 * No safe number is a time in nanoseconds after April 1970.
 */
export function mistakenUnitOf(value: number, precision: Precision): string | undefined {
  if (precision === 'ms' || value < LIKELY_MS_MIN) return undefined;
  if (precision === 'us' && value >= LIKELY_MS_MAX) return undefined;
  return `in the database's unit, ${precision}, that is a time in 1970; pass a Date, or a bigint in that unit`;
}
