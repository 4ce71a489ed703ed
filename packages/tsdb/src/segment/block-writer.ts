/** Encodes blocks and index pages into a segment file, and ends it with the root and the footer. */
import { crc32 } from 'node:zlib';
import { assert, f64Vector } from '@tdnode/common';
import type { AlignedBytes } from '../codec/aligned-bytes.ts';
import { ColumnEncoder } from '../codec/column-encoder.ts';
import { SortBackoff } from '../codec/sort-backoff.ts';
import { appendRecord } from './block-records.ts';
import type { FileAppender } from './file-appender.ts';
import { encodeFooter, encodeHeader } from './footer.ts';
import { LayoutTable, columnKinds } from './layouts.ts';
import { PageBuilder, type BlockEntry, type PageSummary } from './page-builder.ts';
import { isRegular } from './regular-times.ts';
import { BLOCK_REGULAR, FOOTER_BYTES, hasSorted, hasTicks, timesType } from './segment-format.ts';
import { appendPageEntries, type PageEntry } from './segment-index.ts';
import type { Compression, RawBlock, SegmentFormat, SegmentInfo } from './segment-types.ts';
import type { CollectedRows } from './shared-block.ts';

/** The index keeps offsets in 32 bits, in units of 8. */
const MAX_OFFSET = 2 ** 35;

/** The tables of a block. */
export interface BlockTables {
  readonly tid: number;
  readonly tidLast: number;
  /** The row count of each table's run of rows. Undefined if the block has only one table. */
  readonly runs: Uint16Array | undefined;
}

/**
 * Writes the blocks whose numbers the caller has reserved in `page`, where the caller also adds
 * their runs (each table's rows in a block). After any error the file must be aborted.
 */
export class BlockWriter {
  page = new PageBuilder();
  readonly #format: SegmentFormat;
  readonly #comp: Compression;
  readonly #file: FileAppender;
  readonly #encoder = new ColumnEncoder();
  /** By colId. */
  readonly #backoffs: SortBackoff[] = [];
  readonly #layouts = new LayoutTable();
  readonly #pages: PageEntry[] = [];

