/**
 * Encodes a dictionary of strings in ascending order. Each value is stored as its *prefix*, the
 * number of first bytes that it shares with the value before it, and its *suffix*, the other bytes.
 * For example, `car`, `cart`, `cat` have the prefixes 0, 3, 2 and the suffixes `car`, `t`, `t`.
 *
 *   0  u32  bytes of this encoding
 *   4  u32  bytes of the decoded values
 *   8  the prefixes and the lengths of the suffixes (`lengths.ts`), and the suffixes; padded to 8
 */
import { copyBytes, type StrVector, type Vector } from '@tdnode/common';
import { joinPrefixes } from '@tdnode/kernels';
import { align8, type AlignedBytes } from './aligned-bytes.ts';
import { UnknownEncoding } from './column-format.ts';
import { ColumnScratch } from './column-scratch.ts';
import type { DistinctStrings } from './distinct-strings.ts';
import { appendLengths, readLengths } from './lengths.ts';
import { RecentValues } from './recent-values.ts';
import type { StringSorter } from './string-sorter.ts';

/** No type has longer values. The limit bounds what a damaged column can make a reader allocate. */
export const MAX_VALUE_BYTES = 65_535;

const HEADER_BYTES = 8;
/**
 * A dictionary within both limits is *short*. The next block is likely to have the same one, so it
 * is cached in `recent`.
 */
const SHORT_VALUES = 512;
const SHORT_BYTES = 32 * 1024;

/** The values of a dictionary. With `hasNull`, NULL follows them as one more. */
export interface DictionaryShape {
  readonly distinct: number;
  readonly hasNull: boolean;
}

interface StoredDictionary extends DictionaryShape {
  readonly stored: Uint8Array;
}

const recent = new RecentValues<StoredDictionary>(
  (one, other) =>
    one.distinct === other.distinct &&
    one.hasNull === other.hasNull &&
    Buffer.compare(one.stored, other.stored) === 0,
);

/** Used within one call only. */
const work = new ColumnScratch();

/** Appends the strings that `sorter` has just sorted, at a multiple of 8. */
export function appendFrontCoded(
  out: AlignedBytes,
  bytes: Uint8Array,
  { count, starts, ends }: DistinctStrings,
  { order, prefixes }: StringSorter,
): void {
  const start = out.size;
  out.reserve(HEADER_BYTES);
  out.size += HEADER_BYTES;
  const numbers = work.f64(count);
  numbers.set(prefixes.subarray(0, count));
  appendLengths(out, numbers, count);
  let valueBytes = 0;
  let suffixBytes = 0;
  for (let i = 0; i < count; i++) {
    const length = ends[order[i]!]! - starts[order[i]!]!;
    numbers[i] = length - prefixes[i]!;
    valueBytes += length;
    suffixBytes += length - prefixes[i]!;
  }
  appendLengths(out, numbers, count);
  out.reserve(suffixBytes);
  const target = out.bytes;
  let at = out.size;
  for (let i = 0; i < count; i++) {
    const from = starts[order[i]!]! + prefixes[i]!;
    const length = ends[order[i]!]! - from;
    copyBytes(bytes, from, length, target, at);
    at += length;
  }
  out.size = at;
  out.align();
  out.words[start >> 2] = out.size - start;
  out.words[(start >> 2) + 1] = valueBytes;
}

/** The offset after the dictionary at `at`. */
export function frontCodedEnd(source: AlignedBytes, at: number): number {
  return at + source.words[at >> 2]!;
}

/** Reads the dictionary at `at`. Unless it is short, it is backed by `scratch`. */
export function readFrontCoded(
  source: AlignedBytes,
  at: number,
  shape: DictionaryShape,
  scratch: ColumnScratch,
): Vector {
  const { distinct, hasNull } = shape;
  const end = frontCodedEnd(source, at);
  const valueBytes = source.words[(at >> 2) + 1]!;
  if (!(end > at && end <= source.capacity)) throw badDictionary();
  if (distinct > SHORT_VALUES || valueBytes > SHORT_BYTES)
    return decode(source, at, shape, scratch);
  const stored = source.bytes.subarray(at, end);
  const known = recent.find({ distinct, hasNull, stored });
  if (known !== undefined) return known;
  const values = decode(source, at, shape, undefined);
  recent.add({ distinct, hasNull, stored: stored.slice() }, values);
  return values;
}

/** Without a scratch, the result gets memory of its own. */
function decode(
  source: AlignedBytes,
  at: number,
  shape: DictionaryShape,
  scratch: ColumnScratch | undefined,
): StrVector {
  const { distinct } = shape;
  const prefixes = work.i32(distinct);
  const lengths = work.i32High(distinct);
  const lengthsAt = readLengths(source, at + HEADER_BYTES, prefixes, distinct);
  const suffixesAt = readLengths(source, lengthsAt, lengths, distinct);
  const offsets = scratch?.valueOffsets(distinct + 1) ?? new Uint32Array(distinct + 2);
  const suffixesEnd = suffixesAt + placeValues(prefixes, lengths, distinct, offsets);
  const size = offsets[distinct]!;
  const isAsStated =
    align8(suffixesEnd) === frontCodedEnd(source, at) && size === source.words[(at >> 2) + 1];
  if (!isAsStated) throw badDictionary();
  const bytes = scratch?.valueBytes(size).subarray(0, size) ?? new Uint8Array(size);
  const suffixes = source.bytes.subarray(suffixesAt, suffixesEnd);
  joinPrefixes(prefixes, suffixes, { count: distinct, offsets, bytes });
  return dictionaryVector(offsets, bytes, shape);
}

/** Fills the offsets of the decoded values, and returns the size of the suffixes. */
function placeValues(
  prefixes: Int32Array,
  lengths: Int32Array,
  count: number,
  offsets: Uint32Array,
): number {
  let size = 0;
  let suffixBytes = 0;
  let length = 0;
  offsets[0] = 0;
  for (let i = 0; i < count; i++) {
    const prefix = prefixes[i]!;
    const suffix = lengths[i]!;
    if ((prefix | suffix) < 0 || prefix > length || suffix > MAX_VALUE_BYTES - prefix)
      throw badDictionary();
    length = prefix + suffix;
    size += length;
    suffixBytes += suffix;
    offsets[i + 1] = size;
  }
  return suffixBytes;
}

/** The vector of a dictionary. `offsets` has room for NULL as one more value. */
export function dictionaryVector(
  offsets: Uint32Array,
  bytes: Uint8Array,
  { distinct, hasNull }: DictionaryShape,
): StrVector {
  if (!hasNull) return { kind: 'str', offsets, bytes, nulls: undefined, nullCount: 0 };
  offsets[distinct + 1] = offsets[distinct]!;
  const nulls = new Uint8Array((distinct >> 3) + 1);
  nulls[distinct >> 3] = 1 << (distinct & 7);
  return { kind: 'str', offsets, bytes, nulls, nullCount: 1 };
}

function badDictionary(): UnknownEncoding {
  return new UnknownEncoding('a dictionary whose lengths do not fit its bytes');
}
