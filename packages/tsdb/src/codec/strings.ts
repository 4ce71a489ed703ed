/**
 * The encodings STRINGS and DICTIONARY. The plain form is the packed lengths followed by the
 * concatenated bytes. The dictionary form, for repetitive columns before segment format 4, stores
 * the distinct values that way, followed by one packed code per row. NULL is stored as an empty
 * string, and the null bitmap is authoritative.
 *
 *   plain:       packed lengths · bytes, padded to 8                   count = bytes
 *   dictionary:  packed lengths · bytes, padded to 8 · packed codes    count = distinct values
 */
import type { CodedColumn, StrVector } from '@tdnode/common';
import { align8 } from './aligned-bytes.ts';
import type { AlignedBytes } from './aligned-bytes.ts';
import { UnknownEncoding } from './column-format.ts';
import { ColumnScratch } from './column-scratch.ts';
import { readCodes, readPacked } from './distances.ts';
import { distinctStrings } from './distinct-strings.ts';
import { dictionaryVector } from './front-coding.ts';
import { setNullCodes } from './nulls.ts';
import { appendPacked } from './packed-integers.ts';

/** A dictionary is used only if each value occurs this often on average. */
const MIN_REPEATS = 2;
/** Counting the values of this many first rows rules out most columns that do not repeat. */
export const TRIAL_ROWS = 256;

/** Used within one call only. */
const work = new ColumnScratch();

/** Appends the plain form. Returns the total size of the values in bytes. */
export function appendStrings(out: AlignedBytes, vector: StrVector, rows: number): number {
  const { offsets, bytes } = vector;
  const lengths = work.f64(rows);
  for (let i = 0; i < rows; i++) lengths[i] = offsets[i + 1]! - offsets[i]!;
  appendPacked(out, lengths, rows, 0);
  const size = offsets[rows]! - offsets[0]!;
  out.reserve(size + 8);
  out.bytes.set(bytes.subarray(offsets[0], offsets[rows]), out.size);
  out.size += size;
  out.align();
  return size;
}

/** Whether the first `TRIAL_ROWS` rows, which the vector must have, suggest a dictionary. */
export function beginsWithRepeats(vector: StrVector): boolean {
  return distinctStrings(vector, TRIAL_ROWS).count * MIN_REPEATS <= TRIAL_ROWS;
}

/**
 * Appends the dictionary form, and returns the number of its values. Returns undefined, and appends
 * nothing, if there are too many.
 */
export function appendDictionary(
  out: AlignedBytes,
  vector: StrVector,
  rows: number,
): number | undefined {
  const texts: StrVector = { ...vector, nulls: undefined, nullCount: 0 };
  if (rows > TRIAL_ROWS && !beginsWithRepeats(texts)) return undefined;
  const { count, starts, ends, codes } = distinctStrings(texts, rows);
  if (count * MIN_REPEATS > rows) return undefined;
  const numbers = work.f64(rows);
  let size = 0;
  for (let code = 0; code < count; code++) {
    numbers[code] = ends[code]! - starts[code]!;
    size += numbers[code]!;
  }
  appendPacked(out, numbers, count, 0);
  out.reserve(size + 8);
  for (let code = 0; code < count; code++) {
    const value = vector.bytes.subarray(starts[code], ends[code]);
    out.bytes.set(value, out.size);
    out.size += value.length;
  }
  out.align();
  numbers.set(codes.subarray(0, rows));
  appendPacked(out, numbers, rows, 0);
  return count;
}

/** Reads `count` strings in the plain form. Fills `offsets`, and returns their bytes in `source`. */
export function readStrings(
  source: AlignedBytes,
  at: number,
  count: number,
  offsets: Uint32Array,
): Uint8Array {
  const lengths = work.i32(count);
  const valuesAt = readPacked(source, at, lengths, count);
  let size = 0;
  for (let i = 0; i < count; i++) {
    offsets[i] = size;
    size += lengths[i]! >>> 0;
  }
  offsets[count] = size;
  if (valuesAt + size > source.capacity)
    throw new UnknownEncoding('strings that are longer than their column');
  return source.bytes.subarray(valuesAt, valuesAt + size);
}

/** Where the parts of a column in the dictionary form lie. */
export interface DictionaryParts {
  readonly at: number;
  readonly distinct: number;
  /** The offset of the column's bitmap, if it has one. */
  readonly nullsAt: number | undefined;
}

/** Reads the dictionary form into `scratch`, without expanding it. NULL becomes one more value. */
export function readDictionary(
  source: AlignedBytes,
  { at, distinct, nullsAt }: DictionaryParts,
  rows: number,
  scratch: ColumnScratch,
): CodedColumn {
  if (!(distinct >= 1 && distinct <= rows))
    throw new UnknownEncoding(`a dictionary of ${distinct} values for ${rows} rows`);
  const offsets = scratch.valueOffsets(distinct + 1);
  const stored = readStrings(source, at, distinct, offsets);
  const bytes = scratch.valueBytes(stored.length).subarray(0, stored.length);
  bytes.set(stored);
  const codes = scratch.codes(rows);
  const codesAt = align8(stored.byteOffset + stored.length);
  if (readCodes(source, codesAt, codes, rows, distinct) === undefined)
    throw new UnknownEncoding('codes that do not fit their dictionary');
  const hasNull = nullsAt !== undefined;
  if (hasNull) setNullCodes(source, nullsAt, codes, rows, distinct);
  const values = dictionaryVector(offsets, bytes, { distinct, hasNull });
  return { kind: 'coded', values, size: hasNull ? distinct + 1 : distinct, codes };
}
