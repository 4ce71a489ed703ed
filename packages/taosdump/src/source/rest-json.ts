/**
 * Reads the JSON of TDengine's REST API, which `JSON.parse` cannot: its strings hold raw control characters and bytes of any
 * encoding, and its integers have 64 bits. Pure.
 */

/** Strings are kept as bytes, and numbers as text, to be interpreted by the column's type. */
export type RestValue = null | boolean | string | Buffer | RestValue[] | Map<string, RestValue>;

const MAX_DEPTH = 8;
const SCALAR = /null|true|false|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const STRING_END = /["\\]/g;
const ESCAPES = /(?:\\u[\da-fA-F]{4})+|\\[^]/g;
const ESCAPED: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' };

/** Throws SyntaxError. */
export function parseRestJson(bytes: Buffer): RestValue {
  const parser = new Parser(bytes);
  const value = parser.value(0);
  if (parser.peek() !== undefined) throw parser.unexpected();
  return value;
}

/** A string or number as text; anything else is empty. */
export function textOf(value: RestValue | undefined): string {
  return typeof value === 'string' || value instanceof Buffer ? value.toString() : '';
}

/** Serializes a value as JSON. */
export function jsonText(value: RestValue): string {
  if (value instanceof Map)
    return `{${Array.from(value, ([key, one]) => `${JSON.stringify(key)}:${jsonText(one)}`).join()}}`;
  if (Array.isArray(value)) return `[${value.map(jsonText).join()}]`;
  return value instanceof Buffer ? JSON.stringify(value.toString()) : String(value);
}

class Parser {
  readonly #bytes: Buffer;
  /** One character per byte. */
  readonly #text: string;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.#text = bytes.toString('latin1');
  }

  value(depth: number): RestValue {
    const first = this.peek();
    if (depth > MAX_DEPTH) throw this.unexpected();
    if (first === '"') return this.#string();
    if (first === '[') {
      const items: RestValue[] = [];
      this.#items(']', () => items.push(this.value(depth + 1)));
      return items;
    }
    if (first === '{') {
      const members = new Map<string, RestValue>();
      this.#items('}', () => {
        const name = this.#string().toString();
        this.#expect(':');
        members.set(name, this.value(depth + 1));
      });
      return members;
    }
    SCALAR.lastIndex = this.#at;
    const word = SCALAR.exec(this.#text)?.[0];
    if (word === undefined) throw this.unexpected();
    this.#at += word.length;
    if (word === 'null') return null;
    return word === 'true' || word === 'false' ? word === 'true' : word;
  }

  /** Skips whitespace. */
  peek(): string | undefined {
    while (this.#text.charCodeAt(this.#at) <= 32) this.#at++;
    return this.#text[this.#at];
  }

  unexpected(): SyntaxError {
    const rest = this.#bytes.toString('utf8', this.#at, this.#at + 30);
    return new SyntaxError(
      rest === '' ? 'it ends too early' : `unexpected ${JSON.stringify(rest)} at byte ${this.#at}`,
    );
  }

  #items(end: string, readItem: () => void): void {
    this.#at++;
    for (let isFirst = true; this.peek() !== end; isFirst = false) {
      if (!isFirst) this.#expect(',');
      readItem();
    }
    this.#at++;
  }

  #expect(character: string): void {
    if (this.peek() !== character) throw this.unexpected();
    this.#at++;
  }

  #string(): Buffer {
    this.#expect('"');
    const start = this.#at;
    let hasEscapes = false;
    for (STRING_END.lastIndex = start; ; STRING_END.lastIndex++) {
      const found = STRING_END.exec(this.#text);
      this.#at = found === null ? this.#text.length : found.index + 1;
      if (found === null) throw this.unexpected();
      if (found[0] === '"') break;
      hasEscapes = true;
    }
    if (!hasEscapes) return Buffer.from(this.#bytes.subarray(start, this.#at - 1));
    return Buffer.from(this.#text.slice(start, this.#at - 1).replace(ESCAPES, unescaped), 'latin1');
  }
}

/** The UTF-8 bytes of an escape, or of a run of `\u` escapes, one character each. */
function unescaped(escape: string): string {
  if (escape.length === 2) return ESCAPED[escape[1]!] ?? escape[1]!;
  return Buffer.from(JSON.parse(`"${escape}"`) as string).toString('latin1');
}
