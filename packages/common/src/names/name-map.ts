import { freeBuffers, outgrow } from '../threads/free-buffers.ts';

const EMPTY = 0;

/** Byte translation tables for lookups: the identity, and ASCII lower-casing. */
const EXACT = Uint8Array.from({ length: 256 }, (_, byte) => byte);
const FOLDED = EXACT.map((byte) => (byte >= 65 && byte <= 90 ? byte + 32 : byte));

/**
 * A hash table from names (bytes) to non-negative integers, for catalogs of millions of tables. It
 * allocates no object or string per name. Names are compared byte for byte; `findFolded`
 * lower-cases an unquoted SQL name during the lookup, without copying it.
 *
 * Names are stored consecutively in one byte array, the arena. Each slot of the hash table (open
 * addressing, linear probing, load at most 1/2) holds an entry's index plus 1, and an entry holds
 * the hash, arena offset, length and value. A deleted entry has a negative value, and keeps its
 * slot until the next rebuild. The overhead is 22 to 44 bytes per name, depending on how full the
 * arrays are.
 */
export class NameMap {
  #slots = new Uint32Array(64);
  #hashes = new Uint32Array(32);
  #starts = new Uint32Array(32);
  #lengths = new Uint16Array(32);
  #values = new Int32Array(32);
  #entries = 0;
  #live = 0;
  #arena = new Uint8Array(512);
  #arenaEnd = 0;

  /** Number of names. */
  get size(): number {
    return this.#live;
  }

  /** The bytes of the names, including deleted ones. */
  get nameBytes(): number {
    return this.#arenaEnd;
  }

  /** Bytes of memory held. */
  get byteSize(): number {
    return (
      this.#slots.byteLength +
      this.#hashes.byteLength * 3 +
      this.#lengths.byteLength +
      this.#arena.byteLength
    );
  }

  /** The value of the name in `bytes[from, to)`, or -1. Values are ≥ 0. */
  find(bytes: Uint8Array, from: number, to: number): number {
    return this.#find(bytes, from, to, EXACT);
  }

  /** Like `find`, with the given name converted to ASCII lower case. */
  findFolded(bytes: Uint8Array, from: number, to: number): number {
    return this.#find(bytes, from, to, FOLDED);
  }

