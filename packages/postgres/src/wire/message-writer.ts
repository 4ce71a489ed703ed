import type { ErrorFields } from './errors.ts';

const EMPTY = Buffer.alloc(0);
/** Small enough for Node.js's buffer pool. */
const MIN_BYTES = 512;

/** Builds messages in a buffer that grows: `writer.begin('Z').byte(73).end().take()`. */
export class MessageWriter {
  /** The bytes written. A caller that fills the buffer of `reserve` moves it. */
  length = 0;
  #bytes: Buffer = EMPTY;
  #lengthAt = 0;

  /** Ensures space for `extra` bytes after `length`, and returns the whole buffer. */
  reserve(extra: number): Buffer {
    const needed = this.length + extra;
    if (needed > this.#bytes.length) {
      const grown = Buffer.allocUnsafe(Math.max(needed, this.#bytes.length * 2, MIN_BYTES));
      if (this.length > 0) this.#bytes.copy(grown, 0, 0, this.length);
      this.#bytes = grown;
    }
    return this.#bytes;
  }

  /** Starts a message. `type` is one letter. */
  begin(type: string): this {
    this.byte(type.charCodeAt(0));
    this.#lengthAt = this.length;
    return this.int32(0);
  }

  /** Completes the message. */
  end(): this {
    this.#bytes.writeInt32BE(this.length - this.#lengthAt, this.#lengthAt);
    return this;
  }

  byte(value: number): this {
    this.reserve(1)[this.length++] = value;
    return this;
  }

  /** Accepts signed and unsigned values. */
  int16(value: number): this {
    this.length = this.reserve(2).writeUInt16BE(value & 0xffff, this.length);
    return this;
  }

  /** Accepts signed and unsigned values. */
  int32(value: number): this {
    this.length = this.reserve(4).writeInt32BE(value | 0, this.length);
    return this;
  }

  bytes(source: Uint8Array): this {
    this.reserve(source.length).set(source, this.length);
    this.length += source.length;
    return this;
  }

  /** Writes UTF-8 and a zero byte. A NUL in the text would end the field, so it becomes U+FFFD. */
  string(text: string): this {
    const safe = text.includes('\0') ? text.replaceAll('\0', '\ufffd') : text;
    this.length += this.reserve(safe.length * 3 + 1).write(safe, this.length);
    return this.byte(0);
  }

  /** Writes an ErrorResponse, or for a warning a NoticeResponse. `FATAL` ends a session. */
  error(severity: 'WARNING' | 'ERROR' | 'FATAL', fields: ErrorFields): this {
    this.begin(severity === 'WARNING' ? 'N' : 'E');
    this.string(`S${severity}`).string(`V${severity}`);
    this.string(`C${fields.sqlState}`).string(`M${fields.message}`);
    if (fields.detail !== undefined) this.string(`D${fields.detail}`);
    if (fields.position !== undefined) this.string(`P${fields.position}`);
    if (fields.routine !== undefined) this.string(`R${fields.routine}`);
    return this.byte(0).end();
  }

  /** Returns what has been written, which then belongs to the caller, and empties the writer. */
  take(): Buffer {
    const written = this.#bytes.subarray(0, this.length);
    this.#bytes = EMPTY;
    this.length = 0;
    return written;
  }
}
