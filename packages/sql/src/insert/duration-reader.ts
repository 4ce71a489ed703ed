import type { SqlDialect } from '@tdnode/common';
import { DIGIT_0, LOWER_CASE, MINUS, PLUS, POINT } from '../lexer/ascii.ts';
import type { DurationUnit } from '../ast/query.ts';
import { durationOfText, integerDuration } from '../lexer/duration.ts';
import { isDigit, isNameByte, skipBlanks } from './token.ts';

/** What follows the sign after a time: a duration, or the reason why it is none. */
export type TimeOffset =
  | { readonly amount: number; readonly unit: string; readonly reason?: undefined }
  | { readonly reason: string };

/** `next` is the position after the offset. */
export type ReadOffset = TimeOffset & { readonly next: number };

/**
 * The unit of a plain number after a date. Unlike `d`, which is always 24 hours, it follows
 * daylight saving time.
 */
export const CALENDAR_DAYS = 'calendar days';

/** Reads an offset such as `+ 1s` after a time, or `+ 1` after a date. Returns undefined if no sign follows. */
export function readDuration(
  sql: Uint8Array,
  pos: number,
  end: number,
  dialect: SqlDialect,
  isAfterDate: boolean,
): ReadOffset | undefined {
  let at = skipBlanks(sql, pos, end);
  const sign = at < end ? sql[at]! : 0;
  if (sign !== PLUS && sign !== MINUS) return undefined;
  at = skipBlanks(sql, at + 1, end);
  let amount = 0;
  const start = at;
  for (; at < end && isDigit(sql[at]!); at++) amount = amount * 10 + sql[at]! - DIGIT_0;
  const direction = sign === MINUS ? -1 : 1;
  if (at === start && dialect !== 2) return readInterval(sql, start, end, direction);
  if (at === start) return malformed(sql, start, end);
  if (sql[at] === POINT) return readFraction(sql, start, end, direction);
  if (isAfterDate && at < end && !isNameByte(sql[at]!))
    return { amount: direction * amount, unit: CALENDAR_DAYS, next: at };
  const hasOneLetter = at + 1 < end && isNameByte(sql[at]!) && !isNameByte(sql[at + 1]!);
  if (!hasOneLetter) return malformed(sql, start, end);
  const unit = String.fromCharCode(sql[at]! | LOWER_CASE);
  return { amount: sign === MINUS ? -amount : amount, unit, next: at + 1 };
}

/** Reads a duration such as `interval '1 day'`. */
function readInterval(sql: Uint8Array, start: number, end: number, sign: 1 | -1): ReadOffset {
  const [all, text = ''] = /^interval\s*'([^']*)'/i.exec(textAt(sql, start, end)) ?? [];
  if (all === undefined) return malformed(sql, start, end);
  const next = start + all.length;
  const duration = durationOfText(text);
  if (duration === undefined)
    return { reason: `the timestamp offset '${text}' is no duration such as '1 day'`, next };
  return { amount: sign * duration.amount, unit: duration.unit, next };
}

/** Reads a fractional duration such as `0.5s` as an integer number of a smaller unit. */
function readFraction(sql: Uint8Array, start: number, end: number, sign: 1 | -1): ReadOffset {
  const text = wordAt(sql, start, end);
  const [all, number = '', letter = ''] = /^(\d+\.\d+)([buasmhdw])\b/i.exec(text) ?? [];
  if (all === undefined) return malformed(sql, start, end);
  const next = start + all.length;
  const whole = integerDuration(number, letter.toLowerCase() as DurationUnit);
  if (whole === undefined)
    return { reason: `the timestamp offset '${all}' has a fraction of a nanosecond`, next };
  return { amount: sign * whole.amount, unit: whole.unit, next };
}

function malformed(sql: Uint8Array, start: number, end: number): ReadOffset {
  const word = wordAt(sql, start, end);
  return {
    reason: `the timestamp offset '${word}' needs a number and one of the units b, u, a, s, m, h, d and w`,
    next: start + word.length,
  };
}

/** The letters, digits and points from `start` on. */
function wordAt(sql: Uint8Array, start: number, end: number): string {
  return /^[\w.]*/.exec(textAt(sql, start, end))![0];
}

function textAt(sql: Uint8Array, start: number, end: number): string {
  return latin1.decode(sql.subarray(start, Math.min(end, start + MAX_DURATION)));
}

const latin1 = new TextDecoder('latin1');
/** The longest fraction or `interval`, in bytes. */
const MAX_DURATION = 64;