  #find(bytes: Uint8Array, from: number, to: number, byteMap: Uint8Array): number {
    const hash = hashName(bytes, from, to, byteMap);
    const slot = this.#slotOf(bytes, from, to, hash, byteMap);
    return slot < 0 ? -1 : this.#values[this.#slots[slot]! - 1]!;
  }

  /** Sets the value (≥ 0) of a name; returns the value it had, or -1. */
  set(bytes: Uint8Array, from: number, to: number, value: number): number {
    const hash = hashName(bytes, from, to);
    const slot = this.#slotOf(bytes, from, to, hash);
    if (slot >= 0) {
      const entry = this.#slots[slot]! - 1;
      const before = this.#values[entry]!;
      this.#values[entry] = value;
      return before;
    }
    this.#append(bytes, from, to, hash, value);
    return -1;
  }

  /** Removes a name and returns its value, or -1. */
  delete(bytes: Uint8Array, from: number, to: number): number {
    const slot = this.#slotOf(bytes, from, to, hashName(bytes, from, to));
    if (slot < 0) return -1;
    const entry = this.#slots[slot]! - 1;
    const value = this.#values[entry]!;
    this.#values[entry] = -1;
    this.#live--;
    return value;
  }

  /**
   * Removes the newest names, back to the last one whose value is below `end`. The time is
   * proportional to the number of removed names. Their slots can simply be emptied, because the
   * probe sequence of an older name never passes the slot of a newer one.
   */
  truncate(end: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    while (this.#entries > 0) {
      const entry = this.#entries - 1;
      const value = this.#values[entry]!;
      if (value >= 0 && value < end) return;
      let slot = this.#hashes[entry]! & mask;
      while (slots[slot] !== entry + 1) slot = (slot + 1) & mask;
      slots[slot] = EMPTY;
      if (value >= 0) this.#live--;
      this.#entries = entry;
      this.#arenaEnd = this.#starts[entry]!;
    }
  }

  #slotOf(
    bytes: Uint8Array,
    from: number,
    to: number,
    hash: number,
    byteMap: Uint8Array = EXACT,
  ): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const slotValue = slots[slot]!;
      if (slotValue === EMPTY) return -1;
      const entry = slotValue - 1;
      if (this.#hashes[entry] !== hash || this.#values[entry]! < 0) continue;
      if (this.#equals(entry, bytes, from, to, byteMap)) return slot;
    }
  }

  #equals(
    entry: number,
    bytes: Uint8Array,
    from: number,
    to: number,
    byteMap: Uint8Array,
  ): boolean {
    const length = to - from;
    if (this.#lengths[entry] !== length) return false;
    const arena = this.#arena;
    const start = this.#starts[entry]!;
    for (let i = 0; i < length; i++) {
      if (arena[start + i] !== byteMap[bytes[from + i]!]) return false;
    }
    return true;
  }

  #append(bytes: Uint8Array, from: number, to: number, hash: number, value: number): void {
    if ((this.#entries + 1) * 2 > this.#slots.length) this.#rebuild();
    if (this.#entries === this.#hashes.length) this.#growEntries(this.#entries * 2);
    const length = to - from;
    this.#reserveArena(length);
    const entry = this.#entries++;
    for (let i = 0; i < length; i++) this.#arena[this.#arenaEnd + i] = bytes[from + i]!;
    this.#hashes[entry] = hash;
    this.#starts[entry] = this.#arenaEnd;
    this.#lengths[entry] = length;
    this.#values[entry] = value;
    this.#arenaEnd += length;
    this.#live++;
    this.#place(entry, hash);
  }

  #reserveArena(length: number): void {
    if (this.#arenaEnd + length <= this.#arena.length) return;
    const size = Math.max(this.#arena.length * 2, this.#arenaEnd + length);
    this.#arena = outgrow(this.#arena, new Uint8Array(size));
  }

  #place(entry: number, hash: number): void {
    const mask = this.#slots.length - 1;
    let slot = hash & mask;
    while (this.#slots[slot] !== EMPTY) slot = (slot + 1) & mask;
    this.#slots[slot] = entry + 1;
  }

  #growEntries(capacity: number): void {
    this.#hashes = outgrow(this.#hashes, new Uint32Array(capacity));
    this.#starts = outgrow(this.#starts, new Uint32Array(capacity));
    this.#lengths = outgrow(this.#lengths, new Uint16Array(capacity));
    this.#values = outgrow(this.#values, new Int32Array(capacity));
  }

  /** Compacts the entries and rebuilds the slot table, with capacity for twice the live names. */
  #rebuild(): void {
    let kept = 0;
    let end = 0;
    for (let entry = 0; entry < this.#entries; entry++) {
      if (this.#values[entry]! < 0) continue;
      const start = this.#starts[entry]!;
      const length = this.#lengths[entry]!;
      if (end < start) this.#arena.copyWithin(end, start, start + length);
      this.#hashes[kept] = this.#hashes[entry]!;
      this.#starts[kept] = end;
      this.#lengths[kept] = length;
      this.#values[kept] = this.#values[entry]!;
      end += length;
      kept++;
    }
    this.#entries = kept;
    this.#arenaEnd = end;
    let slots = 64;
    while (slots < kept * 4) slots *= 2;
    freeBuffers([this.#slots]);
    this.#slots = new Uint32Array(slots);
    for (let entry = 0; entry < kept; entry++) this.#place(entry, this.#hashes[entry]!);
  }
}

/**
 * Hashes four bytes at a time as in MurmurHash3 and the rest as in FNV-1a. A final mix spreads
 * names that differ only at the end.
 */
function hashName(
  bytes: Uint8Array,
  from: number,
  to: number,
  byteMap: Uint8Array = EXACT,
): number {
  let hash = 0x811c9dc5;
  let i = from;
  for (; i + 4 <= to; i += 4) {
    const low = byteMap[bytes[i]!]! | (byteMap[bytes[i + 1]!]! << 8);
    const high = byteMap[bytes[i + 2]!]! | (byteMap[bytes[i + 3]!]! << 8);
    const part = Math.imul(low | (high << 16), 0xcc9e2d51);
    hash ^= Math.imul((part << 15) | (part >>> 17), 0x1b873593);
    hash = (Math.imul((hash << 13) | (hash >>> 19), 5) + 0xe6546b64) | 0;
  }
  for (; i < to; i++) hash = Math.imul(hash ^ byteMap[bytes[i]!]!, 0x01000193);
  hash ^= hash >>> 15;
  hash = Math.imul(hash, 0x2c1b3c6d);
  return (hash ^ (hash >>> 12)) >>> 0;
}
