/** PostgreSQL's `to_char` of numbers. A *cell* is the place of one digit or of the decimal point. */
import { SqlType } from '@tdnode/common';
import { valueOf } from '../../functions/cells.ts';
import { badArgument, literalOf, literalText } from '../literals.ts';
import type { ScalarFunction } from '../scalar-function.ts';
import { formatTokens, ordinalSuffix, type FormatToken } from './format-tokens.ts';
import { roundDecimal } from './number-functions.ts';
import { stringRows, total } from './row-functions.ts';

const PATTERNS =
  /(EEEE|RN|SP|[BCLV]|eeee|rn|sp|[bclv])|FM|MI|PL|PR|SG|TH|fm|mi|pl|pr|sg|th|[09.,DGSdgs]/y;
/** The significant digits that are printed of a float. */
const [FLOAT_DIGITS, DOUBLE_DIGITS] = [6, 15];

interface NumberFormat {
  readonly tokens: readonly FormatToken[];
  /** The patterns of the cells before and after the point. */
  readonly whole: string;
  readonly fraction: string | undefined;
  /** `FM`: no padding. */
  readonly isCompact: boolean;
  /** What stands directly before and after the digits. */
  readonly positive: readonly [string, string];
  readonly negative: readonly [string, string];
}

/** A rounded number. */
interface Digits {
  readonly isNegative: boolean;
  readonly whole: string;
  readonly fraction: string;
}

/** Throws TaosError for a format that is invalid or not supported. */
export function numberFormat(format: string): NumberFormat {
  const refuse = (why: string): Error => badArgument(`the number format '${format}' ${why}`);
  const tokens = formatTokens(format, PATTERNS);
  const matches = tokens.flatMap((token) => ('pattern' in token ? [token.pattern] : []));
  const unsupported = matches.find(([, name]) => name !== undefined);
  if (unsupported !== undefined) throw refuse(`has ${unsupported[0]}, which is not supported`);
  const names = matches.map(([name]) => name.toUpperCase().replace('D', '.'));
  const cellsOf = (some: readonly string[]): string =>
    some.filter((name) => '09.'.includes(name)).join('');
  const [whole = '', fraction, surplus] = cellsOf(names).split('.');
  if (surplus !== undefined) throw refuse('has several decimal points');
  if (/[,G] \./u.test(names.join(' ').replace('SG', '')))
    throw refuse('has a separator before its decimal point');
  const [sign, other] = names.filter((name) => /^(?:S|MI|PL|PR|SG)$/u.test(name));
  if (other !== undefined) throw refuse('has several signs');
  const cellsBefore = cellsOf(names.slice(0, names.indexOf(sign!))).length;
  if (sign === 'PR' && cellsBefore < cellsOf(names).length) throw refuse('has digits after PR');
  const isCompact = names.includes('FM');
  const signs = signsOf(sign, cellsBefore < whole.length, isCompact ? '' : ' ');
  return { tokens, whole, fraction, isCompact, ...signs };
}

function signsOf(
  pattern: string | undefined,
  isLeading: boolean,
  blank: string,
): Pick<NumberFormat, 'positive' | 'negative'> {
  if (pattern === 'S' && isLeading) return { positive: ['+', ''], negative: ['-', ''] };
  if (pattern === 'S') return { positive: ['', '+'], negative: ['', '-'] };
  if (pattern === 'PR') return { positive: [blank, blank], negative: ['<', '>'] };
  if (pattern === 'MI' || pattern === 'SG') return { positive: ['', ''], negative: ['', ''] };
  return { positive: [blank, ''], negative: ['-', ''] };
}

function decimalDigits(value: number | bigint, places: number): Digits {
  const rounded = typeof value === 'bigint' ? value : roundDecimal(value, places);
  const [mantissa = '', exponent = 0] = String(rounded < 0 ? -rounded : rounded).split('e');
  const [before = '', after = ''] = mantissa.split('.');
  const point = before.length + Number(exponent);
  const wholeLength = Math.max(1, point);
  const all = ('0'.repeat(wholeLength - point) + before + after).padEnd(wholeLength + places, '0');
  const fraction = all.slice(wholeLength, wholeLength + places);
  return { isNegative: rounded < 0, whole: all.slice(0, wholeLength), fraction };
}

