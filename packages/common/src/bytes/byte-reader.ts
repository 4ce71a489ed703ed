/** Keeps a leading U+FEFF, so that every string round-trips. */
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/**
 * Reads the fields that `ByteWriter` wrote. Errors are sticky: read all fields, then check `error`
 * once. After the first error, every read returns zero or an empty value and does not advance.
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #offset = 0;
  #error: string | undefined;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  /** The first error, if any. */
  get error(): string | undefined {
    return this.#error;
  }

  /** Bytes from the start. */
  get offset(): number {
    return this.#offset;
  }

  get remaining(): number {
    return this.#bytes.length - this.#offset;
  }

  /** Records a validation error, unless there is an earlier one. */
  fail(error: string): void {
    this.#error ??= error;
  }

  #take(count: number): number {
    if (this.#error !== undefined) return -1;
    if (count < 0 || count > this.remaining) {
      this.#error = `${count} bytes needed at ${this.#offset}, ${this.remaining} left`;
      return -1;
    }
    const start = this.#offset;
    this.#offset += count;
    return start;
  }

  /**
   * Returns the next byte without consuming it, or undefined at the end. Unlike the other reads, it
   * ignores an earlier error.
   */
  peek(): number | undefined {
    return this.#bytes[this.#offset];
  }

  u8(): number {
    const at = this.#take(1);
    return at < 0 ? 0 : this.#bytes[at]!;
  }

  u16(): number {
    const at = this.#take(2);
    return at < 0 ? 0 : this.#view.getUint16(at, true);
  }

  u32(): number {
    const at = this.#take(4);
    return at < 0 ? 0 : this.#view.getUint32(at, true);
  }

  i32(): number {
    const at = this.#take(4);
    return at < 0 ? 0 : this.#view.getInt32(at, true);
  }

  f64(): number {
    const at = this.#take(8);
    return at < 0 ? 0 : this.#view.getFloat64(at, true);
  }

  i64(): bigint {
    const at = this.#take(8);
    return at < 0 ? 0n : this.#view.getBigInt64(at, true);
  }

  varint(): number {
    let value = 0;
    let scale = 1;
    for (let i = 0; i < 8; i++) {
      const byte = this.u8();
      value += (byte & 127) * scale;
      if (byte < 128) return value;
      scale *= 128;
    }
    this.#error ??= `varint longer than 8 bytes at ${this.#offset}`;
    return 0;
  }

  /** The next `count` bytes, as a view into the source. */
  bytes(count: number): Uint8Array {
    const at = this.#take(count);
    return at < 0 ? new Uint8Array(0) : this.#bytes.subarray(at, at + count);
  }

  /** The bytes from an earlier offset up to the current one, as a view into the source. */
  bytesSince(offset: number): Uint8Array {
    return this.#bytes.subarray(offset, this.#offset);
  }

  /** Like `string`, without the result. Only text beyond ASCII has to be decoded to be validated. */
  skipString(): void {
    const start = this.#offset;
    const at = this.#take(this.varint());
    if (at < 0) return;
    let bits = 0;
    for (let i = at; i < this.#offset; i++) bits |= this.#bytes[i]!;
    if (bits < 128) return;
    this.#offset = start;
    this.string();
  }

  string(): string {
    const raw = this.bytes(this.varint());
    try {
      return decoder.decode(raw);
    } catch {
      this.#error ??= `bytes that are not UTF-8 before ${this.#offset}`;
      return '';
    }
  }

  align(alignment: number): void {
    this.#take(-this.#offset & (alignment - 1));
  }

  skip(count: number): void {
    this.#take(count);
  }
}
