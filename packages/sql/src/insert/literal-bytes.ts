/** The size of a chunk. A retained value keeps its whole chunk alive. */
const CHUNK_BYTES = 16_384;
/** Longer strings get their own buffer. */
const SHARED_LENGTH = 512;

const encoder = new TextEncoder();

/**
 * Encodes literals as UTF-8 into shared chunks. A statement may have thousands of tags, and a
 * buffer for each would dominate the cost of creating a table. After `put`, the string is in
 * `bytes[from, to)` and is never overwritten.
 */
export class LiteralBytes {
  bytes = new Uint8Array(0);
  from = 0;
  to = 0;

  put(text: string): void {
    const { length } = text;
    if (length > SHARED_LENGTH) {
      this.bytes = encoder.encode(text);
      this.from = 0;
      this.to = this.bytes.length;
      return;
    }
    if (this.to + length * 3 > this.bytes.length) {
      this.bytes = new Uint8Array(CHUNK_BYTES);
      this.to = 0;
    }
    this.from = this.to;
    const { bytes, from } = this;
    for (let i = 0; i < length; i++) {
      const code = text.charCodeAt(i);
      if (code > 127) {
        this.to = from + encoder.encodeInto(text, bytes.subarray(from)).written;
        return;
      }
      bytes[from + i] = code;
    }
    this.to = from + length;
  }
}