/** Rounds as C's `printf` does: by the exact value, and halves to even. */
function floatDigits(value: number, wanted: number, significant: number): Digits {
  const size = Math.abs(value);
  const integer = String(BigInt(Math.round(size)));
  const places = Math.max(0, Math.min(wanted, significant - integer.length));
  let text = places === 0 ? integer : size.toFixed(places);
  const isHalf = (size * 2 ** (places + 1)) % 2 === 1;
  if (isHalf && Number(text.at(-1)) % 2 === 1) text = size.toFixed(places + 1).slice(0, -1);
  const [whole = '', fraction = ''] = text.split('.');
  return { isNegative: value < 0 || Object.is(value, -0), whole, fraction };
}

/** One character for each cell that has a value; a space for one that is not shown. */
function cellsOf(digits: Digits, format: NumberFormat): string {
  const width = format.whole.length;
  const places = digits.fraction.length;
  if (digits.whole.length > width) return `${'#'.repeat(width)}.${'#'.repeat(places)}`;
  const forced = format.isCompact ? (format.fraction ?? '').lastIndexOf('0') + 1 : places;
  let shown = places;
  while (shown > forced && digits.fraction[shown - 1] === '0') shown--;
  const firstZero = format.whole.indexOf('0');
  const significant = digits.whole === '0' && shown > 0 ? '' : digits.whole;
  const whole = significant.padStart(firstZero < 0 ? 0 : width - firstZero, '0').padStart(width);
  return places === 0 ? whole : `${whole}.${digits.fraction.slice(0, shown).padEnd(places)}`;
}

function printed(digits: Digits, format: NumberFormat): string {
  const { isNegative, whole, fraction } = digits;
  const [before, after] = isNegative ? format.negative : format.positive;
  const blank = format.isCompact ? '' : ' ';
  const cells = cellsOf(digits, format);
  const first = cells.search(/\S/u);
  const last = format.whole.length + (format.fraction === undefined ? -1 : fraction.length);
  const isOrdinal = !isNegative && format.fraction === undefined && cells[0] !== '#';
  let text = '';
  let at = 0;
  for (const token of format.tokens) {
    if ('text' in token) {
      text += token.text;
      continue;
    }
    const name = token.pattern[0].toUpperCase();
    if (name === ',' || name === 'G') text += /[\d#]/u.test(cells[at - 1] ?? '') ? ',' : blank;
    else if (name === 'MI') text += isNegative ? '-' : blank;
    else if (name === 'PL') text += isNegative ? blank : '+';
    else if (name === 'SG') text += isNegative ? '-' : '+';
    else if (name === 'TH' && isOrdinal)
      text += ordinalSuffix(Number(whole.slice(-2)), token.pattern[0]);
    else if ('09.D'.includes(name)) {
      // PostgreSQL ends the text where a float has no more digits, unless `FM` hides the cell.
      const isHidden = format.isCompact && name === '9';
      if (at >= cells.length && !isHidden) break;
      if (at === first) text += before;
      text += (cells[at] ?? ' ') === ' ' ? blank : cells[at];
      if (at++ === last) text += after;
    }
  }
  return text;
}

/** Takes a number, the constant format, and whether the number is a float rather than a decimal. */
export const numberToChar: ScalarFunction = total('pg number to_char', (args, rows) => {
  const [{ type, vector }, written, isFloat] = [args[0]!, args[1]!, args[2]!.constant === 1];
  const format = rows.compiled(() => numberFormat(literalText(literalOf(written, 'a format'))));
  const places = format.fraction?.length ?? 0;
  const significant = type === SqlType.FLOAT ? FLOAT_DIGITS : DOUBLE_DIGITS;
  return stringRows([args[0]!], rows, ({ row }) => {
    const value = valueOf(vector, row) as number | bigint;
    const digits = isFloat
      ? floatDigits(Number(value), places, significant)
      : decimalDigits(value, places);
    return printed(digits, format);
  });
});
