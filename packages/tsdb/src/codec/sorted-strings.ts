/**
 * The encoding SORTED: a block's distinct strings in ascending order, and a code for each row.
 * Neighbours in that order share most of their bytes, so paths, addresses and names need no deflate,
 * even if few of them repeat. There is no null bitmap: NULL has the code after the last value.
 *
 * The body has the values (`front-coding.ts`), and then the codes (`row-codes.ts`). These are left
 * out if all rows have the same value.
 */
import type { CodedColumn, StrVector } from '@tdnode/common';
import type { AlignedBytes } from './aligned-bytes.ts';
import { COLUMN_HEADER, FLAG_NULL_CODE, UnknownEncoding } from './column-format.ts';
import { ColumnScratch } from './column-scratch.ts';
import { NO_VALUE, distinctStrings, type DistinctStrings } from './distinct-strings.ts';
import {
  MAX_VALUE_BYTES,
  appendFrontCoded,
  frontCodedEnd,
  readFrontCoded,
  type DictionaryShape,
} from './front-coding.ts';
import { bitmapBytes } from './nulls.ts';
import { appendRowCodes, readRowCodes } from './row-codes.ts';
import { StringSorter } from './string-sorter.ts';

/** If each value occurs this often on average, a dictionary is worthwhile whatever its values are. */
const MIN_REPEATS = 2;
/** Suffixes of up to this many bytes on average have little that deflate could save. */
const SHORT_SUFFIX_BYTES = 4;
/** Deflating fewer bytes of suffixes saves too little for the time that each read would take. */
const MIN_DEFLATED_BYTES = 1024;
/** Deflate shrinks most text to this share of the plain form, or below. */
const DEFLATED_SHARE = 0.6;
/** What the plain form needs besides the values: a header, and about this much for each length. */
const PLAIN_HEADER_BYTES = 24;
const PLAIN_LENGTH_BYTES = 0.5;

const sorter = new StringSorter();
/** Used within one call only. */
const work = new ColumnScratch();

/** What `appendSorted` has written. */
export interface SortedStrings {
  readonly distinct: number;
  /** Whether the suffixes are long enough for deflate to be tried. */
  readonly hasLongSuffixes: boolean;
}

/**
 * Appends the body of a column that has at least one value. Returns undefined, and appends nothing,
 * if the plain form is better. With `mayBeDeflated` that happens more often, because the plain form
 * could then be deflated.
 */
export function appendSorted(
  out: AlignedBytes,
  vector: StrVector,
  { rows, nullCount }: { readonly rows: number; readonly nullCount: number },
  mayBeDeflated: boolean,
): SortedStrings | undefined {
  const { offsets, bytes } = vector;
  const strings = distinctStrings(vector, rows);
  const distinct = strings.count;
  if (hasOversizedValue(strings)) return undefined;
  const valueRows = rows - nullCount;
  const textBytes = offsets[rows]! - offsets[0]!;
  // Text that neither repeats nor shares its beginnings, such as log messages, is left to deflate.
  const competesWithDeflate = mayBeDeflated && distinct * MIN_REPEATS > valueRows;
  const maxSuffixBytes = competesWithDeflate ? SHORT_SUFFIX_BYTES * valueRows : textBytes;
  const suffixBytes = sorter.sort(bytes, strings, maxSuffixBytes);
  if (suffixBytes === undefined) return undefined;
  const start = out.size;
  appendFrontCoded(out, bytes, strings, sorter);
  const size = nullCount > 0 ? distinct + 1 : distinct;
  if (size > 1) appendRowCodes(out, sortedCodes(strings, rows), rows, size);
  const bitmap = nullCount > 0 ? bitmapBytes(rows) : 0;
  const plainBytes = bitmap + PLAIN_HEADER_BYTES + PLAIN_LENGTH_BYTES * rows + textBytes;
  // SORTED can still be too large: in a short block because of its headers, and for random values
  // because of its codes.
  if (out.size - start >= (competesWithDeflate ? DEFLATED_SHARE : 1) * plainBytes) {
    out.size = start;
    return undefined;
  }
  const hasLongSuffixes = suffixBytes > Math.max(MIN_DEFLATED_BYTES, SHORT_SUFFIX_BYTES * distinct);
  return { distinct, hasLongSuffixes: hasLongSuffixes && !competesWithDeflate };
}

function hasOversizedValue({ count, starts, ends }: DistinctStrings): boolean {
  for (let code = 0; code < count; code++)
    if (ends[code]! - starts[code]! > MAX_VALUE_BYTES) return true;
  return false;
}

/** Each row's position in the values that were sorted last. */
function sortedCodes({ count, codes }: DistinctStrings, rows: number): Int32Array {
  const { order } = sorter;
  const positions = work.i32(count);
  for (let i = 0; i < count; i++) positions[order[i]!] = i;
  const sorted = work.codes(rows);
  for (let row = 0; row < rows; row++)
    sorted[row] = codes[row] === NO_VALUE ? count : positions[codes[row]!]!;
  return sorted;
}

/** Reads the column whose header is at `at`. The result is backed by `scratch`. */
export function readSorted(
  source: AlignedBytes,
  at: number,
  rows: number,
  scratch: ColumnScratch,
): CodedColumn {
  const shape = shapeOf(source, at, rows);
  const size = shape.hasNull ? shape.distinct + 1 : shape.distinct;
  const values = readFrontCoded(source, at + COLUMN_HEADER, shape, scratch);
  const codes = scratch.codes(rows);
  if (size === 1) codes.fill(0, 0, rows);
  else readRowCodes(source, frontCodedEnd(source, at + COLUMN_HEADER), { rows, size }, codes);
  return { kind: 'coded', values, size, codes };
}

function shapeOf(source: AlignedBytes, at: number, rows: number): DictionaryShape {
  const distinct = source.words[(at >> 2) + 1]!;
  if (!(distinct >= 1 && distinct <= rows))
    throw new UnknownEncoding(`a dictionary of ${distinct} values for ${rows} rows`);
  return { distinct, hasNull: (source.bytes[at + 1]! & FLAG_NULL_CODE) !== 0 };
}
