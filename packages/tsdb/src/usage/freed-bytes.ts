/** Measures how much smaller a file would be without the rows before a time. */
import type { SegmentFile } from '../manifest/segment-file.ts';
import { NeededValueFinder, allOf, onlyTables, type Hiders } from '../replaced/needed-values.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import { runsOfBlock } from '../segment/table-runs.ts';
import type { BlockScale } from './block-scale.ts';

/** The removal of some tables' rows before a stored time. */
export interface Removal {
  readonly before: number;
  readonly isRemovable: (tid: number) => boolean;
  readonly scale: BlockScale;
}

/** Deleted and replaced values do not count. The caller retains the file and its winners. Throws CorruptionError. */
export function* freedBytesOf(
  file: SegmentFile,
  hiders: Hiders,
  removal: Removal,
): Generator<void, number> {
  using finder = new NeededValueFinder(file, hiders);
  let bytes = 0;
  for (const [number, entry] of (yield* finder.reader.root()).pages.entries()) {
    if (entry.tsFirst >= removal.before) continue;
    const page = yield* finder.reader.page(number);
    for (let at = 0; at < entry.blocks; at++) {
      const block = page.block(at);
      if (block.tsFirst >= removal.before) continue;
      const indexBytes = entry.size / entry.blocks;
      bytes += (block.size + indexBytes) * (yield* freedShareOf(block, finder, removal));
      block.evictDecoded();
    }
    yield;
  }
  return bytes;
}

function* freedShareOf(
  block: StoredBlock,
  finder: NeededValueFinder,
  { before, isRemovable, scale }: Removal,
): Generator<void, number> {
  if (!runsOfBlock(block).some(({ tid }) => isRemovable(tid))) return 0;
  const needed = (yield* finder.find(block)) ?? allOf(block);
  const removable = onlyTables(block, needed, isRemovable);
  const now = yield* scale.shareOf(finder.reader, block, removable);
  if (block.tsLast < before) return now;
  const times = yield* finder.reader.timesOf(block);
  for (let row = 0; row < block.rows; row++) if (times[row]! < before) removable.rows[row] = 0;
  return Math.max(0, now - (yield* scale.shareOf(finder.reader, block, removable)));
}
