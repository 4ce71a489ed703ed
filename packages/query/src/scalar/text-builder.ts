import type { StrVector, Vector } from '@tdnode/common';
import { isNullString } from '@tdnode/common';

const [MINUS, ZERO] = [45, 48];
/** Up to this many bytes, a loop copies faster than `set`, which needs a view. */
const LOOP_BYTES = 64;
/** The most UTF-8 bytes per UTF-16 code unit. */
const UNIT_BYTES = 3;
const encoder = new TextEncoder();

/**
 * Builds a string vector row by row from byte ranges. Rows before `from` are left empty and must
 * not be read.
 */
export class TextBuilder {
  readonly #offsets: Uint32Array;
  readonly #nulls: Uint8Array;
  readonly #first: number;
  #bytes: Uint8Array;
  #length = 0;
  #row: number;
  #nullCount = 0;

  /** Builds rows `[from, to)`. `bytes` is an estimate of their total size. */
  constructor(from: number, to: number, bytes: number) {
    this.#offsets = new Uint32Array(to + 1);
    this.#nulls = new Uint8Array((to + 7) >> 3);
    this.#bytes = new Uint8Array(Math.max(64, bytes));
    this.#first = from;
    this.#row = from;
  }

  /** Appends bytes to the current row. */
  append(source: Uint8Array, from: number, to: number): void {
    const end = this.#length + to - from;
    if (end > this.#bytes.length) this.#grow(end);
    const bytes = this.#bytes;
    if (to - from > LOOP_BYTES) bytes.set(source.subarray(from, to), this.#length);
    else for (let i = from, at = this.#length; i < to; i++, at++) bytes[at] = source[i]!;
    this.#length = end;
  }

  appendString(text: string): void {
    const most = this.#length + text.length * UNIT_BYTES;
    if (most > this.#bytes.length) this.#grow(most);
    let at = 0;
    for (; at < text.length && text.charCodeAt(at) < 0x80; at++)
      this.#bytes[this.#length++] = text.charCodeAt(at);
    if (at < text.length)
      this.#length += encoder.encodeInto(
        text.slice(at),
        this.#bytes.subarray(this.#length),
      ).written;
  }

  /** Repeats the last `length` bytes until they stand `count` times. */
  repeatLast(length: number, count: number): void {
    const start = this.#length - length;
    const end = start + length * count;
    if (end > this.#bytes.length) this.#grow(end);
    for (let at = this.#length; at < end; at += at - start)
      this.#bytes.copyWithin(at, start, Math.min(at, start + end - at));
    this.#length = end;
  }

  /** Appends the bytes of the row before the current one. */
  appendLastRow(): void {
    this.append(this.#bytes, this.#offsets[this.#row - 1]!, this.#offsets[this.#row]!);
  }

  /** Adds the lowest eight bits of a number. */
  appendByte(byte: number): void {
    if (this.#length === this.#bytes.length) this.#grow(this.#length + 1);
    this.#bytes[this.#length++] = byte;
  }

  /** Adds a safe integer in decimal, padded with zeros to at least `digits` digits. */
  appendInteger(value: number, digits: number): void {
    if (value < 0) this.appendByte(MINUS);
    let rest = Math.abs(value);
    let count = 1;
    for (let power = 10; power <= rest; power *= 10) count++;
    const end = this.#length + Math.max(count, digits);
    if (end > this.#bytes.length) this.#grow(end);
    for (let at = end - 1; at >= this.#length; at--) {
      const tenth = Math.floor(rest / 10);
      this.#bytes[at] = ZERO + (rest - tenth * 10);
      rest = tenth;
    }
    this.#length = end;
  }

  #grow(bytes: number): void {
    const grown = new Uint8Array(Math.max(bytes, this.#bytes.length * 2));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
  }

  /**
   * Flips the case of those of the last `count` bytes that are among the 26 letters starting at
   * code `first`.
   */
  flipLast(count: number, first: number): void {
    const bytes = this.#bytes;
    for (let i = this.#length - count; i < this.#length; i++) {
      const letter = bytes[i]! - first;
      if (letter >= 0 && letter < 26) bytes[i]! ^= 32;
    }
  }

  /** Ends the current row. */
  end(): void {
    this.#offsets[++this.#row] = this.#length;
  }

  /** Ends the current row as NULL, discarding its bytes. */
  endNull(): void {
    const row = this.#row;
    this.#length = this.#offsets[row]!;
    this.#nulls[row >> 3]! |= 1 << (row & 7);
    this.#nullCount++;
    this.end();
  }

  finish(): StrVector {
    return {
      kind: 'str',
      offsets: this.#offsets,
      bytes: this.#bytes.subarray(0, this.#length),
      nulls: this.#nullCount > 0 ? this.#nulls : undefined,
      // Rows before the first were not built, so the count would not cover them.
      nullCount: this.#first === 0 ? this.#nullCount : -1,
    };
  }
}

/** Maps each non-NULL string of a vector. `write` appends the result of one row. */
export function mapTexts(
  vector: Vector,
  { from, to }: { readonly from: number; readonly to: number },
  write: (builder: TextBuilder, bytes: Uint8Array, start: number, end: number) => void,
): StrVector {
  const builder = new TextBuilder(from, to, vector.kind === 'str' ? vector.bytes.length : 0);
  for (let i = from; i < to; i++) {
    if (vector.kind !== 'str' || isNullString(vector, i)) builder.endNull();
    else {
      write(builder, vector.bytes, vector.offsets[i]!, vector.offsets[i + 1]!);
      builder.end();
    }
  }
  return builder.finish();
}
