/** Names in the bytes of an INSERT: their position, and whether they are folded to lower case. */
import { BACKQUOTE, DOUBLE_QUOTE, QUOTE } from '../lexer/ascii.ts';
import { endOfName } from './token.ts';

/** A name in a statement; valid as long as the statement's bytes are. */
export interface InsertName {
  /** The statement, or a copy in which doubled backquotes are unescaped. */
  readonly bytes: Uint8Array;
  /** The name is `bytes[from, to)`. */
  readonly from: number;
  readonly to: number;
  /**
   * The name is not in backquotes: it has only letters, digits and `_`, and is read as lower case.
   */
  readonly isFolded: boolean;
}

/** The name read last. The object is reused. */
export class NameToken implements InsertName {
  bytes: Uint8Array = new Uint8Array(0);
  from = 0;
  to = 0;
  isFolded = true;

  /**
   * Reads `name`, `'name'`, `"name"` or `` `any name` ``. Returns the position after it, or -1 if
   * there is none.
   */
  read(sql: Uint8Array, start: number, end: number): number {
    const quote = start < end ? sql[start]! : 0;
    if (quote === BACKQUOTE) return this.#readExact(sql, start + 1, end);
    const isQuoted = quote === QUOTE || quote === DOUBLE_QUOTE;
    const from = isQuoted ? start + 1 : start;
    const to = endOfName(sql, from, end);
    if (to === from || (isQuoted && (to === end || sql[to] !== quote))) return -1;
    this.bytes = sql;
    this.from = from;
    this.to = to;
    this.isFolded = true;
    return isQuoted ? to + 1 : to;
  }

  /** Copies another name's position. */
  set({ bytes, from, to, isFolded }: InsertName): void {
    this.bytes = bytes;
    this.from = from;
    this.to = to;
    this.isFolded = isFolded;
  }

  /** Whether both names have identical bytes and folding. */
  equals({ bytes, from, to, isFolded }: InsertName): boolean {
    if (to - from !== this.to - this.from || isFolded !== this.isFolded) return false;
    for (let i = from, j = this.from; i < to; i++, j++)
      if (bytes[i] !== this.bytes[j]) return false;
    return true;
  }

  #readExact(sql: Uint8Array, from: number, end: number): number {
    let to = sql.indexOf(BACKQUOTE, from);
    let isDoubled = false;
    while (to >= 0 && to + 1 < end && sql[to + 1] === BACKQUOTE) {
      isDoubled = true;
      to = sql.indexOf(BACKQUOTE, to + 2);
    }
    if (to < 0 || to >= end || !isValidQuotedName(sql.subarray(from, to))) return -1;
    this.bytes = isDoubled ? unescapeBackquotes(sql.subarray(from, to)) : sql;
    this.from = isDoubled ? 0 : from;
    this.to = isDoubled ? this.bytes.length : to;
    this.isFolded = false;
    return to + 1;
  }
}

const strictUtf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/**
 * Whether a backquoted name is valid, as in all other statements: non-empty UTF-8 without control
 * characters.
 */
export function isValidQuotedName(name: Uint8Array): boolean {
  if (name.length === 0) return false;
  try {
    return !/\p{Cc}/u.test(strictUtf8.decode(name));
  } catch {
    return false;
  }
}

/** Replaces each doubled backquote by a single one. */
function unescapeBackquotes(name: Uint8Array): Uint8Array {
  const single = new Uint8Array(name.length);
  let length = 0;
  for (let i = 0; i < name.length; i++) {
    if (name[i] === BACKQUOTE) i++;
    single[length++] = name[i]!;
  }
  return single.subarray(0, length);
}

const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

/** The name as a string in catalog form. */
export function decodeName({ bytes, from, to, isFolded }: InsertName): string {
  const text = utf8.decode(bytes.subarray(from, to));
  return isFolded ? text.toLowerCase() : text;
}
