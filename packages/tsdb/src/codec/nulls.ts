/** Null bitmaps: one bit per row, set for NULL, padded to a multiple of 8 bytes. */
import { NULL_BIGINT, SqlType, isNullString } from '@tdnode/common';
import type { StrVector } from '@tdnode/common';
import { align8 } from './aligned-bytes.ts';
import type { AlignedBytes } from './aligned-bytes.ts';

/** The padded size of a bitmap for `rows` rows. */
export function bitmapBytes(rows: number): number {
  return align8((rows + 7) >>> 3);
}

/** Appends the bitmap of a numeric column: NaN is NULL. */
export function appendNulls(out: AlignedBytes, values: Float64Array, rows: number): void {
  const bits = appendEmpty(out, rows);
  for (let i = 0; i < rows; i++) {
    if (values[i] !== values[i]) bits[i >> 3]! |= 1 << (i & 7);
  }
}

/** Counts the NULLs of a string column, whatever its `nullCount` says. */
export function countStringNulls(vector: StrVector, rows: number): number {
  if (vector.nulls === undefined) return 0;
  let count = 0;
  for (let i = 0; i < rows; i++) if (isNullString(vector, i)) count++;
  return count;
}

/** Appends the bitmap of a string column. */
export function appendStringNulls(out: AlignedBytes, vector: StrVector, rows: number): void {
  const bits = appendEmpty(out, rows);
  for (let i = 0; i < rows; i++) if (isNullString(vector, i)) bits[i >> 3]! |= 1 << (i & 7);
}

/**
 * Copies the values, replacing each NULL with the previous value. Leading NULLs get the first
 * non-NULL value.
 */
export function fillNulls(values: Float64Array, rows: number, into: Float64Array): Float64Array {
  let last = 0;
  for (let i = 0; i < rows; i++) {
    if (values[i] === values[i]) {
      last = values[i]!;
      break;
    }
  }
  for (let i = 0; i < rows; i++) {
    const value = values[i]!;
    if (value === value) last = value;
    into[i] = last;
  }
  return into;
}

/** Sets NaN where the bitmap at `at` says NULL. */
export function restoreNulls(
  source: AlignedBytes,
  at: number,
  values: Float64Array,
  rows: number,
): void {
  const { words } = source;
  for (let from = 0, word = at >> 2; from < rows; from += 32, word++)
    for (let bits = words[word]!; bits !== 0; bits ^= bits & -bits)
      values[from + lowestBit(bits)] = NaN;
}

/**
 * Like `restoreNulls`, but writes `nullCode`. The two do not share a loop, because V8 is faster if
 * a loop sees only one type of array.
 */
export function setNullCodes(
  source: AlignedBytes,
  at: number,
  codes: Int32Array,
  rows: number,
  nullCode: number,
): void {
  const { words } = source;
  for (let from = 0, word = at >> 2; from < rows; from += 32, word++)
    for (let bits = words[word]!; bits !== 0; bits ^= bits & -bits)
      codes[from + lowestBit(bits)] = nullCode;
}

function lowestBit(bits: number): number {
  return 31 - Math.clz32(bits & -bits);
}

/** Counts the 64-bit integers that equal the type's reserved NULL value. */
export function nullCountOf(values: BigInt64Array, rows: number, type: SqlType): number {
  const reserved = type === SqlType.UBIGINT ? -1n : NULL_BIGINT;
  let count = 0;
  for (let i = 0; i < rows; i++) if (values[i] === reserved) count++;
  return count;
}

function appendEmpty(out: AlignedBytes, rows: number): Uint8Array {
  const size = bitmapBytes(rows);
  out.reserve(size);
  const bits = out.bytes.subarray(out.size, out.size + size).fill(0);
  out.size += size;
  return bits;
}
