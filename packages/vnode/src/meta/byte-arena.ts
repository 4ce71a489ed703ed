/**
 * From this length on, `Uint8Array.set` copies faster than a loop. Most names and tags are shorter.
 */
const LONG = 64;

/**
 * Stores many small values, such as table names and tags, in one buffer, addressed by offset.
 * Values are never modified in place; a replaced value is garbage until the owner copies the live
 * ones into a new arena.
 */
export class ByteArena {
  #bytes = new Uint8Array(1024);
  #end = 0;

  /** Bytes used. */
  get end(): number {
    return this.#end;
  }

  /** Bytes allocated. */
  get byteSize(): number {
    return this.#bytes.byteLength;
  }

  /** Stores a value; returns its offset. */
  add(value: Uint8Array): number {
    const at = this.#end;
    const needed = at + value.length;
    if (needed > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(needed, Math.ceil(this.#bytes.length * 1.5)));
      grown.set(this.#bytes.subarray(0, at));
      this.#bytes = grown;
    }
    const bytes = this.#bytes;
    if (value.length >= LONG) bytes.set(value, at);
    else for (let i = 0; i < value.length; i++) bytes[at + i] = value[i]!;
    this.#end = needed;
    return at;
  }

  /**
   * Returns a view of a value. It stays valid when the arena grows, because the old buffer is not
   * modified.
   */
  view(at: number, length: number): Uint8Array {
    return this.#bytes.subarray(at, at + length);
  }

  /** Whether the bytes at an offset equal `value`. */
  hasAt(at: number, value: Uint8Array): boolean {
    const bytes = this.#bytes;
    for (let i = 0; i < value.length; i++) if (bytes[at + i] !== value[i]) return false;
    return true;
  }
}
