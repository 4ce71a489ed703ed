/**
 * Under a size limit, a wrong figure would cost rows. So the blocks that have both live rows and
 * others are weighed, where other stores divide their bytes by rows and times.
 */
import type { SegmentFile } from '../manifest/segment-file.ts';
import { NeededValueFinder, allOf, onlyTables, type Hiders } from '../replaced/needed-values.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import { runsOfBlock } from '../segment/table-runs.ts';
import type { BlockScale } from './block-scale.ts';

/** How the bytes of a block are divided. The rest belongs to tables that are not live. */
export interface BlockShares {
  /** The needed values of live tables. */
  readonly live: number;
  /** Deleted and replaced values. */
  readonly unneeded: number;
  /** All rows of live tables. */
  readonly liveRows: number;
  readonly hasReplaced: boolean;
}

/** By the block's offset. A block that has only needed rows, all or none of them live, has no entry. */
export type FileShares = ReadonlyMap<number, BlockShares>;

/** What a file is weighed with. */
export interface Weighing extends Hiders {
  readonly scale: BlockScale;
  readonly isLive: (tid: number) => boolean;
  /** Whether all tables of a range are live, or none is. False if that is not known. */
  readonly areAlike: (tidFirst: number, tidLast: number) => boolean;
  /** An earlier result with the same hiders. A drop leaves most of it valid. */
  readonly known: FileShares | undefined;
}

/** The caller retains the file and its winners. Throws CorruptionError. */
export function* weighBlocks(file: SegmentFile, weighing: Weighing): Generator<void, FileShares> {
  using finder = new NeededValueFinder(file, weighing);
  const shares = new Map<number, BlockShares>();
  const hasHiders = weighing.winners.length > 0 || weighing.tombstones.affects(file.entry);
  const { pages } = yield* finder.reader.root();
  for (const [number, { blocks, tidFirst, tidLast }] of pages.entries()) {
    if (!hasHiders && weighing.areAlike(tidFirst, tidLast)) continue;
    const page = yield* finder.reader.page(number);
    for (let at = 0; at < blocks; at++) {
      const block = page.block(at);
      const found = yield* weighBlock(block, finder, weighing);
      if (found !== undefined) shares.set(block.offset, found);
      block.evictDecoded();
    }
    yield;
  }
  return shares;
}

function* weighBlock(
  block: StoredBlock,
  finder: NeededValueFinder,
  { scale, isLive, known }: Weighing,
): Generator<void, BlockShares | undefined> {
  let liveRows = 0;
  for (const { tid, rows } of runsOfBlock(block)) if (isLive(tid)) liveRows += rows;
  const earlier = known?.get(block.offset);
  if (earlier?.liveRows === liveRows) return earlier;
  const isNeededWhole = known !== undefined && earlier === undefined;
  const needed = isNeededWhole ? undefined : yield* finder.find(block);
  if (needed === undefined && (liveRows === 0 || liveRows === block.rows)) return undefined;
  const selection = needed ?? allOf(block);
  const ofAll = yield* scale.shareOf(finder.reader, block, selection);
  const ofLive =
    liveRows === block.rows
      ? ofAll
      : yield* scale.shareOf(finder.reader, block, onlyTables(block, selection, isLive));
  const hasReplaced = needed?.hasReplaced === true;
  return { live: Math.min(ofLive, ofAll), unneeded: 1 - ofAll, liveRows, hasReplaced };
}
