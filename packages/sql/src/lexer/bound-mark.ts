/**
 * A comment that marks the next number or string as a bound value. Stored statements and
 * subscriptions are only text, and a value must keep its meaning there.
 */
import { SLASH } from './ascii.ts';
import { Lexer } from './lexer.ts';
import { TokenKind } from './token-kind.ts';

/** It stands directly before the digits or the quote. */
export const BOUND_MARK = '/*?*/';

/** Whether the token that begins at `start` has the mark. */
export function isMarkedAt(text: string, start: number): boolean {
  return (
    start >= BOUND_MARK.length &&
    text.charCodeAt(start - 1) === SLASH &&
    text.startsWith(BOUND_MARK, start - BOUND_MARK.length)
  );
}

/** Removes the marks from a text, so that they do not appear in a column's name. */
export function withoutMarks(text: string): string {
  if (!text.includes(BOUND_MARK)) return text;
  const lexer = new Lexer(text);
  let plain = '';
  let from = 0;
  for (lexer.advance(); lexer.kind !== TokenKind.END; lexer.advance()) {
    if (!isMarkedAt(text, lexer.start)) continue;
    plain += text.slice(from, lexer.start - BOUND_MARK.length);
    from = lexer.start;
  }
  return plain + text.slice(from);
}
