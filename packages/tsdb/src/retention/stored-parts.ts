/** Tells a store's owner where old rows lie, so that it can plan their removal. */
import { CorruptionError, isSystemError } from '@tdnode/common';
import type { Hole, TimeRange } from '../manifest/manifest.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { MemTable } from '../memtable/memtable.ts';
import type { PartitionSpan } from '../partition.ts';
import { IndexPrefetch } from '../prefetch/index-prefetch.ts';
import { TableRuns } from '../segment/table-runs.ts';

/** A file, a hole, or the rows of one partition in a memtable. Its rows lie in `[from, to]`. */
export interface StoredPart extends TimeRange {
  /** The same object for as long as the part exists. Undefined for a memtable, which changes. */
  readonly identity: object | undefined;
  readonly partition: number;
  readonly tidFirst: number;
  readonly tidLast: number;
  /** No row was written after this version. */
  readonly version: number;
  /** A lower bound of a table's times, or Infinity if it has no row here. Deleted rows may count. */
  oldestOf(tid: number): number;
  /** Only for a file. The caller closes the result. */
  prefetch?(): PartPrefetch;
}

/**
 * Loads a file's index ahead, so that `oldestOf` does not block. It is for background work that
 * visits the tables by ascending tid.
 */
export interface PartPrefetch {
  /** Yields to wait for the disk. */
  load(tid: number): Generator<undefined, void>;
  close(): void;
}

/** The part stays usable after the file has left the store. */
export function partOfFile(file: SegmentFile): StoredPart {
  const { partition, info } = file.entry;
  const { tidFirst, tidLast, maxVersion: version } = info;
  const range = { from: info.tsFirst, to: info.tsLast };
  const oldestOf = (tid: number): number => {
    // A read would open the superseded file again.
    if (file.isReleased) return range.from;
    try {
      return new TableRuns(file.reader(), tid, range).next()?.tsFirst ?? Infinity;
    } catch (error) {
      // An unreadable index may list any table.
      if (error instanceof CorruptionError || isSystemError(error)) return range.from;
      throw error;
    }
  };
  const prefetch = (): PartPrefetch => prefetchOf(file);
  return { identity: file, partition, tidFirst, tidLast, version, ...range, oldestOf, prefetch };
}

function prefetchOf(file: SegmentFile): PartPrefetch {
  const index = new IndexPrefetch(file);
  return {
    *load(tid) {
      try {
        yield* index.loadFirstRun(tid);
      } catch (error) {
        // `oldestOf` meets the same error, and allows for it.
        if (!(error instanceof CorruptionError) && !isSystemError(error)) throw error;
      }
    },
    close: () => index.close(),
  };
}

/** The rows of a hole count, because another replica may have them. */
export function partOfHole(hole: Hole): StoredPart {
  return { ...hole, identity: hole, oldestOf: () => hole.from };
}

/** The parts of a memtable whose partitions begin before a time. */
export function partsOfMemtable(
  memtable: MemTable,
  span: PartitionSpan,
  before: number,
): StoredPart[] {
  const partitions = memtable.partitions().filter((partition) => span.from(partition) < before);
  if (partitions.length === 0) return [];
  const oldest = memtable.oldest();
  return partitions.map((partition) => {
    const range = { from: Math.max(oldest, span.from(partition)), to: span.last(partition) };
    return {
      identity: undefined,
      partition,
      tidFirst: 1,
      tidLast: Infinity,
      version: Infinity,
      ...range,
      oldestOf: (tid) =>
        memtable.mayHave(tid, range) ? Math.max(range.from, memtable.oldestOf(tid)) : Infinity,
    };
  });
}
