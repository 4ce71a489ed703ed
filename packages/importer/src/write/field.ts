/**
 * How text becomes a CSV field, for every export. A field is quoted whenever the importer would read it differently without quotes:
 * the empty string, the word NULL, outer whitespace, a leading single quote, and RFC 4180's special characters.
 */

const SPECIAL = /["\0-\x1f]|^[\s']|\s$|^$|^null$/i; // oxlint-disable-line no-control-regex
/** What spreadsheets evaluate, after any apostrophes that an earlier export added. */
const FORMULA = /^'*\s*[=+\-@]/;

/** An RFC 4180 field; NULL is the empty field. */
export function csvField(text: string | null, separator = ','): string {
  if (text === null) return '';
  return SPECIAL.test(text) || text.includes(separator) ? doubleQuoted(text) : text;
}

/** `csvField` for spreadsheets: an apostrophe keeps a formula as text. The importer removes it from files with a BOM. */
export function spreadsheetField(text: string | null, separator = ','): string {
  if (text !== null && FORMULA.test(text)) return doubleQuoted(`'${text}`);
  // Spreadsheets in some locales split at semicolons.
  return text?.includes(';') === true ? doubleQuoted(text) : csvField(text, separator);
}

/** The original text of a quoted `spreadsheetField`. */
export function unescapeFormula(text: string): string {
  return text.startsWith("'") && FORMULA.test(text) ? text.slice(1) : text;
}

/** Text in double quotes, with its own doubled. */
export function doubleQuoted(text: string): string {
  return `"${text.replaceAll('"', '""')}"`;
}

/** Whether `csvField` would quote the UTF-8 text in `bytes[from, to)`; allocates nothing. */
export function needsQuotes(bytes: Uint8Array, from: number, to: number): boolean {
  if (from === to || bytes[from] === 0x27) return true;
  for (let at = from; at < to; at++) {
    const byte = bytes[at]!;
    if (byte < 0x20 || byte === 0x22 || byte === 0x2c) return true;
  }
  let last = to - 1;
  while (last > from && (bytes[last]! & 0xc0) === 0x80) last--;
  return isSpaceAt(bytes, from) || isSpaceAt(bytes, last) || isNullWord(bytes, from, to);
}

function isNullWord(bytes: Uint8Array, from: number, to: number): boolean {
  if (to - from !== 4) return false;
  for (let i = 0; i < 4; i++) if ((bytes[from + i]! | 32) !== 'null'.charCodeAt(i)) return false;
  return true;
}

const WIDE_SPACES = new Set([0x1680, 0x2028, 0x2029, 0x202f, 0x205f, 0x3000, 0xfeff]);

/** Whether the character that starts at `at` is one that `trim` removes, other than a control character. */
function isSpaceAt(bytes: Uint8Array, at: number): boolean {
  const lead = bytes[at]!;
  if (lead < 0xe0) return lead === 0x20 || (lead === 0xc2 && bytes[at + 1] === 0xa0);
  if (lead > 0xef) return false;
  const code = ((lead & 15) << 12) | ((bytes[at + 1]! & 63) << 6) | (bytes[at + 2]! & 63);
  return (code >= 0x2000 && code <= 0x200a) || WIDE_SPACES.has(code);
}
