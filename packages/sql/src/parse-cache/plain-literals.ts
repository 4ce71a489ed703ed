import {
  BACKQUOTE,
  BACKSLASH,
  DOUBLE_QUOTE,
  MINUS,
  POINT,
  QUOTE,
  SLASH,
  STAR,
} from '../lexer/ascii.ts';
import { BOUND_MARK } from '../lexer/bound-mark.ts';
import { isDigit, isWordCharacter } from '../lexer/characters.ts';

/** A statement with more literals is never cached. */
const MAX_LITERALS = 256;

/**
 * Finds the plain literals of a statement: strings without escapes, integers, and the trailing
 * digits of names, as device tables have. Everything else is hashed, so statements that differ only
 * in such literals have the same hash. The object is reused for every statement.
 */
export class PlainLiterals {
  /** Literal `i` is at `[starts[i], ends[i])`, including its quotes. */
  readonly starts = new Int32Array(MAX_LITERALS);
  readonly ends = new Int32Array(MAX_LITERALS);
  count = 0;
  hash = 0;

  /**
   * Scans a statement. Returns false if it has too many literals, or comments, bracketed names or
   * escapes, which need the lexer.
   */
  find(text: string): boolean {
    this.count = 0;
    this.hash = text.length === 0 ? 0 : 1;
    for (let at = 0; at < text.length;) {
      const code = text.charCodeAt(at);
      if (code === QUOTE || code === DOUBLE_QUOTE) {
        const end = endOfQuoted(text, at, code);
        if (end === 0 || !this.#add(at, end)) return false;
        this.#addToHash(code);
        at = end;
      } else if (code === BACKQUOTE) {
        const end = endOfQuoted(text, at, code);
        if (end === 0) return false;
        for (; at < end; at++) this.#addToHash(text.charCodeAt(at));
      } else if (isWordCharacter(code)) {
        const end = endOfWord(text, at);
        const digits = startOfDigits(text, at, end);
        const isPlain = digits < end && (digits > at || text.charCodeAt(end) !== POINT);
        if (isPlain && !this.#add(digits, end)) return false;
        const hashedEnd = isPlain ? digits : end;
        for (; at < hashedEnd; at++) this.#addToHash(text.charCodeAt(at));
        if (isPlain) this.#addToHash(0);
        at = end;
      } else if (code === SLASH && text.startsWith(BOUND_MARK, at)) {
        this.#addToHash(1);
        at += BOUND_MARK.length;
      } else {
        if (isSpecial(code, text.charCodeAt(at + 1))) return false;
        this.#addToHash(code);
        at++;
      }
    }
    return true;
  }

  #add(start: number, end: number): boolean {
    if (this.count === MAX_LITERALS) return false;
    this.starts[this.count] = start;
    this.ends[this.count++] = end;
    return true;
  }

  /** FNV-1a. */
  #addToHash(code: number): void {
    this.hash = Math.imul(this.hash ^ code, 16_777_619);
  }
}

/** The position after the closing quote; 0 if there is none, or the string has an escape or NUL. */
function endOfQuoted(text: string, start: number, quote: number): number {
  for (let at = start + 1; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === BACKSLASH || code === 0) return 0;
    if (code === quote) return text.charCodeAt(at + 1) === quote ? 0 : at + 1;
  }
  return 0;
}

function endOfWord(text: string, start: number): number {
  let end = start + 1;
  while (isWordCharacter(text.charCodeAt(end))) end++;
  return end;
}

/** The start of a word's trailing digits; `end` if it has none. */
function startOfDigits(text: string, begin: number, end: number): number {
  let start = end;
  while (start > begin && isDigit(text.charCodeAt(start - 1))) start--;
  return start;
}

/**
 * Whether the character begins a comment or a name in brackets, or is a NUL, which
 * ends the text.
 */
function isSpecial(code: number, next: number): boolean {
  if (code === MINUS) return next === MINUS;
  if (code === SLASH) return next === STAR;
  return code === 0x5b || code === 0;
}
