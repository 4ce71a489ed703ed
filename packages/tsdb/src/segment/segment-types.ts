/** The inputs of a segment writer, and the metadata of a finished segment. */
import type { FileHandle, SqlType, Vector } from '@tdnode/common';
import type { ColumnKind, Layout } from './layouts.ts';

/**
 * The segment format version. Format 2 adds blocks shared by several tables, a paged index and a
 * checksum per column. Format 3 adds only the encoding TICKS, and format 4 only SORTED.
 */
export type SegmentFormat = 1 | 2 | 3 | 4;

/** The formats of new files: of those with a column of strings, and of the others. */
export interface SegmentFormats {
  readonly withStrings: SegmentFormat;
  readonly withoutStrings: SegmentFormat;
}

/**
 * A database's `comp`: 0 is plain, 1 uses the encodings, and 2 adds deflate where it saves space.
 */
export type Compression = 0 | 1 | 2;

/** One column of a block to be written. The vector is only read, and only during the call. */
export interface ColumnSource {
  readonly colId: number;
  readonly type: SqlType;
  readonly vector: Vector;
}

/** Rows of one table, strictly ascending in time; blocks come in the order of (tid, time). */
export interface BlockSource {
  readonly tid: number;
  readonly schemaVersion: number;
  /** 1 to `MAX_BLOCK_ROWS`. */
  readonly rows: number;
  /** At least `rows` timestamps: integer ticks within ±2⁵³, or nanoseconds in their stored form. */
  readonly ts: Float64Array;
  /** All columns but the time, in any order; a colId at most once. */
  readonly columns: readonly ColumnSource[];
}

/** Rows of one or more tables that have the same columns. It is only read, and only during the call. */
export interface RowSource {
  readonly schemaVersion: number;
  /** All columns but the time. Passing the same array again saves a lookup. */
  readonly columns: readonly ColumnKind[];
  readonly ts: Float64Array;
  /** One vector per column, or undefined for a column that these rows lack. */
  readonly vectors: readonly (Vector | undefined)[];
}

/** The maximum number of rows in a block, which is the upper limit of `maxRows`. */
export const MAX_BLOCK_ROWS = 10_000;

/** The bytes of one segment file, as its readers see them. */
export interface SegmentBytes extends Pick<FileHandle, 'read' | 'size'> {
  readonly path: string;
  /** Whether the system confirms that it has cached these bytes, as far as the file has them. */
  isCached?(position: number, length: number): boolean;
}

/** The manifest's metadata for a finished segment. Ranges are inclusive. */
export interface SegmentInfo {
  readonly sizeBytes: number;
  readonly blocks: number;
  readonly rows: number;
  readonly tidFirst: number;
  readonly tidLast: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  /** The highest WAL version whose rows are in the file. */
  readonly maxVersion: number;
  /** The CRC-32 of the whole file, or 0 if unknown, as in manifests written by older releases. */
  readonly crc: number;
}

/** The statistics of one column of one block, filled in by the reader; see `ColumnStats`. */
export interface BlockStats {
  nullCount: number;
  sum: number;
  min: number;
  max: number;
  first: number;
  last: number;
}

/** The rows of one table in a block that is copied. */
export type CopiedRun = Pick<RawBlock, 'tid' | 'rows' | 'tsFirst' | 'tsLast'>;

/** An encoded block, to be copied into another file. Valid until the next read of any segment. */
export interface RawBlock {
  /** Its first table. */
  readonly tid: number;
  readonly rows: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  readonly isRegular: boolean;
  readonly layout: Layout;
  /** The encoded columns. */
  readonly bytes: Uint8Array;
  /** The column records. */
  readonly records: Uint8Array;
}
