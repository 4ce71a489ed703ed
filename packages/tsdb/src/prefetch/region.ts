/** Finds the blocks that a scan will read, from the index alone. */
import type { FileRange } from '@tdnode/common';
import { BlockPiece } from '../cursor/file-pieces.ts';
import type { CursorSpec } from '../cursor/scan.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { IndexPage } from '../segment/index-page.ts';
import { firstPageOf, type PagedIndex } from '../segment/segment-reader.ts';
import { NARROW_RATIO, type StoredBlock } from '../segment/stored-block.ts';

/** Upper bounds on the pages of a file and on the blocks of a page, for `positionOf`. */
const PAGE_LIMIT = 2 ** 20;
const BLOCK_LIMIT = 2 ** 16;

/** The rows of some tables in some files. */
export interface Region {
  /** In the order of reading. */
  readonly files: readonly SegmentFile[];
  /** Ascending. */
  readonly tids: ArrayLike<number>;
  readonly spec: CursorSpec;
  /**
   * How the rows are read. Only `batches` can use a shared block's statistics in place of its rows,
   * and `index` reads no blocks at all.
   */
  readonly readBy: 'cursors' | 'batches' | 'index';
  /** How many runs of each table are read. Default: all. */
  readonly runsPerTable?: number;
}

/** A place in a region. `file` counts in the region's order, `page` and `block` in the file's. */
export interface Place {
  readonly file: number;
  readonly page: number;
  readonly block: number;
}

/** A number that grows in the order of reading. */
export function positionOf({ file, page, block }: Place, descending: boolean): number {
  const inFile = page * BLOCK_LIMIT + block;
  const fileLimit = PAGE_LIMIT * BLOCK_LIMIT;
  return file * fileLimit + (descending ? fileLimit - 1 - inFile : inFile);
}

/** A block with rows of a region. */
export interface WantedBlock {
  readonly number: number;
  /** Empty if the index is all that the scan needs of it. */
  readonly ranges: readonly FileRange[];
}

/** Goes through a region once. */
export class RegionSearch {
  readonly #region: Region;
  /** By table, if the region limits its runs. */
  readonly #runsLeft: Uint8Array | undefined;
  #unfinishedTables: number;

  constructor(region: Region) {
    const { tids, runsPerTable } = region;
    this.#region = region;
    this.#unfinishedTables = tids.length;
    if (runsPerTable !== undefined) this.#runsLeft = new Uint8Array(tids.length).fill(runsPerTable);
  }

  /** Whether each table has had all the runs that the region allows it. */
  get isFinished(): boolean {
    return this.#unfinishedTables === 0;
  }

  /** Whether a file or a page with these bounds may have rows that are still wanted. */
  overlaps(bounds: Record<'tidFirst' | 'tidLast' | 'tsFirst' | 'tsLast', number>): boolean {
    const { tids, spec } = this.#region;
    if (bounds.tsFirst > spec.to || bounds.tsLast < spec.from) return false;
    for (let at = this.#firstTable(bounds.tidFirst); tids[at]! <= bounds.tidLast; at++)
      if (this.#runsLeft?.[at] !== 0) return true;
    return false;
  }

  /** The numbers of the pages that overlap the region, in the order of reading. */
  pagesOf(index: PagedIndex): number[] {
    const { tids, spec } = this.#region;
    const { pages } = index;
    const lastTid = tids[tids.length - 1]!;
    const numbers: number[] = [];
    for (let at = firstPageOf(index, tids[0]!); (pages[at]?.tidFirst ?? Infinity) <= lastTid; at++)
      if (this.overlaps(pages[at]!)) numbers.push(at);
    return spec.descending ? numbers.reverse() : numbers;
  }

  /**
   * The wanted blocks of a page, in the order of reading. With `trustsGuesses`, a block that the
   * scan will probably not read, because statistics or cached columns suffice, gets no ranges.
   */
  blocksOf(page: IndexPage, trustsGuesses: boolean): WantedBlock[] {
    const { spec, readBy } = this.#region;
    const { path } = page.context;
    const blocks: WantedBlock[] = [];
    for (const [number, runs] of this.#countRuns(page).entries()) {
      if (runs === 0) continue;
      const block = page.block(number);
      const isRead = readBy !== 'index' && (!trustsGuesses || this.#needsRows(block, runs));
      const extents = isRead ? block.extentsOf(spec.colIds) : [];
      const ranges = extents.map(({ offset, size }) => ({ path, position: offset, length: size }));
      blocks.push({ number, ranges: spec.descending ? ranges.reverse() : ranges });
    }
    return spec.descending ? blocks.reverse() : blocks;
  }

  /** The number of wanted runs in each block. */
  #countRuns({ runs, entry }: IndexPage): Uint16Array {
    const { tids, spec } = this.#region;
    const counts = new Uint16Array(entry.blocks);
    for (let table = this.#firstTable(entry.tidFirst); tids[table]! <= entry.tidLast; table++) {
      const first = runs.firstOf(tids[table]!);
      const end = runs.firstOf(tids[table]! + 1);
      for (let i = 0; i < end - first && this.#runsLeft?.[table] !== 0; i++) {
        const run = spec.descending ? end - 1 - i : first + i;
        if (runs.tsFirst[run]! > spec.to || runs.tsLast[run]! < spec.from) continue;
        counts[runs.block[run]!]!++;
        if (this.#runsLeft !== undefined && --this.#runsLeft[table]! === 0)
          this.#unfinishedTables--;
      }
    }
    return counts;
  }

  #needsRows(block: StoredBlock, wantedRuns: number): boolean {
    const { spec, readBy } = this.#region;
    const { blockStart } = block.page.runs;
    const runs = blockStart[block.number + 1]! - blockStart[block.number]!;
    if (wantedRuns * NARROW_RATIO < runs) return !block.hasCachedRuns(spec.colIds);
    const isWhole = block.tsFirst >= spec.from && block.tsLast <= spec.to && wantedRuns === runs;
    if (!isWhole || (block.isShared && readBy === 'cursors')) return true;
    return spec.needsRows?.(new BlockPiece(block, spec), block.isShared) ?? true;
  }

  #firstTable(tid: number): number {
    return firstTableFrom(this.#region.tids, tid);
  }
}

/** The position of the first of the ascending `tids` that is at least `tid`, or their number. */
export function firstTableFrom(tids: ArrayLike<number>, tid: number): number {
  let low = 0;
  let high = tids.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (tids[middle]! < tid) low = middle + 1;
    else high = middle;
  }
  return low;
}
