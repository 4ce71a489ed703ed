import {
  cutText,
  localToUtcMs,
  scanIsoTime,
  timeZone,
  type IsoTime,
  type TimeZone,
} from '@tdnode/common';
import type { SourceTime } from '@tdnode/sql';
import { MessageError, type ClockChange, type Time } from './row.ts';

/** The digits between each unit and a nanosecond. */
const DIGITS = { s: 9, ms: 6, us: 3, ns: 0 } as const;
const PER_SECOND = { s: 1, ms: 1e3, us: 1e6, ns: 1e9 } as const;
/** No zone sets its clocks back by more. */
const SHIFT_SECONDS_MAX = 3 * 3600;
const DECIMAL = /^(-?\d{1,20})(?:\.(\d+))?$/;

/** Sets a time from a value in the form that the statement states. Throws MessageError. */
export function readTime(
  value: string | number | bigint | boolean,
  time: SourceTime,
  into: Time,
): void {
  if (time.form !== 'iso' && typeof value === 'number' && Number.isSafeInteger(value)) {
    const perSecond = PER_SECOND[time.form];
    const fraction = ((value % perSecond) + perSecond) % perSecond;
    into.seconds = (value - fraction) / perSecond;
    into.nanoseconds = fraction * (1e9 / perSecond);
    return;
  }
  const nanoseconds = nanosecondsOf(String(value), time);
  const fraction = ((nanoseconds % 1_000_000_000n) + 1_000_000_000n) % 1_000_000_000n;
  into.seconds = Number((nanoseconds - fraction) / 1_000_000_000n);
  into.nanoseconds = Number(fraction);
  if (time.zone === undefined) return;
  const change = changeThatRepeats(into.seconds, timeZone(time.zone));
  if (change !== undefined && !hasOffset(String(value))) into.repeat = change;
}

function hasOffset(text: string): boolean {
  return scanIsoTime(text, 'compact')!.offsetMs !== undefined;
}

function changeThatRepeats(seconds: number, zone: TimeZone): ClockChange | undefined {
  const offsetAt = (time: number): number => zone.offsetMs(time * 1000) / 1000;
  const offset = offsetAt(seconds);
  const shiftSeconds = offset - offsetAt(seconds + SHIFT_SECONDS_MAX);
  if (shiftSeconds <= 0 || offsetAt(seconds + shiftSeconds) === offset) return undefined;
  let before = seconds;
  let atSeconds = seconds + shiftSeconds;
  while (atSeconds - before > 1) {
    const middle = Math.floor((before + atSeconds) / 2);
    if (offsetAt(middle) === offset) before = middle;
    else atSeconds = middle;
  }
  return { atSeconds, shiftSeconds };
}

function nanosecondsOf(text: string, { path, form, zone }: SourceTime): bigint {
  const invalid = (why: string): MessageError =>
    new MessageError(`the time "${cutText(text, 64)}" in ${path} ${why}`);
  if (form !== 'iso') {
    const [, whole, fraction = ''] = DECIMAL.exec(text) ?? [];
    if (whole === undefined) throw invalid(`is not a number of ${form} since 1970`);
    return BigInt(whole + fraction.slice(0, DIGITS[form]).padEnd(DIGITS[form], '0'));
  }
  const iso = scanIsoTime(text, 'compact');
  if (iso !== undefined && iso.offsetMs === undefined && zone === undefined)
    throw invalid("has no offset: state its zone, as in as iso timezone 'UTC'");
  const nanoseconds = iso && instantOf(iso, timeZone(zone ?? 'UTC'));
  if (nanoseconds !== undefined) return nanoseconds;
  throw invalid('is not a date and time such as 2026-03-01T12:00:00Z');
}

/** Nanoseconds since 1970; undefined if a field is out of range. */
function instantOf({ localMs, fraction, offsetMs }: IsoTime, zone: TimeZone): bigint | undefined {
  if (Number.isNaN(localMs) || Number.isNaN(offsetMs)) return undefined;
  const ms = offsetMs === undefined ? localToUtcMs(zone, localMs) : localMs - offsetMs;
  return BigInt(ms) * 1_000_000n + BigInt(fraction.slice(0, DIGITS.s).padEnd(DIGITS.s, '0'));
}
