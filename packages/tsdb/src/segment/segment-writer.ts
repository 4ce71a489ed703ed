/**
 * Writes one segment file (docs/internals/formats/segment.md), and decides which block and which
 * index page rows go to. A run is the rows of one table in one block. Long runs get blocks of their
 * own. From format 2 on, short runs of tables with the same columns share a block.
 *
 * Rows must come ascending by table and time. Nothing is readable before `finish` has returned, and
 * after any error the file must be aborted.
 */
import { MAX_BATCH_ROWS, NARROW_ROW_BYTES_MAX, assert, widthInRow } from '@tdnode/common';
import { BlockWriter } from './block-writer.ts';
import { FileAppender, type AppendTarget } from './file-appender.ts';
import type { ColumnKind } from './layouts.ts';
import { MAX_BLOCK_ROWS } from './segment-types.ts';
import type {
  BlockSource,
  Compression,
  CopiedRun,
  RawBlock,
  RowSource,
  SegmentFormat,
  SegmentInfo,
} from './segment-types.ts';
import { SharedBlock } from './shared-block.ts';

/**
 * The target row count of a shared block. It is smaller than a single-table block, because a query
 * on one table decodes all of it.
 */
const SHARED_ROWS = 1024;
/** A page ends at this many blocks. */
const PAGE_BLOCKS = 64;
/**
 * A page also ends at `PAGE_RUNS` runs plus another `PAGE_RUNS` per unfinished shared block,
 * because ending the page cuts those blocks short, and at `PAGE_RUNS_MAX` runs unless a copied
 * block has runs to come.
 */
const PAGE_RUNS = 512;
/** The number of runs at which a page ends despite unfinished shared blocks. */
export const PAGE_RUNS_MAX = 16_384;
/** A page also ends when unfinished blocks buffer this many bytes. */
const BUFFER_BYTES = 8 << 20;

/** The size of blocks. */
export interface BlockSizes {
  /** Rows of a full block. */
  readonly blockRows: number;
  /** A run of fewer rows is short. */
  readonly shortRows: number;
}

/** How a file is written. */
export interface SegmentWriterOptions extends Partial<BlockSizes> {
  readonly comp: Compression;
  /** Default: 2. */
  readonly format?: SegmentFormat;
  /** Called with the size of each write, which it may refuse by throwing. */
  readonly beforeWrite?: (bytes: number) => void;
}

/** The sizes for a database with these options. */
export function blockSizes(options: { minRows: number; maxRows: number }): BlockSizes {
  const blockRows = Math.min(options.maxRows, MAX_BATCH_ROWS);
  return { blockRows, shortRows: Math.min(blockRows, Math.max(options.minRows, blockRows / 8)) };
}

/** At most 32 MiB, and yet no short run. */
const WIDE_BLOCK_ROWS = 512;

/** The rows of a full block with these columns: `blockRows`, or fewer if the rows are wide. */
export function blockRowsFor(columns: readonly ColumnKind[], blockRows: number): number {
  let rowBytes = 0;
  for (const { type, bytes = 0 } of columns) rowBytes += widthInRow(type, bytes);
  return rowBytes > NARROW_ROW_BYTES_MAX ? Math.min(blockRows, WIDE_BLOCK_ROWS) : blockRows;
}

/**
 * Tables whose rows follow each other in a source. `keys[i]` is a table's tid, `begins[i]` its
 * first row, and `rows` the end of the last table's rows.
 */
export interface AdjacentTables {
  readonly keys: readonly number[];
  readonly begins: readonly number[];
  readonly rows: number;
}

