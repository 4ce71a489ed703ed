/** Weeks, months and years of a day, which is counted from 1970-01-01. */
import { civilFromDays, civilMonth, civilYear, daysFromCivil } from '@tdnode/common';

/** 0 for Sunday to 6 for Saturday. */
export function dayOfWeek(day: number): number {
  return day + 4 - Math.floor((day + 4) / 7) * 7;
}

/** 0 for Monday to 6 for Sunday. */
export function daysSinceMonday(day: number): number {
  return dayOfWeek(day - 1);
}

export function yearOf(day: number): number {
  return civilYear(civilFromDays(day));
}

/** 1 for 1 January. */
export function dayOfYear(day: number): number {
  return day - daysFromCivil(yearOf(day), 1, 1) + 1;
}

/** Months from January of the year 0 to the month of the day. */
export function monthNumber(day: number): number {
  const civil = civilFromDays(day);
  return civilYear(civil) * 12 + civilMonth(civil) - 1;
}

/** The first day of a month that is counted as by `monthNumber`. */
export function firstDayOfMonth(month: number): number {
  const year = Math.floor(month / 12);
  return daysFromCivil(year, month - year * 12 + 1, 1);
}

/** The `week` mode that gives ISO 8601 weeks. */
export const ISO_WEEKS = 3;

/** The week number in one of the modes 0 to 7 of TDengine 3 and MySQL. */
export function weekOfYear(day: number, mode: number): number {
  const startsMonday = (mode & 1) !== 0;
  const crossesYears = (mode & 2) !== 0;
  const needsFourDays = startsMonday !== mode >= 4;
  // A week belongs to the year of its fourth day, or of its first.
  const start = day - (startsMonday ? daysSinceMonday(day) : dayOfWeek(day));
  const deciding = start + (needsFourDays ? 3 : 0);
  const newYear = daysFromCivil(yearOf(crossesYears ? deciding : day), 1, 1);
  return Math.floor((deciding - newYear) / 7) + 1;
}
