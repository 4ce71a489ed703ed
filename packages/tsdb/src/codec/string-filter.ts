/** Evaluates string filters on an encoded column without building a vector. */
import { isStringType, type StrVector, type TextTest } from '@tdnode/common';
import { align8, type AlignedBytes } from './aligned-bytes.ts';
import type { ColumnLocation, ColumnShape } from './column-decoder.ts';
import { COLUMN_HEADER, Encoding, FLAG_NULLS } from './column-format.ts';
import type { ColumnScratch } from './column-scratch.ts';
import { readPacked } from './distances.ts';
import { bitmapBytes } from './nulls.ts';

/**
 * Returns true if no row equals or contains `text`. Every string encoding stores values
 * contiguously, so a byte search cannot miss one. It may match across two values, so false means
 * only "maybe". The column is `[at, end)` of `source` and must not be deflated.
 */
export function lacksString(
  source: AlignedBytes,
  at: number,
  end: number,
  { type }: Pick<ColumnShape, 'type'>,
  text: Uint8Array,
): boolean {
  return isStringType(type) && !bufferOf(source.bytes.subarray(at, end)).includes(bufferOf(text));
}

function bufferOf({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}

/**
 * Reads only the NULLs of a string column; all strings in the result are empty. `place` locates the
 * inflated column, and must be given exactly when some but not all rows are NULL.
 */
export function readStringNulls(
  place: ColumnLocation | undefined,
  { rows, nullCount }: Pick<ColumnShape, 'rows' | 'nullCount'>,
  scratch: ColumnScratch,
): StrVector {
  const offsets = scratch.offsets(rows).fill(0, 0, rows + 1);
  const texts = { kind: 'str', offsets, bytes: scratch.bytes(0), nullCount } as const;
  if (nullCount === 0) return { ...texts, nulls: undefined };
  const size = bitmapBytes(rows);
  const nulls = scratch.nulls(size);
  if (place === undefined) return { ...texts, nulls: nulls.fill(255, 0, size) };
  const at = place.at + COLUMN_HEADER;
  nulls.set(place.source.bytes.subarray(at, at + size));
  return { ...texts, nulls };
}

/** Scratch space for lengths or dictionary codes, valid within one call. */
let numbers = new Int32Array(4096);

/**
 * Sets `mask[row]` to 1 for matching strings, and to 0 for the others and NULL. Returns false if
 * this is not a string column. The column must not be deflated.
 */
export function markStrings(
  { source, at }: ColumnLocation,
  { type, rows }: Pick<ColumnShape, 'type' | 'rows'>,
  isWanted: TextTest,
  mask: Uint8Array,
): boolean {
  if (!isStringType(type)) return false;
  const encoding = source.bytes[at];
  if (encoding === Encoding.ALL_NULL) {
    mask.fill(0, 0, rows);
    return true;
  }
  if (numbers.length < rows) numbers = new Int32Array(rows);
  const nullsAt = at + COLUMN_HEADER;
  const hasNulls = (source.bytes[at + 1]! & FLAG_NULLS) !== 0;
  const bodyAt = hasNulls ? nullsAt + bitmapBytes(rows) : nullsAt;
  if (encoding === Encoding.DICTIONARY) {
    const distinct = source.words[(at >> 2) + 1]!;
    const passes = new Uint8Array(distinct);
    const codesAt = align8(markValues(source, bodyAt, distinct, isWanted, passes));
    readPacked(source, codesAt, numbers, rows);
    for (let row = 0; row < rows; row++) mask[row] = passes[numbers[row]!]!;
  } else if (encoding === Encoding.STRINGS) markValues(source, bodyAt, rows, isWanted, mask);
  else return false;
  if (!hasNulls) return true;
  for (let row = 0; row < rows; row++)
    if ((source.bytes[nullsAt + (row >> 3)]! & (1 << (row & 7))) !== 0) mask[row] = 0;
  return true;
}

/**
 * Tests `count` strings that are stored after their packed lengths. Returns the offset after the
 * last.
 */
function markValues(
  source: AlignedBytes,
  at: number,
  count: number,
  isWanted: TextTest,
  mask: Uint8Array,
): number {
  if (numbers.length < count) numbers = new Int32Array(count);
  let end = readPacked(source, at, numbers, count);
  for (let i = 0; i < count; i++) {
    const next = end + numbers[i]!;
    mask[i] = isWanted(source.bytes, end, next) ? 1 : 0;
    end = next;
  }
  return end;
}
