/**
 * Reads one block of a segment. A block belongs to one table, or is shared: it then holds a few
 * rows (a run) of each of several tables, ascending by tid.
 */
import { CorruptionError, SqlType, f64Vector, isStringType } from '@tdnode/common';
import type { CodedColumn, Vector, ValueRange } from '@tdnode/common';
import type { AlignedBytes } from '../codec/aligned-bytes.ts';
import { mayHaveShortRange, readCodedNumbers } from '../codec/coded-numbers.ts';
import { decodeColumn, decodeDictionary, isDecodedWhole } from '../codec/column-decoder.ts';
import type { ColumnLocation } from '../codec/column-decoder.ts';
import { UnknownEncoding } from '../codec/column-format.ts';
import { testColumn } from '../codec/column-range.ts';
import { ColumnScratch } from '../codec/column-scratch.ts';
import { sumColumn, type RowRanges } from '../codec/column-sums.ts';
import { isDeflated } from '../codec/deflate.ts';
import { hasRunReader, type RunReader } from '../codec/run-reader.ts';
import { emptyStrings } from '../codec/string-decoder.ts';
import { isMostOf, type BlockFetcher, type Extent } from './block-fetcher.ts';
import { readStats, type RecordViews } from './block-records.ts';
import { findColumn, type Layout } from './layouts.ts';
import { CacheEntry, type PageCache } from './page-cache.ts';
import { copyOf, copyOfCoded } from './owned-copies.ts';
import { fillRegular, strideOf } from './regular-times.ts';
import type { RunDirectory } from './run-directory.ts';
import type { RunReaders } from './run-readers.ts';
import { BLOCK_REGULAR, timesType, type PageParts } from './segment-format.ts';
import type { BlockStats, RawBlock, SegmentFormat } from './segment-types.ts';

/** The column number of the timestamp. The other columns are numbered from 0. */
export const TIMES = -1;
/**
 * A scan of at most 1 / `SPARSE_SCAN_RATIO` of a block's columns reads them one by one, instead of
 * the whole block.
 */
const SPARSE_SCAN_RATIO = 3;
/** A read of less than 1 / `NARROW_RATIO` of a block's rows is narrow. */
export const NARROW_RATIO = 4;
/** A block's number in its page fits these bits. */
const BLOCK_BITS = 16;
/** Heap bytes of a cached vector. */
const VECTOR_BYTES = 250;
/**
 * `cachedCoded` keeps no dictionary with more values, because one table's rows in a shared block
 * are too few to gain from it.
 */
const MAX_CACHED_VALUES = 256;

/** Used within one call only. */
const work = new ColumnScratch();
const workStats: BlockStats = { nullCount: 0, sum: 0, min: 0, max: 0, first: 0, last: 0 };

/** What the blocks of one file share. */
export interface FileContext {
  readonly path: string;
  readonly format: SegmentFormat;
  readonly layouts: readonly Layout[];
  readonly cache: PageCache;
  readonly fetcher: BlockFetcher;
  /** The table whose rows were last read by themselves from a shared block, and whether it followed the one before. */
  lastTid: number;
  isSequential: boolean;
  /** The run directory that was decoded last, while its page is cached. */
  lastRuns: RunDirectory | undefined;
}

/** The index page that describes a block. */
export interface BlockPage {
  readonly context: FileContext;
  readonly source: AlignedBytes;
  readonly parts: PageParts;
  readonly views: RecordViews;
  readonly runs: RunDirectory;
  readonly readers: RunReaders;
}

/**
 * One block of a file. Its columns other than the time are numbered from 0, as in its layout. Reads
 * throw CorruptionError.
 */
