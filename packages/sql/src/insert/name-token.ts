/** Names among the bytes of an INSERT: where they lie, and whether they are folded to lower case. */
import { endOfName } from './token.ts';

/** A name in a statement; valid as long as the statement's bytes are. */
export interface InsertName {
  /** The statement, or a copy in which doubled backquotes are undone. */
  readonly bytes: Uint8Array;
  /** The name is `bytes[from, to)`. */
  readonly from: number;
  readonly to: number;
  /** It stands outside of backquotes: letters, digits and `_`, which count as lower case. */
  readonly isFolded: boolean;
}

const BACKQUOTE = 96;

/** The name read last; one object, used again and again. */
export class NameToken implements InsertName {
  bytes: Uint8Array = new Uint8Array(0);
  from = 0;
  to = 0;
  isFolded = true;

  /** Reads `name`, `'name'`, `"name"` or `` `any name` ``; returns the position behind it, or -1 where there is none. */
  read(sql: Uint8Array, start: number, end: number): number {
    const quote = start < end ? sql[start]! : 0;
    if (quote === BACKQUOTE) return this.#readExact(sql, start + 1, end);
    const isQuoted = quote === 39 || quote === 34;
    const from = isQuoted ? start + 1 : start;
    const to = endOfName(sql, from, end);
    if (to === from || (isQuoted && (to === end || sql[to] !== quote))) return -1;
    this.bytes = sql;
    this.from = from;
    this.to = to;
    this.isFolded = true;
    return isQuoted ? to + 1 : to;
  }

  /** Becomes another name. */
  set({ bytes, from, to, isFolded }: InsertName): void {
    this.bytes = bytes;
    this.from = from;
    this.to = to;
    this.isFolded = isFolded;
  }

  /** Whether this is the very same text. */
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
    if (to < 0 || to >= end || !isAnyName(sql.subarray(from, to))) return -1;
    this.bytes = isDoubled ? withoutDoubles(sql.subarray(from, to)) : sql;
    this.from = isDoubled ? 0 : from;
    this.to = isDoubled ? this.bytes.length : to;
    this.isFolded = false;
    return to + 1;
  }
}

const strictUtf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** As the parser of all other statements: not empty, text, no control characters. */
export function isAnyName(name: Uint8Array): boolean {
  if (name.length === 0) return false;
  try {
    return !/\p{Cc}/u.test(strictUtf8.decode(name));
  } catch {
    return false;
  }
}

/** Of each pair of backquotes one. */
function withoutDoubles(name: Uint8Array): Uint8Array {
  const single = new Uint8Array(name.length);
  let length = 0;
  for (let i = 0; i < name.length; i++) {
    if (name[i] === BACKQUOTE) i++;
    single[length++] = name[i]!;
  }
  return single.subarray(0, length);
}

const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

/** The name as catalogs spell it. */
export function spelled({ bytes, from, to, isFolded }: InsertName): string {
  const text = utf8.decode(bytes.subarray(from, to));
  return isFolded ? text.toLowerCase() : text;
}
