/**
 * Reads many tables block by block instead of table by table, for queries to which the order of
 * rows does not matter. A run is one table's rows in a block or memtable, and a shared block holds
 * the runs of several tables. The scan goes through one partition at a time, and returns each block
 * whole, with a list of the runs that the query selects. If those are a small part of their blocks,
 * only they are decoded, and returned together.
 *
 * Duplicate timestamps must still be resolved. So the runs of each table in the partition's
 * memtables and files are first compared by their time ranges, without reading any block, and a
 * table whose runs overlap is read through an ordinary cursor.
 */
import { isStringType } from '@tdnode/common';
import type { TimeRange } from '../manifest/manifest.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import { batchPiece } from '../memtable/mem-lane.ts';
import type { MemTable } from '../memtable/memtable.ts';
import { TableBatch } from '../memtable/table-batch.ts';
import type { PartitionSpan } from '../partition.ts';
import type { IndexPage } from '../segment/index-page.ts';
import { firstPageOf } from '../segment/segment-reader.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import { PieceBlock } from './blocks.ts';
import { BlockPiece } from './file-pieces.ts';
import { GatheredPiece } from './gathered-piece.ts';
import { OpenPiece } from './lane-head.ts';
import type { Piece } from './piece.ts';
import type { DuplicatePolicy } from './duplicates.ts';
import { RunsOfBatch } from './runs-of-batch.ts';
import type { BlockCursor, CursorSpec, RunBatch } from './scan.ts';
import type { ScratchPool } from './scratch.ts';
import { lowerBound } from './search.ts';

/**
 * Runs of at least this many rows are long. A memtable's long runs are read through a cursor, which
 * provides statistics for them.
 */
const LONG_ROWS = 256;
/** A read of less than 1 / `NARROW_RATIO` of a block's rows is narrow. */
const NARROW_RATIO = 4;
/** Tables to examine between yields. */
const STEP_TABLES = 1024;

/** How a table is read. */
const IN_BATCHES = 0;
const BY_CURSOR_IN_PARTITION = 1;
const BY_CURSOR_ALWAYS = 2;

/** A store as it was when the scan began. The caller retains the files. */
export interface BatchSources {
  /** In the manifest's order. */
  readonly files: readonly SegmentFile[];
  /** Oldest first. */
  readonly memtables: readonly MemTable[];
  readonly span: PartitionSpan;
  readonly duplicates: DuplicatePolicy;
  readonly scratches: ScratchPool;
  /** Whether a table has deleted rows, or rows lost to corruption. Only a cursor handles those. */
  readonly needsCursor: (tid: number) => boolean;
  /** Opens a cursor on the store's state at the time of the call. */
  readonly cursor: (tid: number, spec: CursorSpec) => BlockCursor;
}

/**
 * Whether tables have so few rows per file and memtable that a batch scan is faster than a cursor
 * per table.
 */
export function hasShortRuns(
  { files, memtables }: Pick<BatchSources, 'files' | 'memtables'>,
  { from, to }: TimeRange,
): boolean {
  let rows = 0;
  let runs = 0;
  for (const { entry } of files) {
    if (entry.info.tsFirst > to || entry.info.tsLast < from) continue;
    rows += entry.info.rows;
    runs += Math.min(entry.info.rows, entry.info.tidLast - entry.info.tidFirst + 1);
  }
  for (const memtable of memtables) {
    rows += memtable.rows;
    runs += Math.min(memtable.rows, memtable.tidEnd);
  }
  return rows < runs * LONG_ROWS;
}

/** One scan of a set of tables. */
export class BatchScan {
  readonly #sources: BatchSources;
  /** Ascending. The scan identifies tables by their position in this array. */
  readonly #tids: Float64Array;
  readonly #spec: CursorSpec;
  readonly #readMode: Uint8Array;
  /** Tables that are not read in batches in this partition. */
  readonly #byCursor: number[] = [];
  #alwaysByCursor = 0;
  /** The earliest and latest time of each table's runs so far in this partition. */
  readonly #first: Float64Array;
  readonly #last: Float64Array;
  readonly #runs = new RunsOfBatch();
  /** Collects narrow reads. Undefined if the scan has strings, which cannot be decoded in part. */
  readonly #gathered: GatheredPiece | undefined;
  #range: TimeRange;

  constructor(sources: BatchSources, tids: readonly number[], spec: CursorSpec) {
    this.#sources = sources;
    this.#tids = Float64Array.from(tids);
    this.#spec = this.#range = spec;
    this.#gathered = spec.types.some(isStringType) ? undefined : new GatheredPiece(spec);
    this.#readMode = new Uint8Array(tids.length);
    this.#first = new Float64Array(tids.length);
    this.#last = new Float64Array(tids.length);
    for (let table = 0; table < tids.length; table++) {
      if (!sources.needsCursor(tids[table]!)) continue;
      this.#readMode[table] = BY_CURSOR_ALWAYS;
      this.#alwaysByCursor++;
    }
  }

