/** The options of an import (docs/write/import.md). The shell, the console and taosdemo spell them alike. */
import { TextEncodingError, encodingName, timeZone, type TimeZone } from '@tdnode/common';
import { ImportError, shown } from './import-error.ts';
import type { DateOrder } from './values/dates.ts';
import { TimePattern } from './values/time-pattern.ts';

/** The unit of numeric timestamps; `excel` is days since 1899-12-30. */
export type TimeUnit = 's' | 'ms' | 'us' | 'ns' | 'excel';
/** The decimal mark. */
export type Decimal = '.' | ',';

/** Omitted options are detected. Column names refer to the file. */
export interface ImportOptions {
  readonly encoding?: string;
  /** The name or number of a workbook's sheet. */
  readonly sheet?: string;
  /** One character, or `spaces` for columns that are aligned by them. */
  readonly separator?: string;
  /** Only double quotes delimit values; single quotes are ordinary characters. */
  readonly quote?: '"';
  /** Whether a backslash escapes quotes and backslashes between double quotes. */
  readonly escape?: 'backslash' | 'none';
  readonly decimal?: Decimal;
  readonly header?: boolean;
  readonly skip?: number;
  /** Whether to keep the apostrophe that protects `=1+1` in a spreadsheet. */
  readonly formulas?: 'keep' | 'unescape';
  /** The columns whose fields, joined by spaces, are the timestamp. */
  readonly time?: readonly string[];
  readonly time_format?: TimePattern;
  readonly time_unit?: TimeUnit;
  readonly date_order?: DateOrder;
  readonly timezone?: TimeZone;
  /** Whether `05:00-06:00` is a period, rather than a time with an offset. */
  readonly periods?: boolean;
  /** The meaning of a local time that occurs twice, where the order of the rows does not show it. */
  readonly repeated_hour?: 'first' | 'second';
  /** Moves a local time that clocks skip forward, as SQL does. */
  readonly skipped_hour?: 'shift';
  readonly create?: boolean;
  readonly tags?: readonly string[];
  readonly tbname?: string;
  /** Column name to SQL type. */
  readonly types?: ReadonlyMap<string, string>;
  /** Column name to the unit in which numbers such as `1.2 kW` are stored. */
  readonly units?: ReadonlyMap<string, string>;
  readonly ignore?: readonly string[];
  /** Whether a row replaces the values of a stored one with its time. Default: as `update` says. */
  readonly overwrite?: boolean;
  /** What a fraction does to an integer column of an existing table. Default: makes it DOUBLE. */
  readonly fractions?: 'widen' | 'round' | 'refuse';
  readonly max_errors?: number;
  /** How many times its size a compressed file may expand to. */
  readonly max_expansion?: number;
}

type Parsers = {
  readonly [K in keyof ImportOptions]-?: (text: string) => NonNullable<ImportOptions[K]>;
};

const TYPE =
  /^(.*?\S)\s+(bool|float|double|timestamp|(?:tiny|small|big)?int(?:\s+unsigned)?|json|(?:binary|nchar|varchar|varbinary)\s*\(\s*\d+\s*\))$/i;

const parsers: Parsers = {
  encoding: encodingName,
  sheet: (text) => text,
  separator(text) {
    if (text === 'spaces') return text;
    if (text === 'tab' || text === '\\t') return '\t';
    if (text.length === 1 && !/['"\r\n\\\w]/.test(text)) return text;
    throw new ImportError("expected one punctuation character, a space, 'spaces' or 'tab'");
  },
  quote: oneOf('"'),
  escape: oneOf('backslash', 'none'),
  decimal: oneOf('.', ','),
  header: yesOrNo,
  skip: count,
  formulas: oneOf('keep', 'unescape'),
  time: list,
  time_format: (text) => new TimePattern(text),
  time_unit: oneOf('s', 'ms', 'us', 'ns', 'excel'),
  date_order: oneOf('dmy', 'mdy', 'ymd'),
  timezone(text) {
    // Only the first word of a zone counts, which would make `GMT -06:00` UTC.
    if (/^(?:UTC|GMT)\s+[+-]/i.test(text.trim()))
      throw new ImportError('write the offset alone, such as -06:00 for six hours west of UTC');
    try {
      return timeZone(text);
    } catch (cause) {
      throw new ImportError('expected a time zone such as Asia/Shanghai, UTC or -06:00', { cause });
    }
  },
  periods: yesOrNo,
  repeated_hour: oneOf('first', 'second'),
  skipped_hour: oneOf('shift'),
  create: yesOrNo,
  tags: list,
  tbname: (text) => text.trim(),
  types: (text) => new Map(list(text).map(nameAndType)),
  units: (text) => new Map(list(text).map(nameAndUnit)),
  ignore: list,
  overwrite: yesOrNo,
  fractions: oneOf('widen', 'round', 'refuse'),
  max_errors: count,
  max_expansion: count,
};

/** Checks options given as text; empty values are left out. Throws ImportError. */
export function parseImportOptions(given: Readonly<Record<string, string>>): ImportOptions {
  const options: Record<string, unknown> = {};
  for (const [name, text] of Object.entries(given)) {
    if (!Object.hasOwn(parsers, name)) {
      const known = Object.keys(parsers).join(', ');
      throw new ImportError(`unknown import option ${shown(name)}; the options are ${known}`);
    }
    if (text === '') continue;
    try {
      options[name] = parsers[name as keyof Parsers](text);
    } catch (error) {
      if (!(error instanceof ImportError || error instanceof TextEncodingError)) throw error;
      throw new ImportError(`option ${name}=${shown(text)}: ${error.message}`);
    }
  }
  return options;
}

function oneOf<const T extends string>(...words: readonly T[]): (text: string) => T {
  return (text) => {
    const word = words.find((one) => one === text.toLowerCase());
    if (word !== undefined) return word;
    throw new ImportError(`expected ${words.map((one) => `'${one}'`).join(' or ')}`);
  };
}

function yesOrNo(text: string): boolean {
  if (/^(?:yes|true|1)$/i.test(text)) return true;
  if (/^(?:no|false|0)$/i.test(text)) return false;
  throw new ImportError("expected 'yes' or 'no'");
}

function count(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new ImportError('expected a non-negative integer');
}

function list(text: string): string[] {
  return text
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '');
}

function nameAndUnit(item: string): [string, string] {
  const space = item.lastIndexOf(' ');
  if (space < 0)
    throw new ImportError(`expected a column and a unit, such as "power kW", not ${shown(item)}`);
  return [item.slice(0, space).trimEnd(), item.slice(space + 1)];
}

function nameAndType(item: string): [string, string] {
  const [, name, type] = TYPE.exec(item) ?? [];
  if (name === undefined || type === undefined)
    throw new ImportError(
      `expected a column and a type, such as "id binary(20)", not ${shown(item)}`,
    );
  const spaced = type.toLowerCase().replace('varchar', 'binary').replaceAll(/\s+/g, ' ');
  return [name, spaced.includes('(') ? spaced.replaceAll(' ', '') : spaced];
}
