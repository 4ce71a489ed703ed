import { MS_PER_DAY, daysFromCivil, isCivilDate } from './civil.ts';

const ZERO = 48;

/**
 * The spellings that each reader accepts. All have the same groups, of which the last may be left
 * out: year, month, day, hour, minute, second, fraction, zone, and the offset's sign, hours,
 * minutes and seconds.
 */
const SPELLINGS = {
  /** `2026-03-01 12:00:00.5Z`: every field in full, no leap second, and no zone but `Z`. */
  plain: /^(\d{4})-(\d\d)-(\d\d)[ T]([01]\d|2[0-3]):([0-5]\d):([0-5]\d)(?:\.(\d+))?(Z)?$/,
  /** `20260301T1200+01`: each hyphen and colon is optional, and so are the seconds. */
  compact:
    /^(\d{4})-?(\d\d)-?(\d\d)[T ](\d\d):?(\d\d)(?::?(\d\d)(?:\.(\d+))?)?(?: ?(Z|([+-])(\d\d)(?::?(\d\d))?))?$/i,
  /** `2026-3-1 8:00 UTC`: short fields, an optional time of day, and offsets with seconds. */
  postgres:
    /^(\d{4})-(\d\d?)-(\d\d?)(?:[ T](\d\d?):(\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)?)? ?(Z|UTC|([+-])([01]\d)(?::?([0-5]\d)(?::([0-5]\d))?)?)?$/i,
} as const;

/** Which forms of ISO 8601 a reader accepts. */
export type IsoSpelling = keyof typeof SPELLINGS;

/** A time as it is written. */
export interface IsoTime {
  /** Whole seconds of the wall clock, as ms since 1970; NaN if there is no such date or time. */
  readonly localMs: number;
  /** The digits after the second. */
  readonly fraction: string;
  /** East of UTC; undefined if no zone is written, and NaN if it is out of range. */
  readonly offsetMs: number | undefined;
}

/**
 * Reads a time in ISO 8601 or RFC 3339. Returns undefined if the text is not spelled that way.
 * SQL's literals have a wider grammar, which timestamp-literal.ts reads from bytes.
 */
export function scanIsoTime(text: string, spelling: IsoSpelling): IsoTime | undefined {
  const match = SPELLINGS[spelling].exec(text);
  if (match === null) return undefined;
  return {
    localMs: midnightMs(match) + timeOfDayMs(match),
    fraction: match[7] ?? '',
    offsetMs: match[8] === undefined ? undefined : offsetMs(match),
  };
}

function midnightMs(match: RegExpExecArray): number {
  const year = numberOf(match[1]);
  const month = numberOf(match[2]);
  const day = numberOf(match[3]);
  return isCivilDate(year, month, day) ? daysFromCivil(year, month, day) * MS_PER_DAY : NaN;
}

function timeOfDayMs(match: RegExpExecArray): number {
  const hour = numberOf(match[4]);
  const minute = numberOf(match[5]);
  const second = numberOf(match[6]);
  // As in SQL's literals, seconds 60 and 61 overflow into the next minute.
  if (hour > 23 || minute > 59 || second > 61) return NaN;
  return ((hour * 60 + minute) * 60 + second) * 1000;
}

function offsetMs(match: RegExpExecArray): number {
  if (match[8] === 'Z') return 0;
  const hours = numberOf(match[10]);
  const minutes = numberOf(match[11]);
  if (hours > 24 || minutes > 59) return NaN;
  const ms = ((hours * 60 + minutes) * 60 + numberOf(match[12])) * 1000;
  return match[9] === '-' ? -ms : ms;
}

/** A field that is left out is 0. For so few digits, a loop is faster than `Number`. */
function numberOf(digits = ''): number {
  let value = 0;
  for (let i = 0; i < digits.length; i++) value = value * 10 + digits.charCodeAt(i) - ZERO;
  return value;
}
