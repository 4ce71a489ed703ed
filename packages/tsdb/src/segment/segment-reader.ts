/**
 * Reads one segment file (docs/format/segment.md). The index stays in memory as typed-array views over one
 * buffer; blocks are numbered 0, 1, 2, … in the order of (tid, time).
 *
 * Invariants: footer and index are checked when the file is opened, a block when it is first read; what is wrong is a
 * `CorruptionError` with its place, never a wrong value. Nothing handed out lies in the reader's own memory, except
 * what the scratch of the caller holds; so any number of cursors may share a reader (of one thread).
 */
import { CorruptionError } from '@tdnode/common';
import type { FileHandle, FileSystem, SqlType, Vector } from '@tdnode/common';
import { UnknownEncoding, decodeColumn, inflate, isDeflated } from '../codec/column-decoder.ts';
import type { ColumnPlace, ColumnShape } from '../codec/column-decoder.ts';
import type { ColumnScratch } from '../codec/column-scratch.ts';
import { testColumn, type ValueRange } from '../codec/column-range.ts';
import { sumColumn, type Stretches } from '../codec/column-sums.ts';
import { lacksText, markText, textNulls } from '../codec/column-text.ts';
import type { TextTest } from '../codec/column-text.ts';
import { BlockFetcher } from './block-fetcher.ts';
import { readStats } from './block-records.ts';
import { columnKinds, findColumn } from './layouts.ts';
import type { Layout } from './layouts.ts';
import { BLOCK_REGULAR, timesType } from './segment-format.ts';
import { readSegmentIndex } from './segment-index.ts';
import type { IndexTrust, SegmentIndex } from './segment-index.ts';
import type { BlockStats, RawBlock, SegmentBytes, SegmentInfo } from './segment-types.ts';

/** The time column, where columns are numbered from 0 on. */
const TIMES = -1;
/** A scan of fewer columns than one in so many reads them one by one. */
const FEW = 3;

/** A segment file with its index in memory; whoever opened it closes it. */
export class SegmentReader {
  readonly info: SegmentInfo;
  readonly #path: string;
  /** Undefined: the file is somebody else's. */
  readonly #own: FileHandle | undefined;
  readonly #index: SegmentIndex;
  readonly #fetcher: BlockFetcher;
  /** The block that was looked for last. */
  #near = 0;
  /** Columns that the scan at hand reads. */
  #wanted = Infinity;
  /** The column that was inflated last, to look for a text. */
  #inflated: (ColumnPlace & { readonly block: number; readonly column: number }) | undefined;

  private constructor(file: SegmentBytes, own: FileHandle | undefined, index: SegmentIndex) {
    this.#path = file.path;
    this.#own = own;
    this.#index = index;
    this.info = index.info;
    this.#fetcher = new BlockFetcher(file, index);
  }

  /** Opens a file and checks footer and index (`trust`: see there); throws `CorruptionError`. */
  static open(fs: FileSystem, path: string, trust: IndexTrust = 'footer'): SegmentReader {
    const own = fs.open(path, 'read');
    const file: SegmentBytes = {
      path,
      read: (into, position) => own.read(into, position),
      size: () => own.size(),
    };
    try {
      return new SegmentReader(file, own, readSegmentIndex(file, trust));
    } catch (error) {
      own.close();
      throw error;
    }
  }

  /** Reads the index of a file that somebody else opens and closes; throws `CorruptionError`. */
  static over(file: SegmentBytes): SegmentReader {
    return new SegmentReader(file, undefined, readSegmentIndex(file));
  }

  /** Blocks in the file. */
  get blockCount(): number {
    return this.info.blocks;
  }

  /** Bytes of the index in memory. */
  get indexBytes(): number {
    return this.#index.sizeBytes;
  }

