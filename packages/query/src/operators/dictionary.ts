/**
 * Interns byte strings, numbering them from 0 in order of appearance. They are concatenated in one
 * buffer and found by open addressing, so a million strings are only a few objects to the garbage
 * collector.
 */
export class Dictionary {
  #bytes = new Uint8Array(256);
  /** The start of each string, followed by the end of the last. */
  #starts = new Uint32Array(17);
  #hashes = new Int32Array(16);
  /**
   * Hash table of number + 1, with 0 for a free bucket. Its length is a power of two, and it is at
   * most half full.
   */
  #table = new Int32Array(32);
  #size = 0;

  get byteSize(): number {
    const { length } = this.#hashes;
    return this.#bytes.length + length * 8 + this.#table.length * 4;
  }

  /** Returns the number of `source[from, to)`, adding a copy if it is new. */
  intern(source: Uint8Array, from: number, to: number): number {
    const hash = hashBytes(source, from, to);
    const at = this.#findBucket(hash, source, from, to);
    if (this.#table[at] !== 0) return this.#table[at]! - 1;
    this.#table[at] = this.#size + 1;
    return this.#add(hash, source.subarray(from, to));
  }

  /** The number of `source[from, to)`, or -1 if it has none. */
  find(source: Uint8Array, from: number, to: number): number {
    return this.#table[this.#findBucket(hashBytes(source, from, to), source, from, to)]! - 1;
  }

  /** The bucket of the string, or the free bucket where it belongs. */
  #findBucket(hash: number, source: Uint8Array, from: number, to: number): number {
    const table = this.#table;
    const mask = table.length - 1;
    let at = hash & mask;
    for (let entry = table[at]!; entry !== 0; entry = table[at]!) {
      if (this.#hashes[entry - 1] === hash && this.#equals(entry - 1, source, from, to)) break;
      at = (at + 1) & mask;
    }
    return at;
  }

  /** The string with this number, as a view that must not be modified. */
  bytes(id: number): Uint8Array {
    return this.#bytes.subarray(this.#starts[id], this.#starts[id + 1]);
  }

  /** Orders two strings by their bytes. */
  compare(a: number, b: number): number {
    const bytes = this.#bytes;
    let at = this.#starts[a]!;
    let other = this.#starts[b]!;
    const end = this.#starts[a + 1]!;
    const otherEnd = this.#starts[b + 1]!;
    for (; at < end && other < otherEnd; at++, other++)
      if (bytes[at] !== bytes[other]) return bytes[at]! - bytes[other]!;
    return end - at - (otherEnd - other);
  }

  #equals(id: number, source: Uint8Array, from: number, to: number): boolean {
    const start = this.#starts[id]!;
    if (this.#starts[id + 1]! - start !== to - from) return false;
    const bytes = this.#bytes;
    for (let i = from; i < to; i++) if (bytes[start + i - from] !== source[i]) return false;
    return true;
  }

  #add(hash: number, value: Uint8Array): number {
    const id = this.#size++;
    if (id === this.#hashes.length) this.#growLists();
    const start = this.#starts[id]!;
    const end = start + value.length;
    if (end > this.#bytes.length) {
      const bytes = new Uint8Array(Math.max(end, this.#bytes.length * 2));
      bytes.set(this.#bytes.subarray(0, start));
      this.#bytes = bytes;
    }
    this.#bytes.set(value, start);
    this.#starts[id + 1] = end;
    this.#hashes[id] = hash;
    if (this.#size * 2 > this.#table.length) this.#growTable();
    return id;
  }

  #growLists(): void {
    const hashes = new Int32Array(this.#hashes.length * 2);
    hashes.set(this.#hashes);
    this.#hashes = hashes;
    const starts = new Uint32Array(hashes.length + 1);
    starts.set(this.#starts);
    this.#starts = starts;
  }

  #growTable(): void {
    const table = new Int32Array(this.#table.length * 2);
    const mask = table.length - 1;
    for (let id = 0; id < this.#size; id++) {
      let at = this.#hashes[id]! & mask;
      while (table[at] !== 0) at = (at + 1) & mask;
      table[at] = id + 1;
    }
    this.#table = table;
  }
}

/** FNV-1a, its high bits folded in. */
function hashBytes(source: Uint8Array, from: number, to: number): number {
  let hash = 0x811c9dc5 | 0;
  for (let i = from; i < to; i++) hash = Math.imul(hash ^ source[i]!, 0x01000193);
  return hash ^ (hash >>> 15);
}
