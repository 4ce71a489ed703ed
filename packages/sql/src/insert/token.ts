/**
 * The tokens of an INSERT, read from bytes by the rules of TDengine 2.1:
 *
 *   integer := [+-] digits
 *   float   := [+-] [digits] ['.' digits] [(e|E) [+-] digits]
 *   hex     := 0x hexdigits
 *   string  := '…' or "…", unescaped as in `textOf`
 *   words   := null | true | false | now [()], in any case
 *
 * In a row, a sign belongs to a number only if no space separates them. Except in dialect 2, `5.` is a
 * number, `today [()]`, `current_date` and `current_timestamp` are words, and `timestamp` may precede a string.
 */

import type { SqlDialect } from '@tdnode/common';
import {
  BACKSLASH,
  CARRIAGE_RETURN,
  CLOSE,
  DIGIT_0,
  DIGIT_9,
  DOUBLE_QUOTE,
  LETTER_A,
  LETTER_E,
  LETTER_F,
  LETTER_X,
  LOWER_CASE,
  MINUS,
  OPEN,
  PLUS,
  POINT,
  QUOTE,
  SPACE,
  TAB,
  VERTICAL_TAB,
} from '../lexer/ascii.ts';
import { unescaped } from '../lexer/quoted.ts';

/** The kinds of value tokens. */
export const TokenKind = {
  ILLEGAL: 0,
  INTEGER: 1,
  FLOAT: 2,
  HEX: 3,
  STRING: 4,
  NULL: 5,
  TRUE: 6,
  FALSE: 7,
  NOW: 8,
  TODAY: 9,
  /** Like `TODAY`, but a plain number after it counts days. */
  CURRENT_DATE: 10,
} as const;
/** A value of `TokenKind`. */
export type TokenKind = (typeof TokenKind)[keyof typeof TokenKind];

const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

/** The token read last. The object is reused. */
export class TokenReader {
  kind: TokenKind = TokenKind.ILLEGAL;
  /**
   * The token's unquoted, unescaped text is `bytes[from, to)`, in the statement or in a scratch
   * buffer.
   */
  bytes: Uint8Array = new Uint8Array(0);
  from = 0;
  to = 0;
  /** Decides the escapes in strings, and whether the forms of TDengine 3 are read. */
  dialect: SqlDialect = 2;
  #scratch = new Uint8Array(1024);

  /** Reads the token at `pos`. Returns the position after it. */
  read(sql: Uint8Array, pos: number, end: number): number {
    this.bytes = sql;
    this.from = pos;
    this.kind = TokenKind.ILLEGAL;
    const next = pos < end ? this.#scan(sql, pos, end) : pos;
    if ((this.kind as TokenKind) !== TokenKind.STRING) this.to = next;
    return next;
  }

  /** As `read`, but blanks may separate a sign from its number, as in tag values. */
  readSigned(sql: Uint8Array, pos: number, end: number): number {
    const sign = sql[pos]!;
    const digits = sign === PLUS || sign === MINUS ? skipBlanks(sql, pos + 1, end) : pos;
    if (digits <= pos + 1 || !startsNumber(sql, digits, end)) return this.read(sql, pos, end);
    const next = this.read(sql, digits, end);
    if (this.kind === TokenKind.HEX) this.kind = TokenKind.ILLEGAL;
    this.from = 0;
    this.to = next - digits + 1;
    if (this.#scratch.length < this.to) this.#scratch = new Uint8Array(this.to * 2);
    this.bytes = this.#scratch;
    this.bytes[0] = sign;
    for (let at = digits; at < next; at++) this.bytes[at - digits + 1] = sql[at]!;
    return next;
  }

  /** The token's text, for error messages and the rare conversions. */
  text(): string {
    return utf8.decode(this.bytes.subarray(this.from, this.to));
  }

  #scan(sql: Uint8Array, pos: number, end: number): number {
    const byte = sql[pos]!;
    if (byte === QUOTE || byte === DOUBLE_QUOTE) return this.#string(sql, pos, end);
    if (startsNumber(sql, pos, end)) return this.#number(sql, pos, end);
    if ((byte === PLUS || byte === MINUS) && startsNumber(sql, pos + 1, end)) {
      const next = this.#number(sql, pos + 1, end);
      if (this.kind === TokenKind.HEX) this.kind = TokenKind.ILLEGAL;
      return next;
    }
    return this.#word(sql, pos, end);
  }

