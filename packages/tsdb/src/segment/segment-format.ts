/**
 * Sizes and offsets of a segment file (docs/internals/formats/segment.md). Everything is
 * little-endian and starts at a multiple of 8.
 */
import { isStoredNanoseconds, SqlType, typeWidth } from '@tdnode/common';
import { align8 } from '../codec/aligned-bytes.ts';

/** "TDNSEG" and two zeros, read as two little-endian words. */
export const MAGIC_LOW = 0x534e4454;
/** The second word of the magic number. */
export const MAGIC_HIGH = 0x00004745;

/** Bytes of the header. */
export const HEADER_BYTES = 16;
/** Bytes of the footer. */
export const FOOTER_BYTES = 96;

/** Byte offsets in the footer. */
export const Footer = {
  INDEX_OFFSET: 0,
  INDEX_BYTES: 8,
  BLOCKS: 16,
  LAYOUTS: 20,
  ROWS: 24,
  TS_FIRST: 32,
  TS_LAST: 40,
  MAX_VERSION: 48,
  TID_FIRST: 56,
  TID_LAST: 60,
  EXTENT: 64,
  INDEX_CRC: 72,
  VERSION: 76,
  /** The checksum of the file's header and the preceding footer bytes. */
  CRC: 80,
  /** Zero. */
  RESERVED: 84,
  MAGIC: 88,
} as const;

/** The flag of a block in which each table's timestamps are evenly spaced. */
export const BLOCK_REGULAR = 1;

/** The arrays with one entry per block that begin an index page, and the bytes of an entry. */
export const BLOCK_ARRAYS = [
  ['tsFirst', 8],
  ['tsLast', 8],
  ['crc', 4],
  ['tid', 4],
  ['offset', 4],
  ['size', 4],
  ['record', 4],
  ['rows', 2],
  ['layout', 2],
  ['flags', 1],
] as const;

/** Byte offsets in an index page. Format 1 ends at `tidLast`. */
export type PageParts = {
  readonly [Part in (typeof BLOCK_ARRAYS)[number][0] | 'records' | 'tidLast' | 'directory']: number;
};

/** The offsets in a page of `blocks` blocks whose column records take `recordBytes`. */
export function pageParts(blocks: number, recordBytes: number): PageParts {
  const words = align8(4 * blocks);
  const halves = align8(2 * blocks);
  const crc = 16 * blocks;
  const rows = crc + 5 * words;
  const records = rows + 2 * halves + align8(blocks);
  return {
    tsFirst: 0,
    tsLast: 8 * blocks,
    crc,
    tid: crc + words,
    offset: crc + 2 * words,
    size: crc + 3 * words,
    record: crc + 4 * words,
    rows,
    layout: rows + halves,
    flags: rows + 2 * halves,
    records,
    tidLast: records + recordBytes,
    directory: records + recordBytes + words,
  };
}

/**
 * The size of a column record: u32 NULL count and u32 offset in the block. Numeric types add an f64
 * sum, then min, max, first and last, as f64 for 8-byte types, f32 for FLOAT, and i32 or u32 for
 * the others.
 */
export function recordBytes(type: SqlType): 8 | 32 | 48 {
  const width = typeWidth(type);
  if (width === 0) return 8;
  return width === 8 ? 48 : 32;
}

/**
 * The type used to encode a block's timestamps, chosen from the first and last. Plain tick counts
 * use TIMESTAMP. Nanoseconds are stored in the bits of a double
 * (docs/internals/decisions/0003-nanoseconds.md) and use DOUBLE, because their bits, not their
 * numeric values, are close together.
 */
export function timesType(tsFirst: number, tsLast: number): SqlType {
  return isStoredNanoseconds(tsFirst) || isStoredNanoseconds(tsLast)
    ? SqlType.DOUBLE
    : SqlType.TIMESTAMP;
}

/** Whether a column of times with this `timesType` may have the encoding TICKS. */
export function hasTicks(format: number, type: SqlType): boolean {
  return format >= 3 && type === SqlType.DOUBLE;
}

/** Whether strings have the encoding SORTED instead of DICTIONARY. */
export function hasSorted(format: number): boolean {
  return format >= 4;
}
