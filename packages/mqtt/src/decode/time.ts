import { cutText, parseNanoseconds, timeZone } from '@tdnode/common';
import type { SourceTime } from '@tdnode/sql';
import { MessageError, type Time } from './row.ts';

/** The digits between each unit and a nanosecond. */
const DIGITS = { s: 9, ms: 6, us: 3, ns: 0 } as const;
const PER_SECOND = { s: 1, ms: 1e3, us: 1e6, ns: 1e9 } as const;
const DECIMAL = /^(-?\d{1,20})(?:\.(\d+))?$/;
const ISO =
  /^(\d{4})-?(\d\d)-?(\d\d)[T ](\d\d):?(\d\d)(?::?(\d\d(?:\.\d+)?))?( ?(?:Z|[+-]\d\d(?::?\d\d)?))?$/;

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
}

function nanosecondsOf(text: string, { path, form, zone }: SourceTime): bigint {
  const invalid = (why: string): MessageError =>
    new MessageError(`the time "${cutText(text, 64)}" in ${path} ${why}`);
  if (form !== 'iso') {
    const [, whole, fraction = ''] = DECIMAL.exec(text) ?? [];
    if (whole === undefined) throw invalid(`is not a number of ${form} since 1970`);
    return BigInt(whole + fraction.slice(0, DIGITS[form]).padEnd(DIGITS[form], '0'));
  }
  const match = ISO.exec(text.toUpperCase());
  const [, year, month, day, hour, minute, second = '00', offset = ''] = match ?? [];
  if (match !== null && offset === '' && zone === undefined)
    throw invalid("has no offset: state its zone, as in as iso timezone 'UTC'");
  const full = `${year}-${month}-${day}T${hour}:${minute}:${second}${offset.trim()}`;
  const nanoseconds = match && parseNanoseconds(full, timeZone(zone ?? 'UTC'));
  if (typeof nanoseconds === 'bigint') return nanoseconds;
  throw invalid('is not a date and time such as 2026-03-01T12:00:00Z');
}
