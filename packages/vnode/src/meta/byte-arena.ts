/**
 * From this length on, a view and `set` copy faster than a loop. Most names and tags are shorter.
 */
const LONG = 96;
/** The arena grows by chunks, so that it never holds two copies of many values. A value is smaller. */
const CHUNK_BITS = 21;
const CHUNK_BYTES = 1 << CHUNK_BITS;

/**
 * Stores many small values, such as table names and tags, in few buffers, addressed by offset.
 * Values are never modified in place; a replaced value is garbage until the owner copies the live
 * ones into a new arena.
 */
export class ByteArena {
  /** The first one starts small. No value spans two. */
  readonly #chunks = [new Uint8Array(1024)];
  #end = 0;

  /** Bytes used. */
  get end(): number {
    return this.#end;
  }

  /** Bytes allocated. */
  get byteSize(): number {
    return this.#chunks[0]!.length + (this.#chunks.length - 1) * CHUNK_BYTES;
  }

  /** Stores the value `source[from, to)`; returns its offset. */
  add(source: Uint8Array, from = 0, to = source.length): number {
    const length = to - from;
    this.#reserve(length);
    const at = this.#end;
    const bytes = this.chunk(at);
    const start = startInChunk(at);
    if (length >= LONG) bytes.set(source.subarray(from, to), start);
    else for (let i = 0; i < length; i++) bytes[start + i] = source[from + i]!;
    this.#end += length;
    return at;
  }

  /** Stores a value of another arena; returns its offset here. */
  addFrom(other: ByteArena, at: number, length: number): number {
    const from = startInChunk(at);
    return this.add(other.chunk(at), from, from + length);
  }

  #reserve(length: number): void {
    const chunks = this.#chunks;
    const needed = this.#end + length;
    if (needed >= chunks.length * CHUNK_BYTES) {
      this.#end = chunks.length * CHUNK_BYTES;
      chunks.push(new Uint8Array(CHUNK_BYTES));
    } else if (chunks.length === 1 && needed > chunks[0]!.length) {
      const grown = new Uint8Array(Math.min(CHUNK_BYTES, needed * 2));
      grown.set(chunks[0]!);
      chunks[0] = grown;
    }
  }

  /**
   * Returns a view of a value. It stays valid when the arena grows, because the old buffer is not
   * modified.
   */
  view(at: number, length: number): Uint8Array {
    const from = startInChunk(at);
    return this.chunk(at).subarray(from, from + length);
  }

  /** The buffer that has the value at an offset, from `startInChunk(at)`. Unlike `view`, it allocates nothing. */
  chunk(at: number): Uint8Array {
    return this.#chunks[at >>> CHUNK_BITS]!;
  }

  /** Whether the bytes at an offset equal `value[from, to)`. */
  hasAt(at: number, value: Uint8Array, from = 0, to = value.length): boolean {
    const bytes = this.chunk(at);
    const shift = startInChunk(at) - from;
    for (let i = from; i < to; i++) if (bytes[shift + i] !== value[i]) return false;
    return true;
  }
}

export function startInChunk(at: number): number {
  return at & (CHUNK_BYTES - 1);
}
