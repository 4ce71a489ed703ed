/** Numbers as people and spreadsheets write them: with a decimal point or comma, and with digit groups. */
import type { Decimal } from '../options.ts';

/** A number that SQL accepts unchanged. */
export const SQL_NUMBER = /^[+-]?(?:\d+(?:\.\d+)?|\.\d+)(?:[eE][+-]?\d+)?$/;
const GROUPED = /^[+-]?[1-9]\d{0,2}([, '’\u00a0\u202f])\d{3}(?:\1\d{3})*(?:\.\d+)?$/;
/** Digits, signs and marks as Chinese and Japanese input methods type them. */
const FULL_WIDTH = /[\uff0b-\uff0e\uff10-\uff19]/g;
const MISSING = /^(?:|null|nan|-nan|n\/a|na|#n\/a|none|\\n|-{1,3}|–|—)$/i;

/**
 * Whether a field is a placeholder for a missing value, such as `n/a`. Does not apply to string
 * columns.
 */
export function isMissing(text: string): boolean {
  return text.length <= 4 && MISSING.test(text);
}

/** The SQL literal of `Infinity`, `+Inf` or `-inf`; undefined for any other text. */
export function infinityLiteral(text: string): string | undefined {
  const sign = /^([+-]?)inf(?:inity)?$/i.exec(text)?.[1];
  return sign === undefined ? undefined : `'${sign}Infinity'`;
}

/**
 * Returns the SQL literal of a number written with the given decimal mark; undefined if the text is
 * not a number.
 */
export function numberLiteral(text: string, decimal: Decimal): string | undefined {
  const ascii = text.replace(/^−/, '-').replaceAll(FULL_WIDTH, (wide) => wide.normalize('NFKC'));
  const pointed = decimal === ',' ? swapMarks(ascii) : ascii;
  if (SQL_NUMBER.test(pointed)) return pointed;
  if (/^[+-]?\d+\.(?:e[+-]?\d+)?$/i.test(pointed)) return pointed.replace('.', '');
  const mark = GROUPED.exec(pointed)?.[1];
  return mark === undefined ? undefined : pointed.replaceAll(mark, '');
}

/** The most characters that `shortDecimal` takes. Its digits and their power of ten are then exact doubles. */
export const SHORT_LENGTH = 15;
const [MINUS, POINT, ZERO] = [45, 46, 48];

/** Reads a text such as `-12.5`; NaN for any other form. */
export function shortDecimal(text: string): number {
  const isNegative = text.charCodeAt(0) === MINUS;
  let digits = 0;
  let mantissa = 0;
  let scale = 0;
  for (let at = isNegative ? 1 : 0; at < text.length; at++) {
    const digit = text.charCodeAt(at) - ZERO;
    if (digit >= 0 && digit <= 9) {
      mantissa = mantissa * 10 + digit;
      scale *= 10;
      digits++;
    } else if (digit === POINT - ZERO && scale === 0) scale = 1;
    else return NaN;
  }
  if (digits === 0) return NaN;
  return (isNegative ? -mantissa : mantissa) / Math.max(1, scale);
}

/** Beyond any integer type, and small enough to compute with. */
const MAX_EXPONENT = 400;

/** The value of a decimal or hexadecimal literal; undefined if it has a fraction. */
export function exactInteger(literal: string): bigint | undefined {
  if (/^0x/i.test(literal)) return BigInt(literal);
  const [mantissa = '', exponent = '0'] = literal.split(/e/i);
  const [whole = '', fraction = ''] = mantissa.split('.');
  const digits = `${whole}${fraction}`.replace(/^[+-]/, '');
  const places = fraction.length - Math.min(Number(exponent), MAX_EXPONENT + fraction.length);
  const kept = places <= 0 ? digits + '0'.repeat(-places) : digits.slice(0, -places);
  if (places > 0 && /[1-9]/.test(digits.slice(-places))) return undefined;
  return whole.startsWith('-') ? -BigInt(kept) : BigInt(kept);
}

/** The digits that any double is printed with, and the most that `toPrecision` gives. */
const DOUBLE_DIGITS = 17;
const MAX_PRECISION = 100;

/** Whether a stored FLOAT or DOUBLE, printed with as many digits as its literal, is that literal. */
export function keepsDigits(literal: string, stored: number, isFloat: boolean): boolean {
  if (/^0x/i.test(literal)) return BigInt(stored) === BigInt(literal);
  const digits = significantDigits(literal);
  if (digits.length > MAX_PRECISION)
    return Number.isInteger(stored) && BigInt(stored) === exactInteger(literal);
  if (digits === '' || stored === 0) return digits === '';
  // Programs print doubles with up to 17 digits, of which the last may be off.
  if (!isFloat && digits.length <= DOUBLE_DIGITS && /[.e]/i.test(literal)) return true;
  return significantDigits(stored.toPrecision(digits.length)) === digits;
}

/** Whether the double that is nearest to a number prints with the same digits. */
export function fitsDouble(literal: string): boolean {
  return significantDigits(literal) === significantDigits(String(Number(literal)));
}

function significantDigits(literal: string): string {
  const digits = literal.split(/e/i)[0]!.replaceAll(/\D/g, '');
  return digits.replace(/^0+/, '').replace(/(?<!0)0+$/, '');
}

function swapMarks(text: string): string {
  return text.replaceAll(/[.,]/g, (mark) => (mark === '.' ? ',' : '.'));
}
