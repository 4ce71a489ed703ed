/** Times of day that are written without separators, such as `093500`, or `93500` as a number. */
import type { CsvRecord } from '../read/record-reader.ts';
import type { ColumnProfile } from '../values/column-profile.ts';
import { parseTimeOfDay } from '../values/dates.ts';

/** How a column writes such times. */
export interface DigitClock {
  /** The digits before any decimal point, with leading zeros: 4, 6, or 9 with milliseconds. */
  readonly count: number;
  /** False if the values could as well be a count, or have lost more leading zeros. */
  readonly isEvident: boolean;
}

/**
 * Maps the length of a column's longest value to `DigitClock.count`. That value may lack the hour's
 * leading zero.
 */
const COUNTS: ReadonlyMap<number, number> = new Map([
  [3, 4],
  [4, 4],
  [5, 6],
  [6, 6],
  [8, 9],
  [9, 9],
]);
const MINUTE_DIGITS = 4;
const SECOND_DIGITS = 6;
/** The share of values that must be valid times of day. It tolerates a few damaged rows. */
const MIN_VALID_SHARE = 0.95;
const DIGITS = /^\d+(?:\.\d+)?$/;

/** Undefined unless nearly all values of the column are valid times of day in digits. */
export function digitClockOf(
  { index, profile }: { readonly index: number; readonly profile: ColumnProfile },
  sample: readonly CsvRecord[],
): DigitClock | undefined {
  if (profile.pointNumbers * 2 <= profile.values || profile.isCompactDate) return undefined;
  const values = sample.map(({ fields }) => fields[index] ?? '').filter((one) => DIGITS.test(one));
  const lengths = new Set(values.map(wholeDigits));
  // The profile of a new table covers the whole file, whose later hours may be longer.
  const longest = profile.integers === profile.values ? profile.maxBytes : Math.max(...lengths);
  const count = COUNTS.get(longest);
  if (count === undefined || (profile.decimalDigits > 0 && count !== SECOND_DIGITS))
    return undefined;
  const valid = values.filter((one) => parseTimeOfDay(clockText(one, count)) !== undefined);
  if (valid.length < values.length * MIN_VALID_SHARE) return undefined;
  const isPadded = lengths.size === 1 && lengths.has(count);
  return { count, isEvident: isPadded || count > MINUTE_DIGITS };
}

/** `93500` with 6 digits is `09:35:00`. Any other text stays as it is. */
export function clockText(field: string, count: number): string {
  const length = wholeDigits(field);
  if (length > count || !DIGITS.test(field)) return field;
  const text = field.padStart(field.length + count - length, '0');
  const minutes = `${text.slice(0, 2)}:${text.slice(2, MINUTE_DIGITS)}`;
  if (count === MINUTE_DIGITS) return minutes + text.slice(MINUTE_DIGITS);
  if (count === SECOND_DIGITS) return `${minutes}:${text.slice(MINUTE_DIGITS)}`;
  return `${minutes}:${text.slice(MINUTE_DIGITS, SECOND_DIGITS)}.${text.slice(SECOND_DIGITS)}`;
}

function wholeDigits(number: string): number {
  const point = number.indexOf('.');
  return point < 0 ? number.length : point;
}
