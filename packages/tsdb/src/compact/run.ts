/**
 * Merges adjacent files of a partition into one. It resolves duplicate timestamps, joins short runs
 * (a run is the rows of one table in one block), and omits dropped tables, dropped columns and
 * deleted rows. The generator yields after about a block's worth of rows, and to wait for the disk.
 *
 * Each table takes the cheapest correct path. A single long block, and blocks that are at least
 * half full and overlap no other rows, are copied without decoding, unless the output's format encodes
 * their strings differently. Short runs that do not overlap are appended from
 * their decoded blocks. Everything else goes through the merge cursor.
 */
import type { SegmentOutput } from '../flush/output.ts';
import { valueColumns } from '../cursor/blocks.ts';
import { FileLane } from '../cursor/file-lane.ts';
import { MergeCursor } from '../cursor/merge-cursor.ts';
import type { DuplicatePolicy } from '../cursor/duplicates.ts';
import type { ScratchPool } from '../cursor/scratch.ts';
import type { SegmentEntry, TimeRange } from '../manifest/manifest.ts';
import { hasStrings, type ColumnKind } from '../segment/layouts.ts';
import { hasSorted } from '../segment/segment-format.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import { allRuns, type StoredRun } from '../segment/table-runs.ts';
import { clipRanges, firstReaching } from '../time-ranges.ts';
import { blockRowsFor } from '../segment/segment-writer.ts';
import { DecodedBlocks } from './decoded-blocks.ts';
import { InputPrefetch, MergeWindow, pathOf, type InputFile } from './input-prefetch.ts';

/** Rows to process between yields. Each table counts as `TABLE_ROWS` extra rows. */
const STEP_ROWS = 2048;
const TABLE_ROWS = 4;

const NO_RANGES: readonly TimeRange[] = [];

/** The input files and settings of a compaction. */
export interface CompactionInput {
  /** Files of one partition, oldest first. */
  readonly files: readonly InputFile[];
  readonly seq: number;
  /** The `maxVersion` of the output. Default: the highest among the inputs. */
  readonly maxVersion?: number;
  /** The columns to keep for a table with these runs, or undefined to omit the table. */
  readonly columnsOf: (
    tid: number,
    runs: readonly StoredRun[],
  ) => readonly ColumnKind[] | undefined;
  readonly duplicates: DuplicatePolicy;
  readonly scratches: ScratchPool;
  /** The time ranges in which a table's rows in a file are not deleted. */
  readonly visible: (file: SegmentEntry, tid: number) => readonly TimeRange[];
}

/** Writes one file, or none if no row is left. */
export function* runCompaction(
  input: CompactionInput,
  output: SegmentOutput,
): Generator<void, void> {
  const prefetch = new InputPrefetch(input.files);
  try {
    yield* prefetch.open();
    const mayHaveStrings = input.files.some((file) => file.reader().layouts.some(hasStrings));
    output.begin(input.files[0]!.entry.partition, input.seq, mayHaveStrings);
    yield* new Merge(input, output, prefetch).run();
  } finally {
    prefetch.close();
  }
  const versions = input.files.map((file) => file.entry.info.maxVersion);
  yield* output.finish(input.maxVersion ?? Math.max(...versions));
}

class Merge {
  readonly #input: CompactionInput;
  readonly #output: SegmentOutput;
  readonly #prefetch: InputPrefetch;
  readonly #walks: Generator<StoredRun, void>[];
  /** The next run of each file. */
  readonly #heads: (StoredRun | void)[];
  /** Decoded blocks that still have runs of later tables. */
  readonly #decoded = new DecodedBlocks();
  /** The current table's runs (oldest file first), and their row count. */
  readonly #runs: StoredRun[] = [];
  #rows = 0;
  /** Those of the runs that may have deleted rows. */
  readonly #withDeletes = new Set<StoredRun>();
  /** By file, the ranges in which the table's rows are not deleted. */
  readonly #visible: (readonly TimeRange[])[] = [];

