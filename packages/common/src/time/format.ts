/**
 * Formats timestamps as REST and the shell print them: `2021-01-01 00:00:00.123`,
 * `2021-01-01T00:00:00.123+0800` or RFC 3339, with 3, 6 or 9 fractional digits by precision.
 */
import type { Precision } from '../types/schema.ts';
import { civilDay, civilFromDays, civilMonth, civilYear } from './civil.ts';
import type { TimeZone } from './time-zone.ts';

/**
 * All styles show the time in the formatter's zone, even `utc`. `local` is
 * `YYYY-MM-DD HH:MM:SS.mmm`; `utc` has `T` instead of the space and ends in the zone's `+hhmm`;
 * `rfc3339` has `T` and ends in `+hh:mm` or `Z`; `postgres` is PostgreSQL's ISO style, such as
 * `2021-01-01 00:00:00.12+08`.
 */
export type TimestampStyle = 'local' | 'utc' | 'rfc3339' | 'postgres';

/**
 * The maximum length of a formatted timestamp: 7 digits of year, 9 of fraction, the zone, and a
 * margin.
 */
export const MAX_TIMESTAMP_BYTES = 48;

const DAY_SECONDS = 86_400;
const HOUR_SECONDS = 3600;
const ZERO = 48;

/** Ticks (timestamp units) per second and fractional digits, by precision. */
const scales = {
  ms: { ticks: 1e3, digits: 3 },
  us: { ticks: 1e6, digits: 6 },
  ns: { ticks: 1e9, digits: 9 },
} as const;

/**
 * Writes timestamps of one precision, zone and style into the caller's buffer, which must have
 * `MAX_TIMESTAMP_BYTES` free at the given offset.
 *
 * It caches the text of the last hour, so ascending times cost a few divisions each. On a day when
 * the zone's offset changes, the cache covers only one second.
 */
export class TimestampFormatter {
  readonly #zone: TimeZone;
  readonly #ticks: number;
  readonly #digits: number;
  readonly #style: TimestampStyle;
  /** `YYYY-MM-DD HH:` of the cached hour. */
  readonly #text = new Uint8Array(24);
  #textBytes = 0;
  #localDay = Number.NaN;
  #isBc = false;
  /**
   * The start of the cached UTC day in epoch seconds, and whether the zone's offset is constant
   * throughout that day.
   */
  #day = Number.NaN;
  #isOffsetConstant = false;
  /** The range of epoch seconds for which the cache is valid; initially empty. */
  #from = 0;
  #to = 0;
  /** The start of the cached hour and the zone's offset in it, in seconds. */
  #start = 0;
  #offset = 0;

  constructor(zone: TimeZone, precision: Precision, style: TimestampStyle) {
    this.#zone = zone;
    this.#ticks = scales[precision].ticks;
    this.#digits = scales[precision].digits;
    this.#style = style;
  }

