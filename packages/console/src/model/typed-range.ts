/** A time range as the text of its two ends. Pure. */
import { parseTimestamp, type TimeZone } from '@tdnode/common';
import { durationOfText, millisecondsOf } from '@tdnode/sql';
import { inLargestUnit } from './format.ts';
import type { TimeRange } from './time-range.ts';
import { timeText } from './time-text.ts';

/** Each end is a time, `now`, or `now` plus or minus a duration. */
export interface RangeText {
  readonly from: string;
  readonly to: string;
}

/** Why two texts are no range. */
export type RangeFault =
  | { readonly kind: 'invalid'; readonly text: string }
  | { readonly kind: 'reversed' };

/** SQL reads only years of four digits. */
const [EARLIEST, LATEST] = [Date.UTC(1000, 0), Date.UTC(9999, 11, 31)];
const NOW = 'now';
const WITHOUT_SECONDS = /^[\d-]{8,10}[ T]\d{1,2}:\d\d(?![\d:])/u;

/** The distance from now in ms; undefined unless the text is such as `now` or `now - 3h`. */
function offsetOf(text: string): number | undefined {
  if (!text.toLowerCase().startsWith(NOW)) return undefined;
  const rest = text.slice(NOW.length).trim();
  if (rest === '') return 0;
  const duration = durationOfText(rest.slice(1));
  const ms = duration && millisecondsOf(duration);
  if (ms === undefined) return undefined;
  if (rest.startsWith('-')) return -Math.round(ms);
  return rest.startsWith('+') ? Math.round(ms) : undefined;
}

function instantOf(text: string, zone: TimeZone, now: number): number | undefined {
  const offset = offsetOf(text);
  const literal = text.replace(WITHOUT_SECONDS, '$&:00');
  const at = offset === undefined ? parseTimestamp(literal, 'ms', zone) : now + offset;
  return at >= EARLIEST && at <= LATEST ? at : undefined;
}

/** A range from `now - …` to `now` moves with the clock. Any other is fixed. */
export function parseRange(text: RangeText, zone: TimeZone, now: number): TimeRange | RangeFault {
  const [start, end] = [text.from.trim(), text.to.trim()];
  const from = instantOf(start, zone, now);
  if (from === undefined) return { kind: 'invalid', text: start };
  const to = instantOf(end, zone, now);
  if (to === undefined) return { kind: 'invalid', text: end };
  if (from >= to) return { kind: 'reversed' };
  const moves = offsetOf(start) !== undefined && offsetOf(end) === 0;
  return moves ? { kind: 'last', ms: to - from } : { kind: 'between', from, to };
}

/** The inverse of `parseRange`. */
export function printRange(range: TimeRange, zone: TimeZone): RangeText {
  if (range.kind === 'last') {
    const [amount, unit] = inLargestUnit(range.ms);
    return { from: `${NOW} - ${amount}${unit.charAt(0)}`, to: NOW };
  }
  const print = (at: number): string => timeText(at, zone, { digits: at % 1000 === 0 ? 0 : 3 });
  return { from: print(range.from), to: print(range.to) };
}
