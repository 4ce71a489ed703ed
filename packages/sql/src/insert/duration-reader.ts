import { DIGIT_0, LOWER_CASE, MINUS, PLUS, POINT } from '../lexer/ascii.ts';
import type { DurationUnit } from '../ast/query.ts';
import { integerDuration } from '../lexer/duration.ts';
import { isDigit, isNameByte, skipBlanks } from './token.ts';

/** Reads an offset such as `+ 1s` after a time. */
export function readDuration(
  sql: Uint8Array,
  pos: number,
  end: number,
): { readonly amount: number; readonly unit: string; readonly next: number } | undefined {
  let at = skipBlanks(sql, pos, end);
  const sign = at < end ? sql[at]! : 0;
  if (sign !== PLUS && sign !== MINUS) return undefined;
  at = skipBlanks(sql, at + 1, end);
  let amount = 0;
  const start = at;
  for (; at < end && isDigit(sql[at]!); at++) amount = amount * 10 + sql[at]! - DIGIT_0;
  if (at > start && sql[at] === POINT)
    return readFraction(sql, start, end, sign === MINUS ? -1 : 1);
  const isWhole = at > start && at + 1 < end && !isNameByte(sql[at + 1]!);
  const unit = isWhole ? String.fromCharCode(sql[at]! | LOWER_CASE) : '';
  return { amount: sign === MINUS ? -amount : amount, unit, next: at + 1 };
}

/** Reads a fractional duration such as `0.5s` as an integer number of a smaller unit. */
function readFraction(
  sql: Uint8Array,
  start: number,
  end: number,
  sign: 1 | -1,
): ReturnType<typeof readDuration> {
  const text = latin1.decode(sql.subarray(start, Math.min(end, start + MAX_DURATION)));
  const [all = '', number = '', letter = ''] = /^(\d+\.\d+)([buasmhdw])\b/i.exec(text) ?? [];
  const whole = integerDuration(number, letter.toLowerCase() as DurationUnit);
  if (whole === undefined) return { amount: 0, unit: '', next: start + Math.max(1, all.length) };
  return { amount: sign * whole.amount, unit: whole.unit, next: start + all.length };
}

const latin1 = new TextDecoder('latin1');
/** The longest fractional duration, in bytes. */
const MAX_DURATION = 64;