  constructor(input: CompactionInput, output: SegmentOutput, prefetch: InputPrefetch) {
    this.#prefetch = prefetch;
    this.#input = input;
    this.#output = output;
    this.#walks = input.files.map((file) => allRuns(file.reader()));
    this.#heads = this.#walks.map((walk) => walk.next().value);
  }

  *run(): Generator<void, void> {
    const prefetch = this.#prefetch;
    let work = 0;
    for (let tid = this.#nextTable(); tid !== Infinity; tid = this.#nextTable()) {
      if (!prefetch.hasPagesThrough(tid)) yield* prefetch.loadPagesThrough(tid);
      this.#collectRuns(tid);
      const columns = this.#input.columnsOf(tid, this.#runs);
      if (columns !== undefined) {
        if (this.#isSmall && !prefetch.hasBlocks(this.#runs))
          yield* prefetch.loadBlocks(this.#runs);
        if (!this.#writeDirectly(tid, columns)) yield* this.#copyOrMerge(tid, columns);
      }
      for (const { block } of this.#runs) if (block.tidLast === tid) this.#decoded.close(block);
      work += this.#rows + TABLE_ROWS;
      if (work < STEP_ROWS) continue;
      work = 0;
      yield;
    }
  }

  /**
   * Whether all blocks of the current table are loaded before it is written. This must be true for
   * every table that `#writeDirectly` accepts, because that method cannot wait for a load.
   */
  get #isSmall(): boolean {
    return this.#runs.length === 1 || this.#rows < this.#output.sizes.shortRows;
  }

  /** The lowest tid that is left; Infinity at the end. */
  #nextTable(): number {
    let tid = Infinity;
    for (const head of this.#heads) if (head !== undefined && head.tid < tid) tid = head.tid;
    return tid;
  }

  #collectRuns(tid: number): void {
    const heads = this.#heads;
    this.#runs.length = this.#rows = 0;
    if (this.#withDeletes.size > 0) this.#withDeletes.clear();
    for (let i = 0; i < heads.length; i++) {
      let head = heads[i];
      this.#visible[i] = NO_RANGES;
      if (head === undefined || head.tid !== tid) continue;
      this.#prefetch.passTo(head);
      const visible = this.#input.visible(this.#input.files[i]!.entry, tid);
      this.#visible[i] = visible;
      for (; head !== undefined && head.tid === tid; head = this.#walks[i]!.next().value) {
        this.#runs.push(head);
        this.#rows += head.rows;
        const range = visible[firstReaching(visible, head.tsLast)];
        if (range === undefined || range.from > head.tsFirst) this.#withDeletes.add(head);
      }
      heads[i] = head;
    }
  }

  /**
   * Writes the current table by copying its only block or by appending its short runs. Returns
   * false, and writes nothing, if neither is possible.
   */
  #writeDirectly(tid: number, columns: readonly ColumnKind[]): boolean {
    const runs = this.#runs;
    if (this.#withDeletes.size > 0) return false;
    if (this.#rows >= this.#output.sizes.shortRows) {
      const { block } = runs[0]!;
      if (runs.length > 1 || !this.#canCopy(block, columns)) return false;
      this.#output.addCopy(block.raw());
      return true;
    }
    for (let i = 1; i < runs.length; i++) if (runs[i]!.tsFirst <= runs[i - 1]!.tsLast) return false;
    const { kinds } = valueColumns(columns);
    for (const { block, begin, rows } of runs)
      this.#output.addRows(tid, this.#decoded.sourceOf(block, kinds), begin, begin + rows);
    return true;
  }

  /**
   * Copies the blocks that are at least half full and overlap no other run, and merges the rows
   * between them. So rows that arrive in order are not re-encoded once they fill a block.
   */
  *#copyOrMerge(tid: number, columns: readonly ColumnKind[]): Generator<void, void> {
    const { blockRows, shortRows } = this.#output.sizes;
    const minRows = Math.max(shortRows, blockRowsFor(columns, blockRows) / 2);
    const runs = this.#runs.toSorted((a, b) => a.tsFirst - b.tsFirst);
    /** The runs from `next` on are not written yet. Those before the current one end at `to`. */
    let next = 0;
    let to = -Infinity;
    for (const [i, { block, rows, tsFirst, tsLast }] of runs.entries()) {
      const isAlone = tsFirst > to && tsLast < (runs[i + 1]?.tsFirst ?? Infinity);
      const isIntact = !this.#withDeletes.has(runs[i]!) && this.#canCopy(block, columns);
      if (rows < minRows || !isAlone || !isIntact) {
        to = Math.max(to, tsLast);
        continue;
      }
      if (next < i) yield* this.#writeMerged(tid, columns, runs.slice(next, i), to);
      next = i + 1;
      this.#prefetch.passTo(runs[i]!);
      yield* this.#prefetch.loadBlocks([runs[i]!]);
      this.#output.addCopy(block.raw());
      yield;
    }
    if (next < runs.length) yield* this.#writeMerged(tid, columns, runs.slice(next), to);
  }

  /** Whether a block has only this table, and would be encoded alike in the output. */
  #canCopy(block: StoredBlock, columns: readonly ColumnKind[]): boolean {
    if (block.isShared || !hasOnly(block, columns)) return false;
    const keepsEncodings = hasSorted(block.page.context.format) === hasSorted(this.#output.format);
    return keepsEncodings || !hasStrings(block.layout);
  }

  /** Merges runs that ascend by their first time and reach up to `end`. No other run overlaps them. */
  *#writeMerged(
    tid: number,
    columns: readonly ColumnKind[],
    runs: readonly StoredRun[],
    end: number,
  ): Generator<void, void> {
    const { files, duplicates, scratches } = this.#input;
    const blockRows = blockRowsFor(columns, this.#output.sizes.blockRows);
    const { kinds, colIds, types } = valueColumns(columns);
    const layouts = [...new Set(runs.map(({ block }) => block.layout))];
    const schemaVersion = Math.max(...layouts.map((layout) => layout.schemaVersion));
    const isStored = colIds.map((colId) => layouts.some((layout) => layout.colIds.includes(colId)));
    const spec = { colIds, types, from: runs[0]!.tsFirst, to: end, descending: false };
    const lanes = files.map(
      (file, i) => new FileLane([file], tid, spec, () => clipRanges(this.#visible[i]!, spec)),
    );
    const options = { duplicates, blockRows, coalesceBelow: blockRows / 2, scratches };
    const window = this.#windowOver(runs, blockRows);
    if (window !== undefined) yield* window.loadAfter(-Infinity);
    const cursor = new MergeCursor(lanes, spec, { ...options, onClose: () => {} });
    try {
      for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
        const vectors = isStored.map((isThere, i) => (isThere ? block.column(i) : undefined));
        const source = { schemaVersion, columns: kinds, ts: block.ts(), vectors };
        this.#output.addRows(tid, source, 0, block.rows);
        // Read the last time before the yield, during which other work may reuse the block's
        // memory.
        const writtenTo = source.ts[block.rows - 1]!;
        if (this.#rows >= STEP_ROWS) yield;
        if (window !== undefined) yield* window.loadAfter(writtenTo);
      }
    } finally {
      cursor.close();
    }
  }

  /** Undefined if all blocks of the runs are loaded. */
  #windowOver(runs: readonly StoredRun[], blockRows: number): MergeWindow | undefined {
    if (this.#prefetch.hasBlocks(runs)) return undefined;
    const visibleRuns = runs.filter((run) => !this.#isDeleted(run));
    return new MergeWindow(this.#prefetch, visibleRuns, blockRows);
  }

  /** Whether none of a run's rows is left, so that its block is not read. */
  #isDeleted(run: StoredRun): boolean {
    if (!this.#withDeletes.has(run)) return false;
    const file = this.#input.files.findIndex(({ path }) => path === pathOf(run));
    const visible = this.#visible[file]!;
    const range = visible[firstReaching(visible, run.tsFirst)];
    return range === undefined || range.from > run.tsLast;
  }
}

/** Whether none of a block's columns was dropped. A widened one keeps its type in a copy. */
function hasOnly({ layout }: StoredBlock, columns: readonly ColumnKind[]): boolean {
  return layout.colIds.every((stored) => columns.some(({ colId }) => colId === stored));
}
