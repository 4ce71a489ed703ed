/**
 * Finds runs in a segment's index: those of one table, or those of all tables in turn. A run is the
 * rows of one table in one block.
 */
import type { RunPart } from '../codec/run-reader.ts';
import type { IndexPage } from './index-page.ts';
import type { ColumnKind } from './layouts.ts';
import { firstPageOf, type PagedIndex } from './segment-reader.ts';
import type { RowSource } from './segment-types.ts';
import type { StoredBlock } from './stored-block.ts';

/** Rows `[begin, begin + rows)` of a block. */
export interface StoredRun {
  readonly tid: number;
  readonly block: StoredBlock;
  readonly begin: number;
  readonly rows: number;
  readonly tsFirst: number;
  readonly tsLast: number;
}

/** An inclusive time range, and the direction in which to search. */
export interface RunSearch {
  readonly from: number;
  readonly to: number;
  readonly descending?: boolean;
}

/** Run number `run` of a page. */
function runAt(page: IndexPage, run: number): StoredRun {
  const { runs } = page;
  return {
    tid: runs.tid[run]!,
    block: page.block(runs.block[run]!),
    begin: runs.begin[run]!,
    rows: runs.rows[run]!,
    tsFirst: runs.tsFirst[run]!,
    tsLast: runs.tsLast[run]!,
  };
}

/**
 * The rows of a shared block's run from its row `skipped` on, to be decoded by themselves. Undefined
 * if the file is being read table after table, since it is then faster to decode each block once.
 */
export function lonePart(
  { tid, block, begin, rows }: StoredRun,
  skipped: number,
): RunPart | undefined {
  const { context, runs } = block.page;
  const run = runs.numberInBlock(block.number, tid);
  const at = runs.blockStart[block.number]! + run;
  if (tid !== context.lastTid) {
    // A block's first table continues the pattern, whichever that is.
    if (run > 0) context.isSequential = runs.tid[runs.byBlock[at - 1]!] === context.lastTid;
    context.lastTid = tid;
  }
  return context.isSequential
    ? undefined
    : { run, runBegin: begin, from: begin + skipped, to: begin + rows };
}

/** The runs of one table that overlap a time range. Only pages that may have some are read. */
export class TableRuns {
  readonly #index: PagedIndex;
  readonly #tid: number;
  readonly #search: RunSearch;
  readonly #step: number;
  #nextPage: number;
  #page: IndexPage | undefined;
  #run = 0;

  constructor(index: PagedIndex, tid: number, search: RunSearch) {
    this.#index = index;
    this.#tid = tid;
    this.#search = search;
    this.#step = search.descending === true ? -1 : 1;
    this.#nextPage = this.#step > 0 ? firstPageOf(index, tid) : lastPageOf(index, tid);
  }

  /** The number of the page that lists the run which was returned last. */
  get pageNumber(): number {
    return this.#nextPage - this.#step;
  }

  /** Undefined at the end. Throws CorruptionError. */
  next(): StoredRun | undefined {
    const { from, to } = this.#search;
    do {
      const page = this.#page;
      if (page === undefined) continue;
      const { tid, tsFirst, tsLast, count } = page.runs;
      for (let run = this.#run; run >= 0 && run < count && tid[run] === this.#tid;) {
        const isWanted = tsLast[run]! >= from && tsFirst[run]! <= to;
        this.#run = run + this.#step;
        if (isWanted) return runAt(page, run);
        run = this.#run;
      }
    } while (this.#turnPage());
    return undefined;
  }

  #turnPage(): boolean {
    const { pages } = this.#index;
    const tid = this.#tid;
    for (let at = this.#nextPage; at >= 0 && at < pages.length; at += this.#step) {
      const { tidFirst, tidLast, tsFirst, tsLast } = pages[at]!;
      if (tidFirst > tid || tidLast < tid) return false;
      if (tsLast < this.#search.from || tsFirst > this.#search.to) continue;
      this.#page = this.#index.page(at);
      this.#nextPage = at + this.#step;
      const { runs } = this.#page;
      this.#run = this.#step > 0 ? runs.firstOf(tid) : runs.firstOf(tid + 1) - 1;
      return true;
    }
    return false;
  }
}

/** The last page that may have a table with this tid or a lower one, or -1. */
function lastPageOf(index: PagedIndex, tid: number): number {
  const after = firstPageOf(index, tid + 1);
  return after < index.pages.length && index.pages[after]!.tidFirst <= tid ? after : after - 1;
}

/** A table's last run, unless it ends before `from`. Throws CorruptionError. */
export function newestRun(index: PagedIndex, tid: number, from: number): StoredRun | undefined {
  const number = lastPageOf(index, tid);
  if (number < 0) return undefined;
  const { tidLast, tsLast } = index.pages[number]!;
  if (tidLast < tid || tsLast < from) return undefined;
  const page = index.page(number);
  const { runs } = page;
  const run = runs.firstOf(tid + 1) - 1;
  return runs.tid[run] === tid && runs.tsLast[run]! >= from ? runAt(page, run) : undefined;
}

/** All runs of a file, ascending by table and time. Throws CorruptionError. */
export function* allRuns(index: PagedIndex): Generator<StoredRun, void> {
  for (let number = 0; number < index.pages.length; number++) {
    const page = index.page(number);
    for (let run = 0; run < page.entry.runs; run++) yield runAt(page, run);
  }
}

/** The runs of one page, in the same order. */
export function* runsOfPage(page: IndexPage): Generator<StoredRun, void> {
  for (let run = 0; run < page.entry.runs; run++) yield runAt(page, run);
}

/** The runs of one block, ascending by table. */
export function* runsOfBlock(block: StoredBlock): Generator<StoredRun, void> {
  const { byBlock, blockStart, tid, begin, rows, tsFirst, tsLast } = block.page.runs;
  for (let at = blockStart[block.number]!; at < blockStart[block.number + 1]!; at++) {
    const run = byBlock[at]!;
    const times = { tsFirst: tsFirst[run]!, tsLast: tsLast[run]! };
    yield { tid: tid[run]!, block, begin: begin[run]!, rows: rows[run]!, ...times };
  }
}

/** Decodes these columns of a block, for its runs to be written to another file. */
export function rowSourceOf(block: StoredBlock, columns: readonly ColumnKind[]): RowSource {
  block.expectColumns(columns.length);
  const vectors = columns.map(({ colId }) => {
    const index = block.columnIndex(colId);
    return index < 0 ? undefined : block.cachedColumn(index);
  });
  return { schemaVersion: block.layout.schemaVersion, columns, ts: block.cachedTs(), vectors };
}
