import { isNullString, type StrVector } from '@tdnode/common';
import { newBytes } from '../short-arrays.ts';
import { copyBytes, hashBytes, haveSameBytes, viewOf } from './byte-words.ts';
import { firstBucket, nextBucket, withEntry } from './hash-buckets.ts';

/** The most rows that `numbers` takes at once. */
export const LOOK_UP_ROWS = 512;

/**
 * The base of the numbers that `digits` returns. A digit is a byte plus 1, or 0 beyond the string's
 * end.
 */
export const DIGIT_BASE = 257;
const DIGITS = 6;

/** A table of this length stays in the processor's cache, with its strings. */
const CACHED_LENGTH = 8192;

/** The strings that are being looked up: their rows, bounds and hashes. */
const listedRows = new Int32Array(LOOK_UP_ROWS);
const rowStarts = new Uint32Array(LOOK_UP_ROWS);
const rowEnds = new Uint32Array(LOOK_UP_ROWS);
const hashes = new Int32Array(LOOK_UP_ROWS);
/** Receives what is read only to bring it into the cache. */
const fetched = new Uint32Array(LOOK_UP_ROWS);

/**
 * Interns byte strings, numbering them from 0 in order of appearance. They are concatenated in one
 * buffer and found by open addressing, so a million strings are only a few objects to the garbage
 * collector.
 */
export class Dictionary {
  #bytes: Uint8Array = new Uint8Array(256);
  #view = viewOf(this.#bytes);
  /** The start of each string, followed by the end of the last. */
  #starts: Uint32Array = new Uint32Array(16);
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
    // Copying the bytes to the free end of the buffer costs less than creating a view of the
    // source.
    const start = this.#reserve(to - from);
    const end = start + to - from;
    const bytes = this.#bytes;
    for (let i = from; i < to; i++) bytes[start + i - from] = source[i]!;
    return this.#lookUp(hashBytes(this.#view, start, end), this.#view, start, end, adds);
  }

  /** Writes the `number` of `count` rows, or NaN for NULL, to the start of `into`. */
  numbers(vector: StrVector, from: number, count: number, into: Float64Array, adds: boolean): void {
    for (let i = 0; i < count; i++) listedRows[i] = from + i;
    this.numbersOfRows(vector, listedRows, count, into, adds);
  }

  /** Like `numbers` for the first `count` of `rows`. */
  numbersOfRows(
    vector: StrVector,
    rows: Int32Array,
    count: number,
    into: Float64Array,
    adds: boolean,
  ): void {
    if (count === 0) return;
    const source = viewOf(vector.bytes);
    hashRows(source, vector.offsets, rows, count);
    if (this.#table.length > CACHED_LENGTH) this.#fetchCandidates(count);
    const hasNulls = vector.nulls !== undefined;
    for (let i = 0; i < count; i++)
      into[i] =
        hasNulls && isNullString(vector, rows[i]!)
          ? NaN
          : this.#lookUp(hashes[i]!, source, rowStarts[i]!, rowEnds[i]!, adds);
  }

  /** Reads what the look-ups will need in loops without branches, so that the cache misses overlap. */
  #fetchCandidates(count: number): void {
    const table = this.#table;
    const starts = this.#starts;
    const bytes = this.#bytes;
    for (let i = 0; i < count; i++) fetched[i] = table[firstBucket(table, hashes[i]!) + 1]!;
    for (let i = 0; i < count; i++) fetched[i] = starts[fetched[i]! - +(fetched[i]! > 0)]!;
    for (let i = 0; i < count; i++) fetched[i] = bytes[fetched[i]! & (bytes.length - 1)]!;
  }

  #lookUp(hash: number, source: DataView, from: number, to: number, adds: boolean): number {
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

  /** The six bytes of a string from `6 * depth` on, as a number that sorts like those bytes. */
  digits(id: number, depth: number): number {
    const from = this.#starts[id]! + depth * DIGITS;
    const end = this.#starts[id + 1]!;
    let digits = 0;
    for (let at = from; at < from + DIGITS; at++)
      digits = digits * DIGIT_BASE + (at < end ? this.#bytes[at]! + 1 : 0);
    return digits;
  }

  #equals(id: number, source: DataView, from: number, to: number): boolean {
    const start = this.#starts[id]!;
    if (this.#starts[id + 1]! - start !== to - from) return false;
    return haveSameBytes(this.#view, start, source, from, to - from);
  }

  #append(source: DataView, from: number, to: number): void {
    const id = this.#size;
    if (id + 1 === this.#starts.length) {
      const starts = new Uint32Array(newBytes(2 * this.#starts.byteLength).buffer);
      starts.set(this.#starts);
      this.#starts = starts;
    }
    const start = this.#reserve(to - from);
    copyBytes(source, from, this.#view, start, to - from);
    this.#starts[id + 1] = start + to - from;
  }

  /** Makes room behind the last string, and returns where that is. */
  #reserve(length: number): number {
    const start = this.#starts[this.#size]!;
    if (start + length <= this.#bytes.length) return start;
    const larger = newBytes(2 ** Math.ceil(Math.log2(start + length)));
    larger.set(this.#bytes.subarray(0, start));
    this.#bytes = larger;
    this.#view = viewOf(larger);
    return start;
  }
}

function hashRows(source: DataView, offsets: Uint32Array, rows: Int32Array, count: number): void {
  for (let i = 0; i < count; i++) {
    const from = offsets[rows[i]!]!;
    const to = offsets[rows[i]! + 1]!;
    rowStarts[i] = from;
    rowEnds[i] = to;
    hashes[i] = hashBytes(source, from, to);
  }
}
