/** Divides the bytes of a segment file among the owners of its tables, from its index alone. */
import type { SegmentFile } from '../manifest/segment-file.ts';
import { IndexPrefetch } from '../prefetch/index-prefetch.ts';
import type { IndexPage } from '../segment/index-page.ts';
import type { RunDirectory } from '../segment/run-directory.ts';
import { HEADER_BYTES } from '../segment/segment-format.ts';
import type { SegmentInfo } from '../segment/segment-types.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import type { TableOwners } from './table-owners.ts';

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

/** The entry of an owner, which is added if it is missing. */
export function usageOf(usages: UsageByOwner, owner: number): Usage {
  let usage = usages.get(owner);
  if (usage === undefined) {
    usage = { bytes: 0, sharedBytes: 0, rows: 0, unflushedRows: 0 };
    usages.set(owner, usage);
  }
  return usage;
}

/** The rows of a file or of an index page. */
export type TableSpan = Pick<SegmentInfo, 'tidFirst' | 'tidLast' | 'tsFirst' | 'tsLast' | 'rows'>;

/** Receives each part of a file once, in pieces as large as it accepts. */
export interface FileVisitor {
  /** Returns false, and counts nothing, if it needs smaller pieces. */
  addWhole(span: TableSpan, bytes: number): boolean;
  /** `runs` are the numbers of the block's runs in its page. */
  addBlock(block: StoredBlock, runs: RunDirectory['byBlock'], bytesPerRow: number): void;
}

/** Reads only the index pages that the visitor needs, and yields after each read. Throws CorruptionError. */
export function* walkFile(file: SegmentFile, visitor: FileVisitor): Generator<void, void> {
  const { info } = file.entry;
  if (visitor.addWhole(info, info.sizeBytes)) return;
  using prefetch = new IndexPrefetch(file);
  yield* walkPages(file, visitor, prefetch);
}

function* walkPages(
  file: SegmentFile,
  visitor: FileVisitor,
  prefetch: IndexPrefetch,
): Generator<void, void> {
  yield* prefetch.loadRoot();
  const { pages, format } = file.reader();
  yield;
  let start = HEADER_BYTES;
  for (const [number, entry] of pages.entries()) {
    const end = entry.offset + entry.size;
    // From format 2 on a page follows its blocks, so its place gives their size.
    if (format === 1 || !visitor.addWhole(entry, end - start)) {
      yield* prefetch.loadPage(number);
      walkPage(file.reader().page(number), visitor);
      yield;
    }
    start = end;
  }
}

function walkPage(page: IndexPage, visitor: FileVisitor): void {
  const { runs, entry } = page;
  const indexBytesPerBlock = entry.size / entry.blocks;
  for (let number = 0; number < entry.blocks; number++) {
    const block = page.block(number);
    const own = runs.byBlock.subarray(runs.blockStart[number], runs.blockStart[number + 1]);
    visitor.addBlock(block, own, (block.size + indexBytesPerBlock) / block.rows);
  }
}

/** Reads only the index pages that may have several owners. Throws CorruptionError. */
export function* measureFile(
  file: SegmentFile,
  owners: TableOwners,
): Generator<void, UsageByOwner> {
  const usages: UsageByOwner = new Map();
  yield* walkFile(file, {
    addWhole({ tidFirst, tidLast, rows }, bytes) {
      if (!owners.isUniform(tidFirst, tidLast)) return false;
      const usage = usageOf(usages, owners.ownerOf(tidFirst));
      usage.rows += rows;
      usage.bytes += bytes;
      return true;
    },
    addBlock({ page: { runs }, tidFirst }, own, bytesPerRow) {
      const firstOwner = owners.ownerOf(tidFirst);
      const isShared = own.some((run) => owners.ownerOf(runs.tid[run]!) !== firstOwner);
      for (const run of own) {
        const usage = usageOf(usages, owners.ownerOf(runs.tid[run]!));
        const bytes = runs.rows[run]! * bytesPerRow;
        usage.rows += runs.rows[run]!;
        usage.bytes += bytes;
        if (isShared) usage.sharedBytes += bytes;
      }
    },
  });
  scaleTo(file.entry.info.sizeBytes, [...usages.values()]);
  return usages;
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