export class StoredBlock {
  readonly page: BlockPage;
  readonly number: number;
  readonly layout: Layout;
  readonly rows: number;
  readonly tidFirst: number;
  readonly tidLast: number;
  /** The earliest and the latest time of any row. */
  readonly tsFirst: number;
  readonly tsLast: number;
  readonly isShared: boolean;
  /** Whether the times of each run follow from its first time, last time and row count. */
  readonly isRegular: boolean;
  /** Its offset and size in the file. */
  readonly offset: number;
  readonly size: number;
  /** Where its column records begin in the page. */
  readonly #records: number;
  #readsMost = true;
  /** Cached vectors: the times, then the columns. */
  #decoded: (Vector | undefined)[] | undefined;
  /** Cached results of `cachedCoded`, by column. Null means that it has returned undefined. */
  #coded: (CodedColumn | null | undefined)[] | undefined;
  #cached: CacheEntry | undefined;
  #wasEvicted = false;

  constructor(page: BlockPage, number: number) {
    const { parts, context } = page;
    const { bytes, words, doubles } = page.source;
    const u16 = (array: number): number =>
      bytes[array + 2 * number]! | (bytes[array + 2 * number + 1]! << 8);
    this.page = page;
    this.number = number;
    this.layout = context.layouts[u16(parts.layout)]!;
    this.rows = u16(parts.rows);
    this.tidFirst = words[(parts.tid >> 2) + number]!;
    this.tidLast = context.format === 1 ? this.tidFirst : words[(parts.tidLast >> 2) + number]!;
    this.tsFirst = doubles[(parts.tsFirst >> 3) + number]!;
    this.tsLast = doubles[(parts.tsLast >> 3) + number]!;
    this.isShared = this.tidLast !== this.tidFirst;
    this.isRegular = (bytes[parts.flags + number]! & BLOCK_REGULAR) !== 0;
    this.offset = (words[(parts.offset >> 2) + number]! >>> 0) * 8;
    this.size = words[(parts.size >> 2) + number]!;
    this.#records = parts.records + words[(parts.record >> 2) + number]! * 8;
  }

  /** Ticks from row to row, if they are the same throughout the block; otherwise 0. */
  get stride(): number {
    if (this.isShared || !this.isRegular) return 0;
    return strideOf(this.tsFirst, this.tsLast, this.rows);
  }

  /**
   * Announces how many columns a scan reads besides the time, which decides whether they are
   * fetched one by one or with the whole block.
   */
  expectColumns(count: number): void {
    this.#readsMost = this.#areMost(count);
  }

  /** The parts of the file that a scan of these columns and the times may read, ascending. */
  extentsOf(colIds: readonly number[]): Omit<Extent, 'crc'>[] {
    const columns = this.#storedColumns(colIds);
    if (columns.length === 0) return [];
    const parts = columns.map((column) => ({
      offset: this.offset + this.#offsetOf(column),
      size: this.#offsetOf(column + 1) - this.#offsetOf(column),
    }));
    const isReadWhole =
      this.page.context.format === 1 ||
      this.#areMost(colIds.length) ||
      parts.some((part) => isMostOf(this, part));
    return isReadWhole ? [{ offset: this.offset, size: this.size }] : parts;
  }

  /**
   * Whether a few of the block's tables can be read without the file: each of these columns, and
   * the times, is decoded already or has a run reader in the page cache.
   */
  hasCachedRuns(colIds: readonly number[]): boolean {
    return this.#storedColumns(colIds).every(
      (column) =>
        this.#decoded?.[column + 1] !== undefined ||
        this.page.readers.find(this.#readerKey(column)) !== undefined,
    );
  }

