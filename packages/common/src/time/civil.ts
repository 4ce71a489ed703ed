/**
 * Proleptic Gregorian calendar arithmetic on integers, without Date objects. A civil date is a
 * year, month and day, and days count from 1970-01-01. In these formulas the year starts in March,
 * so that the leap day comes last, and an era is one 400-year cycle of leap years.
 */
export const MS_PER_DAY = 86_400_000;

/**
 * Returns the days from 1970-01-01 to a date. `month` is 1 to 12; a `day` beyond the month's end
 * overflows into the next month.
 */
export function daysFromCivil(year: number, month: number, day: number): number {
  const y = month <= 2 ? year - 1 : year;
  const era = Math.floor(y / 400);
  const yearOfEra = y - era * 400;
  const shifted = month > 2 ? month - 3 : month + 9;
  const dayOfYear = Math.floor((153 * shifted + 2) / 5) + day - 1;
  const dayOfEra =
    yearOfEra * 365 + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100) + dayOfYear;
  return era * 146_097 + dayOfEra - 719_468;
}

/**
 * Returns a date packed as `year * 512 + month * 32 + day`, which `civilYear`, `civilMonth` and
 * `civilDay` unpack.
 */
export function civilFromDays(days: number): number {
  const z = days + 719_468;
  const era = Math.floor(z / 146_097);
  const dayOfEra = z - era * 146_097;
  const yearOfEra = Math.floor(
    (dayOfEra -
      Math.floor(dayOfEra / 1460) +
      Math.floor(dayOfEra / 36_524) -
      Math.floor(dayOfEra / 146_096)) /
      365,
  );
  const dayOfYear =
    dayOfEra - (365 * yearOfEra + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100));
  const shifted = Math.floor((5 * dayOfYear + 2) / 153);
  const day = dayOfYear - Math.floor((153 * shifted + 2) / 5) + 1;
  const month = shifted < 10 ? shifted + 3 : shifted - 9;
  const year = yearOfEra + era * 400 + (month <= 2 ? 1 : 0);
  return year * 512 + month * 32 + day;
}

/** The year of a packed civil date. */
export function civilYear(civil: number): number {
  return Math.floor(civil / 512);
}

/** The month of a packed civil date, 1 to 12. */
export function civilMonth(civil: number): number {
  return Math.floor(civil / 32) & 15;
}

/** The day of a packed civil date, 1 to 31. */
export function civilDay(civil: number): number {
  return civil - Math.floor(civil / 32) * 32;
}

const LAST_DAYS = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31] as const;

/** How many days a month (1 to 12) has. */
export function lastDayOf(year: number, month: number): number {
  const isLeap = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0);
  return month === 2 && isLeap ? 29 : LAST_DAYS[month - 1]!;
}

/** Whether the calendar has this date. Years before 0 are refused. */
export function isCivilDate(year: number, month: number, day: number): boolean {
  return year >= 0 && month >= 1 && month <= 12 && day >= 1 && day <= lastDayOf(year, month);
}
