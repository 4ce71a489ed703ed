import { grown, grownLength } from '../functions/aggregator.ts';
import { NO_DOUBLES, NO_INTS, newDoubles, newInts } from '../functions/short-arrays.ts';
import { LOOK_UP_ROWS } from '../functions/hashing/dictionary.ts';
import { MIN_DENSE_ENTRIES } from '../tuning/thresholds.ts';
import { DenseIndex } from './dense-index.ts';

/** The result of a search for a key that is not in the table. */
export const NO_ENTRY = -1;

/** A bucket holds a key of up to this many codes. Of a wider key, it holds the hash. */
const CODES_IN_BUCKET = 2;
/** The two words of the one NaN that stands for all. */
const NULL_LOW = 0;
const NULL_HIGH = 0x7ff8_0000;
const FIRST_BITS = 4;
/** A table of up to 2¹² buckets stays in the processor's cache. */
const CACHED_BITS = 12;
/**
 * The greatest share of buckets in use. A table that fits in the cache is kept sparser, since
 * collisions are its main cost.
 */
const CACHED_LOAD = 1 / 4;
const UNCACHED_LOAD = 2 / 3;

/** The keys that are being looked up, row after row, and the same as 32-bit words. */
let rowKeys = new Float64Array(0);
let rowWords = new Int32Array(0);
/** Their hashes, and where the search for each of them begins. */
const rowHashes = new Int32Array(LOOK_UP_ROWS);
const rowBuckets = new Int32Array(LOOK_UP_ROWS);
/** Receives what is read only to bring it into the cache. */
const fetched = new Int32Array(LOOK_UP_ROWS);

/**
 * Numbers distinct keys, its *entries*, from 0 in order of appearance. A key is a fixed number of
 * codes, as `KeyColumn` makes them: doubles, never -0, of which all NaNs are equal.
 *
 * It is a hash table with open addressing. A bucket is the entry + 1, or 0 if it is free, followed by
 * the words of the key, so that a look-up usually reads one place in memory. A `DenseIndex` takes
 * the place of the buckets whenever it needs less memory.
 */
export class CodeTable {
  readonly #width: number;
  /** The words of a bucket. */
  readonly #stride: number;
  #codes = NO_DOUBLES;
  #count = 0;
  #buckets = NO_INTS;
  /** There are 2^bits buckets. A hash's highest bits choose one, so a growing table is copied in order. */
  #bits = FIRST_BITS;
  /** The entries that the buckets may take. */
  #capacity = 0;
  #dense: DenseIndex | undefined;

  constructor(width: number) {
    this.#width = width;
    this.#stride = 1 + (width > CODES_IN_BUCKET ? 1 : 2 * width);
    if (rowKeys.length >= width * LOOK_UP_ROWS) return;
    rowKeys = new Float64Array(width * LOOK_UP_ROWS);
    rowWords = new Int32Array(rowKeys.buffer);
  }

  get count(): number {
    return this.#count;
  }

  /** The codes of each entry, entry after entry. */
  get codes(): Float64Array {
    return this.#codes;
  }

