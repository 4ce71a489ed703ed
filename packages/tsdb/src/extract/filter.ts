/** Takes some tables' rows out of one segment file. A run is the rows of one table in one block. */
import type { SegmentOutput } from '../flush/output.ts';
import type { SegmentEntry } from '../manifest/manifest.ts';
import type { IndexedFile } from '../manifest/segment-file.ts';
import { columnKinds, hasStrings } from '../segment/layouts.ts';
import type { RowSource } from '../segment/segment-types.ts';
import { PAGE_RUNS_MAX } from '../segment/segment-writer.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import { allRuns, rowSourceOf } from '../segment/table-runs.ts';

/** Whether the rows of a table are copied. */
export type TableFilter = (tid: number) => boolean;

/** Estimates from the index what `filterFile` writes. Returns undefined if that is nothing. */
export function* predictEntry(
  file: IndexedFile,
  isWanted: TableFilter,
): Generator<undefined, SegmentEntry | undefined> {
  const index = file.reader();
  const found = { rows: 0, tidFirst: Infinity, tidLast: 0 };
  for (let number = 0; number < index.pages.length; number++) {
    const { tid, rows, count } = index.page(number).runs;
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
  file: IndexedFile,
  isWanted: TableFilter,
  seq: number,
  output: SegmentOutput,
): Generator<void, void> {
  /** The blocks with runs still to come: their numbers in the output, or their decoded rows. */
  const copied = new Map<StoredBlock, number>();
  const decoded = new Map<StoredBlock, RowSource>();
  output.begin(file.entry.partition, seq, file.reader().layouts.some(hasStrings));
  for (const run of allRuns(file.reader())) {
    const { tid, block, begin, rows } = run;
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
  output.finish(file.entry.info.maxVersion);
}

function canCopy(block: StoredBlock, isWanted: TableFilter): boolean {
  if (!block.isShared) return isWanted(block.tidLast);
  const { tid, byBlock, blockStart, count } = block.page.runs;
  // A copy can extend the output's page by its own, and a page numbers its runs in 16 bits.
  if (count > PAGE_RUNS_MAX) return false;
  const own = byBlock.subarray(blockStart[block.number], blockStart[block.number + 1]);
  return own.every((run) => isWanted(tid[run]!));
}
