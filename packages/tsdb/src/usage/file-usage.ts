/** Divides the bytes of a segment file among the owners of its tables, from its index alone. */
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { IndexPage } from '../segment/index-page.ts';
import { HEADER_BYTES } from '../segment/segment-format.ts';

/** What some tables take. Deleted and overwritten rows count until they are compacted. */
export interface Usage {
  bytes: number;
  /** The part of `bytes` in blocks that also have other owners' rows. Those are divided by rows. */
  sharedBytes: number;
  rows: number;
  unflushedRows: number;
}

/** By owner: any number under which the caller adds tables up. */
export type UsageByOwner = Map<number, Usage>;

/** Both arrays are indexed by tid. */
export interface TableOwners {
  readonly owner: Float64Array;
  /** The lowest tid from which all up to this one have the same owner. */
  readonly sameFrom: Uint32Array;
}

/** The entry of an owner, which is added if it is missing. */
export function usageOf(usages: UsageByOwner, owner: number): Usage {
  let usage = usages.get(owner);
  if (usage === undefined) {
    usage = { bytes: 0, sharedBytes: 0, rows: 0, unflushedRows: 0 };
    usages.set(owner, usage);
  }
  return usage;
}

/** Reads only the index pages that may have several owners, and yields after each. Throws CorruptionError. */
export function* measureFile(
  file: SegmentFile,
  owners: TableOwners,
): Generator<void, UsageByOwner> {
  const usages: UsageByOwner = new Map();
  const { info } = file.entry;
  const addWhole = (tid: number, rows: number, bytes: number): void => {
    const usage = usageOf(usages, owners.owner[tid]!);
    usage.rows += rows;
    usage.bytes += bytes;
  };
  if (owners.sameFrom[info.tidLast]! <= info.tidFirst) {
    addWhole(info.tidFirst, info.rows, info.sizeBytes);
    return usages;
  }
  const { pages, format } = file.reader();
  let start = HEADER_BYTES;
  for (const [number, { tidFirst, tidLast, rows, offset, size }] of pages.entries()) {
    // From format 2 on a page follows its blocks, so its place gives their size.
    if (format > 1 && owners.sameFrom[tidLast]! <= tidFirst)
      addWhole(tidFirst, rows, offset + size - start);
    else {
      addPage(usages, file.reader().page(number), owners);
      yield;
    }
    start = offset + size;
  }
  scaleTo(info.sizeBytes, [...usages.values()]);
  return usages;
}

function addPage(usages: UsageByOwner, page: IndexPage, { owner }: TableOwners): void {
  const { runs, entry } = page;
  const indexBytesPerBlock = entry.size / entry.blocks;
  for (let number = 0; number < entry.blocks; number++) {
    const { size, rows, tidFirst } = page.block(number);
    const bytesPerRow = (size + indexBytesPerBlock) / rows;
    const own = runs.byBlock.subarray(runs.blockStart[number], runs.blockStart[number + 1]);
    const isShared = own.some((run) => owner[runs.tid[run]!] !== owner[tidFirst]);
    for (const run of own) {
      const usage = usageOf(usages, owner[runs.tid[run]!]!);
      const bytes = runs.rows[run]! * bytesPerRow;
      usage.rows += runs.rows[run]!;
      usage.bytes += bytes;
      if (isShared) usage.sharedBytes += bytes;
    }
  }
}

/** Spreads the header, root and footer over the owners, in integers that add up to the file's size. */
function scaleTo(fileBytes: number, usages: readonly Usage[]): void {
  let bytesLeft = fileBytes;
  let weightLeft = usages.reduce((sum, { bytes }) => sum + bytes, 0);
  for (const usage of usages) {
    const factor = bytesLeft / weightLeft;
    weightLeft -= usage.bytes;
    usage.bytes = Math.round(usage.bytes * factor);
    usage.sharedBytes = Math.round(usage.sharedBytes * factor);
    bytesLeft -= usage.bytes;
  }
}
