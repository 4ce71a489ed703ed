/**
 * Removes the repeats from a list of numbers, in place. The first of equal values stays, and -0
 * becomes 0. The table of the values that have been seen is needed only meanwhile, so all lists of
 * a thread share one, which stays in the processor's cache.
 */
import { BITMAP_BITS_PER_VALUE, DEDUPLICATED_PER_STEP } from '../tuning/thresholds.ts';

/** A larger table is not kept for the next list. */
const MAX_SPARE_BYTES = 4 * 1024 * 1024;
/** The buckets of a hash table per value, at least. */
const BUCKETS_PER_VALUE = 1.5;
/** Offsets of this size, and their differences, are 32-bit integers. */
const MAX_OFFSET = 2 ** 30 - 1;

/** The memory of the shared table. Undefined while a search is using it. */
let spare: ArrayBuffer | undefined;

interface Seen {
  /** Moves the new values of `[from, to)` to `end` and onwards. Returns where they end. */
  keepNew(from: number, to: number, end: number): number;
}

/**
 * Removes the repeats from a short list, `values[from, to)`, by comparing pairs. Returns where the
 * remaining values end.
 */
export function removeRepeatsByPairs(values: Float64Array, from: number, to: number): number {
  let end = from;
  for (let at = from; at < to; at++) {
    const value = values[at]! + 0;
    let other = from;
    while (other < end && values[other] !== value) other++;
    if (other === end) values[end++] = value;
  }
  return end;
}

/** Yields between pieces of work, and returns the number of remaining values. */
export function* removeRepeats(values: Float64Array): Generator<undefined, number> {
  const { length } = values;
  const step = DEDUPLICATED_PER_STEP.value;
  const offsets = new OffsetRange(values);
  for (let from = 0; from < length && offsets.isShort; from += step) {
    if (from > 0) yield undefined;
    offsets.include(from, Math.min(length, from + step));
  }
  const bytes = offsets.isShort ? 4 * offsets.words : 8 * bucketsFor(length);
  const buffer = takeZeroed(bytes);
  const seen = offsets.isShort
    ? new SeenBits(values, offsets, new Int32Array(buffer, 0, bytes / 4))
    : new SeenHashes(values, new Float64Array(buffer, 0, bytes / 8));
  let end = 0;
  for (let from = 0; from < length; from += step) {
    if (from > 0) yield undefined;
    end = seen.keepNew(from, Math.min(length, from + step), end);
  }
  if (buffer.byteLength <= MAX_SPARE_BYTES) spare = buffer;
  return end;
}

/** The memory that a search of so many values may take beyond the thread's shared table. */
export function searchBytes(length: number): number {
  const bytes = 8 * bucketsFor(length);
  return bytes > MAX_SPARE_BYTES ? bytes : 0;
}

function bucketsFor(length: number): number {
  return 2 ** (32 - Math.clz32(Math.ceil(length * BUCKETS_PER_VALUE)));
}

function takeZeroed(bytes: number): ArrayBuffer {
  const buffer = spare;
  if (buffer === undefined || buffer.byteLength < bytes) return new ArrayBuffer(bytes);
  spare = undefined;
  new Uint8Array(buffer, 0, bytes).fill(0);
  return buffer;
}

/** The range of the values' offsets from the first value. */
class OffsetRange {
  readonly #values: Float64Array;
  readonly origin: number;
  least = 0;
  greatest = 0;
  /** Whether all offsets are integers, and close enough for a bitmap. */
  isShort = true;

  constructor(values: Float64Array) {
    this.#values = values;
    this.origin = values[0]!;
  }

  /** The length of that bitmap. */
  get words(): number {
    return ((this.greatest - this.least) >>> 5) + 1;
  }

  include(from: number, to: number): void {
    const values = this.#values;
    const { origin } = this;
    let { least, greatest } = this;
    for (let at = from; at < to; at++) {
      const offset = (values[at]! - origin) | 0;
      if (origin + offset !== values[at]) {
        this.isShort = false;
        return;
      }
      if (offset < least) least = offset;
      if (offset > greatest) greatest = offset;
    }
    this.least = least;
    this.greatest = greatest;
    // A bitmap takes no more memory than `searchBytes` has announced.
    const maxBytes = Math.max(MAX_SPARE_BYTES, searchBytes(values.length));
    const maxBits = Math.min(MAX_OFFSET, 8 * maxBytes, BITMAP_BITS_PER_VALUE.value * values.length);
    this.isShort = greatest - least < maxBits;
  }
}

class SeenBits implements Seen {
  readonly #values: Float64Array;
  readonly #offsets: OffsetRange;
  readonly #bits: Int32Array;

  constructor(values: Float64Array, offsets: OffsetRange, bits: Int32Array) {
    this.#values = values;
    this.#offsets = offsets;
    this.#bits = bits;
  }

  keepNew(from: number, to: number, end: number): number {
    const values = this.#values;
    const bits = this.#bits;
    const { origin, least } = this.#offsets;
    let kept = end;
    for (let at = from; at < to; at++) {
      const value = values[at]! + 0;
      const bit = (((value - origin) | 0) - least) | 0;
      const word = bits[bit >> 5]!;
      bits[bit >> 5] = word | (1 << bit);
      values[kept] = value;
      kept += ~(word >> bit) & 1;
    }
    return kept;
  }
}

/** Open addressing. A bucket holds the value itself, or 0 if it is free. */
class SeenHashes implements Seen {
  readonly #values: Float64Array;
  readonly #words: Int32Array;
  readonly #table: Float64Array;
  #hasZero = false;

  constructor(values: Float64Array, table: Float64Array) {
    this.#values = values;
    this.#words = new Int32Array(values.buffer, values.byteOffset, 2 * values.length);
    this.#table = table;
  }

  keepNew(from: number, to: number, end: number): number {
    const values = this.#values;
    const words = this.#words;
    const table = this.#table;
    const mask = table.length - 1;
    const shift = Math.clz32(mask);
    let kept = end;
    for (let at = from; at < to; at++) {
      const value = values[at]!;
      if (value === 0) {
        if (!this.#hasZero) values[kept++] = 0;
        this.#hasZero = true;
        continue;
      }
      const mixed = Math.imul(words[2 * at + 1]!, 0x85ebca6b) ^ words[2 * at]!;
      let bucket = Math.imul(mixed ^ (mixed >>> 15), 0x9e3779b1) >>> shift;
      while (table[bucket] !== 0 && table[bucket] !== value) bucket = (bucket + 1) & mask;
      values[kept] = value;
      kept += +(table[bucket] === 0);
      table[bucket] = value;
    }
    return kept;
  }
}