  /** Writes `ticks` (an integer within ±2⁵³) at offset `at`, and returns the end offset. */
  write(target: Uint8Array, at: number, ticks: number): number {
    const seconds = Math.floor(ticks / this.#ticks);
    return this.#writeParts(target, at, seconds, ticks - seconds * this.#ticks);
  }

  /** Like `write`, for ticks beyond ±2⁵³ (nanoseconds). */
  writeWide(target: Uint8Array, at: number, ticks: bigint): number {
    const unit = BigInt(this.#ticks);
    const rest = ticks % unit;
    const isBefore = rest < 0n;
    const seconds = Number(ticks / unit) - (isBefore ? 1 : 0);
    return this.#writeParts(target, at, seconds, Number(isBefore ? rest + unit : rest));
  }

  #writeParts(target: Uint8Array, at: number, seconds: number, fraction: number): number {
    if (seconds < this.#from || seconds >= this.#to) this.#rememberHour(seconds);
    const text = this.#text;
    const length = this.#textBytes;
    for (let i = 0; i < length; i++) target[at + i] = text[i]!;
    const p = at + length;
    const rest = (seconds - this.#start) | 0;
    const minutes = (rest / 60) | 0;
    putPair(target, p, minutes);
    target[p + 2] = 58;
    putPair(target, p + 3, rest - minutes * 60);
    target[p + 5] = 46;
    const end = putFraction(target, p + 6, fraction, this.#digits);
    if (this.#style === 'local') return end;
    if (this.#style === 'postgres') return putPostgresEnd(target, end, this.#offset, this.#isBc);
    return putZone(target, end, this.#offset, this.#style === 'rfc3339');
  }

  /** Caches the local hour that contains a time, clipped to its UTC day. */
  #rememberHour(seconds: number): void {
    const day = Math.floor(seconds / DAY_SECONDS) * DAY_SECONDS;
    if (day !== this.#day) {
      const first = this.#zone.offsetMs(day * 1000);
      this.#isOffsetConstant = first === this.#zone.offsetMs((day + DAY_SECONDS - 1) * 1000);
      this.#day = day;
      this.#offset = Math.trunc(first / 1000);
    }
    const isOffsetConstant = this.#isOffsetConstant;
    if (!isOffsetConstant) this.#offset = Math.trunc(this.#zone.offsetMs(seconds * 1000) / 1000);
    const offset = this.#offset;
    const hour = Math.floor((seconds + offset) / HOUR_SECONDS);
    this.#start = hour * HOUR_SECONDS - offset;
    this.#from = isOffsetConstant ? Math.max(this.#start, day) : seconds;
    this.#to = isOffsetConstant
      ? Math.min(this.#start + HOUR_SECONDS, day + DAY_SECONDS)
      : seconds + 1;
    const localDay = Math.floor(hour / 24);
    if (localDay !== this.#localDay) this.#rememberDate(localDay);
    putPair(this.#text, this.#textBytes - 3, hour - localDay * 24);
  }

  /** Writes the date part of the cached text. */
  #rememberDate(localDay: number): void {
    const civil = civilFromDays(localDay);
    this.#isBc = this.#style === 'postgres' && civilYear(civil) < 1;
    const year = this.#isBc ? 1 - civilYear(civil) : civilYear(civil);
    const sign = year < 0 ? '-' : '';
    const between = this.#style === 'local' || this.#style === 'postgres' ? ' ' : 'T';
    const text = `${sign}${String(Math.abs(year)).padStart(4, '0')}-00-00${between}00:`;
    for (let i = 0; i < text.length; i++) this.#text[i] = text.charCodeAt(i);
    putPair(this.#text, text.length - 9, civilMonth(civil));
    putPair(this.#text, text.length - 6, civilDay(civil));
    this.#textBytes = text.length;
    this.#localDay = localDay;
  }
}

/** Formats one timestamp as a string, for cold paths. */
export function formatTimestamp(
  ticks: number | bigint,
  precision: Precision,
  zone: TimeZone,
  style: TimestampStyle = 'local',
): string {
  const target = new Uint8Array(MAX_TIMESTAMP_BYTES);
  const formatter = new TimestampFormatter(zone, precision, style);
  const end =
    typeof ticks === 'bigint'
      ? formatter.writeWide(target, 0, ticks)
      : formatter.write(target, 0, ticks);
  return String.fromCharCode(...target.subarray(0, end));
}

function putPair(target: Uint8Array, at: number, value: number): void {
  const tens = (value / 10) | 0;
  target[at] = ZERO + tens;
  target[at + 1] = ZERO + value - tens * 10;
}

/** Writes exactly `digits` digits, zero-padded. */
function putFraction(target: Uint8Array, at: number, fraction: number, digits: number): number {
  let rest = fraction | 0; // integer division is faster
  for (let i = digits - 1; i >= 0; i--) {
    const tenth = (rest / 10) | 0;
    target[at + i] = ZERO + rest - tenth * 10;
    rest = tenth;
  }
  return at + digits;
}

/** Writes `+hhmm`, or for RFC 3339 `+hh:mm` or `Z`. */
function putZone(
  target: Uint8Array,
  at: number,
  offsetSeconds: number,
  isRfc3339: boolean,
): number {
  if (isRfc3339 && offsetSeconds === 0) {
    target[at] = 90;
    return at + 1;
  }
  const minutes = Math.trunc(Math.abs(offsetSeconds) / 60);
  target[at] = offsetSeconds < 0 ? 45 : 43;
  const hours = (minutes / 60) | 0;
  putPair(target, at + 1, hours);
  const minutesAt = isRfc3339 ? at + 4 : at + 3;
  if (isRfc3339) target[at + 3] = 58;
  putPair(target, minutesAt, minutes - hours * 60);
  return minutesAt + 2;
}

/** Drops the zeros at the end of the fraction, and writes `+hh[:mm[:ss]]` and the era. */
function putPostgresEnd(
  target: Uint8Array,
  end: number,
  offsetSeconds: number,
  isBc: boolean,
): number {
  let at = end;
  while (target[at - 1] === ZERO) at--;
  if (target[at - 1] === 46) at--;
  let separator = offsetSeconds < 0 ? 45 : 43;
  let rest = Math.abs(offsetSeconds) | 0;
  do {
    const part = (rest / HOUR_SECONDS) | 0;
    target[at] = separator;
    putPair(target, at + 1, part);
    at += 3;
    separator = 58;
    rest = (rest - part * HOUR_SECONDS) * 60;
  } while (rest > 0);
  if (isBc) for (const letter of ' BC') target[at++] = letter.charCodeAt(0);
  return at;
}
