/**
 * SQL durations: an integer and a unit. b (ns), u (µs), a (ms), s, m, h, d and w have a fixed
 * length; n (month) and y (year) follow the calendar of a time zone.
 */
import type { Precision } from '../types/schema.ts';
import {
  civilDay,
  civilFromDays,
  civilMonth,
  civilYear,
  lastDayOf,
  daysFromCivil,
  MS_PER_DAY,
} from './civil.ts';
import type { TimeZone } from './time-zone.ts';
import { localToUtcMs } from './zone.ts';

/** Units of a duration literal: nano, micro, milliseconds, seconds, minutes, hours, days, weeks, months, years. */
export type DurationUnit = 'b' | 'u' | 'a' | 's' | 'm' | 'h' | 'd' | 'w' | 'n' | 'y';

/** Nanoseconds of the units of fixed length. */
const nanoseconds: { readonly [unit: string]: number | undefined } = {
  b: 1,
  u: 1e3,
  a: 1e6,
  s: 1e9,
  m: 60e9,
  h: 3600e9,
  d: 86_400e9,
  w: 7 * 86_400e9,
};

/**
 * Returns the ticks per second. A tick is the unit of a database's timestamps: 1 ms, 1 µs or 1 ns.
 */
export function ticksPerSecond(precision: Precision): number {
  return precision === 'ms' ? 1e3 : precision === 'us' ? 1e6 : 1e9;
}

/** Whether the unit's length depends on the calendar. */
export function isCalendarUnit(unit: string): boolean {
  return unit === 'n' || unit === 'y';
}

/**
 * Converts a fixed-length duration to ticks, truncating. Without a unit, it is in ticks already.
 * Returns NaN for calendar and unknown units.
 */
export function durationTicks(amount: number, unit: string, precision: Precision): number {
  const length = nanoseconds[unit];
  if (length === undefined) return unit === '' ? amount : NaN;
  const tick = 1e9 / ticksPerSecond(precision);
  return length >= tick ? amount * (length / tick) : Math.trunc(amount / (tick / length));
}

/**
 * Adds months in the zone's calendar. The local time of day is kept, and the day is clamped to the
 * month's end: a month after 31 January is 28 February.
 */
export function addMonths(
  ticks: number,
  months: number,
  precision: Precision,
  zone: TimeZone,
): number {
  const perMs = ticksPerSecond(precision) / 1000;
  const ms = Math.floor(ticks / perMs);
  const local = ms + zone.offsetMs(ms);
  const days = Math.floor(local / MS_PER_DAY);
  const civil = civilFromDays(days);
  const month = civilYear(civil) * 12 + civilMonth(civil) - 1 + months;
  const year = Math.floor(month / 12);
  const ofYear = month - year * 12 + 1;
  const day = daysFromCivil(year, ofYear, Math.min(civilDay(civil), lastDayOf(year, ofYear)));
  const moved = localToUtcMs(zone, day * MS_PER_DAY + (local - days * MS_PER_DAY));
  return moved * perMs + (ticks - ms * perMs);
}

/** Like `addMonths`, also for ticks that a double cannot hold. */
export function addMonthsExactly(
  ticks: number | bigint,
  months: number,
  precision: Precision,
  zone: TimeZone,
): number | bigint {
  if (typeof ticks === 'number') return addMonths(ticks, months, precision, zone);
  const perMs = BigInt(ticksPerSecond(precision) / 1000);
  return BigInt(addMonths(Number(ticks / perMs), months, 'ms', zone)) * perMs + (ticks % perMs);
}
