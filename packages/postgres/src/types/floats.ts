/**
 * Writes `float4` and `float8` as PostgreSQL does: with the fewest digits that read back as the same
 * value, and with an exponent below 0.0001 and from 10⁶ or 10¹⁵ on.
 *
 * Without an exponent, no string is created. The value is multiplied exactly by the power of ten that
 * gives it 9 or 17 digits before the point. The result is the roundest integer that is nearer to
 * that product than half the gap between two floats.
 */
import { POWERS_OF_TEN } from '@tdnode/common';
import { floatText } from '@tdnode/query';
import { putDigits } from './integers.ts';

const ZERO = 48;
const MINUS = 45;
const POINT = 46;
const MIN_EXPONENT = -4;
/** 10⁻⁴ to 10¹⁵. */
const DECADES = Float64Array.from({ length: 20 }, (_, i) => Number(`1e${i + MIN_EXPONENT}`));
const MIN_BIT = -14;
/** 2⁻¹⁴ to 2⁴⁹, for the same range. */
const POWERS_OF_TWO = Float64Array.from({ length: 64 }, (_, i) => 2 ** (i + MIN_BIT));
/** Veltkamp's constant, which splits a double into halves whose products are exact. */
const SPLITTER = 2 ** 27 + 1;

const double = new Float64Array(1);
const halves = new Int32Array(double.buffer);

/** Writes `values[row]`, which is not NaN, in at most 24 bytes, and returns the end. */
export function putFloatText(
  out: Buffer,
  at: number,
  values: Float64Array,
  row: number,
  isSingle: boolean,
): number {
  const value = isSingle ? Math.fround(values[row]!) : values[row]!;
  double[0] = value;
  const high = halves[1]!;
  if (high < 0) out[at++] = MINUS;
  const size = Math.abs(value);
  if (size === 0) return putDigits(out, at, 0, 1);
  if (size < 1e-4 || size >= (isSingle ? 1e6 : 1e15))
    return at + out.write(floatText(size, isSingle), at, 'latin1');

  const bit = ((high >> 20) & 0x7ff) - 1023;
  let exponent = (bit * 1233) >> 12; // 1233 / 4096 is log₁₀ 2
  if (size >= DECADES[exponent + 1 - MIN_EXPONENT]!) exponent++;

  // Most measurements have at most six digits.
  if (exponent < 6) {
    const unit = POWERS_OF_TEN[5 - exponent]!;
    const digits = (size * unit + 0.5) | 0;
    if ((isSingle ? Math.fround(digits / unit) : digits / unit) === size)
      return putFixed(out, at, digits * 1000, 0, exponent);
  }

  const scale = POWERS_OF_TEN[(isSingle ? 8 : 16) - exponent]!;
  const halfGap = POWERS_OF_TWO[bit - MIN_BIT]! * scale * (isSingle ? 2 ** -24 : 2 ** -53);

  // Dekker's product: size · scale = product + excess = upper · 10⁸ + rest + excess.
  const product = size * scale;
  const a = SPLITTER * size - (SPLITTER * size - size);
  const b = SPLITTER * scale - (SPLITTER * scale - scale);
  const excess = a * b - product + a * (scale - b) + (size - a) * b + (size - a) * (scale - b);
  let upper = Math.floor(product * 1e-8);
  const rest = product - upper * 1e8;

  let lower = 0;
  for (let zeros = isSingle ? 3 : 2; zeros >= 0; zeros--) {
    const step = POWERS_OF_TEN[zeros]!;
    const steps = Math.floor((rest + excess) * DECADES[-zeros - MIN_EXPONENT]!);
    const middle = (steps + 0.5) * step - rest;
    lower =
      (excess > middle || (excess === middle && (steps & 1) === 1) ? steps + 1 : steps) * step;
    if (Math.abs(lower - rest - excess) < halfGap) break;
  }
  const carry = lower < 0 ? -1 : lower >= 1e8 ? 1 : 0;
  upper += carry;
  lower -= carry * 1e8;
  if (isSingle) return putFixed(out, at, (upper * 1e8 + lower) | 0, 0, exponent);
  return putFixed(out, at, upper | 0, lower | 0, exponent);
}

/** Writes the nine digits of `upper` and the eight of `lower`. The first counts 10^`exponent`. */
function putFixed(out: Buffer, at: number, upper: number, lower: number, exponent: number): number {
  if (upper === 1e9) return putFixed(out, at, 1e8, 0, exponent + 1);
  // The digits start one byte late, and those before the point then move into place.
  let end = at + 1;
  for (let i = exponent; i < 0; i++) out[end++] = ZERO;
  const isShort = lower === 0 && exponent < 4 && upper % 100_000 === 0;
  end = putDigits(out, end, isShort ? (upper / 100_000) | 0 : upper, isShort ? 4 : 9);
  if (lower > 0 || exponent > 8) end = putDigits(out, end, lower, 8);
  const point = at + Math.max(exponent, 0) + 1;
  for (let i = at; i < point; i++) out[i] = out[i + 1]!;
  out[point] = POINT;
  while (out[end - 1] === ZERO) end--;
  return end === point + 1 ? point : end;
}