  get byteSize(): number {
    return (this.#dense?.places ?? this.#buckets).byteLength + this.#codes.byteLength;
  }

  /** The bytes by which the buckets would grow for `extra` more entries. */
  bucketGrowth(extra: number): number {
    // Any new key may lie outside the dense index, and then all entries need buckets.
    if (this.#dense !== undefined) return this.#bucketBytes(this.#count + extra);
    return this.#count + extra > this.#capacity ? this.#buckets.byteLength : 0;
  }

  /** Adds an entry of one code without a bucket, for a caller that finds it in another way. */
  append(code: number): number {
    const entry = this.#count++;
    if (entry >= this.#codes.length) this.#codes = grown(this.#codes, this.#count, 0);
    this.#codes[entry] = code;
    return entry;
  }

  /**
   * Writes the entries of `count` keys, at most `LOOK_UP_ROWS`, to `into` from `at` on. Code k of key
   * i is `columns[k][i]`. A new key is added if `adds` is set, and is otherwise `NO_ENTRY`.
   */
  lookUp(
    columns: readonly Float64Array[],
    count: number,
    into: Int32Array,
    at: number,
    adds: boolean,
  ): void {
    const width = this.#width;
    if (width === 1 && this.#locateDense(columns[0]!, count, adds))
      return this.#probeDense(columns[0]!, count, into, at, adds);
    this.#reserve(this.#count + (adds ? count : 1));
    for (let k = 0; k < width; k++) packCodes(columns[k]!, count, k, width);
    findBuckets(count, width, this.#bits, this.#stride);
    if (this.#bits > CACHED_BITS) fetchBuckets(this.#buckets, count);
    if (width === 1) this.#probeSingles(count, into, at, adds);
    else if (width === 2) this.#probePairs(count, into, at, adds);
    else this.#probeWideKeys(count, into, at, adds);
  }

  /** Fills `rowBuckets` with the places of the codes. Returns false if the buckets must be used. */
  #locateDense(codes: Float64Array, count: number, adds: boolean): boolean {
    if (this.#dense?.locate(codes, count, rowBuckets, adds) === true) return true;
    if (!adds) return false;
    const needed = this.#count + count;
    // Choose between buckets and a dense index only when all entries have to be copied anyway.
    const mustCopy = this.#dense !== undefined || needed > this.#capacity;
    if (!mustCopy) return false;
    if (this.#dense === undefined && needed < MIN_DENSE_ENTRIES.value) return false;
    const lists = [this.#codes.subarray(0, this.#count), codes.subarray(0, count)];
    const dense = DenseIndex.covering(lists, this.#bucketBytes(needed));
    if (dense === undefined && this.#dense === undefined) return false;
    this.#reindex(dense, needed);
    return dense?.locate(codes, count, rowBuckets, adds) === true;
  }

  /** Enters all entries of one code in a new dense index, or in new buckets. */
  #reindex(dense: DenseIndex | undefined, needed: number): void {
    const count = this.#count;
    this.#dense = dense;
    this.#buckets = NO_INTS;
    this.#capacity = 0;
    this.#count = 0;
    if (dense === undefined) this.#reserve(needed);
    for (let from = 0; from < count; from += LOOK_UP_ROWS) {
      const codes = this.#codes.subarray(from, Math.min(count, from + LOOK_UP_ROWS));
      this.lookUp([codes], codes.length, fetched, 0, true);
    }
  }

  #probeDense(
    codes: Float64Array,
    count: number,
    into: Int32Array,
    at: number,
    adds: boolean,
  ): void {
    const { places } = this.#dense!;
    fetchBuckets(places, count);
    for (let i = 0; i < count; i++) {
      const place = rowBuckets[i]!;
      if (places[place] === 0 && adds) places[place] = this.append(codes[i]!) + 1;
      into[at + i] = places[place]! - 1;
    }
  }

  #probeSingles(count: number, into: Int32Array, at: number, adds: boolean): void {
    const buckets = this.#buckets;
    const words = rowWords;
    const end = buckets.length;
    for (let i = 0; i < count; i++) {
      const low = words[2 * i]!;
      const high = words[2 * i + 1]!;
      let bucket = rowBuckets[i]!;
      let found = buckets[bucket]!;
      while (((buckets[bucket + 1]! ^ low) | (buckets[bucket + 2]! ^ high)) !== 0 && found !== 0) {
        bucket = bucket + 3 === end ? 0 : bucket + 3;
        found = buckets[bucket]!;
      }
      into[at + i] = found === 0 && adds ? this.#add(i, bucket) : found - 1;
    }
  }

  #probePairs(count: number, into: Int32Array, at: number, adds: boolean): void {
    const buckets = this.#buckets;
    const words = rowWords;
    const end = buckets.length;
    for (let i = 0, own = 0; i < count; i++, own += 4) {
      let bucket = rowBuckets[i]!;
      let found = buckets[bucket]!;
      while (found !== 0) {
        const first =
          (buckets[bucket + 1]! ^ words[own]!) | (buckets[bucket + 2]! ^ words[own + 1]!);
        const second =
          (buckets[bucket + 3]! ^ words[own + 2]!) | (buckets[bucket + 4]! ^ words[own + 3]!);
        if ((first | second) === 0) break;
        bucket = bucket + 5 === end ? 0 : bucket + 5;
        found = buckets[bucket]!;
      }
      into[at + i] = found === 0 && adds ? this.#add(i, bucket) : found - 1;
    }
  }

  #probeWideKeys(count: number, into: Int32Array, at: number, adds: boolean): void {
    const buckets = this.#buckets;
    const end = buckets.length;
    for (let i = 0; i < count; i++) {
      let bucket = rowBuckets[i]!;
      let found = buckets[bucket]!;
      while (found !== 0 && (buckets[bucket + 1] !== rowHashes[i] || !this.#hasKey(found - 1, i))) {
        bucket = bucket + 2 === end ? 0 : bucket + 2;
        found = buckets[bucket]!;
      }
      into[at + i] = found === 0 && adds ? this.#add(i, bucket) : found - 1;
    }
  }

  #hasKey(entry: number, i: number): boolean {
    const width = this.#width;
    for (let k = 0; k < width; k++) {
      const own = this.#codes[entry * width + k]!;
      const other = rowKeys[i * width + k]!;
      if (own !== other && (own === own || other === other)) return false;
    }
    return true;
  }

  /** Puts key `i` into a free bucket, and returns its entry. */
  #add(i: number, bucket: number): number {
    const width = this.#width;
    const entry = this.#count++;
    if (this.#count * width > this.#codes.length) this.#growCodes();
    const codes = this.#codes;
    for (let k = 0; k < width; k++) codes[entry * width + k] = rowKeys[i * width + k]!;
    const buckets = this.#buckets;
    buckets[bucket] = entry + 1;
    if (width > CODES_IN_BUCKET) buckets[bucket + 1] = rowHashes[i]!;
    else for (let w = 0; w < 2 * width; w++) buckets[bucket + 1 + w] = rowWords[2 * i * width + w]!;
    return entry;
  }

  #growCodes(): void {
    const smaller = this.#codes;
    this.#codes = newDoubles(grownLength(this.#count - 1, this.#count) * this.#width);
    this.#codes.set(smaller);
  }

  #bucketBytes(entries: number): number {
    return 2 ** bitsFor(entries) * this.#stride * 4;
  }

  #reserve(needed: number): void {
    if (needed <= this.#capacity) return;
    this.#bits = bitsFor(needed);
    this.#capacity = capacityOf(this.#bits);
    const smaller = this.#buckets;
    this.#buckets = newInts(2 ** this.#bits * this.#stride);
    this.#copyBuckets(smaller);
  }

  #copyBuckets(smaller: Int32Array): void {
    const buckets = this.#buckets;
    const stride = this.#stride;
    const shift = 32 - this.#bits;
    for (let from = 0; from < smaller.length; from += stride) {
      const found = smaller[from]!;
      if (found === 0) continue;
      const hash = this.#hashOfBucket(smaller, from);
      let to = (hash >>> shift) * stride;
      while (buckets[to] !== 0) to = to + stride === buckets.length ? 0 : to + stride;
      for (let w = 0; w < stride; w++) buckets[to + w] = smaller[from + w]!;
    }
  }

  #hashOfBucket(buckets: Int32Array, bucket: number): number {
    if (this.#width > CODES_IN_BUCKET) return buckets[bucket + 1]!;
    return hashWords(buckets, bucket + 1, bucket + this.#stride);
  }
}

function bitsFor(entries: number): number {
  let bits = FIRST_BITS;
  while (entries > capacityOf(bits)) bits++;
  return bits;
}

function capacityOf(bits: number): number {
  return Math.floor(2 ** bits * (bits <= CACHED_BITS ? CACHED_LOAD : UNCACHED_LOAD));
}

/** Copies code `k` of each key to `rowKeys`. Equal codes get equal words. */
function packCodes(codes: Float64Array, count: number, k: number, width: number): void {
  const keys = rowKeys;
  const words = rowWords;
  for (let i = 0, at = k; i < count; i++, at += width) {
    const code = codes[i]!;
    keys[at] = code;
    if (code === code) continue;
    words[2 * at] = NULL_LOW;
    words[2 * at + 1] = NULL_HIGH;
  }
}

function findBuckets(count: number, width: number, bits: number, stride: number): void {
  const words = rowWords;
  const shift = 32 - bits;
  for (let i = 0, from = 0; i < count; i++, from += 2 * width) {
    const hash = hashWords(words, from, from + 2 * width);
    rowHashes[i] = hash;
    rowBuckets[i] = Math.imul(hash >>> shift, stride);
  }
}

/** Reads the buckets in a loop without branches, so that their cache misses overlap. */
function fetchBuckets(buckets: Int32Array, count: number): void {
  for (let i = 0; i < count; i++) fetched[i] = buckets[rowBuckets[i]!]!;
}

/** Hashes pairs of words. Only the high bits of the result are well mixed. */
function hashWords(words: Int32Array, from: number, to: number): number {
  let hash = 0;
  for (let at = from; at < to; at += 2) {
    // As a double, a small integer has only high bits set. A multiplication does not carry those
    // downwards, so they are shifted down first.
    const high = words[at + 1]!;
    const pair = words[at]! ^ Math.imul(high ^ (high >>> 16), 0x85ebca6b);
    hash = Math.imul((hash + pair) | 0, 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  return Math.imul(hash, 0x2c1b3c6d);
}
