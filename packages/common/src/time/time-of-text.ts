/** Reads the times that users write: timestamp literals, and those without seconds. */
import type { Precision } from '../types/schema.ts';
import type { TimeZone } from './time-zone.ts';
import { parseNanoseconds, parseTimestamp } from './timestamp-literal.ts';

/** `2026-03-29 08:00`, and the `2026-03-29 +02` that JDBC sends for a date. */
export const WITHOUT_SECONDS = /^(\d{4}-\d\d-\d\d)[ T](?=.)(\d\d:\d\d)?(Z|[+-][\d:]+)?$/;

/** The one reader of times in expressions and, outside dialect 2, in inserts. Returns ticks, or undefined if the text is no time. */
export function ticksOfText(
  text: string,
  precision: Precision,
  zone: TimeZone,
): number | bigint | undefined {
  const ticks = ticksOfLiteral(text, precision, zone);
  if (ticks !== undefined) return ticks;
  const [, date, time = '00:00', offset = ''] = WITHOUT_SECONDS.exec(text) ?? [];
  if (date === undefined) return undefined;
  return ticksOfLiteral(`${date} ${time}:00${offset}`, precision, zone);
}

function ticksOfLiteral(
  text: string,
  precision: Precision,
  zone: TimeZone,
): number | bigint | undefined {
  if (precision === 'ns') return parseNanoseconds(text, zone);
  const ticks = parseTimestamp(text, precision, zone);
  return ticks === ticks ? ticks : undefined;
}
