/** Decodes a column of strings in any of its encodings. The column is not deflated. */
import type { CodedColumn, StrVector } from '@tdnode/common';
import type { AlignedBytes } from './aligned-bytes.ts';
import { expandNulls, expandStrings } from './coded-strings.ts';
import { COLUMN_HEADER, Encoding, FLAG_NULLS, UnknownEncoding } from './column-format.ts';
import type { ColumnScratch } from './column-scratch.ts';
import { bitmapBytes } from './nulls.ts';
import { readSorted } from './sorted-strings.ts';
import { readDictionary, readStrings } from './strings.ts';

/** A column's rows and NULLs. With `isNullsOnly`, its strings may be left empty. */
export interface StringsShape {
  readonly rows: number;
  readonly nullCount: number;
  readonly isNullsOnly: boolean;
}

/** Whether the column at `at` is stored with a dictionary. */
export function hasDictionary(source: AlignedBytes, at: number): boolean {
  return source.bytes[at] === Encoding.SORTED || source.bytes[at] === Encoding.DICTIONARY;
}

/** Decodes a column that `hasDictionary` to that and its codes, backed by `scratch`. */
export function decodeCodedStrings(
  source: AlignedBytes,
  at: number,
  rows: number,
  scratch: ColumnScratch,
): CodedColumn {
  if (source.bytes[at] === Encoding.SORTED) return readSorted(source, at, rows, scratch);
  const nullsAt = hasBitmap(source, at) ? at + COLUMN_HEADER : undefined;
  const distinct = source.words[(at >> 2) + 1]!;
  const parts = { at: bodyOf(source, at, rows), distinct, nullsAt };
  return readDictionary(source, parts, rows, scratch);
}

/** The result is backed by `scratch`. */
export function decodeStrings(
  source: AlignedBytes,
  at: number,
  shape: StringsShape,
  scratch: ColumnScratch,
): StrVector {
  const { rows, nullCount, isNullsOnly } = shape;
  if (hasDictionary(source, at)) {
    const coded = decodeCodedStrings(source, at, rows, scratch);
    if (!isNullsOnly) return expandStrings(coded, rows, scratch);
    return { ...emptyStrings(rows, false, scratch), ...expandNulls(coded, rows, scratch) };
  }
  const encoding = source.bytes[at]!;
  if (encoding === Encoding.ALL_NULL) return emptyStrings(rows, true, scratch);
  if (encoding !== Encoding.STRINGS)
    throw new UnknownEncoding(`encoding ${encoding} of a string column`);
  const bodyAt = bodyOf(source, at, rows);
  const nulls = hasBitmap(source, at) ? scratch.nulls(bitmapBytes(rows)) : undefined;
  nulls?.set(source.bytes.subarray(at + COLUMN_HEADER, bodyAt));
  if (isNullsOnly) return { ...emptyStrings(rows, false, scratch), nulls, nullCount };
  const offsets = scratch.offsets(rows);
  const stored = readStrings(source, bodyAt, rows, offsets);
  const bytes = scratch.bytes(stored.length);
  bytes.set(stored);
  return { kind: 'str', offsets, bytes, nulls, nullCount };
}

/** A column in which every row is NULL, or every row is the empty string. */
export function emptyStrings(rows: number, isNull: boolean, scratch: ColumnScratch): StrVector {
  const offsets = scratch.offsets(rows).fill(0, 0, rows + 1);
  const bytes = scratch.bytes(0);
  if (!isNull) return { kind: 'str', offsets, bytes, nulls: undefined, nullCount: 0 };
  const nulls = scratch.nulls(bitmapBytes(rows)).fill(0xff, 0, bitmapBytes(rows));
  return { kind: 'str', offsets, bytes, nulls, nullCount: rows };
}

function hasBitmap(source: AlignedBytes, at: number): boolean {
  return (source.bytes[at + 1]! & FLAG_NULLS) !== 0;
}

function bodyOf(source: AlignedBytes, at: number, rows: number): number {
  return at + COLUMN_HEADER + (hasBitmap(source, at) ? bitmapBytes(rows) : 0);
}
