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
import { isDiskWaitDue, isStringType } from '@tdnode/common';
import type { TimeRange } from '../manifest/manifest.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import { batchPiece } from '../memtable/mem-lane.ts';
import type { MemTable } from '../memtable/memtable.ts';
import { TableBatch } from '../memtable/table-batch.ts';
import type { PartitionSpan } from '../partition.ts';
import { BatchPrefetch } from '../prefetch/batch-prefetch.ts';
import { coldQuery } from '../prefetch/region-scout.ts';
import type { IndexPage } from '../segment/index-page.ts';
import { firstPageOf } from '../segment/segment-reader.ts';
import { NARROW_RATIO, type StoredBlock } from '../segment/stored-block.ts';
import { PieceBlock } from './blocks.ts';
import { ClippedRun } from './clipped-run.ts';
import { BlockPiece } from './file-pieces.ts';
import { GatheredPiece } from './gathered-piece.ts';
import { OpenPiece } from './lane-head.ts';
import type { Piece } from './piece.ts';
import type { DuplicatePolicy } from './duplicates.ts';
import { RunsOfBatch } from './runs-of-batch.ts';
import type { BlockCursor, CursorSpec, RunBatch } from './scan.ts';
import type { ScratchPool } from './scratch.ts';

/**
 * Runs of at least this many rows are long. A memtable's long runs are read through a cursor, which
 * provides statistics for them.
 */
const LONG_ROWS = 256;
/** Tables to examine between yields. */
const STEP_TABLES = 1024;
/** Visiting a cached index page costs about as much as examining this many tables. */
const PAGE_TABLES = 32;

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
  /**
   * Whether a table has deleted rows, or rows lost to corruption. Only a cursor handles those.
   * Undefined if none has.
   */
  readonly needsCursor: ((tid: number) => boolean) | undefined;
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

/** An index page that may list selected rows, of the tables at positions `[first, end)`. */
interface WantedPage {
  readonly file: SegmentFile;
  readonly number: number;
  readonly first: number;
  readonly end: number;
}

/** One scan of a set of tables. */
export class BatchScan {
  readonly #sources: BatchSources;
  /** Ascending. The scan identifies tables by their position in this array. */
  readonly #tids: Int32Array;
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
  #clipped: ClippedRun;
  /** The work since the last yield, in tables. */
  #work = 0;
  /** The current page's next block, and the first table that this or a later block may have. */
  #nextBlock = 0;
  #table = 0;
  /** The current block's selected runs: their tables, and their positions in the page's `byBlock`. */
  readonly #selectedTables: number[] = [];
  readonly #selectedRuns: number[] = [];
  #selectedCount = 0;
  #prefetch: BatchPrefetch | undefined;

