/** The strings and numbers of cells (ECMA-376, part 1, section 18). Only its format makes a number a date. */
import { MS_PER_DAY } from '@tdnode/common';
import { MAX_RECORD_LENGTH } from '../../read/record-reader.ts';
import { msOfDay } from '../../values/dates.ts';
import { clockField, dateField, excelMs } from '../../values/time-fields.ts';

/** What a format shows a number as. `clock` is a time of day without its date. */
export type NumberKind = 'number' | 'date' | 'clock' | 'duration';

/** How a cell shows its number. */
export interface NumberFormat {
  readonly kind: NumberKind;
  /** Whether a time has digits after the second. */
  readonly showsFraction: boolean;
}

/** The format of a cell without a style. */
export const GENERAL: NumberFormat = { kind: 'number', showsFraction: false };

/** The formats that have only an id. Those from 27 to 36 and from 50 are East Asian. */
const BUILT_IN: readonly (readonly [from: number, to: number, kind: NumberKind])[] = [
  [14, 17, 'date'],
  [18, 21, 'clock'],
  [22, 22, 'date'],
  [27, 31, 'date'],
  [32, 35, 'clock'],
  [36, 36, 'date'],
  [45, 45, 'clock'],
  [46, 46, 'duration'],
  [47, 47, 'clock'],
  [50, 54, 'date'],
  [55, 56, 'clock'],
  [57, 58, 'date'],
];
/** Excel counts 29 February 1900, which did not exist. */
const FALSE_LEAP_DAY = 60;
const MS_DIGITS = 3;
/** The id of the format `mm:ss.0`. */
const TENTHS = 47;

/** A format that the workbook does not define. */
export function builtInFormat(id: number): NumberFormat {
  const kind = BUILT_IN.find(([from, to]) => id >= from && id <= to)?.[2] ?? 'number';
  return { kind, showsFraction: id === TENTHS };
}

/** Reads a format that the workbook defines. */
export function formatOfCode(code: string): NumberFormat {
  return { kind: kindOfFormat(code), showsFraction: /s\]?\\?[.,]0/i.test(code) };
}

/** The kind of a format such as `dd/mm/yyyy` or `0.0 "kWh"`. */
export function kindOfFormat(code: string): NumberKind {
  const unquoted = code.replaceAll(/"[^"]*"?|[\\_*]./g, '');
  if (/\[(?:h+|m+|s+)\]/i.test(unquoted)) return 'duration';
  // Other brackets hold a colour, a locale or a condition.
  const letters = unquoted.replaceAll(/\[[^\]]*\]?/g, '').split(';')[0]!;
  // Some programs leave a unit unquoted, as in `0.0 kWh`.
  if (/[0#?]|general/i.test(letters.replace(/s[.,]0+/i, 's'))) return 'number';
  if (/[yd]/i.test(letters)) return 'date';
  if (/[hs]/i.test(letters)) return 'clock';
  return /m/i.test(letters) ? 'date' : 'number';
}

/** The date or time that a number of days stands for. */
export function timeField(days: number, kind: NumberKind, countsFrom1904: boolean): string {
  // A `clock` format may hide the date of a full timestamp, so only values below 2 are times of
  // day. That includes 1, which is 24:00.
  if (kind === 'duration' || (kind === 'clock' && days < 2))
    return (days < 0 ? '-' : '') + clockField(Math.round(Math.abs(days) * MS_PER_DAY), MS_DIGITS);
  if (!countsFrom1904 && Math.floor(days) === FALSE_LEAP_DAY) return '1900-02-29';
  const isBeforeLeapDay = !countsFrom1904 && days >= 1 && days < FALSE_LEAP_DAY;
  const ms = excelMs(isBeforeLeapDay ? days + 1 : days, countsFrom1904);
  const date = dateField(Math.floor(ms / MS_PER_DAY));
  // Midnight is left out, so that the date can be joined with a time of day from another column.
  return msOfDay(ms) === 0 ? date : `${date} ${clockField(msOfDay(ms), MS_DIGITS)}`;
}

/** Decodes the characters that XML cannot hold, such as `_x000D_`. */
export function unescaped(text: string): string {
  if (!text.includes('_x')) return text;
  return text.replaceAll(/_x([\da-fA-F]{4})_/g, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
}

/** Joins the runs of a string, without the pronunciation that Japanese workbooks add. */
export class RichText {
  #text = '';
  #isPhonetic = false;

  open(name: string): void {
    if (name === 'rPh') this.#isPhonetic = true;
  }

  close(name: string, text: string): void {
    if (name === 'rPh') this.#isPhonetic = false;
    else if (name === 't' && !this.#isPhonetic) this.#text += unescaped(text);
    if (this.#text.length > MAX_RECORD_LENGTH) throw new Error('a cell has more than 4 MiB');
  }

  /** Returns the string, and starts the next. */
  take(): string {
    const text = this.#text;
    this.#text = '';
    return text;
  }
}
