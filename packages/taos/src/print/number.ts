/**
 * Formats numbers like C's `printf`, as 2.1.2 does: FLOAT `%.5f`, DOUBLE `%.9f`. Ties round to
 * even, unlike in `toFixed`.
 */
import { shortestFloat } from '@tdnode/common';

/** `%.<digits>f` of a finite or infinite number of any size. */
export function fixed(value: number, digits: number): string {
  const size = Math.abs(value);
  const sign = value < 0 || Object.is(value, -0) ? '-' : '';
  if (size === Infinity) return `${sign}inf`;
  if (size >= 2 ** 53) return `${sign}${BigInt(size)}.${'0'.repeat(digits)}`;
  const text = size.toFixed(digits);
  const isTie = Math.abs((size * 2 ** (digits + 1)) % 2) === 1;
  const last = text.charCodeAt(text.length - 1) - 48;
  if (!isTie || last % 2 === 0) return sign + text;
  return sign + text.slice(0, -1) + String(last - 1); // `toFixed` rounded a tie up to an odd digit
}

/** Like `fixed`, but uses an exponent if the text would exceed `width`. */
export function fixedWithin(value: number, digits: number, width: number): string {
  const text = fixed(value, digits);
  return text.length <= width ? text : value.toExponential(digits);
}

/**
 * `%.<digits>f` if that round-trips as a double (or as a float, with `isSingle`); otherwise the
 * shortest text that does. This makes exports lossless.
 */
export function exact(value: number, digits: number, isSingle: boolean): string {
  const text = fixed(value, digits);
  const read = isSingle ? Math.fround(Number(text)) : Number(text);
  if (read === value) return text;
  return isSingle ? shortestFloat(value) : String(value);
}
