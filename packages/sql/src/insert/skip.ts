/** Skips parts of an INSERT, and builds errors that quote it. */
import { invalidOperation, type TaosError } from '@tdnode/common';
import {
  BACKQUOTE,
  BACKSLASH,
  CLOSE,
  COMMA,
  DOUBLE_QUOTE,
  LINE_FEED,
  MINUS,
  OPEN,
  QUOTE,
  SLASH,
  SPACE,
  STAR,
} from '../lexer/ascii.ts';
import { isBlank } from './token.ts';

/** Bytes of the statement that an error quotes. */
const QUOTED_BYTES = 63;

/** The first position from `pos` on that is neither blank nor in a comment. */
export function skipComments(sql: Uint8Array, pos: number, end: number): number {
  let at = pos;
  for (;;) {
    while (at < end && isBlank(sql[at]!)) at++;
    if (at + 1 >= end) return at;
    const isBlock = sql[at] === SLASH && sql[at + 1] === STAR;
    if (isBlock) {
      at += 2;
      while (at < end && (sql[at] !== STAR || sql[at + 1] !== SLASH)) at++;
      at = Math.min(end, at + 2);
    } else if (sql[at] === MINUS && sql[at + 1] === MINUS) {
      while (at < end && sql[at] !== LINE_FEED) at++;
    } else {
      return at;
    }
  }
}

/** Like `skipComments`, and also skips one comma: the separator of rows and of clauses. */
export function skipSeparators(sql: Uint8Array, pos: number, end: number): number {
  if (pos + 1 < end) {
    const at = sql[pos] === SPACE ? pos + 1 : pos;
    const byte = sql[at]!;
    // No blank, comma or comment begins with a higher byte than the slash.
    if (byte > SLASH || byte === OPEN) return at;
  }
  const at = skipComments(sql, pos, end);
  return at < end && sql[at] === COMMA ? skipComments(sql, at + 1, end) : at;
}

/** The position after the parenthesis that closes the one at `pos`, or -1 if it is not closed. */
export function skipParentheses(sql: Uint8Array, pos: number, end: number): number {
  return endOfGroup(sql, pos + 1, end);
}

/** Like `skipParentheses`, from a position inside them. */
function endOfGroup(sql: Uint8Array, pos: number, end: number): number {
  let depth = 1;
  for (let at = pos; at < end; at++) {
    const byte = sql[at]!;
    // Digits, commas and letters make up most of a row.
    if (byte > CLOSE && byte !== BACKQUOTE) continue;
    if (byte === OPEN) {
      depth++;
    } else if (byte === CLOSE) {
      if (--depth === 0) return at + 1;
    } else if (byte === QUOTE || byte === DOUBLE_QUOTE || byte === BACKQUOTE) {
      at = endOfQuoted(sql, at, end);
    }
  }
  return -1;
}

/** The position after the rows at `start`, whose values are not read, or -1 if one is not closed. */
export function skipRows(sql: Uint8Array, start: number, end: number): number {
  const words = new DataView(sql.buffer, sql.byteOffset, end);
  let pos = start;
  for (;;) {
    const at = skipSeparators(sql, pos, end);
    if (at >= end || sql[at] !== OPEN) return pos;
    pos = endOfGroup(sql, skipNumbers(words, at + 1, end), end);
    if (pos < 0) return -1;
  }
}

/**
 * Skips four bytes at a time while all are from `*` (0x2a) to `?` (0x3f). Those include digits,
 * signs, points and commas, but no parenthesis or quotation mark.
 */
function skipNumbers(words: DataView, pos: number, end: number): number {
  let at = pos;
  for (; at + 4 <= end; at += 4) {
    const word = words.getInt32(at, true);
    // A higher byte has one of its top two bits set, and a lower one after the subtraction.
    if (((word | (word - 0x2a2a2a2a)) & 0xc0c0c0c0) !== 0) break;
  }
  return at;
}

/** The position of the quotation mark that closes the one at `pos`; a doubled one counts as two strings. */
export function endOfQuoted(sql: Uint8Array, pos: number, end: number): number {
  const quote = sql[pos]!;
  let at = pos + 1;
  const escape = quote === BACKQUOTE ? -1 : BACKSLASH;
  while (at < end && sql[at] !== quote) at += sql[at] === escape ? 2 : 1;
  return at;
}

const utf8 = new TextDecoder();

/** Error 512, quoting the statement from `pos` on as TDengine does. */
export function operationAt(sql: Uint8Array, pos: number, reason: string): TaosError {
  const rest = utf8.decode(sql.subarray(pos, Math.min(sql.length, pos + QUOTED_BYTES)));
  return invalidOperation(`'${rest.trimEnd()}' (${reason})`);
}
