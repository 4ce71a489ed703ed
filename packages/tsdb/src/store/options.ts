/** The options and statistics of a store. */
import type { OpenFiles } from '../manifest/open-files.ts';
import type { PageCache } from '../segment/page-cache.ts';
import type { SegmentFormat } from '../segment/segment-types.ts';
import type { Clock, Column, DbOptions, FileSystem, Logger } from '@tdnode/common';

/** The options of `Store.open`. */
export interface StoreOptions {
  readonly fs: FileSystem;
  /** The store's folder. It is created if it does not exist. */
  readonly dir: string;
  readonly options: DbOptions;
  /** Shared by all stores of a thread. Default: a private instance. */
  readonly openFiles?: OpenFiles;
  /** Shared by all stores of a thread. Default: a private instance. */
  readonly cache?: PageCache;
  /** The newest format that new files may have. Tests lower it to get the files of old data folders. Default: 4. */
  readonly segmentFormat?: () => SegmentFormat;
  /** If set, the store opens although a segment is missing, and treats the segment as corrupt. */
  readonly toleratesMissing?: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
  /**
   * Returns a table's current columns, timestamp first. Returns undefined if the table does not
   * exist, in which case flush and compaction omit its rows. The store does not cache the result.
   */
  readonly columnsOf: (tid: number) => readonly Column[] | undefined;
}

/** The result of `Store.stats`. */
export interface StoreStats {
  /** The bytes of the active and the frozen memtable. */
  readonly memoryBytes: number;
  readonly memoryRows: number;
  readonly files: number;
  readonly fileBytes: number;
  /** The rows in files. Duplicates count separately until they are compacted. */
  readonly fileRows: number;
  /** Bytes of the files that compaction has yet to rewrite. */
  readonly compactionBacklog: number;
  /** The disk space that the smallest waiting compaction or salvage needs, or 0 if none waits. */
  readonly compactionWaitsForBytes: number;
  readonly flushedVersion: number;
  /** The error of the last failed background job. It is cleared when a job succeeds. */
  readonly lastError: string | undefined;
  /** The number of flushes since the store was opened. */
  readonly flushes: number;
  /**
   * The duration of the last flush, from its first step to its manifest. Undefined before the
   * first.
   */
  readonly lastFlushMs: number | undefined;
}
