const encoder = new TextEncoder();

/** Up to this many bytes, a loop copies faster than a call. */
const SHORT_BYTES = 32;

/** Appends little-endian fields to a buffer that grows as needed. */
export class ByteWriter {
  #bytes: Uint8Array;
  #view: DataView;
  #length = 0;

  constructor(capacity = 256) {
    this.#bytes = new Uint8Array(capacity);
    this.#view = new DataView(this.#bytes.buffer);
  }

  /** Bytes written so far. */
  get length(): number {
    return this.#length;
  }

  /** Empties the writer and keeps its buffer. */
  reset(): void {
    this.#length = 0;
  }

  /**
   * Ensures capacity for `extra` more bytes and returns the whole buffer, for callers that fill it
   * directly.
   */
  reserve(extra: number): Uint8Array {
    const needed = this.#length + extra;
    if (needed > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
      grown.set(this.#bytes.subarray(0, this.#length));
      this.#bytes = grown;
      this.#view = new DataView(grown.buffer);
    }
    return this.#bytes;
  }

  /** Moves the end forward over bytes that the caller filled after `reserve`. */
  advance(count: number): void {
    this.#length += count;
  }

  u8(value: number): void {
    this.reserve(1)[this.#length++] = value;
  }

  u16(value: number): void {
    this.reserve(2);
    this.#view.setUint16(this.#length, value, true);
    this.#length += 2;
  }

  u32(value: number): void {
    this.reserve(4);
    this.#view.setUint32(this.#length, value, true);
    this.#length += 4;
  }

  i32(value: number): void {
    this.reserve(4);
    this.#view.setInt32(this.#length, value, true);
    this.#length += 4;
  }

  /**
   * Appends a double, which is also how integers of up to 2⁵³ (versions, uids, times) are stored.
   */
  f64(value: number): void {
    this.reserve(8);
    this.#view.setFloat64(this.#length, value, true);
    this.#length += 8;
  }

  i64(value: bigint): void {
    this.reserve(8);
    this.#view.setBigInt64(this.#length, value, true);
    this.#length += 8;
  }

  /** Unsigned LEB128 of an integer in [0, 2⁵³). */
  varint(value: number): void {
    this.reserve(8);
    let rest = value;
    while (rest >= 128) {
      this.#bytes[this.#length++] = (rest % 128) | 128;
      rest = Math.floor(rest / 128);
    }
    this.#bytes[this.#length++] = rest;
  }

  bytes(source: Uint8Array): void {
    this.range(source, 0, source.length);
  }

  /** Appends `source[from, to)`. */
  range(source: Uint8Array, from: number, to: number): void {
    const length = to - from;
    const bytes = this.reserve(length);
    const at = this.#length;
    if (length <= SHORT_BYTES) for (let i = 0; i < length; i++) bytes[at + i] = source[from + i]!;
    else bytes.set(length === source.length ? source : source.subarray(from, to), at);
    this.#length += length;
  }

  /** Appends a varint length and the UTF-8 bytes. */
  string(text: string): void {
    if (this.#tryShortAscii(text)) return;
    const encoded = encoder.encode(text);
    this.varint(encoded.length);
    this.bytes(encoded);
  }

  /**
   * Fast path for short ASCII strings, many times faster than the encoder. Returns false, having
   * appended nothing, for any other string.
   */
  #tryShortAscii(text: string): boolean {
    const { length } = text;
    if (length > 127) return false;
    const bytes = this.reserve(length + 1);
    const start = this.#length + 1;
    for (let i = 0; i < length; i++) {
      const code = text.charCodeAt(i);
      if (code > 127) return false;
      bytes[start + i] = code;
    }
    bytes[start - 1] = length;
    this.#length = start + length;
    return true;
  }

  /** Zero bytes up to the next multiple of `alignment` (a power of two). */
  align(alignment: number): void {
    const padding = -this.#length & (alignment - 1);
    this.reserve(padding).fill(0, this.#length, this.#length + padding);
    this.#length += padding;
  }

  /** Returns the bytes so far as a view, which is valid until the next write. */
  view(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Returns a copy of the bytes so far. */
  copy(): Uint8Array<ArrayBuffer> {
    return new Uint8Array(this.#bytes.subarray(0, this.#length));
  }
}