  /** The numbers of those columns that have bytes in the block, and of its times, ascending. */
  #storedColumns(colIds: readonly number[]): number[] {
    const columns = colIds.map((colId) => this.columnIndex(colId)).filter((column) => column >= 0);
    if (!this.isRegular) columns.push(TIMES);
    return columns.sort((a, b) => a - b);
  }

  #readerKey(column: number): number {
    return (column << BLOCK_BITS) | this.number;
  }

  #areMost(columns: number): boolean {
    return columns * SPARSE_SCAN_RATIO > this.layout.colIds.length;
  }

  /** The number of the column with this colId, or -1. */
  columnIndex(colId: number): number {
    return findColumn(this.layout, colId);
  }

  /** Fills `into`. Returns false if the column has no statistics; only `nullCount` is set then. */
  stats(column: number, into: BlockStats): boolean {
    return readStats(this.page.views, this.#recordAt(column), this.#type(column), into);
  }

  /** The times of all rows, in `scratch`. Regular times are not read from the file. */
  readTs(scratch: ColumnScratch): Float64Array {
    if (!this.isRegular) return this.#ticksOf(this.#decode(TIMES, 0, this.rows, scratch));
    const out = scratch.f64(this.rows);
    if (!this.isShared) return fillRegular(out, 0, this.rows, this.tsFirst, this.tsLast);
    const { byBlock, blockStart, begin, rows, tsFirst, tsLast } = this.page.runs;
    for (let at = blockStart[this.number]!; at < blockStart[this.number + 1]!; at++) {
      const run = byBlock[at]!;
      fillRegular(out, begin[run]!, rows[run]!, tsFirst[run]!, tsLast[run]!);
    }
    return out;
  }

  /** Decodes a column into `scratch`. Rows outside `[from, to)` are unspecified. */
  readColumn(column: number, scratch: ColumnScratch, from = 0, to = this.rows): Vector {
    return this.#decode(column, from, to, scratch);
  }

  /**
   * Decodes a column to a dictionary and codes, backed by `scratch`. Undefined if it has neither a
   * dictionary of strings nor numbers of a short range.
   */
  readCoded(column: number, scratch: ColumnScratch): CodedColumn | undefined {
    try {
      if (!isStringType(this.#type(column))) return this.#readCodedNumbers(column, scratch);
      const { source, at } = this.#locate(column);
      return decodeDictionary(source, at, this.rows, scratch);
    } catch (error) {
      throw this.#asCorruption(error);
    }
  }

  #readCodedNumbers(column: number, scratch: ColumnScratch): CodedColumn | undefined {
    const { rows } = this;
    // Only the statistics tell the range without decoding.
    if (!this.stats(column, workStats) || workStats.nullCount === rows) return undefined;
    const shape = { type: this.#type(column), rows, min: workStats.min, max: workStats.max };
    if (!mayHaveShortRange(shape)) return undefined;
    const { source, at } = this.#locate(column);
    return readCodedNumbers(source, at, shape, scratch);
  }

  /**
   * A reader for single tables of a column. Undefined if the column is decoded already, or must be
   * decoded whole.
   */
  runReader(column: number): RunReader | undefined {
    if (this.#decoded?.[column + 1] !== undefined) return undefined;
    const key = this.#readerKey(column);
    return this.page.readers.find(key) ?? this.#newRunReader(column, key);
  }

  #newRunReader(column: number, key: number): RunReader | undefined {
    const { number, rows, page } = this;
    const { blockStart } = page.runs;
    const place = this.#locate(column);
    if (!hasRunReader(place.source, place.at, rows)) return undefined;
    const isFloat = column !== TIMES && this.#type(column) === SqlType.FLOAT;
    const runs = blockStart[number + 1]! - blockStart[number]!;
    return page.readers.add(key, place, { isFloat, rows, runs });
  }

  /**
   * A column in which only rows `[from, to)` are specified. It is valid
   * until the next read of any block. A deflated column is slow to read, so it is cached.
   */
  readRows(column: number, from: number, to: number): Vector {
    return this.#readOrCache(column, from, to, isDeflated);
  }

  /** As `readRows`, when the other rows will be read too. So it caches every column that is decoded whole. */
  readRun(column: number, from: number, to: number): Vector {
    return this.#readOrCache(column, from, to, isDecodedWhole);
  }

  /** As `readRows`, for the times of a block that is not regular. */
  readTimes(from: number, to: number): Float64Array {
    return this.#ticksOf(this.readRows(TIMES, from, to));
  }

  /** The times, decoded once for all tables of the block. They must not be changed. */
  cachedTs(): Float64Array {
    return this.#ticksOf(this.cachedColumn(TIMES));
  }

  /** A column, decoded once for all tables of the block. It must not be changed. */
  cachedColumn(column: number): Vector {
    const known = this.#decoded?.[column + 1];
    if (known !== undefined) {
      this.#cached!.isUsed = true;
      return known;
    }
    const vector =
      column === TIMES ? f64Vector(this.readTs(work), 0) : this.readColumn(column, work);
    const { copy, bytes } = copyOf(vector, this.rows);
    (this.#decoded ??= [])[column + 1] = copy;
    this.#charge(bytes);
    return copy;
  }

  /** As `readCoded` if the dictionary is short, but decoded once for all tables of the block. */
  cachedCoded(column: number): CodedColumn | undefined {
    const known = this.#coded?.[column];
    if (known !== undefined) {
      this.#cached!.isUsed = true;
      return known ?? undefined;
    }
    const coded = this.readCoded(column, work);
    const isShort = coded !== undefined && coded.size <= MAX_CACHED_VALUES;
    const { copy, bytes } = isShort ? copyOfCoded(coded, this.rows) : { copy: null, bytes: 0 };
    (this.#coded ??= [])[column] = copy;
    this.#charge(bytes);
    return copy ?? undefined;
  }

  #charge(bytes: number): void {
    const { cache } = this.page.context;
    if (this.#wasEvicted) cache.growFor(bytes + VECTOR_BYTES);
    this.#cached ??= new CacheEntry(() => {
      this.#decoded = undefined;
      this.#coded = undefined;
      this.#wasEvicted = true;
    });
    cache.charge(this.#cached, bytes + VECTOR_BYTES);
  }

  /** Takes the decoded columns out of the cache. */
  evictDecoded(): void {
    if (this.#cached !== undefined) this.page.context.cache.evict(this.#cached);
  }

  /** Reads only the NULLs of a string column into `scratch`; all strings are empty. */
  readNulls(column: number, scratch: ColumnScratch): Vector {
    const { rows } = this;
    const nullCount = this.nullCount(column);
    if (nullCount === 0 || nullCount === rows) return emptyStrings(rows, nullCount > 0, scratch);
    return this.#decode(column, 0, 0, scratch);
  }

  /**
   * Sets the bits of the rows whose value lies in a range. Returns false if the caller must decode
   * the column instead.
   */
  testColumn(column: number, range: ValueRange, bits: Int32Array): boolean {
    const { source, at } = this.#locate(column);
    const shape = { type: this.#type(column), rows: this.rows, nullCount: this.nullCount(column) };
    return testColumn(source, at, shape, range, bits);
  }

  /**
   * Sums row ranges of an integer column. Returns false if the caller must decode the column
   * instead.
   */
  sumColumn(column: number, ranges: RowRanges, sums: Float64Array): boolean {
    if (!this.stats(column, workStats) || workStats.nullCount > 0) return false;
    const { source, at } = this.#locate(column);
    const shape = { type: this.#type(column), rows: this.rows, nullCount: 0 };
    return sumColumn(source, at, shape, ranges, sums);
  }

  /** Verifies every byte of the block, and returns where it is in memory. */
  verify(): ColumnLocation {
    this.#readsMost = true;
    const { source, at } = this.#locate(TIMES);
    for (let column = 0; column < this.layout.colIds.length; column++) this.#locate(column);
    return { source, at, end: at + this.size };
  }

  /** A verified block of one table, for `SegmentWriter.addCopy`. */
  raw(): RawBlock {
    const { tidFirst: tid, rows, tsFirst, tsLast, isRegular, layout } = this;
    const { source, at, end } = this.verify();
    const bytes = source.bytes.subarray(at, end);
    const recordsEnd = this.#recordAt(layout.colIds.length);
    const records = this.page.source.bytes.subarray(this.#records, recordsEnd);
    return { tid, rows, tsFirst, tsLast, isRegular, layout, bytes, records };
  }

  /**
   * The share of the block's bytes that a column takes. This includes the column's record in the
   * index, because the statistics there are derived from its values.
   */
  shareOf(column: number): number {
    const { recordAt } = this.layout;
    const recordBytes = recordAt[column + 1]! - recordAt[column]!;
    const valueBytes = this.#offsetOf(column + 1) - this.#offsetOf(column);
    return (valueBytes + recordBytes) / (this.size + recordAt.at(-1)!);
  }

  #readOrCache(column: number, from: number, to: number, needsCache: typeof isDeflated): Vector {
    if (this.#decoded?.[column + 1] !== undefined) return this.cachedColumn(column);
    const { source, at } = this.#locate(column);
    return needsCache(source, at)
      ? this.cachedColumn(column)
      : this.#decode(column, from, to, work);
  }

  #decode(column: number, skipped: number, wanted: number, scratch: ColumnScratch): Vector {
    const runs = this.isShared ? this.#runLengths() : undefined;
    const { source, at } = this.#locate(column);
    const type = column === TIMES ? timesType(this.tsFirst, this.tsLast) : this.#type(column);
    const nullCount = this.nullCount(column);
    try {
      return decodeColumn(
        source,
        at,
        { type, rows: this.rows, nullCount, skipped, wanted, runs },
        scratch,
      );
    } catch (error) {
      throw this.#asCorruption(error);
    }
  }

  #asCorruption(error: unknown): unknown {
    return error instanceof UnknownEncoding ? this.#corrupt(error.message) : error;
  }

  #ticksOf(times: Vector): Float64Array {
    if (times.kind !== 'f64') throw this.#corrupt('times are not ticks');
    return times.data;
  }

  #runLengths(): Uint16Array {
    const { rowsByBlock, blockStart } = this.page.runs;
    return rowsByBlock.subarray(blockStart[this.number], blockStart[this.number + 1]);
  }

  /** The verified bytes of a column. Format 1 has one checksum per block, so all of the block is read. */
  #locate(column: number): ColumnLocation {
    const { context, parts } = this.page;
    const { words } = this.page.source;
    const from = this.#offsetOf(column);
    const to = this.#offsetOf(column + 1);
    const firstCrc = words[(parts.crc >> 2) + this.number]! >>> 0;
    if (context.format === 1) {
      const whole = { offset: this.offset, size: this.size, crc: firstCrc };
      const { source, at } = context.fetcher.fetch(this, whole, true);
      return { source, at: at + from, end: at + to };
    }
    const crcs = this.#recordAt(this.layout.colIds.length) >> 2;
    const crc = column === TIMES ? firstCrc : words[crcs + column]! >>> 0;
    const part = { offset: this.offset + from, size: to - from, crc };
    return context.fetcher.fetch(this, part, this.#readsMost);
  }

  /** Where a column begins in the block; after the last column, the block's size. */
  #offsetOf(column: number): number {
    if (column === TIMES) return 0;
    if (column === this.layout.colIds.length) return this.size;
    return this.page.source.words[(this.#recordAt(column) >> 2) + 1]!;
  }

  #type(column: number): SqlType {
    return this.layout.types[column]! as SqlType;
  }

  /** The NULLs of a column, from the index. */
  nullCount(column: number): number {
    return column === TIMES ? 0 : this.page.source.words[this.#recordAt(column) >> 2]!;
  }

  #recordAt(column: number): number {
    return this.#records + this.layout.recordAt[column]!;
  }

  #corrupt(what: string): CorruptionError {
    return new CorruptionError(this.page.context.path, this.offset, what);
  }
}