  /** The first block of a table; the same as `blockEnd` when it has none here. */
  blockBegin(tid: number): number {
    return (this.#near = firstBlockOf(this.#index.tid, tid, this.#near));
  }

  /** One past the last block of a table. */
  blockEnd(tid: number): number {
    return firstBlockOf(this.#index.tid, tid + 1, this.#near);
  }

  /** Says that a scan goes through blocks `[from, to)` at most, so that no others are read for it, and how many columns it reads besides the time. */
  beginScan(from: number, to: number, columns = Infinity): void {
    this.#fetcher.begin(from, to);
    this.#wanted = columns;
  }

  /** The table of a block. */
  tid(block: number): number {
    return this.#index.tid[block]!;
  }

  /** Rows of a block. */
  rows(block: number): number {
    return this.#index.rows[block]!;
  }

  /** Time of the first row. */
  tsFirst(block: number): number {
    return this.#index.tsFirst[block]!;
  }

  /** Time of the last row. */
  tsLast(block: number): number {
    return this.#index.tsLast[block]!;
  }

  /** The schema version that the block was written under. */
  schemaVersion(block: number): number {
    return this.#layout(block).schemaVersion;
  }

  /** Ticks from row to row where they are the same throughout the block, else (and for one row) 0. */
  stride(block: number): number {
    const { flags, rows, tsFirst, tsLast } = this.#index;
    if ((flags[block]! & BLOCK_REGULAR) === 0 || rows[block] === 1) return 0;
    return (tsLast[block]! - tsFirst[block]!) / (rows[block]! - 1);
  }

  /** Columns of a block besides the time. */
  columnCount(block: number): number {
    return this.#layout(block).colIds.length;
  }

  /** Which column of the block has this colId, or -1. */
  columnIndex(block: number, colId: number): number {
    return findColumn(this.#layout(block), colId);
  }

  /** The colId of a column by its index in the block. */
  colId(block: number, column: number): number {
    return this.#layout(block).colIds[column]!;
  }

  /** The type that a column was written with. */
  type(block: number, column: number): SqlType {
    return this.#layout(block).types[column]! as SqlType;
  }

  /** Fills `into`; false where the block has none for this column (then only `nullCount` is set). */
  stats(block: number, column: number, into: BlockStats): boolean {
    const { records } = this.#index;
    return readStats(records, this.#recordAt(block, column), this.type(block, column), into);
  }

  /** Times of the block's rows, in `scratch`; without reading the file where the block is regular. */
  readTs(block: number, scratch: ColumnScratch): Float64Array {
    const rows = this.rows(block);
    const first = this.tsFirst(block);
    if ((this.#index.flags[block]! & BLOCK_REGULAR) !== 0) {
      const out = scratch.f64(rows);
      const stride = this.stride(block);
      for (let i = 0; i < rows; i++) out[i] = first + i * stride;
      return out;
    }
    const type = timesType(first, this.tsLast(block));
    const vector = this.#decode(block, TIMES, { type, nullCount: 0, wanted: rows }, scratch);
    if (vector.kind !== 'f64') throw this.#corrupt(block, 'times are not ticks');
    return vector.data;
  }

  /** A column by its index in the block, in `scratch`. */
  readColumn(block: number, column: number, scratch: ColumnScratch, wanted?: number): Vector {
    const record = this.#recordAt(block, column) >> 2;
    const { words } = this.#index.records;
    const type = this.type(block, column);
    const shape = { type, nullCount: words[record]!, wanted: wanted ?? this.rows(block) };
    return this.#decode(block, column, shape, scratch);
  }

  /** A column of texts by its index in the block, in `scratch`: NULLs as they are, every text empty. */
  readNulls(block: number, column: number, scratch: ColumnScratch): Vector {
    const record = this.#recordAt(block, column) >> 2;
    const { words } = this.#index.records;
    const rows = this.rows(block);
    const nullCount = words[record]!;
    const isMixed = nullCount > 0 && nullCount < rows;
    const place = isMixed ? this.#inflatedPlace(block, column) : undefined;
    return textNulls(place, { rows, nullCount }, scratch);
  }

  /** Sets the bits of the rows whose value lies in a range; false where that cannot be told without decoding. */
  testColumn(block: number, column: number, range: ValueRange, bits: Int32Array): boolean {
    const record = this.#recordAt(block, column) >> 2;
    const { words } = this.#index.records;
    const { source, at } = this.#place(block, column);
    const type = this.type(block, column);
    const shape = { type, rows: this.rows(block), nullCount: words[record]! };
    return testColumn(source, at, shape, range, bits);
  }

  /** Whether surely no row of the block has a text in this column. */
  lacksText(block: number, column: number, text: Uint8Array): boolean {
    const { source, at, end } = this.#inflatedPlace(block, column);
    return lacksText(source, at, end, { type: this.type(block, column) }, text);
  }

  /** Marks the rows whose text is wanted; false where the column has no texts. */
  markText(block: number, column: number, isWanted: TextTest, mask: Uint8Array): boolean {
    const shape = { type: this.type(block, column), rows: this.rows(block) };
    return markText(this.#inflatedPlace(block, column), shape, isWanted, mask);
  }

  /** Sums of stretches of a column of whole numbers; false where they cannot be told without decoding. */
  sumColumn(block: number, column: number, stretches: Stretches, sums: Float64Array): boolean {
    const type = this.type(block, column);
    const stats = { nullCount: 0, sum: 0, min: 0, max: 0, first: 0, last: 0 };
    if (!this.stats(block, column, stats) || stats.nullCount > 0) return false;
    const { source, at } = this.#place(block, column);
    const shape = { type, rows: this.rows(block), nullCount: 0, min: stats.min, max: stats.max };
    return sumColumn(source, at, shape, stretches, sums);
  }

  /** The block as it stands in the file, checked, for `SegmentWriter.addCopy`. */
  rawBlock(block: number): RawBlock {
    const at = this.#fetcher.fetch(block);
    const { tid, rows, tsFirst, tsLast, flags, crc, size } = this.#index;
    const layout = this.#layout(block);
    const record = this.#recordAt(block, 0);
    const { words } = this.#index.records;
    const recordBytes = layout.recordAt[layout.colIds.length]!;
    return {
      tid: tid[block]!,
      schemaVersion: layout.schemaVersion,
      rows: rows[block]!,
      tsFirst: tsFirst[block]!,
      tsLast: tsLast[block]!,
      flags: flags[block]!,
      crc: crc[block]!,
      columns: columnKinds(layout),
      bytes: this.#fetcher.memory.bytes.subarray(at, at + size[block]!),
      records: new Uint8Array(words.buffer, words.byteOffset + record, recordBytes),
    };
  }

  /** Reads and checks all blocks, for `--check` and before a replica takes the file. */
  verify(): void {
    for (let block = 0; block < this.blockCount; block++) this.#fetcher.fetch(block);
  }

  /** Reads and checks one block; returns its size in bytes. */
  verifyBlock(block: number): number {
    this.#fetcher.fetch(block);
    return this.#index.size[block]!;
  }

  /** Makes the next read of each block verify its checksum again. */
  forgetChecks(): void {
    this.#fetcher.forgetChecks();
  }

  /** Gives back the memory of the last run of blocks (up to 1 MiB), when a scan is over. Reading may go on. */
  release(): void {
    this.#inflated = undefined;
    this.#fetcher.release();
  }

  /** Closes the file; nothing but the index may be asked then. */
  close(): void {
    this.#own?.close();
  }

  #decode(
    block: number,
    column: number,
    shape: Omit<Required<ColumnShape>, 'rows'>,
    scratch: ColumnScratch,
  ): Vector {
    const { source, at } = this.#place(block, column);
    const { type, nullCount, wanted } = shape;
    try {
      const whole = { type, rows: this.rows(block), nullCount, wanted };
      return decodeColumn(source, at, whole, scratch);
    } catch (error) {
      if (error instanceof UnknownEncoding) throw this.#corrupt(block, error.message);
      throw error;
    }
  }

  /** Where a column of a block stands. Of many large columns a scan of few reads only these. */
  #place(block: number, column: number): ColumnPlace {
    const last = this.#inflated;
    if (last?.block === block && last.column === column) return last;
    const from = this.#offsetOf(block, column);
    const next = this.#offsetOf(block, column + 1);
    const to = next > from ? next : this.#index.size[block]!;
    const isFew = (this.#wanted + 1) * FEW <= this.columnCount(block);
    return isFew
      ? this.#fetcher.fetchPart(block, from, to)
      : this.#fetcher.fetchIn(block, from, to);
  }

  /** The same, inflated: the last one is kept, since a filter and then its query look at the same texts. */
  #inflatedPlace(block: number, column: number): ColumnPlace {
    const place = this.#place(block, column);
    if (!isDeflated(place.source, place.at)) return place;
    const source = inflate(place.source, place.at);
    this.#inflated = { source, at: 0, end: source.size, block, column };
    return this.#inflated;
  }

  /** Where a column begins in its block; behind the last one, where that ends. */
  #offsetOf(block: number, column: number): number {
    if (column === TIMES) return 0;
    if (column === this.columnCount(block)) return this.#index.size[block]!;
    return this.#index.records.words[(this.#recordAt(block, column) >> 2) + 1]!;
  }

  #corrupt(block: number, what: string): CorruptionError {
    return new CorruptionError(this.#path, this.#index.offset[block]! * 8, what);
  }

  #layout(block: number): Layout {
    return this.#index.layouts[this.#index.layout[block]!]!;
  }

  #recordAt(block: number, column: number): number {
    return this.#index.record[block]! * 8 + this.#layout(block).recordAt[column]!;
  }
}

/**
 * The first block whose tid is at least `tid`. Scans ask table after table, so the search begins at `near` and widens from there: of a
 * million small tables the next one costs a look or two.
 */
function firstBlockOf(tids: Uint32Array, tid: number, near: number): number {
  let low = 0;
  let high = near - 1;
  if (near === 0 || tids[near - 1]! < tid) {
    low = near;
    high = tids.length;
    for (let step = 1; low + step <= tids.length; step *= 2) {
      if (tids[low + step - 1]! >= tid) {
        high = low + step - 1;
        break;
      }
      low += step;
    }
  }
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (tids[middle]! < tid) low = middle + 1;
    else high = middle;
  }
  return low;
}
