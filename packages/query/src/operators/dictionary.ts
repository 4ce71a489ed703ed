import { isNullString, type StrVector } from '@tdnode/common';
import { firstBucket, nextBucket, withEntry } from './hash-buckets.ts';

/** The most rows that `numbers` takes at once. */
export const LOOK_UP_ROWS = 512;

/** The base of a `digits` value: a digit for each byte, and 0 beyond the string's end. */
export const DIGIT_BASE = 257;
const DIGITS = 6;

const hashes = new Int32Array(LOOK_UP_ROWS);
const candidates = new Int32Array(LOOK_UP_ROWS);
const candidateStarts = new Uint32Array(LOOK_UP_ROWS);

/**
 * Interns byte strings, numbering them from 0 in order of appearance. They are concatenated in one
 * buffer and found by open addressing, so a million strings are only a few objects to the garbage
 * collector.
 */
export class Dictionary {
  #bytes = new Uint8Array(256);
  /** The start of each string, followed by the end of the last. */
  #starts = new Uint32Array(17);
  /** A table of `hash-buckets.ts`. */
  #table: Int32Array = new Int32Array(64);
  #size = 0;

  get byteSize(): number {
    return this.#bytes.length + this.#starts.byteLength + this.#table.byteLength;
  }

  /** The part of `byteSize` that holds the strings themselves. */
  get textBytes(): number {
    return this.#bytes.length;
  }

  /** The number of `source[from, to)`. A new string is copied if `adds` is set, and is otherwise -1. */
  number(source: Uint8Array, from: number, to: number, adds: boolean): number {
    return this.#lookUp(hashBytes(source, from, to), source, from, to, adds);
  }

  /**
   * Writes the `number` of `count` rows, or NaN for NULL, to the start of `into`. The buckets are
   * read in a loop without branches, so that the cache misses of a large dictionary overlap.
   */
  numbers(vector: StrVector, from: number, count: number, into: Float64Array, adds: boolean): void {
    const { bytes: source, offsets } = vector;
    for (let i = 0; i < count; i++)
      hashes[i] = hashBytes(source, offsets[from + i]!, offsets[from + i + 1]!);
    const table = this.#table;
    for (let i = 0; i < count; i++) candidates[i] = table[firstBucket(table, hashes[i]!) + 1]!;
    const [starts, bytes] = [this.#starts, this.#bytes];
    for (let i = 0; i < count; i++) candidateStarts[i] = starts[Math.max(0, candidates[i]! - 1)]!;
    for (let i = 0; i < count; i++)
      candidates[i] = bytes[candidateStarts[i]! & (bytes.length - 1)]!;
    for (let i = 0, row = from; i < count; i++, row++)
      into[i] = isNullString(vector, row)
        ? NaN
        : this.#lookUp(hashes[i]!, source, offsets[row]!, offsets[row + 1]!, adds);
  }

  #lookUp(hash: number, source: Uint8Array, from: number, to: number, adds: boolean): number {
    const table = this.#table;
    let at = firstBucket(table, hash);
    for (; table[at + 1] !== 0; at = nextBucket(table, at))
      if (table[at] === hash && this.#equals(table[at + 1]! - 1, source, from, to))
        return table[at + 1]! - 1;
    if (!adds) return -1;
    this.#append(source, from, to);
    this.#table = withEntry(table, at, hash, this.#size);
    return this.#size++;
  }

  /** The string with this number, as a view that must not be modified. */
  bytes(id: number): Uint8Array {
    return this.#bytes.subarray(this.#starts[id], this.#starts[id + 1]);
  }

  /** All strings by number, as a view that is valid until one is added. */
  asVector(): StrVector {
    return {
      kind: 'str',
      offsets: this.#starts,
      bytes: this.#bytes,
      nulls: undefined,
      nullCount: 0,
    };
  }

  /** Part `depth` of a string, as a number that sorts like the bytes. */
  digits(id: number, depth: number): number {
    const from = this.#starts[id]! + depth * DIGITS;
    const end = this.#starts[id + 1]!;
    let digits = 0;
    for (let at = from; at < from + DIGITS; at++)
      digits = digits * DIGIT_BASE + (at < end ? this.#bytes[at]! + 1 : 0);
    return digits;
  }

  #equals(id: number, source: Uint8Array, from: number, to: number): boolean {
    const start = this.#starts[id]!;
    if (this.#starts[id + 1]! - start !== to - from) return false;
    const bytes = this.#bytes;
    for (let i = from; i < to; i++) if (bytes[start + i - from] !== source[i]) return false;
    return true;
  }

  #append(source: Uint8Array, from: number, to: number): void {
    const id = this.#size;
    if (id + 1 === this.#starts.length) {
      const starts = new Uint32Array(id * 2 + 1);
      starts.set(this.#starts);
      this.#starts = starts;
    }
    const start = this.#starts[id]!;
    const end = start + to - from;
    if (end > this.#bytes.length) {
      const larger = new Uint8Array(2 ** Math.ceil(Math.log2(end)));
      larger.set(this.#bytes.subarray(0, start));
      this.#bytes = larger;
    }
    const bytes = this.#bytes;
    for (let i = from; i < to; i++) bytes[start + i - from] = source[i]!;
    this.#starts[id + 1] = end;
  }
}

/** FNV-1a, its high bits folded in. */
function hashBytes(source: Uint8Array, from: number, to: number): number {
  let hash = 0x811c9dc5 | 0;
  for (let i = from; i < to; i++) hash = Math.imul(hash ^ source[i]!, 0x01000193);
  return hash ^ (hash >>> 15);
}
