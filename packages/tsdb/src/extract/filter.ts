/** Takes some tables' rows out of one segment file. A run is the rows of one table in one block. */
import type { SegmentOutput } from '../flush/output.ts';
import type { SegmentEntry } from '../manifest/manifest.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import { loadedPages } from '../prefetch/loaded-pages.ts';
import { SegmentPrefetch } from '../prefetch/segment-prefetch.ts';
import type { IndexPage } from '../segment/index-page.ts';
import { columnKinds, hasStrings } from '../segment/layouts.ts';
import type { RowSource } from '../segment/segment-types.ts';
import { PAGE_RUNS_MAX } from '../segment/segment-writer.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import { rowSourceOf, runsOfPage } from '../segment/table-runs.ts';

/** Whether the rows of a table are copied. */
export type TableFilter = (tid: number) => boolean;

/** Estimates from the index what `filterFile` writes. Returns undefined if that is nothing. */
export function* predictEntry(
  file: SegmentFile,
  isWanted: TableFilter,
): Generator<undefined, SegmentEntry | undefined> {
  const found = { rows: 0, tidFirst: Infinity, tidLast: 0 };
  for (const page of loadedPages(file)) {
    if (page === undefined) {
      yield;
      continue;
    }
    const { tid, rows, count } = page.runs;
    for (let run = 0; run < count; run++) {
      if (!isWanted(tid[run]!)) continue;
      found.rows += rows[run]!;
      found.tidFirst = Math.min(found.tidFirst, tid[run]!);
      found.tidLast = tid[run]!;
    }
    yield;
  }
  if (found.rows === 0) return undefined;
  const { info } = file.entry;
  const share = found.rows / info.rows;
  const scaled = { sizeBytes: info.sizeBytes * share, blocks: Math.ceil(info.blocks * share) };
  return { ...file.entry, info: { ...info, ...found, ...scaled } };
}

/**
 * Writes the wanted tables' rows as the file `seq`, regardless of tombstones, and yields after each
 * block. Only blocks that also have other tables are decoded. The output's format must be 2 or later.
 */
export function* filterFile(
  file: SegmentFile,
  isWanted: TableFilter,
  seq: number,
  output: SegmentOutput,
): Generator<void, void> {
  const prefetch = new SegmentPrefetch(file);
  try {
    yield* prefetch.loadRoot();
    const index = file.reader();
    prefetch.begin(index.pages);
    output.begin(file.entry.partition, seq, index.layouts.some(hasStrings));
    for (let number = 0; number < index.pages.length; number++) {
      yield* prefetch.loadPage(number);
      yield* filterPage(index.page(number), isWanted, prefetch, output);
    }
  } finally {
    prefetch.close();
  }
  yield* output.finish(file.entry.info.maxVersion);
}

function* filterPage(
  page: IndexPage,
  isWanted: TableFilter,
  prefetch: SegmentPrefetch,
  output: SegmentOutput,
): Generator<void, void> {
  /** The blocks with runs still to come: their numbers in the output, or their decoded rows. */
  const copied = new Map<StoredBlock, number>();
  const decoded = new Map<StoredBlock, RowSource>();
  prefetch.passTo(page.block(0));
  for (const run of runsOfPage(page)) {
    const { tid, block, begin, rows } = run;
    if (!prefetch.hasBlock(block) && isWanted(tid)) yield* prefetch.loadBlock(block);
    if (begin === 0 && canCopy(block, isWanted))
      copied.set(block, output.beginCopy(block.raw(), block.tidLast));
    const number = copied.get(block);
    if (number !== undefined) {
      output.addCopiedRun(number, run);
    } else if (isWanted(tid)) {
      const source = decoded.get(block) ?? rowSourceOf(block, columnKinds(block.layout));
      decoded.set(block, source);
      output.addRows(tid, source, begin, begin + rows);
    }
    if (tid !== block.tidLast) continue;
    copied.delete(block);
    if (decoded.delete(block)) block.evictDecoded();
    yield;
  }
}

function canCopy(block: StoredBlock, isWanted: TableFilter): boolean {
  if (!block.isShared) return isWanted(block.tidLast);
  const { tid, byBlock, blockStart, count } = block.page.runs;
  // Copying a block can add all runs of its source page to the output's page, and a page numbers
  // its runs in 16 bits.
  if (count > PAGE_RUNS_MAX) return false;
  const own = byBlock.subarray(blockStart[block.number], blockStart[block.number + 1]);
  return own.every((run) => isWanted(tid[run]!));
}
