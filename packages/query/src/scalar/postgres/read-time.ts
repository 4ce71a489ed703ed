/** Reads dates and times in ISO 8601. As in PostgreSQL, the parts that a type lacks are ignored. */
import {
  MS_PER_DAY,
  daysFromCivil,
  isCivilDate,
  localToLaterUtcMs,
  localToUtcMs,
  ticksOfText,
  type Precision,
  type TimeZone,
} from '@tdnode/common';
import { ticksPerMs } from '../instants.ts';
import { roundToEven } from '../../types/round-to-even.ts';
import { zoneNamed } from './zones.ts';

/** The types that hold a time, in the order in which they widen. */
export type TimeKind = 'date' | 'timestamp' | 'timestamptz';

/** What decides the ticks of a written time. */
export interface TimeSettings {
  readonly precision: Precision;
  readonly zone: TimeZone;
  /** For stored statements in dialect 4: every kind is an instant, the earlier one if there are two, and nothing is rounded. */
  readonly isAsIn03?: true;
}

/** A time as it is written. */
interface WrittenTime {
  /** Days since 1970; undefined if only a clock is written. */
  readonly day: number | undefined;
  /** Nanoseconds since midnight; undefined if only a date is written. */
  readonly clock: number | undefined;
  /** A zone, or milliseconds east of Greenwich. */
  readonly zone: TimeZone | number | undefined;
}

const DATE = /^(\d{4})(?:[-/](\d\d?)[-/](\d\d?)|(\d\d)(\d\d))(?:t|(?!\d))/i;
const CLOCK = /^(\d\d?):([0-5]?\d)(?::([0-5]?\d|60)(\.\d+)?)?(?: ?([ap])m\b)?/i;
const OFFSET = /^([+-])(0?\d|1[0-5])(?::?([0-5]\d)(?::([0-5]\d))?)?$/;
/** TDnode's own form of a time, which is too long to be a date without hyphens. */
const TICKS = /^\d{9,19}$/;
const NS_PER_MS = 1e6;

/** The days since 1970; undefined if there is no such date in our era. */
export function dayOf(year: number, month: number, day: number): number | undefined {
  return year >= 1 && isCivilDate(year, month, day) ? daysFromCivil(year, month, day) : undefined;
}

/** The ticks of a time, which may exceed 64 bits; undefined if the text is none. */
export function readTime(
  text: string,
  kind: TimeKind,
  settings: TimeSettings,
): number | bigint | undefined {
  const { precision, isAsIn03 = false } = settings;
  if (kind === 'timestamptz' && TICKS.test(text))
    return ticksOfText(text, precision, settings.zone);
  const { day, clock = 0, zone = settings.zone } = parse(text) ?? {};
  if (day === undefined) return undefined;

  const rounded = precision === 'ns' || isAsIn03 ? clock : roundToEven(clock / 1000) * 1000;
  const nanoseconds = kind === 'date' ? 0 : rounded;
  let ms = day * MS_PER_DAY + Math.floor(nanoseconds / NS_PER_MS);
  const toInstant = isAsIn03 ? localToUtcMs : localToLaterUtcMs;
  if (kind === 'timestamptz') ms = typeof zone === 'number' ? ms - zone : toInstant(zone, ms);
  else if (isAsIn03) ms = toInstant(settings.zone, ms);

  const perMs = ticksPerMs(settings);
  const rest = Math.floor(((nanoseconds % NS_PER_MS) * perMs) / NS_PER_MS);
  const ticks = ms * perMs + rest;
  const isWide = precision === 'ns' || !Number.isSafeInteger(ticks);
  return isWide ? BigInt(ms) * BigInt(perMs) + BigInt(rest) : ticks;
}

/** The microseconds since midnight; undefined if the text has no valid clock. */
export function readClock(text: string): number | undefined {
  const clock = parse(text)?.clock;
  return clock === undefined ? undefined : roundToEven(clock / 1000);
}

function parse(text: string): WrittenTime | undefined {
  let rest = text.trim();
  if (rest === 'epoch') return { day: 0, clock: undefined, zone: 0 };

  let day: number | undefined;
  const date = DATE.exec(rest);
  if (date !== null) {
    day = dayOf(Number(date[1]), Number(date[2] ?? date[4]), Number(date[3] ?? date[5]));
    if (day === undefined) return undefined;
    rest = rest.slice(date[0].length).trimStart();
  }

  let clock: number | undefined;
  const time = CLOCK.exec(rest);
  if (time !== null) {
    clock = nanosecondsOf(time);
    if (clock === undefined) return undefined;
    rest = rest.slice(time[0].length).trimStart();
  }

  if (rest === '') return { day, clock, zone: undefined };
  const zone = /^[a-z]/i.test(rest) ? zoneNamed(rest) : offsetMs(rest);
  return zone === undefined ? undefined : { day, clock, zone };
}

function nanosecondsOf([, written, minute, second = '0', fraction = '0', half]: RegExpExecArray):
  | number
  | undefined {
  let hour = Number(written);
  if (half !== undefined) {
    if (hour > 12) return undefined;
    hour = (hour % 12) + (half.toLowerCase() === 'p' ? 12 : 0);
  }
  const seconds = (hour * 60 + Number(minute)) * 60 + Number(second);
  const nanoseconds = seconds * 1e9 + Math.round(Number(fraction) * 1e9);
  return nanoseconds <= MS_PER_DAY * NS_PER_MS ? nanoseconds : undefined;
}

function offsetMs(text: string): number | undefined {
  const [, sign, hours, minutes = '0', seconds = '0'] = OFFSET.exec(text) ?? [];
  if (sign === undefined) return undefined;
  const size = ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000;
  return sign === '-' ? -size : size;
}
