/**
 * Encodes BINARY and NCHAR columns. The plain form is the packed lengths followed by the
 * concatenated bytes. The dictionary form, for repetitive columns, stores the distinct values that
 * way, followed by one packed code per row. NULL is stored as an empty string, and the null bitmap
 * is authoritative.
 *
 *   plain:       packed lengths · bytes, padded to 8                   count = bytes
 *   dictionary:  packed lengths · bytes, padded to 8 · packed codes    count = distinct values
 */
import type { CodedColumn, StrVector } from '@tdnode/common';
import { align8 } from './aligned-bytes.ts';
import type { AlignedBytes } from './aligned-bytes.ts';
import { readPacked } from './distances.ts';
import { appendPacked } from './packed-integers.ts';

/**
 * A dictionary is used only if each value occurs this often on average. This is checked after
 * `TRIAL_ROWS` rows and at the end.
 */
const MIN_REPEATS = 2;
const TRIAL_ROWS = 256;
const MAX_DISTINCT = 4096;

/** The distinct values of a column in order of appearance, and each row's code. */
export interface Dictionary {
  readonly codes: Float64Array;
  /** Row in which each distinct value appears first. */
  readonly rowOf: Int32Array;
  readonly distinct: number;
}

/** Builds a dictionary. Returns undefined if there are too many distinct values. */
export function buildDictionary(vector: StrVector, rows: number): Dictionary | undefined {
  const codes = new Float64Array(rows);
  const rowOf = new Int32Array(Math.min(MAX_DISTINCT, rows));
  const slots = new Int32Array(tableSize(rows));
  let distinct = 0;
  for (let row = 0; row < rows; row++) {
    let slot = hashOf(vector, row) & (slots.length - 1);
    while (slots[slot] !== 0 && !sameValue(vector, rowOf[slots[slot]! - 1]!, row)) {
      slot = (slot + 1) & (slots.length - 1);
    }
    if (slots[slot] === 0) {
      if (distinct === rowOf.length) return undefined;
      rowOf[distinct++] = row;
      slots[slot] = distinct;
    }
    codes[row] = slots[slot]! - 1;
    if (row === TRIAL_ROWS && distinct * MIN_REPEATS > row) return undefined;
  }
  return distinct * MIN_REPEATS > rows ? undefined : { codes, rowOf, distinct };
}

/** Appends the plain form. Returns the total size of the values in bytes. */
export function appendStrings(out: AlignedBytes, vector: StrVector, rows: number): number {
  const { offsets, bytes } = vector;
  const lengths = new Float64Array(rows);
  for (let i = 0; i < rows; i++) lengths[i] = offsets[i + 1]! - offsets[i]!;
  appendPacked(out, lengths, rows, 0);
  const size = offsets[rows]! - offsets[0]!;
  out.reserve(size + 8);
  out.bytes.set(bytes.subarray(offsets[0], offsets[rows]), out.size);
  out.size += size;
  out.align();
  return size;
}

/** Appends the dictionary form. */
export function appendDictionary(
  out: AlignedBytes,
  vector: StrVector,
  rows: number,
  dictionary: Dictionary,
): void {
  const { offsets, bytes } = vector;
  const { codes, rowOf, distinct } = dictionary;
  const lengths = new Float64Array(distinct);
  let size = 0;
  for (let code = 0; code < distinct; code++) {
    lengths[code] = offsets[rowOf[code]! + 1]! - offsets[rowOf[code]!]!;
    size += lengths[code]!;
  }
  appendPacked(out, lengths, distinct, 0);
  out.reserve(size + 8);
  for (let code = 0; code < distinct; code++) {
    const value = bytes.subarray(offsets[rowOf[code]!], offsets[rowOf[code]! + 1]);
    out.bytes.set(value, out.size);
    out.size += value.length;
  }
  out.align();
  appendPacked(out, codes, rows, 0);
}

/**
 * The output of the string decoders. They call `bytes(size)` to allocate once the size is known.
 */
export interface StringTarget {
  readonly rows: number;
  readonly offsets: Uint32Array;
  /** Working memory with at least `rows` entries. */
  readonly work: Int32Array;
  bytes(size: number): Uint8Array;
}

/** Reads the plain form. Returns the buffer that holds the values. */
export function readStrings(source: AlignedBytes, at: number, to: StringTarget): Uint8Array {
  const valuesAt = readPacked(source, at, to.work, to.rows);
  const size = sumLengths(to.work, to.rows, to.offsets);
  const bytes = to.bytes(size);
  bytes.set(source.bytes.subarray(valuesAt, valuesAt + size));
  return bytes;
}

