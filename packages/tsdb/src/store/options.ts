/** What a store is opened with, and what it tells about itself. */
import type { OpenFiles } from '../manifest/open-files.ts';
import type { PageCache } from '../segment/page-cache.ts';
import type { SegmentFormat } from '../segment/segment-types.ts';
import type { Clock, Column, DbOptions, FileSystem, Logger } from '@tdnode/common';

/** What a store is opened with. */
export interface StoreOptions {
  readonly fs: FileSystem;
  /** The store's own folder; made when it does not exist. */
  readonly dir: string;
  readonly options: DbOptions;
  /** Shared by all stores of a thread; left out: the store's own. */
  readonly openFiles?: OpenFiles;
  /** Shared by all stores of a thread; omitted: the store's own. */
  readonly cache?: PageCache;
  /** The format of new files; omitted: 2. Both are always read. */
  readonly segmentFormat?: () => SegmentFormat;
  /** Free space below which nothing that was removed is kept; 0. */
  readonly reserveBytes?: number;
  /** Whether a missing segment counts as a corrupt one, instead of keeping the store from opening. */
  readonly toleratesMissing?: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
  /**
   * The columns a table has now (time column first), or undefined when there is no such table (any more):
   * commit and compaction then leave its rows out. Not kept between calls.
   */
  readonly columnsOf: (tid: number) => readonly Column[] | undefined;
}

/** What a store tells about itself. */
export interface StoreStats {
  /** Bytes of the active and the frozen memory table. */
  readonly memoryBytes: number;
  readonly memoryRows: number;
  readonly files: number;
  readonly fileBytes: number;
  /** Rows in files; rows stored twice under one time count twice until compaction. */
  readonly fileRows: number;
  /** Bytes of the files that compaction has yet to rewrite. */
  readonly compactionBacklog: number;
  readonly committedVersion: number;
  /** What the last failed commit or compaction failed with, until one succeeds. */
  readonly lastError: string | undefined;
  /** Since the store was opened. */
  readonly commits: number;
  /** From the first step of the last commit to its manifest; undefined before one. */
  readonly lastCommitMs: number | undefined;
}
