/** The formats of `to_char`, `to_timestamp` and the importer, as TDengine 3 defines them. */

/** The part of a time that a pattern's digits stand for. */
export type NumberField =
  | 'year'
  | 'month'
  | 'day'
  | 'dayOfYear'
  | 'dayOfWeek'
  | 'hour'
  | 'hour12'
  | 'minute'
  | 'second'
  | 'fraction'
  | 'zoneHour'
  | 'zoneMinute';

/** A pattern, or the text between two. */
export type FormatItem =
  | { readonly kind: 'text'; readonly bytes: Uint8Array }
  | {
      readonly kind: 'number';
      readonly pattern: string;
      readonly field: NumberField;
      readonly digits: number;
    }
  | {
      readonly kind: 'name';
      readonly pattern: string;
      readonly field: 'month' | 'dayOfWeek' | 'meridiem';
      /** From January, Sunday or AM on. */
      readonly names: readonly Uint8Array[];
      /** Shorter names are padded with spaces. */
      readonly width: number;
    };

type Pattern = Exclude<FormatItem, { kind: 'text' }>;

const encoder = new TextEncoder();
/** The names of the months, separated by spaces. */
export const MONTHS =
  'January February March April May June July August September October November December';
/** The names of the days, separated by spaces. */
export const DAYS = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday';

const upper = (text: string): string => text.toUpperCase();
const lower = (text: string): string => text.toLowerCase();

function numbers(pattern: string, field: NumberField, digits: number): Pattern[] {
  return [upper, lower].map((spell) => ({
    kind: 'number',
    pattern: spell(pattern),
    field,
    digits,
  }));
}

function names(
  pattern: string,
  field: 'month' | 'dayOfWeek' | 'meridiem',
  list: string,
  width: number,
): Pattern[] {
  return [upper, lower, String].map((spell) => ({
    kind: 'name',
    pattern: spell(pattern),
    field,
    names: list.split(' ').map((name) => encoder.encode(spell(name.slice(0, width)))),
    width,
  }));
}

/** Longest first, so that `DDD` is not read as `DD` and `D`. */
const PATTERNS: readonly Pattern[] = [
  ...[1, 2, 3, 4].flatMap((digits) => numbers('Y'.repeat(digits), 'year', digits)),
  ...numbers('MM', 'month', 2),
  ...numbers('DDD', 'dayOfYear', 3),
  ...numbers('DD', 'day', 2),
  ...numbers('D', 'dayOfWeek', 1),
  ...numbers('HH24', 'hour', 2),
  ...numbers('HH12', 'hour12', 2),
  ...numbers('HH', 'hour12', 2),
  ...numbers('MI', 'minute', 2),
  ...numbers('SS', 'second', 2),
  ...numbers('MS', 'fraction', 3),
  ...numbers('US', 'fraction', 6),
  ...numbers('NS', 'fraction', 9),
  ...numbers('TZH', 'zoneHour', 2),
  ...numbers('TZM', 'zoneMinute', 2),
  ...names('Month', 'month', MONTHS, 9),
  ...names('Mon', 'month', MONTHS, 3),
  ...names('Day', 'dayOfWeek', DAYS, 9),
  ...names('Dy', 'dayOfWeek', DAYS, 3),
  ...['AM', 'PM'].flatMap((pattern) => names(pattern, 'meridiem', 'AM PM', 2)),
  ...['A.M.', 'P.M.'].flatMap((pattern) => names(pattern, 'meridiem', 'A.M. P.M.', 4)),
].sort((a, b) => b.pattern.length - a.pattern.length);

/** Splits a format into patterns and literal text; undefined if a double quote is not closed. */
export function formatItems(format: string): FormatItem[] | undefined {
  const items: FormatItem[] = [];
  let text = '';
  let isQuoted = false;
  const endText = (): void => {
    if (text !== '') items.push({ kind: 'text', bytes: encoder.encode(text) });
    text = '';
  };
  for (let at = 0; at < format.length; at++) {
    const found = isQuoted ? undefined : PATTERNS.find((one) => format.startsWith(one.pattern, at));
    if (found !== undefined) {
      endText();
      items.push(found);
      at += found.pattern.length - 1;
    } else if (format.startsWith('\\"', at)) text += format[++at];
    else if (format[at] === '"') isQuoted = !isQuoted;
    else text += format[at];
  }
  if (isQuoted) return undefined;
  endText();
  return items;
}
