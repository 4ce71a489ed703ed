/** The format strings of `to_char` and `to_timestamp`, as TDengine 3 defines them. */
import { formatItems, type FormatItem, type TagValue } from '@tdnode/common';
import { isNumeric } from '../functions/types.ts';
import { badArgument, literalText } from './literals.ts';
import type { ArgumentType } from './scalar-function.ts';

/** No pattern prints more bytes than this for each of its characters (`NS` prints nine). */
export const MAX_FORMAT_GROWTH = 5;

/** Splits a format into patterns and literal text; throws if a double quote is not closed. */
export function parseFormat(value: TagValue): FormatItem[] {
  const format = literalText(value);
  const items = formatItems(format);
  if (items === undefined)
    throw badArgument(`a double quote is not closed in the format '${format}'`);
  return items;
}

/**
 * Patterns of other systems, which would be copied or read in pieces. Each is matched only where it
 * can hardly be a word of literal text.
 */
const FOREIGN_PATTERNS: readonly RegExp[] = [
  // PostgreSQL's ISO years, weeks and quarters
  /iyyy?|iddd|(?<![a-xz])(?:iw|ww|q)(?![a-z\d])/i,
  // Its fill mode and zones
  /fm(?=yy|mm|mon|dd|day|dy|hh|mi|ss)|(?<=(?:mi|ss|ms|us) ?)(?:tz\b|of$)/i,
  // Fractions of a second in Java and Oracle
  /(?<![a-z])(?:sss|ff\d)/i,
  // strftime
  /%[YymdHMS](?![A-Za-z])/,
];

/** Says why a format is evidently written for another function; undefined if it is not. */
export function formatMisuse([value, format]: readonly ArgumentType[]): string | undefined {
  if (!(format?.value instanceof Uint8Array)) return undefined;
  const written = literalText(format.value);
  const unquoted = written.replaceAll('\\"', '').replaceAll(/"[^"]*"?/g, '"');
  if (isNumeric(value!.type) && /^(?:fm)?[$ls]?[09][09dg.,% ]*$/i.test(unquoted))
    return `'${written}' is a format for numbers, and only times are formatted; use round and cast`;
  for (const pattern of FOREIGN_PATTERNS) {
    const found = pattern.exec(unquoted);
    if (found !== null)
      return `there is no pattern ${found[0]}, as in '${written}'; if it is text, put it in double quotes`;
  }
  return undefined;
}
