/**
 * Masks the strings and comments of a statement while preserving offsets, so that a search matches
 * only SQL syntax. Quotes are `'` and `"`, with backslash escapes, and backquotes for names.
 * Comments are `--` to the end of the line, and C-style blocks. Unlike the lexer, it accepts any
 * text, so the shell and the console use it on what is still being typed.
 */

/** Replaces each quoted character in a mask. */
export const MASKED_CHAR = '\u{1}';

/** A text and its mask. */
export interface Masked {
  readonly text: string;
  /**
   * The same length as `text`. Quoted characters and their quotes are MASKED_CHAR; comments are
   * spaces.
   */
  readonly mask: string;
  /** The quote that is still open at the end, or `/` for an open comment. */
  readonly open: "'" | '"' | '`' | '/' | undefined;
}

const PARTS =
  /'[^'\\]*(?:\\[^][^'\\]*)*['\\]?|"[^"\\]*(?:\\[^][^"\\]*)*["\\]?|`[^`]*`?|--[^\n]*|\/\*[^*]*(?:\*(?!\/)[^*]*)*(?:\*\/)?/g;

/** The source of a pattern for a comment, string or quoted name, which may be unterminated. */
export const QUOTED = PARTS.source;

/** Masks the strings and comments of `text`. */
export function masked(text: string): Masked {
  let open: Masked['open'];
  const mask = text.replaceAll(PARTS, (part) => {
    const first = part[0]!;
    if (first === '-') return ' '.repeat(part.length);
    if (first === '/') {
      if (part.length < 4 || !part.endsWith('*/')) open = '/';
      return ' '.repeat(part.length);
    }
    if (!isClosed(part)) open = first as "'" | '"' | '`';
    return MASKED_CHAR.repeat(part.length);
  });
  return { text, mask, open };
}

/** Whether a quoted part ends with an unescaped closing quote. */
export function isClosed(part: string): boolean {
  return /^(?:'[^'\\]*(?:\\[^][^'\\]*)*'|"[^"\\]*(?:\\[^][^"\\]*)*"|`[^`]*`)$/.test(part);
}

/** The complete statements of a text, and the remainder. */
export interface Split {
  /** Without their semicolons. */
  readonly statements: readonly string[];
  /** What follows the last semicolon. */
  readonly rest: string;
}

/** Splits a text at semicolons outside strings and comments. */
export function splitScript(text: string): Split {
  const { mask } = masked(text);
  const statements: string[] = [];
  let from = 0;
  for (let at = mask.indexOf(';'); at >= 0; at = mask.indexOf(';', from)) {
    statements.push(text.slice(from, at));
    from = at + 1;
  }
  return { statements, rest: text.slice(from) };
}

/** Whether the text has only white space and comments. */
export function isBlank(text: string): boolean {
  return masked(text).mask.trim() === '';
}
