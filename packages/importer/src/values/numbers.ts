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

/** Whether the double that is nearest to a number prints with the same digits. */
export function fitsDouble(literal: string): boolean {
  return significantDigits(literal) === significantDigits(String(Number(literal)));
}

function significantDigits(literal: string): string {
  const digits = literal.split('e')[0]!.replaceAll(/\D/g, '');
  return digits.replace(/^0+/, '').replace(/(?<!0)0+$/, '');
}

function swapMarks(text: string): string {
  return text.replaceAll(/[.,]/g, (mark) => (mark === '.' ? ',' : '.'));
}