  constructor(file: FileAppender, format: SegmentFormat, comp: Compression) {
    this.#format = format;
    this.#comp = comp;
    this.#file = file;
    appendBytes(this.#file.out, encodeHeader(format, comp));
  }

  /** Writes block `number` of the page. */
  write(number: number, block: CollectedRows, { tid, tidLast, runs }: BlockTables): void {
    const { rows, ts } = block;
    const { out } = this.#file;
    const comp = this.#comp;
    const [start, record] = [out.size, this.page.records.size];
    const { tsFirst, tsLast, flags } = measureTimes(ts, runs ?? [rows]);
    // Single-table blocks always store their timestamps, so that they can be copied into format 1.
    if (runs === undefined || flags !== BLOCK_REGULAR) {
      const type = timesType(tsFirst, tsLast);
      const mayUseTicks = hasTicks(this.#format, type);
      this.#encoder.encode(out, f64Vector(ts, 0), { type, rows, comp, runs, mayUseTicks });
    }
    const columns = block.columns.toSorted((a, b) => a.colId - b.colId);
    const mayUseSorted = hasSorted(this.#format);
    for (const { colId, type, vector } of columns) {
      const offset = out.size - start;
      const backoff =
        vector.kind === 'str' ? (this.#backoffs[colId] ??= new SortBackoff()) : undefined;
      this.#encoder.encode(out, vector, { type, rows, comp, runs, mayUseSorted, backoff });
      const { measured } = this.#encoder;
      const hasStats = vector.kind === 'f64';
      appendRecord(this.page.records, { type, rows, offset, hasStats, measured });
    }
    const layout = this.#layouts.numberOf(block.schemaVersion, columns);
    this.#addIndexEntry(number, start, {
      tid,
      tidLast,
      tsFirst,
      tsLast,
      rows,
      layout,
      flags,
      record,
    });
  }

  /** Writes a block of another file as block `number` of the page. */
  copy(number: number, block: RawBlock, tidLast = block.tid): void {
    const { tid, rows, tsFirst, tsLast } = block;
    const [start, record] = [this.#file.out.size, this.page.records.size];
    appendBytes(this.#file.out, block.bytes);
    appendBytes(this.page.records, block.records);
    const layout = this.#layouts.numberOf(block.layout.schemaVersion, columnKinds(block.layout));
    const flags = block.isRegular ? BLOCK_REGULAR : 0;
    this.#addIndexEntry(number, start, {
      tid,
      tidLast,
      tsFirst,
      tsLast,
      rows,
      layout,
      flags,
      record,
    });
  }

  /** Writes the page and begins the next. Not for format 1. */
  endPage(): void {
    const { out } = this.#file;
    const start = out.size;
    const summary = this.page.append(out, this.#format, this.#encoder);
    const [offset, size] = [this.#file.positionOf(start), out.size - start];
    this.#pages.push({ ...summary, offset, size, crc: crcOf(out, start, out.size) });
    this.page = new PageBuilder();
  }

  /** Writes the rest of the index and the footer. The file is not synced yet. */
  end(maxVersion: number): SegmentInfo {
    assert(this.page.blocks > 0, 'a segment has at least one block');
    const format = this.#format;
    const { out } = this.#file;
    if (format >= 2) this.endPage();
    const start = out.size;
    if (format >= 2) appendPageEntries(out, this.#pages);
    const pages = format >= 2 ? this.#pages : [this.page.append(out, 1, this.#encoder)];
    this.#layouts.append(out);
    const sizeBytes = this.#file.positionOf(out.size) + FOOTER_BYTES;
    const info = { ...summarize(pages), sizeBytes, maxVersion, crc: 0 };
    const footer = encodeFooter(encodeHeader(format, this.#comp), {
      format,
      info,
      indexOffset: this.#file.positionOf(start),
      indexBytes: out.size - start,
      indexCrc: crcOf(out, start, out.size),
      layouts: this.#layouts.layouts.length,
      extent: format >= 2 ? pages.length : pages[0]!.recordBytes,
    });
    appendBytes(out, footer);
    return { ...info, crc: this.#file.end() };
  }

  /**
   * Adds the index entry of the block that begins at `start` of the buffer, and writes out the
   * buffer if it is full.
   */
  #addIndexEntry(
    number: number,
    start: number,
    block: Omit<BlockEntry, 'offset' | 'size' | 'crc'>,
  ): void {
    const { out } = this.#file;
    const offset = this.#file.positionOf(start);
    assert(offset < MAX_OFFSET, 'a segment is smaller than 32 GiB');
    const firstEnd = this.#format >= 2 ? this.#appendColumnCrcs(start, block) : out.size;
    const crc = crcOf(out, start, firstEnd);
    const size = out.size - start;
    const { tid, tidLast, tsFirst, tsLast, rows, layout, flags, record } = block;
    const entry = { tid, tidLast, tsFirst, tsLast, rows, layout, flags, record, offset, size, crc };
    this.page.setBlock(number, entry);
    this.#file.writeIfFull();
  }

  /** Appends a checksum per column to the block's records. Returns where its times end in the buffer. */
  #appendColumnCrcs(start: number, block: Pick<BlockEntry, 'layout' | 'record'>): number {
    const { out } = this.#file;
    const { records } = this.page;
    const { recordAt, colIds } = this.#layouts.layouts[block.layout]!;
    records.reserve(4 * colIds.length);
    let end = out.size;
    for (let column = colIds.length - 1; column >= 0; column--) {
      const from = start + records.words[((block.record + recordAt[column]!) >> 2) + 1]!;
      records.words[(records.size >> 2) + column] = crcOf(out, from, end);
      end = from;
    }
    records.size += 4 * colIds.length;
    records.align();
    return end;
  }
}

function measureTimes(
  ts: Float64Array,
  runs: Iterable<number>,
): Pick<BlockEntry, 'tsFirst' | 'tsLast' | 'flags'> {
  const times = { tsFirst: Infinity, tsLast: -Infinity, flags: BLOCK_REGULAR };
  let from = 0;
  for (const rows of runs) {
    const to = from + rows;
    for (let i = from + 1; i < to; i++) assert(ts[i]! > ts[i - 1]!, 'rows of a run ascend in time');
    if (!isRegular(ts, from, to)) times.flags = 0;
    times.tsFirst = Math.min(times.tsFirst, ts[from]!);
    times.tsLast = Math.max(times.tsLast, ts[to - 1]!);
    from = to;
  }
  return times;
}

function summarize(
  pages: readonly PageSummary[],
): Omit<SegmentInfo, 'sizeBytes' | 'maxVersion' | 'crc'> {
  return {
    blocks: pages.reduce((sum, page) => sum + page.blocks, 0),
    rows: pages.reduce((sum, page) => sum + page.rows, 0),
    tidFirst: pages[0]!.tidFirst,
    tidLast: pages.at(-1)!.tidLast,
    tsFirst: pages.reduce((first, page) => Math.min(first, page.tsFirst), Infinity),
    tsLast: pages.reduce((last, page) => Math.max(last, page.tsLast), -Infinity),
  };
}

function crcOf(source: AlignedBytes, from: number, to: number): number {
  return crc32(source.bytes.subarray(from, to));
}

function appendBytes(out: AlignedBytes, bytes: Uint8Array): void {
  out.reserve(bytes.length);
  out.bytes.set(bytes, out.size);
  out.size += bytes.length;
}