/** A segment file under construction: add rows, then `finish` or `abort`. */
export class SegmentWriter {
  readonly file: FileAppender;
  readonly #writer: BlockWriter;
  readonly #format: SegmentFormat;
  readonly #shortRows: number;
  readonly #sharedRows: number;
  /**
   * Shared blocks by a string key of their columns, and by the identity of a source's column array.
   */
  readonly #byColumns = new Map<string, SharedBlock>();
  #byArray = new WeakMap<readonly ColumnKind[], SharedBlock>();
  /** Shared blocks that have rows. */
  readonly #unfinished = new Set<SharedBlock>();
  #bufferedBytes = 0;
  /** Rows of copied blocks whose runs are still to come. The page cannot end before them. */
  #awaitedRows = 0;
  /** The table and last timestamp of the latest rows, and their block if it is shared. */
  #tid = 0;
  #time = -Infinity;
  #lastShared: SharedBlock | undefined;

  /** Creates or empties the file. */
  constructor(fs: AppendTarget, path: string, options: SegmentWriterOptions) {
    const { comp, format = 2, blockRows = MAX_BATCH_ROWS, shortRows = blockRows / 8 } = options;
    this.file = new FileAppender(fs, path, options.beforeWrite);
    this.#writer = new BlockWriter(this.file, format, comp);
    this.#format = format;
    this.#shortRows = shortRows;
    this.#sharedRows = Math.min(SHARED_ROWS, blockRows);
  }

  /**
   * Adds rows `[from, to)` of a source to a table. The short tail of a long run gets its own block,
   * so that it has statistics.
   */
  addRows(tid: number, source: RowSource, from: number, to: number): void {
    this.#addRun(tid, source, from, to);
    this.#lastShared?.copyPending();
  }

  /** Like `addRows` for each of some tables, whose rows in the source are adjacent. */
  addTables(source: RowSource, { keys, begins, rows }: AdjacentTables): void {
    for (let i = 0; i < keys.length; i++)
      this.#addRun(keys[i]!, source, begins[i]!, i + 1 < keys.length ? begins[i + 1]! : rows);
    this.#lastShared?.copyPending();
  }