/** Reads the dictionary form. */
export function readDictionary(
  source: AlignedBytes,
  at: number,
  distinct: number,
  to: StringTarget,
): Uint8Array {
  const starts = new Uint32Array(distinct + 1);
  const lengths = new Int32Array(distinct);
  const valuesAt = readPacked(source, at, lengths, distinct);
  const valuesSize = sumLengths(lengths, distinct, starts);
  const { rows, work: codes, offsets } = to;
  readPacked(source, align8(valuesAt + valuesSize), codes, rows);
  let size = 0;
  for (let i = 0; i < rows; i++) {
    offsets[i] = size;
    size += lengths[codes[i]!]!;
  }
  offsets[rows] = size;
  const out = to.bytes(size);
  for (let i = 0, end = 0; i < rows;) {
    const code = codes[i]!;
    const first = i++;
    while (i < rows && codes[i] === code) i++;
    end = repeatValue(source.bytes, valuesAt + starts[code]!, lengths[code]!, i - first, out, end);
  }
  return out;
}

/**
 * Reads the dictionary form without expanding it. `nullsAt` is the offset of the column's bitmap, if
 * it has one. NULL becomes one more value.
 */
export function readCoded(
  source: AlignedBytes,
  {
    at,
    distinct,
    nullsAt,
  }: { readonly at: number; readonly distinct: number; readonly nullsAt: number | undefined },
  codes: Int32Array,
  rows: number,
): CodedColumn {
  const offsets = new Uint32Array(distinct + 2);
  const valuesAt = readPacked(source, at, codes, distinct);
  const end = valuesAt + sumLengths(codes, distinct, offsets);
  const bytes = source.bytes.slice(valuesAt, end);
  readPacked(source, align8(end), codes, rows);
  if (nullsAt === undefined) {
    const values: StrVector = { kind: 'str', offsets, bytes, nulls: undefined, nullCount: 0 };
    return { kind: 'coded', values, size: distinct, codes };
  }
  for (let row = 0; row < rows; row++)
    if ((source.bytes[nullsAt + (row >> 3)]! & (1 << (row & 7))) !== 0) codes[row] = distinct;
  offsets[distinct + 1] = bytes.length;
  const nulls = new Uint8Array((distinct >> 3) + 1);
  nulls[distinct >> 3] = 1 << (distinct & 7);
  const values: StrVector = { kind: 'str', offsets, bytes, nulls, nullCount: 1 };
  return { kind: 'coded', values, size: distinct + 1, codes };
}

/**
 * A value that repeats up to this many times is copied byte by byte, which is as cheap as a
 * `copyWithin` call.
 */
const SHORT_RUN = 4;

/** Writes a value `times` times at `end`. Returns the offset after the last copy. */
function repeatValue(
  values: Uint8Array,
  from: number,
  length: number,
  times: number,
  out: Uint8Array,
  end: number,
): number {
  // Values are short: a loop is faster than a view and a call for each.
  const singles = times <= SHORT_RUN ? times : 1;
  let at = end;
  for (let i = 0; i < singles; i++) {
    for (let k = 0; k < length; k++) out[at + k] = values[from + k]!;
    at += length;
  }
  const last = end + length * times;
  while (at < last) {
    const bytes = Math.min(at - end, last - at);
    out.copyWithin(at, end, end + bytes);
    at += bytes;
  }
  return last;
}

function sumLengths(lengths: Int32Array, count: number, offsets: Uint32Array): number {
  let sum = 0;
  for (let i = 0; i < count; i++) {
    offsets[i] = sum;
    sum += lengths[i]!;
  }
  offsets[count] = sum;
  return sum;
}

/** The hash table size: a power of two that keeps the table at most half full. */
function tableSize(rows: number): number {
  let size = 16;
  while (size < 2 * Math.min(rows, MAX_DISTINCT)) size *= 2;
  return size;
}

/** FNV-1a over the bytes, with the high bits folded into the low ones. */
function hashOf(vector: StrVector, row: number): number {
  const end = vector.offsets[row + 1]!;
  let hash = 0x811c9dc5 | 0;
  for (let i = vector.offsets[row]!; i < end; i++) {
    hash = Math.imul(hash ^ vector.bytes[i]!, 0x01000193);
  }
  return hash ^ (hash >>> 15);
}

function sameValue(vector: StrVector, a: number, b: number): boolean {
  const { offsets, bytes } = vector;
  const from = offsets[a]!;
  const length = offsets[a + 1]! - from;
  const other = offsets[b]!;
  if (offsets[b + 1]! - other !== length) return false;
  for (let k = 0; k < length; k++) if (bytes[from + k] !== bytes[other + k]) return false;
  return true;
}
