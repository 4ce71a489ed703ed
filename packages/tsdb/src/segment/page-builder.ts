/**
 * Collects one page of the index while its blocks are written. A page lists blocks and their runs;
 * a run is the rows of one table in one block. In format 1 the whole index is one page, and does
 * not list runs.
 */
import { AlignedBytes } from '../codec/aligned-bytes.ts';
import type { ColumnEncoder } from '../codec/column-encoder.ts';
import { appendRunDirectory, type RunColumns } from './run-directory.ts';
import { pageParts } from './segment-format.ts';
import type { PageEntry } from './segment-index.ts';
import type { SegmentFormat } from './segment-types.ts';

/**
 * A page's entry for a block, apart from its column records (each column's offset and statistics).
 */
export interface BlockEntry {
  readonly tid: number;
  readonly tidLast: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  readonly rows: number;
  readonly layout: number;
  readonly flags: number;
  /** Its offset and size in the file, in bytes. */
  readonly offset: number;
  readonly size: number;
  /** The CRC-32 of the whole block in format 1, and of its timestamp column in format 2. */
  readonly crc: number;
  /** Where its first column record begins among the records. */
  readonly record: number;
}

/** The root's entry for a page, without its location. */
export type PageSummary = Omit<PageEntry, 'offset' | 'size' | 'crc'>;

/** An index page under construction. */
export class PageBuilder {
  readonly records = new AlignedBytes(4096);
  readonly #blocks: (BlockEntry | undefined)[] = [];
  readonly #runs: RunColumns = { tid: [], block: [], rows: [], tsFirst: [], tsLast: [] };

  get blocks(): number {
    return this.#blocks.length;
  }

  get runs(): number {
    return this.#runs.tid.length;
  }

  /** Numbers a block when it gets its first run. `setBlock` follows once it is written. */
  reserveBlock(): number {
    return this.#blocks.push(undefined) - 1;
  }

  setBlock(number: number, entry: BlockEntry): void {
    this.#blocks[number] = entry;
  }

  /** Adds rows of a table to a block. They extend the last run if that has the same table and block. */
  addRun(tid: number, block: number, rows: number, tsFirst: number, tsLast: number): void {
    const runs = this.#runs;
    const last = runs.tid.length - 1;
    if (last >= 0 && runs.tid[last] === tid && runs.block[last] === block) {
      runs.rows[last]! += rows;
      runs.tsLast[last] = tsLast;
      return;
    }
    runs.tid.push(tid);
    runs.block.push(block);
    runs.rows.push(rows);
    runs.tsFirst.push(tsFirst);
    runs.tsLast.push(tsLast);
  }

  /** Appends the page to `out`. All its blocks must have been set. */
  append(out: AlignedBytes, format: SegmentFormat, encoder: ColumnEncoder): PageSummary {
    const { blocks, runs, records } = this;
    const parts = pageParts(blocks, records.size);
    const size = format === 1 ? parts.tidLast : parts.directory;
    out.reserve(size);
    const at = out.size;
    const { bytes, words, doubles } = out;
    const halves = new Uint16Array(bytes.buffer, at, size >> 1);
    const page = { rows: 0, tsFirst: Infinity, tsLast: -Infinity };
    bytes.fill(0, at, at + size);
    for (let i = 0; i < blocks; i++) {
      const block = this.#blocks[i]!;
      doubles[((at + parts.tsFirst) >> 3) + i] = block.tsFirst;
      doubles[((at + parts.tsLast) >> 3) + i] = block.tsLast;
      words[((at + parts.crc) >> 2) + i] = block.crc;
      words[((at + parts.tid) >> 2) + i] = block.tid;
      words[((at + parts.offset) >> 2) + i] = block.offset / 8;
      words[((at + parts.size) >> 2) + i] = block.size;
      words[((at + parts.record) >> 2) + i] = block.record / 8;
      halves[(parts.rows >> 1) + i] = block.rows;
      halves[(parts.layout >> 1) + i] = block.layout;
      bytes[at + parts.flags + i] = block.flags;
      if (format >= 2) words[((at + parts.tidLast) >> 2) + i] = block.tidLast;
      page.rows += block.rows;
      page.tsFirst = Math.min(page.tsFirst, block.tsFirst);
      page.tsLast = Math.max(page.tsLast, block.tsLast);
    }
    bytes.set(records.bytes.subarray(0, records.size), at + parts.records);
    out.size += size;
    if (runs > blocks) appendRunDirectory(out, this.#runs, page, format, encoder);
    const [tidFirst, tidLast] = [this.#runs.tid[0]!, this.#runs.tid[runs - 1]!];
    return { ...page, blocks, runs, recordBytes: records.size, tidFirst, tidLast };
  }
}
