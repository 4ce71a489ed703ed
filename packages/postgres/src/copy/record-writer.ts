import type { CopyPayloads } from '../statements/statement.ts';
import { MessageWriter } from '../wire/message-writer.ts';
import {
  BACKSLASH,
  BINARY_SIGNATURE,
  BYTE_ORDER_MARK,
  CR,
  END_MARKER,
  ESCAPE_LETTERS,
  FIRST_ESCAPED,
  LF,
  chosenColumns,
  isText,
  type CopyFormat,
  type TextFormat,
} from './format.ts';

/** Writes COPY's data in any format, with the quotes and escapes that PostgreSQL would write. */
export class RecordWriter {
  readonly #format: CopyFormat;
  readonly #width: number;
  readonly #forceQuote: readonly boolean[] = [];
  readonly #out = new MessageWriter();
  #ends: number[] = [];
  #rows = 0;

  /** Begins with the header, if the format has one. */
  constructor(format: CopyFormat, names: readonly string[]) {
    this.#format = format;
    this.#width = names.length;
    if (format.name === 'binary') {
      // Clients expect it in one payload with the first row.
      this.#out.bytes(BINARY_SIGNATURE).int32(0).int32(0);
      return;
    }
    if (format.header)
      names.forEach((name, i) => this.field(i, Buffer.from(name), Buffer.byteLength(name)));
    this.#rows = 0;
    this.#forceQuote = chosenColumns(format.forceQuote, names);
  }

  /** The bytes since the last `take`. */
  get length(): number {
    return this.#out.length;
  }

  /** Adds `value[0, length)`, or NULL for the length -1. The last field ends the record. */
  field(index: number, value: Uint8Array, length: number): void {
    const format = this.#format;
    const out = this.#out;
    const isLast = index === this.#width - 1;
    if (format.name === 'binary') {
      if (index === 0) out.int16(this.#width);
      out.int32(length);
      this.#plain(value, length);
    } else {
      if (length < 0) this.#plain(format.nullText, format.nullText.length);
      else if (format.name === 'text') this.#escaped(value, length, format);
      else if (this.#forceQuote[index] || this.#needsQuotes(value, length, format))
        this.#quoted(value, length, format);
      else this.#plain(value, length);
      out.byte(isLast ? LF : format.delimiter);
    }
    if (!isLast) return;
    this.#ends.push(out.length);
    this.#rows++;
  }

  /** Adds the trailer, if the format has one. */
  end(): void {
    if (this.#format.name === 'binary') this.#ends.push(this.#out.int16(-1).length);
  }

  /** Returns the records since the last call. Later fields overwrite them. */
  take(): CopyPayloads {
    const out = this.#out;
    const payloads = {
      bytes: out.reserve(0).subarray(0, out.length),
      ends: this.#ends,
      rows: this.#rows,
    };
    out.length = this.#rows = 0;
    this.#ends = [];
    return payloads;
  }

  #needsQuotes(
    value: Uint8Array,
    length: number,
    { delimiter, quote, nullText }: TextFormat,
  ): boolean {
    for (let i = 0; i < length; i++) {
      const byte = value[i];
      if (byte === delimiter || byte === quote || byte === LF || byte === CR) return true;
    }
    return (
      isText(value, 0, length, nullText) ||
      isText(value, 0, Math.min(length, BYTE_ORDER_MARK.length), BYTE_ORDER_MARK) ||
      (this.#width === 1 && isText(value, 0, length, END_MARKER))
    );
  }

  #plain(value: Uint8Array, length: number): void {
    const bytes = this.#out.reserve(length);
    let at = this.#out.length;
    for (let i = 0; i < length; i++) bytes[at++] = value[i]!;
    this.#out.length = at;
  }

  #quoted(value: Uint8Array, length: number, { quote, escape }: TextFormat): void {
    const bytes = this.#out.reserve(2 * length + 2);
    let at = this.#out.length;
    bytes[at++] = quote;
    for (let i = 0; i < length; i++) {
      const byte = value[i]!;
      if (byte === quote || byte === escape) bytes[at++] = escape;
      bytes[at++] = byte;
    }
    bytes[at++] = quote;
    this.#out.length = at;
  }

  #escaped(value: Uint8Array, length: number, { delimiter }: TextFormat): void {
    const bytes = this.#out.reserve(2 * length);
    let at = this.#out.length;
    for (let i = 0; i < length; i++) {
      const byte = value[i]!;
      const hasLetter = byte >= FIRST_ESCAPED && byte <= CR;
      if (hasLetter || byte === BACKSLASH || byte === delimiter) bytes[at++] = BACKSLASH;
      bytes[at++] = hasLetter ? ESCAPE_LETTERS[byte - FIRST_ESCAPED]! : byte;
    }
    this.#out.length = at;
  }
}