  #word(sql: Uint8Array, pos: number, end: number): number {
    const next = endOfName(sql, pos, end);
    if (isWord(sql, pos, next, 'null')) this.kind = TokenKind.NULL;
    else if (isWord(sql, pos, next, 'true')) this.kind = TokenKind.TRUE;
    else if (isWord(sql, pos, next, 'false')) this.kind = TokenKind.FALSE;
    else if (isWord(sql, pos, next, 'now')) this.kind = TokenKind.NOW;
    else if (this.dialect === 2) return next;
    else if (isWord(sql, pos, next, 'today')) this.kind = TokenKind.TODAY;
    else return this.#standardTime(sql, pos, next, end);
    if (!isClock(this.kind)) return next;
    const open = skipBlanks(sql, next, end);
    if (open >= end || sql[open] !== OPEN) return next;
    const close = skipBlanks(sql, open + 1, end);
    return close < end && sql[close] === CLOSE ? close + 1 : next;
  }

  /** The times of standard SQL, whose first word is `[pos, next)`. */
  #standardTime(sql: Uint8Array, pos: number, next: number, end: number): number {
    if (isWord(sql, pos, next, 'current_timestamp')) this.kind = TokenKind.NOW;
    if (isWord(sql, pos, next, 'current_date')) this.kind = TokenKind.CURRENT_DATE;
    if (!isWord(sql, pos, next, 'timestamp')) return next;
    const quote = skipBlanks(sql, next, end);
    return quote < end && sql[quote] === QUOTE ? this.#string(sql, quote, end) : next;
  }

  #number(sql: Uint8Array, start: number, end: number): number {
    let pos = start;
    if (
      sql[pos] === DIGIT_0 &&
      pos + 2 < end &&
      (sql[pos + 1]! | LOWER_CASE) === LETTER_X &&
      isHexDigit(sql[pos + 2]!)
    ) {
      pos += 2;
      while (pos < end && isHexDigit(sql[pos]!)) pos++;
      this.kind = TokenKind.HEX;
    } else {
      this.kind = TokenKind.INTEGER;
      pos = endOfDigits(sql, pos, end);
      if (pos + 1 < end && sql[pos] === POINT && (isDigit(sql[pos + 1]!) || this.dialect !== 2)) {
        pos = endOfDigits(sql, pos + 1, end);
        this.kind = TokenKind.FLOAT;
      }
      const exponent = exponentDigits(sql, pos, end);
      if (exponent > 0) {
        pos = endOfDigits(sql, exponent, end);
        this.kind = TokenKind.FLOAT;
      }
    }
    if (pos < end && (isNameByte(sql[pos]!) || sql[pos] === POINT)) this.kind = TokenKind.ILLEGAL;
    return pos;
  }

  #string(sql: Uint8Array, pos: number, end: number): number {
    const delimiter = sql[pos]!;
    this.from = pos + 1;
    for (let at = pos + 1; at < end; at++) {
      const byte = sql[at]!;
      if (byte === BACKSLASH) return this.#escaped(sql, pos, end);
      if (byte !== delimiter) continue;
      if (at + 1 < end && sql[at + 1] === delimiter) return this.#escaped(sql, pos, end);
      this.to = at;
      this.kind = TokenKind.STRING;
      return at + 1;
    }
    return end;
  }

  #escaped(sql: Uint8Array, pos: number, end: number): number {
    const delimiter = sql[pos]!;
    if (this.#scratch.length < end - pos) this.#scratch = new Uint8Array((end - pos) * 2);
    const scratch = this.#scratch;
    let length = 0;
    for (let at = pos + 1; at < end; at++) {
      let byte = sql[at]!;
      if (byte === BACKSLASH) {
        const code = at + 1 < end ? unescaped(sql[at + 1]!, this.dialect) : -1;
        if (code >= 0) {
          byte = code;
          at++;
        }
      } else if (byte === delimiter) {
        if (at + 1 >= end || sql[at + 1] !== delimiter) {
          this.bytes = scratch;
          this.from = 0;
          this.to = length;
          this.kind = TokenKind.STRING;
          return at + 1;
        }
        at++;
      }
      scratch[length++] = byte;
    }
    return end;
  }
}

