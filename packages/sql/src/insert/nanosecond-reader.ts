/**
 * Reads the usual timestamp of an 'ns' database, an integer of 19 digits, without a BigInt. The
 * first nine digits, the prefix, count units of ten seconds. Their ticks are an exact double,
 * because 10¹⁰ is 2¹⁰ × 5¹⁰, and a prefix times 5¹⁰ is below 2⁵³.
 */
import { DIGIT_0 } from '../lexer/ascii.ts';
import type { ColumnBuffer } from './column-buffer.ts';

const TWO_32 = 2 ** 32;
/** The number of digits in the prefix, and the ticks per unit of its value. */
const PREFIX_DIGITS = 9;
const PREFIX_UNIT = 10_000_000_000;
const DIGITS = 19;
/** From this prefix on a time might exceed NS_TIME_MAX, so the general path decides. */
const PREFIX_LIMIT = 460_718_241;

const double = new Float64Array(1);
const halves = new Uint32Array(double.buffer);

/**
 * Reads 19 digits at `start` as the time of `row`. Returns the position after them, or -1 if there
 * are fewer or the general path is needed. The statement's last byte must not be a digit.
 */
export function readNanoseconds(
  column: ColumnBuffer,
  row: number,
  sql: Uint8Array,
  start: number,
): number {
  let first = 0;
  let rest = 0;
  for (let i = 0; i < DIGITS; i++) {
    const digit = sql[start + i]! - DIGIT_0;
    if (!(digit >= 0 && digit <= 9)) return -1;
    if (i < PREFIX_DIGITS) first = first * 10 + digit;
    else rest = rest * 10 + digit;
  }
  if (first >= PREFIX_LIMIT) return -1;
  const prefixTicks = first * PREFIX_UNIT;
  const prefixHigh = Math.floor(prefixTicks / TWO_32);
  const low = prefixTicks - prefixHigh * TWO_32 + rest;
  const carry = Math.floor(low / TWO_32);
  halves[0] = low - carry * TWO_32;
  halves[1] = prefixHigh + carry;
  column.f64[row] = double[0]!;
  return start + DIGITS;
}
