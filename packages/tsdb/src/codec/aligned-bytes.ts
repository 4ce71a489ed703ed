const SLACK = 16;

/**
 * A growable byte buffer with 8-bit, 32-bit and double views. Encoders append to it and decoders
 * read from it.
 *
 * The memory is 8-byte aligned and has `SLACK` readable bytes beyond its capacity, so bit unpackers
 * may load one word too many. Growing replaces the views, so they must not be kept across
 * `reserve`. Multi-byte values use the host's byte order, which is little-endian on all supported
 * platforms.
 */
export class AlignedBytes {
  bytes!: Uint8Array<ArrayBuffer>;
  words!: Int32Array<ArrayBuffer>;
  doubles!: Float64Array<ArrayBuffer>;
  /** Bytes appended so far. */
  size = 0;

  constructor(capacity: number) {
    this.#use(new ArrayBuffer(((capacity + 7) & ~7) + SLACK));
  }

  /** Bytes that may be used without growing. */
  get capacity(): number {
    return this.bytes.length - SLACK;
  }

  /** Ensures capacity for `extra` bytes after `size`. */
  reserve(extra: number): void {
    if (this.size + extra <= this.capacity) return;
    const kept = this.bytes.subarray(0, this.size);
    this.#use(new ArrayBuffer((Math.max(this.size + extra, 2 * this.capacity) + 7 + SLACK) & ~7));
    this.bytes.set(kept);
  }

  /**
   * Pads with zeros to a multiple of 8. The padding always fits, so `reserve` need not count it.
   */
  align(): void {
    while ((this.size & 7) !== 0) this.bytes[this.size++] = 0;
  }

  #use(memory: ArrayBuffer): void {
    this.bytes = new Uint8Array(memory);
    this.words = new Int32Array(memory, 0, memory.byteLength >> 2);
    this.doubles = new Float64Array(memory, 0, memory.byteLength >> 3);
  }
}

/** Rounds up to a multiple of 8. */
export function align8(offset: number): number {
  return (offset + 7) & ~7;
}