  #addRun(tid: number, source: RowSource, from: number, to: number): void {
    const { schemaVersion, ts, vectors } = source;
    const isLong = to >= this.#shortRows || (tid === this.#tid && this.#lastShared === undefined);
    if (from === 0 && isLong) {
      const columns = source.columns.flatMap(({ colId, type }, i) =>
        vectors[i] === undefined ? [] : [{ colId, type, vector: vectors[i] }],
      );
      return this.addBlock({ tid, schemaVersion, rows: to, ts, columns });
    }
    let block = this.#sharedBlockOf(source.columns);
    const continues =
      tid === this.#tid && block === this.#lastShared && block.rows + to - from <= MAX_BATCH_ROWS;
    if (!continues) {
      this.#beginRun(tid);
      block = this.#sharedBlockOf(source.columns);
    }
    this.#advance(tid, ts[from]!, ts[to - 1]!);
    if (block.rows === 0) {
      block.number = this.#writer.page.reserveBlock();
      this.#unfinished.add(block);
    }
    this.#bufferedBytes -= block.bytes;
    block.append(tid, source, from, to);
    this.#bufferedBytes += block.bytes;
    this.#lastShared = block;
    this.#writer.page.addRun(tid, block.number, to - from, ts[from]!, ts[to - 1]!);
  }

  /** Adds rows of one table as a block of their own. */
  addBlock(block: BlockSource): void {
    const { tid, rows, ts } = block;
    assert(rows >= 1 && rows <= MAX_BLOCK_ROWS, 'a block has 1 to MAX_BLOCK_ROWS rows');
    const number = this.#beginOwnBlock(tid, rows, ts[0]!, ts[rows - 1]!);
    this.#writer.write(number, block, { tid, tidLast: tid, runs: undefined });
  }

  /** Adds a block of one table from another segment without decoding it. */
  addCopy(block: RawBlock): void {
    this.addCopiedRun(this.beginCopy(block, block.tid), block);
  }

  /**
   * Copies a block, which may be shared by several tables, and returns its number. The caller must
   * then call `addCopiedRun` for each of its runs: at once for the first, and for each other when
   * that table's turn comes.
   */
  beginCopy(block: RawBlock, tidLast: number): number {
    this.#beginRun(block.tid);
    const number = this.#writer.page.reserveBlock();
    this.#writer.copy(number, block, tidLast);
    this.#awaitedRows += block.rows;
    return number;
  }

  addCopiedRun(number: number, { tid, rows, tsFirst, tsLast }: CopiedRun): void {
    this.#beginRun(tid);
    this.#advance(tid, tsFirst, tsLast);
    this.#lastShared = undefined;
    this.#writer.page.addRun(tid, number, rows, tsFirst, tsLast);
    this.#awaitedRows -= rows;
  }

  /** Writes the index and the footer, and syncs and closes the file. At least one row must have been added. */
  finish(meta: { readonly maxVersion: number }): SegmentInfo {
    const info = this.end(meta);
    this.file.commit();
    return info;
  }

  /** Like `finish`, but leaves it to the caller to commit `file`. */
  end(meta: { readonly maxVersion: number }): SegmentInfo {
    for (const block of this.#unfinished) this.#writeShared(block);
    return this.#writer.end(meta.maxVersion);
  }

  /** Closes and removes the file. Does nothing after `finish` or an earlier `abort`. */
  abort(): void {
    this.file.abort();
  }

  #beginOwnBlock(tid: number, rows: number, tsFirst: number, tsLast: number): number {
    this.#beginRun(tid);
    this.#advance(tid, tsFirst, tsLast);
    this.#lastShared = undefined;
    const number = this.#writer.page.reserveBlock();
    this.#writer.page.addRun(tid, number, rows, tsFirst, tsLast);
    return number;
  }

  /**
   * Prepares for a new run. Writes the last shared block if it is full, if the format is 1, or if
   * it has this table already (a table has at most one run in a block). Then ends the page if it is
   * full.
   */
  #beginRun(tid: number): void {
    const last = this.#lastShared;
    if (last !== undefined && last.rows > 0) {
      const isFull = last.rows >= this.#sharedRows;
      if (isFull || tid === this.#tid || this.#format === 1) this.#writeShared(last);
    }
    const { blocks, runs } = this.#writer.page;
    const maxRuns = Math.min(PAGE_RUNS_MAX, PAGE_RUNS * (1 + this.#unfinished.size));
    const isPageFull =
      blocks >= PAGE_BLOCKS || runs >= maxRuns || this.#bufferedBytes >= BUFFER_BYTES;
    if (isPageFull && this.#format >= 2 && this.#awaitedRows === 0) {
      for (const block of this.#unfinished) this.#writeShared(block);
      this.#writer.endPage();
    }
    if (this.#byColumns.size > PAGE_BLOCKS && this.#unfinished.size === 0) {
      this.#byColumns.clear();
      this.#byArray = new WeakMap();
    }
  }

  #advance(tid: number, tsFirst: number, tsLast: number): void {
    const isAfter = tid > this.#tid || (tid === this.#tid && tsFirst > this.#time);
    assert(isAfter, 'rows ascend by table and time');
    this.#tid = tid;
    this.#time = tsLast;
  }

  #sharedBlockOf(columns: readonly ColumnKind[]): SharedBlock {
    let block = this.#byArray.get(columns);
    if (block !== undefined) return block;
    const key = columns.map(({ colId, type }) => `${colId}:${type}`).join();
    block = this.#byColumns.get(key) ?? new SharedBlock(columns);
    this.#byColumns.set(key, block);
    this.#byArray.set(columns, block);
    return block;
  }

  #writeShared(block: SharedBlock): void {
    const [tid, tidLast] = [block.tids[0]!, block.tids.at(-1)!];
    const runs = tid === tidLast ? undefined : Uint16Array.from(block.lengths);
    this.#unfinished.delete(block);
    this.#bufferedBytes -= block.bytes;
    this.#writer.write(block.number, block.take(), { tid, tidLast, runs });
  }
}