  constructor(sources: BatchSources, tids: ArrayLike<number>, spec: CursorSpec) {
    this.#sources = sources;
    this.#tids = new Int32Array(tids);
    this.#spec = spec;
    this.#range = { from: spec.from, to: spec.to };
    this.#clipped = new ClippedRun(this.#range);
    this.#gathered = spec.types.some(isStringType) ? undefined : new GatheredPiece(spec);
    this.#readMode = new Uint8Array(tids.length);
    this.#first = new Float64Array(tids.length);
    this.#last = new Float64Array(tids.length);
    if (sources.needsCursor === undefined) return;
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
      this.#clipped = new ClippedRun(this.#range);
      const pages: WantedPage[] = [];
      const mayOverlap = !areConsecutive(files) || memtables.length > 0;
      for (const file of files) {
        if (mayOverlap || files.length > 1) this.#coldPrefetch()?.reachIndexes(files);
        else this.#coldPrefetch()?.reachPage(file, 0);
        if (isDiskWaitDue()) yield undefined;
        this.#findPages(file, pages);
        yield undefined;
      }
      if (mayOverlap) yield* this.#findOverlaps(files, pages);
      if (memtables.length > 0) yield* this.#readMemtables(memtables);
      yield* this.#readPages(pages);
      yield* this.#emitGathered();
      for (const table of this.#byCursor.splice(0).toSorted((a, b) => a - b)) {
        this.#readMode[table] = IN_BATCHES;
        yield* this.#readByCursor(table, this.#range);
      }
    }
    for (let table = 0; this.#alwaysByCursor > 0 && table < this.#readMode.length; table++)
      if (this.#readMode[table] === BY_CURSOR_ALWAYS) yield* this.#readByCursor(table, this.#spec);
  }

  /** Undefined while the query finds its data cached. */
  #coldPrefetch(): BatchPrefetch | undefined {
    const prefetcher = coldQuery();
    if (prefetcher === undefined) return undefined;
    const region = { files: this.#sources.files, tids: this.#tids, spec: this.#spec };
    return (this.#prefetch ??= new BatchPrefetch(prefetcher, region));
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

  #findPages(file: SegmentFile, found: WantedPage[]): void {
    const tids = this.#tids;
    const { tidFirst, tidLast } = file.entry.info;
    let first = this.#positionOf(tidFirst, 0);
    if (first === tids.length || tids[first]! > tidLast) return;
    const reader = file.reader();
    const { pages } = reader;
    const { from, to } = this.#range;
    for (
      let number = firstPageOf(reader, tids[first]!);
      number < pages.length && first < tids.length;
      number++
    ) {
      const page = pages[number]!;
      first = this.#positionOf(page.tidFirst, first);
      const end = this.#positionOf(page.tidLast + 1, first);
      if (first < end && page.tsFirst <= to && page.tsLast >= from)
        found.push({ file, number, first, end });
    }
  }

  /** Returns a page, and counts the work on it. */
  #visit({ file, number, first, end }: WantedPage): IndexPage {
    const reader = file.reader();
    const tables = PAGE_TABLES + end - first;
    this.#work += reader.isCached(number) ? tables : STEP_TABLES;
    return reader.page(number);
  }

  /** Whether it is time to yield. If so, the next step begins. */
  #endsStep(): boolean {
    if (this.#work < STEP_TABLES) return false;
    this.#work = 0;
    return true;
  }

  *#findOverlaps(
    files: readonly SegmentFile[],
    pages: readonly WantedPage[],
  ): Generator<undefined, void> {
    this.#first.fill(Infinity);
    this.#last.fill(-Infinity);
    for (const wanted of pages) {
      this.#coldPrefetch()?.reachIndexes(files);
      if (isDiskWaitDue()) yield undefined;
      this.#recordRuns(this.#visit(wanted), wanted);
      if (this.#endsStep()) yield undefined;
    }
  }

  #recordRuns({ runs }: IndexPage, { first, end }: WantedPage): void {
    const tids = this.#tids;
    const { from, to } = this.#range;
    const { tid, tsFirst, tsLast, count } = runs;
    for (let table = first, run = 0; table < end && run < count; table++) {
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

  *#readPages(pages: readonly WantedPage[]): Generator<RunBatch | undefined, void> {
    const gathered = this.#gathered;
    for (const wanted of pages) {
      if (this.#mustWaitFor(wanted)) yield undefined;
      const page = this.#visit(wanted);
      this.#nextBlock = 0;
      this.#table = wanted.first;
      if (gathered !== undefined && this.#areScattered(wanted) && page.runs.isPlain)
        while (this.#gatherTables(page, wanted.end, gathered)) yield* this.#emitGathered();
      else
        for (let next = this.#advance(page); next !== undefined; next = this.#advance(page)) {
          yield* next;
          // Reading that block may have missed the system's cache and made the query cold.
          if (this.#mustWaitFor(wanted)) yield undefined;
        }
      if (this.#endsStep()) yield undefined;
    }
  }

  /** Asks for a page's blocks if the query is cold. Returns true if the scan must yield before it reads them. */
  #mustWaitFor({ file, number }: WantedPage): boolean {
    this.#coldPrefetch()?.reachPage(file, number);
    return isDiskWaitDue();
  }

  /** Whether the tables are so far apart that a read of any block would be narrow, on average. */
  #areScattered({ first, end }: WantedPage): boolean {
    return (end - 1 - first) * NARROW_RATIO <= this.#tids[end - 1]! - this.#tids[first]!;
  }

  /**
   * Looks up the tables before `end` in a plain page, without visiting its other blocks. Returns
   * true if it has stopped because the piece is full.
   */
  #gatherTables(page: IndexPage, end: number, gathered: GatheredPiece): boolean {
    const { runs } = page;
    const { count, tid, block: numbers, blockStart, begin } = runs;
    const clipped = this.#clipped;
    while (this.#table < end) {
      const table = this.#table++;
      if (this.#readMode[table] !== IN_BATCHES) continue;
      const wanted = this.#tids[table]!;
      for (let run = runs.firstOf(wanted); run < count && tid[run] === wanted; run++) {
        const block = page.block(numbers[run]!);
        if (clipped.cut(runs, run, block.isRegular))
          gathered.add(table, block, run - blockStart[block.number]!, begin[run]!, clipped);
      }
      if (gathered.isFull) return true;
    }
    return false;
  }

  /** Goes through the page's blocks until a batch is ready. Returns undefined at the end of the page. */
  #advance(page: IndexPage): Iterable<RunBatch> | undefined {
    const tids = this.#tids;
    const { from, to } = this.#range;
    while (this.#table < tids.length) {
      const number = page.firstBlockOf(tids[this.#table]!, this.#nextBlock);
      if (number === page.entry.blocks) break;
      this.#nextBlock = number + 1;
      const block = page.block(number);
      // Blocks ascend by their first table, but those with other columns may interleave.
      const first = (this.#table = this.#positionOf(block.tidFirst, this.#table));
      const end = this.#positionOf(block.tidLast + 1, first);
      if (first === end || block.tsFirst > to || block.tsLast < from) continue;
      const batch = this.#isWhole(block, first, end)
        ? this.#readWhole(block, first, end)
        : this.#readPartly(block, first, end);
      if (batch !== undefined) return batch;
    }
    return undefined;
  }

  /** Whether it is certain, without the page's runs, that all rows are selected. */
  #isWhole(block: StoredBlock, first: number, end: number): boolean {
    return (
      end - first === block.tidLast - block.tidFirst + 1 &&
      block.tsFirst >= this.#range.from &&
      block.tsLast <= this.#range.to &&
      this.#areInBatches(first, end)
    );
  }

  #readWhole(block: StoredBlock, first: number, end: number): Iterable<RunBatch> {
    return this.#emit(new BlockPiece(block, this.#spec), true, () => {
      this.#select(block, first, end);
      return this.#listSelected(block);
    });
  }

  /** Returns undefined if no batch is ready yet. */
  #readPartly(block: StoredBlock, first: number, end: number): Iterable<RunBatch> | undefined {
    const isNarrow = this.#select(block, first, end) * NARROW_RATIO < block.rows;
    const gathered = this.#gathered;
    if (isNarrow && gathered !== undefined) {
      this.#gatherSelected(block, gathered);
      return gathered.isFull ? this.#emitGathered() : undefined;
    }
    if (this.#listSelected(block).count === 0) return undefined;
    // After a narrow read, the block's other tables are likely to be queried next, for example by
    // the other panels of a dashboard. So its columns are cached.
    return this.#emit(new BlockPiece(block, this.#spec, isNarrow), false, () => this.#runs);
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

  /** Selects the block's runs of the tables at positions `[first, end)`. Returns their rows. */
  #select({ page, number }: StoredBlock, first: number, end: number): number {
    const { runs } = page;
    const { byBlock, blockStart, tid, rows, tsFirst, tsLast } = runs;
    const { from, to } = this.#range;
    const last = blockStart[number + 1]! - 1;
    let count = 0;
    let selectedRows = 0;
    for (let table = first, at = blockStart[number]!; table < end && at <= last; table++) {
      const wanted = this.#tids[table]!;
      at = runs.firstInBlock(wanted, at, last);
      const run = byBlock[at]!;
      if (tid[run] !== wanted) continue;
      if (this.#readMode[table] === IN_BATCHES && tsFirst[run]! <= to && tsLast[run]! >= from) {
        this.#selectedTables[count] = table;
        this.#selectedRuns[count++] = at;
        selectedRows += rows[run]!;
      }
      at++;
    }
    this.#selectedCount = count;
    return selectedRows;
  }

  #gatherSelected(block: StoredBlock, gathered: GatheredPiece): void {
    const { runs } = block.page;
    const blockStart = runs.blockStart[block.number]!;
    for (let i = 0; i < this.#selectedCount; i++) {
      const at = this.#selectedRuns[i]!;
      const run = runs.byBlock[at]!;
      if (this.#clipped.cut(runs, run, block.isRegular))
        gathered.add(
          this.#selectedTables[i]!,
          block,
          at - blockStart,
          runs.begin[run]!,
          this.#clipped,
        );
    }
  }

  #listSelected(block: StoredBlock): RunsOfBatch {
    const { runs } = block.page;
    const listed = this.#runs.clear();
    for (let i = 0; i < this.#selectedCount; i++) {
      const run = runs.byBlock[this.#selectedRuns[i]!]!;
      if (!this.#clipped.cut(runs, run, block.isRegular)) continue;
      const begin = runs.begin[run]!;
      const { from, to, tsFirst, tsLast, stride } = this.#clipped;
      listed.add(this.#selectedTables[i]!, begin + from, begin + to, tsFirst, tsLast, stride);
    }
    return listed;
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

  /** The position of the first table from `begin` on whose tid is at least this one. */
  #positionOf(tid: number, begin: number): number {
    const tids = this.#tids;
    // Gallops, because the table is usually near.
    let position = begin;
    for (let step = 1; step > 0;) {
      if (position + step > tids.length || tids[position + step - 1]! >= tid) step >>= 1;
      else {
        position += step;
        step *= 2;
      }
    }
    return position;
  }
}

/** Whether each file begins after the one before it ends. */
function areConsecutive(files: readonly SegmentFile[]): boolean {
  return files.every(
    ({ entry }, i) => i === 0 || entry.info.tsFirst > files[i - 1]!.entry.info.tsLast,
  );
}