/** Whether a token is `now`, `today` or `current_date`. */
export function isClock(kind: TokenKind): boolean {
  return kind === TokenKind.NOW || kind === TokenKind.TODAY || kind === TokenKind.CURRENT_DATE;
}

/** Whether a byte is 0 to 9. */
export function isDigit(byte: number): boolean {
  return byte >= DIGIT_0 && byte <= DIGIT_9;
}

/** Whether a digit, or a point followed by a digit, is at `pos`. */
function startsNumber(sql: Uint8Array, pos: number, end: number): boolean {
  if (pos >= end) return false;
  return isDigit(sql[pos]!) || (sql[pos] === POINT && pos + 1 < end && isDigit(sql[pos + 1]!));
}

function isHexDigit(byte: number): boolean {
  const lower = byte | LOWER_CASE;
  return isDigit(byte) || (lower >= LETTER_A && lower <= LETTER_F);
}

/** By byte: 1 for letters, digits and `_`. */
const nameBytes = Uint8Array.from({ length: 256 }, (_, byte) =>
  /\w/.test(String.fromCharCode(byte)) ? 1 : 0,
);

/** A letter, a digit or `_`. */
export function isNameByte(byte: number): boolean {
  return nameBytes[byte] === 1;
}

/** Whether a byte separates tokens: space, tab, line ends; not the vertical tab. */
export function isBlank(byte: number): boolean {
  return byte === SPACE || (byte >= TAB && byte <= CARRIAGE_RETURN && byte !== VERTICAL_TAB);
}

/** The position of the next non-blank byte. */
export function skipBlanks(sql: Uint8Array, pos: number, end: number): number {
  let at = pos;
  while (at < end && isBlank(sql[at]!)) at++;
  return at;
}

/** The position after the letters, digits and `_` at `pos`. */
export function endOfName(sql: Uint8Array, pos: number, end: number): number {
  let at = pos;
  while (at < end && isNameByte(sql[at]!)) at++;
  return at;
}

function endOfDigits(sql: Uint8Array, pos: number, end: number): number {
  let at = pos;
  while (at < end && isDigit(sql[at]!)) at++;
  return at;
}

/** Where the digits of an exponent at `pos` begin, or 0. */
function exponentDigits(sql: Uint8Array, pos: number, end: number): number {
  if (pos + 1 >= end || (sql[pos]! | LOWER_CASE) !== LETTER_E) return 0;
  const sign = sql[pos + 1]!;
  const at = sign === PLUS || sign === MINUS ? pos + 2 : pos + 1;
  return at < end && isDigit(sql[at]!) ? at : 0;
}

/** Whether `sql[from, to)` equals this lower-case ASCII word, ignoring case. */
export function isWord(sql: Uint8Array, from: number, to: number, word: string): boolean {
  if (to - from !== word.length) return false;
  for (let i = 0; i < word.length; i++) {
    if ((sql[from + i]! | LOWER_CASE) !== (word.charCodeAt(i) | LOWER_CASE)) return false;
  }
  return true;
}