  /** Yields each wanted row once, and undefined where other work may run. A batch is valid until the next step. */
  *run(): Generator<RunBatch | undefined, void> {
    const { span } = this.#sources;
    const { from, to } = this.#spec;
    for (const [partition, { files, memtables }] of this.#partitions()) {
      const first = Math.max(from, span.from(partition));
      this.#range = { from: first, to: Math.min(to, span.last(partition)) };
      if (files.length > 1 || memtables.length > 0) yield* this.#findOverlaps(files);
      if (memtables.length > 0) yield* this.#readMemtables(memtables);
      for (const file of files) for (const page of this.#pagesOf(file)) yield* this.#readPage(page);
      yield* this.#emitGathered();
      for (const table of this.#byCursor.splice(0).toSorted((a, b) => a - b)) {
        this.#readMode[table] = IN_BATCHES;
        yield* this.#readByCursor(table, this.#range);
      }
    }
    for (let table = 0; this.#alwaysByCursor > 0 && table < this.#readMode.length; table++)
      if (this.#readMode[table] === BY_CURSOR_ALWAYS) yield* this.#readByCursor(table, this.#spec);
  }

  /** The sources of each partition in the time range, ascending. */
  #partitions(): [number, { files: SegmentFile[]; memtables: MemTable[] }][] {
    const { files, memtables, span } = this.#sources;
    const { from, to } = this.#spec;
    const found = new Map<number, { files: SegmentFile[]; memtables: MemTable[] }>();
    const of = (partition: number): { files: SegmentFile[]; memtables: MemTable[] } =>
      found.get(partition) ?? found.set(partition, { files: [], memtables: [] }).get(partition)!;
    for (const file of files) {
      const { partition, info } = file.entry;
      if (info.tsFirst <= to && info.tsLast >= from) of(partition).files.push(file);
    }
    for (const memtable of memtables)
      for (const partition of memtable.partitions())
        if (span.from(partition) <= to && span.last(partition) >= from)
          of(partition).memtables.push(memtable);
    return [...found].toSorted(([a], [b]) => a - b);
  }

  /** The file's index pages that may list selected rows. */
  *#pagesOf(file: SegmentFile): Generator<IndexPage, void> {
    const { tidFirst, tidLast } = file.entry.info;
    if (this.#positionOf(tidFirst) === this.#positionOf(tidLast + 1)) return;
    const reader = file.reader();
    for (let at = firstPageOf(reader, this.#tids[0]!); at < reader.pages.length; at++) {
      const page = reader.pages[at]!;
      if (page.tsFirst > this.#range.to || page.tsLast < this.#range.from) continue;
      if (this.#positionOf(page.tidFirst) < this.#positionOf(page.tidLast + 1))
        yield reader.page(at);
    }
  }

  *#findOverlaps(files: readonly SegmentFile[]): Generator<undefined, void> {
    this.#first.fill(Infinity);
    this.#last.fill(-Infinity);
    for (const file of files)
      for (const page of this.#pagesOf(file)) {
        this.#recordRuns(page);
        yield undefined;
      }
  }

  #recordRuns({ runs, entry }: IndexPage): void {
    const tids = this.#tids;
    const { from, to } = this.#range;
    const { tid, tsFirst, tsLast, count } = runs;
    const end = this.#positionOf(entry.tidLast + 1);
    for (
      let table = this.#positionOf(entry.tidFirst), run = 0;
      table < end && run < count;
      table++
    ) {
      if (tid[run]! < tids[table]!) run = runs.firstOf(tids[table]!);
      for (; run < count && tid[run] === tids[table]; run++)
        if (tsFirst[run]! <= to && tsLast[run]! >= from)
          this.#recordRun(table, tsFirst[run]!, tsLast[run]!);
    }
  }

  /**
   * Adds a run to its table's time span, and switches the table to a cursor if the run overlaps the
   * span so far.
   */
  #recordRun(table: number, first: number, last: number): void {
    if (first <= this.#last[table]! && last >= this.#first[table]!) this.#useCursor(table);
    if (first < this.#first[table]!) this.#first[table] = first;
    if (last > this.#last[table]!) this.#last[table] = last;
  }

  #useCursor(table: number): void {
    if (this.#readMode[table] !== IN_BATCHES) return;
    this.#readMode[table] = BY_CURSOR_IN_PARTITION;
    this.#byCursor.push(table);
  }

  /**
   * Memtables are read before the files, because later writes may overlap the files. Once a table's
   * rows from the frozen memtable have been returned, it cannot switch to a cursor, so its rows in
   * the active memtable are checked and read in the same step.
   */
  *#readMemtables(all: readonly MemTable[]): Generator<RunBatch | undefined, void> {
    const batches = all.map((one) => new TableBatch(one, this.#sources.duplicates, LONG_ROWS));
    for (let table = 0; table < this.#tids.length;) {
      const end = Math.min(this.#tids.length, table + STEP_TABLES);
      while (table < end && !batches.some((batch) => batch.isFull))
        this.#addTable(table++, batches);
      for (const [i, batch] of batches.entries()) {
        if (batch.rows === 0) continue;
        const runs = this.#runs.clear();
        for (let k = 0; k < batch.keys.length; k++)
          runs.add(
            batch.keys[k]!,
            batch.begins[k]!,
            batch.end(k),
            batch.tsFirst[k]!,
            batch.tsLast[k]!,
          );
        yield* this.#emit(batchPiece(all[i]!.pool, batch, this.#spec), true, () => runs);
        batch.clear();
      }
      yield undefined;
    }
  }

  /** Adds a table to the batch of each memtable, or to none. */
  #addTable(table: number, batches: readonly TableBatch[]): void {
    for (let i = 0; i < batches.length && this.#readMode[table] === IN_BATCHES; i++) {
      const batch = batches[i]!;
      const outcome = batch.add(this.#tids[table]!, this.#range, table);
      if (outcome === 'unfit') this.#useCursor(table);
      if (outcome === 'added') this.#recordRun(table, batch.tsFirst.at(-1)!, batch.tsLast.at(-1)!);
    }
    if (this.#readMode[table] === IN_BATCHES) return;
    for (const batch of batches) if (batch.keys.at(-1) === table) batch.removeLast();
  }

  *#readPage(page: IndexPage): Generator<RunBatch | undefined, void> {
    const { from, to } = this.#range;
    for (let number = 0; number < page.entry.blocks; number++) {
      const block = page.block(number);
      if (block.tsFirst > to || block.tsLast < from) continue;
      const first = this.#positionOf(block.tidFirst);
      const tableCount = this.#positionOf(block.tidLast + 1) - first;
      if (tableCount === 0) continue;
      const isWhole =
        tableCount === block.tidLast - block.tidFirst + 1 &&
        block.tsFirst >= from &&
        block.tsLast <= to &&
        this.#areInBatches(first, first + tableCount);
      if (isWhole) {
        const piece = new BlockPiece(block, this.#spec);
        yield* this.#emit(piece, true, () => this.#wantedRuns(block, first, first + tableCount));
        continue;
      }
      const runs = this.#wantedRuns(block, first, first + tableCount);
      if (runs.count === 0) continue;
      const isNarrow = runs.rows * NARROW_RATIO < block.rows;
      if (isNarrow && this.#gathered !== undefined) {
        this.#gathered.add(block, runs);
        if (this.#gathered.isFull) yield* this.#emitGathered();
        continue;
      }
      // After a narrow read, the block's other tables are likely to be queried next, for example by
      // the other panels of a dashboard. So its columns are cached.
      yield* this.#emit(new BlockPiece(block, this.#spec, isNarrow), false, () => runs);
    }
    yield undefined;
  }

  *#emitGathered(): Generator<RunBatch, void> {
    const gathered = this.#gathered;
    if (gathered === undefined || gathered.rows === 0) return;
    yield* this.#emit(gathered, false, () => gathered.runs);
    gathered.clear();
  }

  #areInBatches(from: number, to: number): boolean {
    if (this.#byCursor.length + this.#alwaysByCursor === 0) return true;
    for (let table = from; table < to; table++)
      if (this.#readMode[table] !== IN_BATCHES) return false;
    return true;
  }

  /** The block's runs of the tables at positions `[first, end)`. */
  #wantedRuns({ page, number }: StoredBlock, first: number, end: number): RunsOfBatch {
    const { byBlock, blockStart, tid, begin, rows, tsFirst, tsLast } = page.runs;
    const { from, to } = this.#range;
    const runs = this.#runs.clear();
    const last = blockStart[number + 1]! - 1;
    for (let table = first, at = blockStart[number]!; table < end && at <= last; table++) {
      const wanted = this.#tids[table]!;
      if (tid[byBlock[at]!]! < wanted) at = page.runs.firstInBlock(wanted, at, last);
      const run = byBlock[at]!;
      if (tid[run] !== wanted) continue;
      at++;
      if (this.#readMode[table] === IN_BATCHES && tsFirst[run]! <= to && tsLast[run]! >= from)
        runs.add(table, begin[run]!, begin[run]! + rows[run]!, tsFirst[run]!, tsLast[run]!);
    }
    return runs;
  }

  *#emit(piece: Piece, isWhole: boolean, runs: () => RunsOfBatch): Generator<RunBatch, void> {
    const open = new OpenPiece(piece, this.#sources.scratches);
    const block = new PieceBlock(open, this.#spec.colIds);
    try {
      if (isWhole) yield { block, isWhole, runs };
      else if (runs().clip(block, this.#range) > 0)
        yield { block, isWhole: runs().rows === block.rows, runs };
    } finally {
      open.release();
    }
  }

  *#readByCursor(table: number, { from, to }: TimeRange): Generator<RunBatch | undefined, void> {
    const cursor = this.#sources.cursor(this.#tids[table]!, { ...this.#spec, from, to });
    try {
      for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
        const runs = this.#runs.clear();
        runs.add(table, 0, block.rows, block.tsFirst, block.tsLast);
        yield { block, isWhole: true, runs: () => runs };
      }
    } finally {
      cursor.close();
    }
  }

  /** The position of the first table whose tid is at least this one. */
  #positionOf(tid: number): number {
    return lowerBound(this.#tids, tid, 0, this.#tids.length);
  }
}
