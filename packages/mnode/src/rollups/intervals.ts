/** The intervals that a rollup may have. Pure. */
import { MS_PER_DAY, invalidOperation } from '@tdnode/common';
import { durationOfText, millisecondsOf, type CreateRollup } from '@tdnode/sql';
import type { Rollup } from '../sdb/rollups.ts';

type Interval = CreateRollup['interval'];

const MS_PER_SECOND = 1000;
const YEARS_MAX = 100;

/** Returns the interval's literal. Throws TSC_INVALID_OPERATION. */
export function checkedInterval(interval: Interval, base: Rollup | undefined): string {
  const literal = `${interval.amount}${interval.unit}`;
  const refusal = (expected: string): Error =>
    invalidOperation('invalid interval of a rollup', `interval(${literal}): expected ${expected}`);
  if (!isInRange(interval)) throw refusal(`whole seconds, from 1s to ${YEARS_MAX}y`);
  if (base !== undefined && !isLongerMultiple(interval, durationOfText(base.definition.interval)!))
    throw refusal(
      `a longer multiple of ${base.definition.interval}, the interval of ${base.name} (m is minutes, n is months)`,
    );
  return literal;
}

function isInRange(interval: Interval): boolean {
  if (interval.amount <= 0) return false;
  const ms = millisecondsOf(interval);
  if (ms === undefined) return monthsOf(interval) <= YEARS_MAX * 12;
  return ms % MS_PER_SECOND === 0 && ms <= YEARS_MAX * 365 * MS_PER_DAY;
}

function isLongerMultiple(interval: Interval, base: Interval): boolean {
  const ms = millisecondsOf(interval);
  const baseMs = millisecondsOf(base);
  if (ms !== undefined) return baseMs !== undefined && ms > baseMs && ms % baseMs === 0;
  // Months consist of whole days, but of no longer fixed unit.
  if (baseMs !== undefined) return MS_PER_DAY % baseMs === 0;
  return monthsOf(interval) > monthsOf(base) && monthsOf(interval) % monthsOf(base) === 0;
}

function monthsOf({ amount, unit }: Interval): number {
  return unit === 'y' ? amount * 12 : amount;
}
