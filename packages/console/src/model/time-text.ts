/** Times as text that SQL, run in the same zone, reads as the same instant. Pure. */
import { clockShiftMs, type TimeZone } from '@tdnode/common';

const MINUTE_MS = 60_000;

/** What `timeText` prints beyond whole seconds. */
export interface TimeDetail {
  /** Digits after the second. */
  readonly digits?: number;
  /** Nanoseconds within the millisecond. */
  readonly nanos?: number;
  /** Adds the offset even if the time is not ambiguous. */
  readonly withOffset?: boolean;
}

/** Whether the zone's clocks show this instant's time twice, because they are set back. */
export function isRepeated(ms: number, zone: TimeZone): boolean {
  return clockShiftMs(zone, ms + zone.offsetMs(ms)) > 0;
}

/** `2026-12-18 17:05:09`. A time that occurs twice ends in its offset: `2026-10-25 02:30:00+01:00`. */
export function timeText(
  ms: number,
  zone: TimeZone,
  { digits = 0, nanos = 0, withOffset = false }: TimeDetail = {},
): string {
  const hasOffset = withOffset || isRepeated(ms, zone);
  const exact = zone.offsetMs(ms);
  // Some historical offsets have seconds, which a literal's offset cannot express.
  const offset = hasOffset ? exact - (exact % MINUTE_MS) : exact;
  const local = new Date(ms + offset);
  if (Number.isNaN(local.getTime())) return String(ms);
  const iso = local.toISOString();
  const fraction = `${iso.slice(-5, -1)}${String(nanos).padStart(6, '0')}`;
  return (
    iso.slice(0, -5).replace('T', ' ') +
    (digits === 0 ? '' : fraction.slice(0, digits + 1)) +
    (hasOffset ? offsetText(offset) : '')
  );
}

/** A time in a list; a dash for NULL and 0, which `show` statements use for "never". */
export function timeCell(
  value: string | number | null | undefined,
  zone: TimeZone,
  detail?: TimeDetail,
): string {
  return typeof value === 'number' && value > 0 ? timeText(value, zone, detail) : '–';
}

function offsetText(ms: number): string {
  const minutes = Math.abs(ms) / MINUTE_MS;
  const two = (n: number): string => String(Math.floor(n)).padStart(2, '0');
  return `${ms < 0 ? '-' : '+'}${two(minutes / 60)}:${two(minutes % 60)}`;
}
