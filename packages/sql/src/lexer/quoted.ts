/**
 * Quoting and unquoting. A string is read the same way as a value, a tag, a password or in a
 * condition. A doubled quote stands for one. In dialect 2 a backslash is dropped only where it
 * escapes something: `'it\'s'` is `it's`, and `'c:\temp'` is unchanged. Dialect 3 has more escapes
 * (`unescaped`).
 *
 * Names and aliases keep backslashes, and end at the first quote that is not doubled. In regular
 * expressions a backslash is literal, except before the quote.
 */
import type { SqlDialect } from '@tdnode/common';
import {
  BACKSLASH,
  CARRIAGE_RETURN,
  DOUBLE_QUOTE,
  LETTER_N,
  LETTER_R,
  LETTER_T,
  LETTER_X,
  LINE_FEED,
  PERCENT,
  QUOTE,
  TAB,
  UNDERSCORE,
} from './ascii.ts';

/**
 * The character that a backslash and the character `code` stand for; -1 if both stay as they are.
 * Quotes and backslashes are escaped in both dialects. Dialect 3 adds `\n`, `\r` and `\t`, keeps
 * `\%` and `\_` for `like` and `\x` for VARBINARY, and drops any other backslash.
 */
export function unescaped(code: number, dialect: SqlDialect): number {
  if (code === QUOTE || code === DOUBLE_QUOTE || code === BACKSLASH) return code;
  if (dialect === 2 || code === PERCENT || code === UNDERSCORE || code === LETTER_X) return -1;
  if (code === LETTER_N) return LINE_FEED;
  if (code === LETTER_R) return CARRIAGE_RETURN;
  return code === LETTER_T ? TAB : code;
}

/** A quoted token's content, with doubled quotes unescaped and backslashes kept. */
export function dequote(token: string): string {
  const quote = token[0]!;
  const content = token.slice(1, -1);
  if (!content.includes(quote)) return content;
  let result = '';
  for (let at = 0; at < content.length; at++) {
    if (content[at] === quote) {
      if (content[at + 1] !== quote) return result;
      at++;
    }
    result += content[at]!;
  }
  return result;
}

/**
 * The string that a quoted token stands for. `TokenReader` does the same for the bytes of an
 * INSERT.
 */
export function textOf(token: string, dialect: SqlDialect): string {
  const quote = token[0]!;
  const content = token.slice(1, -1);
  if (!content.includes('\\')) return content.includes(quote) ? dequote(token) : content;
  let result = '';
  for (let at = 0; at < content.length; at++) {
    const isPair = content[at] === '\\' && at + 1 < content.length;
    const code = isPair ? unescaped(content.charCodeAt(at + 1), dialect) : -1;
    if (code >= 0 || content[at] === quote) at++;
    result += code >= 0 ? String.fromCharCode(code) : (content[at] ?? '');
  }
  return result;
}

/**
 * The regular expression in a quoted token. Like `textOf`, but a backslash is literal unless the
 * quote follows.
 */
export function patternOf(token: string): string {
  const quote = token[0]!;
  const content = token.slice(1, -1);
  if (!content.includes(quote)) return content;
  let result = '';
  for (let at = 0; at < content.length; at++) {
    const isPair = content[at] === '\\';
    if (isPair && content[at + 1] !== quote) result += content[at]!;
    if (isPair || content[at] === quote) at++;
    result += content[at] ?? '';
  }
  return result;
}

/** The name that a QUOTED_NAME stands for. The only escape is a doubled quote. */
export function dequoteName(token: string): string {
  const mark = token[0]!;
  return token.slice(1, -1).replaceAll(mark + mark, mark);
}

/** `name` as a token that `dequoteName` reads back. */
export function quoteName(name: string): string {
  return `\`${name.replaceAll('`', '``')}\``;
}

/** `text` as a token that `textOf` reads back in either dialect. */
export function quoteEscaped(text: string): string {
  return `'${text.replaceAll('\\', '\\\\').replaceAll("'", "''")}'`;
}

/**
 * `text` as a token that `dequote` reads back. Uses double quotes if the text has a backslash
 * before a single quote.
 */
export function quote(text: string): string {
  const mark = hasEscaped(text, "'") ? '"' : "'";
  const tail = hasEscaped(text, '') ? mark : '';
  return mark + text.replaceAll(mark, mark + mark) + tail + mark;
}

/**
 * `pattern` as a token that `patternOf` reads back. There is none if it ends in a backslash, or has
 * backslashes before both kinds of quotes.
 */
export function quotePattern(pattern: string): string | undefined {
  const hasNoMark = hasEscaped(pattern, "'") && hasEscaped(pattern, '"');
  return hasNoMark || hasEscaped(pattern, '') ? undefined : quote(pattern);
}

/**
 * Whether a backslash escapes `next` or, if `next` is empty, whether the text ends in an unpaired
 * backslash.
 */
function hasEscaped(text: string, next: string): boolean {
  for (let at = text.indexOf('\\'); at >= 0; at = text.indexOf('\\', at + 2)) {
    if ((text[at + 1] ?? '') === next) return true;
  }
  return false;
}

/** Lower-cases everything outside quotes, which turns an expression's text into its column name. */
export function lowerOutsideQuotes(text: string): string {
  if (!/['"`]/.test(text)) return text.toLowerCase();
  return text.replaceAll(
    /'(?:\\[^]|[^'\\])*(')?|"(?:\\[^]|[^"\\])*(")?|`[^`]*(`)?|[^'"`]+/g,
    // A quote in a comment may stay open.
    (part, single?: string, double?: string, back?: string) =>
      (single ?? double ?? back) === undefined ? part.toLowerCase() : part,
  );
}
