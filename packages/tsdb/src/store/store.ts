import {
  MAX_BATCH_ROWS,
  diskAccountOf,
  nextTime,
  timeArithmetic,
  type DbOptions,
  type DiskAccount,
  type PayloadGroup,
  type Reach,
  type TablePrefetch,
  type Trash,
} from '@tdnode/common';
import { BatchScan, hasShortRuns } from '../cursor/batch-scan.ts';
import { MergeCursor } from '../cursor/merge-cursor.ts';
import type { Lane } from '../cursor/piece.ts';
import { duplicatePolicyOf, type DuplicatePolicy } from '../cursor/duplicates.ts';
import type { BlockCursor, CursorSpec, LatestRows, LatestSpec, RunBatch } from '../cursor/scan.ts';
import { ScratchPool } from '../cursor/scratch.ts';
import { Extract } from '../extract/extract.ts';
import type { OutputOptions } from '../flush/output.ts';
import { StoreHealer } from '../heal/store-healer.ts';
import { LatestValues } from '../latest/latest-values.ts';
import { NO_ROW, findNewestRow, type NewestRow } from '../latest/newest-row.ts';
import { FileSet, type FileEnvironment, type PinnedFiles } from '../manifest/file-set.ts';
import { ManifestInstaller } from '../manifest/installer.ts';
import {
  EMPTY_MANIFEST,
  type Hole,
  type Manifest,
  type SegmentEntry,
  type TimeRange,
} from '../manifest/manifest.ts';
import { OpenFiles } from '../manifest/open-files.ts';
import {
  knownSegments,
  pinSegments,
  type PinnedSegment,
  type PinnedSegments,
} from '../manifest/pinned-segments.ts';
import type { RetentionClockState } from '../retention/retention-clock.ts';
import { ExpiredPartitions } from '../retention/expired-partitions.ts';
import {
  partOfFile,
  partOfHole,
  partsOfMemtable,
  type StoredPart,
} from '../retention/stored-parts.ts';
import { removedFiles } from '../retention/removed-files.ts';
import { MemTable } from '../memtable/memtable.ts';
import { PartitionSpan } from '../partition.ts';
import { BackgroundSteps, type InBackground } from '../prefetch/background-steps.ts';
import { prefetchGroup } from '../prefetch/group-prefetch.ts';
import { PageCache } from '../segment/page-cache.ts';
import { hasSorted } from '../segment/segment-format.ts';
import type { SegmentFormat, SegmentFormats } from '../segment/segment-types.ts';
import { blockRowsFor, blockSizes } from '../segment/segment-writer.ts';
import type { UsageByOwner } from '../usage/file-usage.ts';
import { OldestRows } from '../usage/oldest-rows.ts';
import { SpaceMeter, type SegmentSpace } from '../usage/space-meter.ts';
import type { TableStates } from '../usage/table-states.ts';
import { UsageMeter } from '../usage/usage-meter.ts';
import { Background, type JobKind } from './background.ts';
import type { CompactionScope } from './compaction-planner.ts';
import { countRows } from './count-rows.ts';
import { coveringRanges } from './covering-ranges.ts';
import { DroppedTables } from './dropped-tables.ts';
import { EarlierRows } from './earlier-rows.ts';
import { JobPlanner, type PlannerHost } from './job-planner.ts';
import { survivingColumns, type FrozenMemtable, type JobContext } from './jobs.ts';
import { fileLanes, memtableLanes, type CursorSources } from './lanes.ts';
import { LinkedSegment } from './linked-segment.ts';
import { openManifest } from './open-manifest.ts';
import type { StoreOptions, StoreStats } from './options.ts';
import { NewestTimes } from './newest-times.ts';
import { RewriteRoom } from './rewrite-room.ts';
import { RowSearch, type FoundRows, type WantedValues } from './row-search.ts';

/** A flush is due when the active memtable exceeds this share of `cache` × `blocks`. */
const MEMORY_SHARE = 1 / 3;
/**
 * A flush is also due when the oldest unflushed write is this old, which bounds WAL replay on a
 * quiet vnode.
 */
const FLUSH_INTERVAL_MS = 10 * 60_000;
/**
 * Replaces `FLUSH_INTERVAL_MS` if the disk is short of space and rows were deleted, since a delete
 * frees space only after it is flushed.
 */
const SHORTAGE_FLUSH_MS = 5000;
/**
 * Tombstones slow scans down until they are flushed and compacted. So a flush is also due once
 * corrections have left `SOME_TOMBSTONES` and paused for `CORRECTION_PAUSE_MS`, and at `MANY_TOMBSTONES`.
 */
const SOME_TOMBSTONES = 100;
const CORRECTION_PAUSE_MS = 2000;
const MANY_TOMBSTONES = 50_000;
/** See `hasTooManyTombstones`. */
const MAX_TOMBSTONES = 200_000;

/** Shared by the stores of a thread, so that an idle vnode holds no decoding buffers. */
const scratches = new ScratchPool();

const ALL_TIMES: TimeRange = { from: -Infinity, to: Infinity };

/** The rows of a store at one moment. It pins segment files and memtables until it is closed. */
export interface StoreView {
  /** As `Store.cursor`, for a table that existed at that moment. */
  cursor(tid: number, spec: CursorSpec): BlockCursor;
  prefetch: Store['prefetch'];
  close(): void;
}

/**
 * The storage engine of one vnode: its memtables, segment files and background jobs.
 *
 * A store has one owner on one thread, and every call is synchronous. Versions must arrive in
 * ascending order. All writes up to `flushedVersion` are in segment files. The store never touches
 * the WAL: after a restart the owner replays the later versions, and it may truncate the WAL up to
 * `flushedVersion`.
 *
 * Among rows with the same timestamp, the first write wins (`update 0`), the last write wins
 * (`update 1`), or each column takes its latest non-NULL value (`update 2`). From oldest to newest,
 * the sources are the files in manifest order, the frozen memtable and the active memtable.
 */
export class Store {
  readonly healer: StoreHealer;
  readonly newest: NewestTimes;
  readonly oldest: OldestRows;
  readonly cache: PageCache;
  readonly #options: StoreOptions;
  readonly #fileEnvironment: FileEnvironment;
  readonly #span: PartitionSpan;
  readonly #background: Background;
  readonly #planner: JobPlanner;
  readonly #usage = new UsageMeter();
  readonly #meter: SpaceMeter;
  readonly #room: RewriteRoom;
  /** See `SegmentSpace.replacedBytes`. */
  #replacedBytes = 0;
  readonly #dropped: DroppedTables;
  readonly #expired = new ExpiredPartitions();
  readonly #trash: Trash;
  readonly #latest: LatestValues;
  /** The highest version that may be flushed. The owner may still roll back later versions. */
  flushPermittedVersion = Infinity;
  /** The state of the vgroup's retention clock. Every flush saves it in the manifest. */
  time: RetentionClockState | undefined;
  /** Called when work that was parked for the disk may go on, so that `runSlice` is due. */
  onWake = (): void => {};
  /** Lets work on the store's files wait for the disk without blocking. It calls `onWake` too. */
  readonly inBackground: InBackground = (steps) =>
    new BackgroundSteps(steps, this.#options.fs.loads, () => this.onWake());
  /** See `flushRequiredVersion`. */
  #flushRequiredVersion = 0;
  /** The version of the last drop. */
  #dropVersion = 0;
  /** No rows were deleted or expired after this version. */
  #deleteVersion: number;
  #db: DbOptions;
  #files: FileSet;
  /** The next segment number. The numbers of abandoned jobs are not reused. */
  #nextSeq: number;
  #active: MemTable;
  #frozen: FrozenMemtable | undefined;
  /** The size at which the last memtable was frozen. */
  #lastFlushedBytes = Infinity;
  /** The highest version that the store has seen. */
  #version: number;
  /**
   * The monotonic time of the first write since the last flush began. An expiry sets it to
   * -Infinity, to make a flush due at once.
   */
  #unflushedSince: number | undefined;
  /** The monotonic time at which rows were last replaced or erased; Infinity if not since a flush began. */
  #correctedAt = Infinity;

  private constructor(options: StoreOptions, manifest: Manifest) {
    this.#options = options;
    this.#db = options.options;
    this.#span = new PartitionSpan(this.#db.days, this.#db.precision);
    const { openFiles = new OpenFiles(), cache = new PageCache() } = options;
    this.cache = cache;
    this.#fileEnvironment = { ...options, openFiles, cache };
    this.#latest = new LatestValues(cache, {
      hasHole: (tid) => this.healer.holes.length > 0 && this.healer.hasHole(tid, ALL_TIMES),
      newestRow: (tid) => this.#newestRow(tid),
      cursor: (tid, spec) => this.cursor(tid, spec),
      files: () => this.#files,
    });
    this.#files = FileSet.of(this.#fileEnvironment, manifest, () => true);
    this.time = manifest.time;
    this.#trash = removedFiles(options, () => this.#db.sizeShare !== undefined);
    this.#active = new MemTable(this.#span, this.flushBytes);
    this.#version = manifest.flushedVersion;
    this.#deleteVersion = manifest.deleteVersion ?? manifest.flushedVersion;
    this.#nextSeq = manifest.nextSeq;
    this.#dropped = new DroppedTables(manifest.droppedTids);
    this.healer = new StoreHealer({
      fs: options.fs,
      dir: options.dir,
      logger: options.logger,
      context: this.#jobContext(),
      runNow: (job) => this.#background.runNow(job),
      release: (files) => this.#releaseFiles(files),
    });
    // The rows of a hole may come back at any time.
    this.newest = new NewestTimes(this.healer.holes.length > 0 ? Infinity : this.#newestInFiles);
    this.#meter = this.#newMeter();
    this.oldest = new OldestRows({
      meter: this.#meter,
      comp: () => this.#comp,
      pinFiles: () => this.#pinFiles(),
    });
    const account = (): DiskAccount => diskAccountOf(options.fs, options.dir);
    const sizeShare = (): number => this.#db.sizeShare ?? Infinity;
    this.#room = new RewriteRoom({ ...options, meter: this.#meter, account, sizeShare });
    this.#planner = new JobPlanner(this.#plannerHost());
    this.#background = new Background(
      {
        clock: options.clock,
        logger: options.logger,
        inBackground: this.inBackground,
        output: () => this.#output,
        manifest: () => this.#files.manifest,
        nextJob: (onlyFlush) => this.#planner.next(onlyFlush),
        mayInstallFlush: () => this.#flushRequiredVersion <= this.flushPermittedVersion,
        install: (next, kind) => this.#install(next, kind),
      },
      new ManifestInstaller(options.fs, options.dir),
    );
  }

  /**
   * Opens the store in `dir`, or creates an empty one, and removes files that the manifest does not
   * list. Throws CorruptionError if the manifest is corrupt, or if a segment is missing and
   * `toleratesMissing` is not set.
   */
  static open(options: StoreOptions): Store {
    const { fs, dir } = options;
    if (!fs.exists(dir)) {
      fs.makeFolder(dir);
      fs.syncFolder(dir.slice(0, dir.lastIndexOf('/')) || '/');
    }
    const store = new Store(options, openManifest(options));
    if (options.toleratesMissing === true) store.healer.reportMissingFiles();
    return store;
  }

  /**
   * Creates an empty store in the existing folder `dir` that reports `flushedVersion`, to stand in
   * for one that cannot be opened.
   */
  static placeholder(options: StoreOptions, flushedVersion: number): Store {
    return new Store(options, { ...EMPTY_MANIFEST, flushedVersion });
  }

  /** All writes up to this version are in segment files. */
  get flushedVersion(): number {
    return this.#files.manifest.flushedVersion;
  }

  /**
   * The version that `flushPermittedVersion` must reach before the current flush can finish, or 0 if there is
   * no flush. It is the flush's last version, or that of a later drop or expiry: these
   * remove rows from the frozen memtable, so the flush would make them permanent.
   */
  get flushRequiredVersion(): number {
    return this.#flushRequiredVersion;
  }

  /** Pins the current segment files until the caller releases them. */
  pinSegments(): PinnedSegments {
    const files = this.#files;
    files.retain();
    return pinSegments(files, () => this.#releaseFiles(files));
  }

  /** The manifest's entries. Each new manifest has a new array. */
  get segments(): readonly SegmentEntry[] {
    return this.#files.manifest.segments;
  }

  /** Begins a copy of some tables' rows in the current segment files, which it pins until it is closed. */
  extract(isWanted: (tid: number) => boolean): Extract {
    const files = this.#files;
    files.retain();
    return new Extract({
      files,
      release: () => this.#releaseFiles(files),
      loads: this.#options.fs.loads,
      isWanted: (tid) => isWanted(tid) && this.#options.columnsOf(tid) !== undefined,
      columnsOf: this.#options.columnsOf,
      maxFileBytes: this.#room.maxFileBytes,
      duplicates: this.#duplicates,
      scratches,
      comp: this.#comp,
      formats: this.#formats,
      sizes: blockSizes(this.#db),
    });
  }

  /** The current segment files whose checksums are known. */
  get knownSegments(): readonly Omit<PinnedSegment, 'read'>[] {
    return knownSegments(this.#files);
  }

  /** Applies new options from `alter database`. `days`, `precision` and `update` never change. */
  setOptions(options: DbOptions): void {
    this.#db = options;
  }

  /**
   * Copies one group of a submit payload. `tids[i]` is the table of its segment i (one table's rows
   * in the group, not a file), or 0 to skip that segment. Versions up to `flushedVersion` are
   * ignored, so replay may start early.
   */
  append(version: number, group: PayloadGroup, tids: Uint32Array): void {
    if (version <= this.flushedVersion) return;
    this.#recordWrite(version);
    this.newest.cover(group, tids);
    if (group.mode !== 'insert') this.#deleteTimes(version, group, tids);
    if (group.mode === 'erase') return;
    const copies = this.#active.append(group, tids);
    this.#latest.append(group, tids, this.#active.pool, copies);
  }

  /** Deletes the stored rows that have the timestamps of a group's rows. */
  #deleteTimes(version: number, { ts, rowFrom }: PayloadGroup, tids: Uint32Array): void {
    this.#correctedAt = this.#options.clock.monotonic();
    for (const [i, tid] of tids.entries()) {
      if (tid === 0) continue;
      const times = ts.subarray(rowFrom[i], rowFrom[i + 1]);
      this.#deleteRanges(
        version,
        tid,
        coveringRanges(times, (spec) => this.cursor(tid, spec)),
      );
    }
  }

  /** Drops tables. Their rows leave the memtables now, and the files at their next compaction. */
  dropTables(version: number, tids: Iterable<number>): void {
    if (version <= this.flushedVersion) return;
    this.#recordRemoval(version);
    this.#dropVersion = version;
    this.#meter.tablesDropped(this.#nextSeq);
    if (this.#isUndoable) this.#background.abandonRewriting(); // a compaction would omit their rows
    for (const tid of tids) {
      this.#dropped.add(tid, version);
      this.#removeFromHoles(version, tid, ALL_TIMES);
      this.newest.drop(tid);
      this.#latest.forget(tid);
      this.#active.drop(tid);
      this.#frozen?.memtable.drop(tid);
    }
  }

  /** Deletes the tables' rows in `[from, to]`. */
  deleteRows(version: number, tids: Iterable<number>, { from, to }: TimeRange): void {
    if (version <= this.flushedVersion) return;
    this.#recordWrite(version);
    for (const tid of tids) this.#deleteRanges(version, tid, [{ from, to }]);
  }

  #deleteRanges(version: number, tid: number, ranges: readonly TimeRange[]): void {
    if (ranges.length === 0) return;
    this.#deleteVersion = version;
    this.#latest.forget(tid);
    const span = { from: ranges[0]!.from, to: ranges.at(-1)!.to };
    if (this.#frozen?.memtable.mayHave(tid, span) === true || this.#files.mayHave(tid, span))
      this.#active.tombstones.add(tid, ranges);
    for (const range of ranges) this.#removeFromHoles(version, tid, range);
    this.#active.deleteRanges(tid, ranges);
  }

  /** Whether corrections should wait for a compaction, which bounds the memory of tombstones. */
  get hasTooManyTombstones(): boolean {
    const pending = this.#memtables().reduce((sum, { tombstones }) => sum + tombstones.count, 0);
    return this.#files.tombstones.count + pending > MAX_TOMBSTONES;
  }

  #removeFromHoles(version: number, tid: number, { from, to }: TimeRange): void {
    if (this.healer.holes.length > 0)
      this.healer.rowsRemoved(version, { tidFirst: tid, tidLast: tid, from, to });
  }

  /** Whether a table may have rows in a time range. */
  mayHave(tid: number, range: TimeRange): boolean {
    if (this.healer.hasHole(tid, range)) return true;
    return [...this.#memtables(), this.#files].some((part) => part.mayHave(tid, range));
  }

  /** The newest timestamp in the files, in milliseconds, or undefined if there are no files. */
  get newestMs(): number | undefined {
    const newest = this.#newestInFiles;
    return newest === -Infinity ? undefined : timeArithmetic(this.#db.precision).toMs(newest);
  }

  get #newestInFiles(): number {
    const { segments } = this.#files.manifest;
    return segments.reduce((latest, { info }) => Math.max(latest, info.tsLast), -Infinity);
  }

  /** The parts that may have rows before a stored time. */
  partsBefore(time: number): StoredPart[] {
    return [
      ...this.#files.files.filter(({ entry }) => entry.info.tsFirst < time).map(partOfFile),
      ...this.healer.holes.map(partOfHole),
      ...this.#memtables().flatMap((memtable) => partsOfMemtable(memtable, this.#span, time)),
    ].filter(({ from }) => from < time);
  }

  /** Whether rows may ever have been deleted or expired. */
  get hasDeleted(): boolean {
    return this.#deleteVersion > 0;
  }

  /** Makes `wantsFlush` true if anything is unflushed. Deleted rows free their space only after a flush. */
  makeFlushDue(): void {
    if (this.#unflushedSince !== undefined) this.#unflushedSince = -Infinity;
  }

  /**
   * Expires partitions, hiding all their rows at once. Once this version can no longer be rolled
   * back, their files move to `removed/` for a day.
   */
  removePartitions(version: number, partitions: readonly number[]): void {
    if (version <= this.flushedVersion) return;
    this.#recordRemoval(version);
    this.#deleteVersion = version;
    this.makeFlushDue();
    this.#background.abandonRewriting(); // a compaction may be rewriting these partitions
    this.#expired.add(version, partitions, this.#nextSeq);
    for (const partition of partitions) {
      const [from, to] = [this.#span.from(partition), this.#span.last(partition)];
      this.healer.rowsRemoved(version, { tidFirst: 0, tidLast: Infinity, from, to });
      for (const memtable of this.#memtables()) memtable.deletePartition(partition, from, to);
    }
    this.#publishFiles(this.#files.manifest);
    this.#latest.clear();
  }

  /** The bytes held by the active and the frozen memtable. */
  get memoryBytes(): number {
    return this.#active.bytes + (this.#frozen?.memtable.bytes ?? 0);
  }

  /** The bytes of the active memtable at which a flush is due. */
  get flushBytes(): number {
    return this.#db.cache * this.#db.blocks * 1024 * 1024 * MEMORY_SHARE;
  }

  /** The memory of the active memtable, overhead included. */
  get activeBytes(): number {
    return this.#active.footprint;
  }

  /** The memory of the frozen memtable, overhead included. */
  get frozenBytes(): number {
    return this.#frozen?.memtable.footprint ?? 0;
  }

  /** Whether a compaction, or any other job but a flush or retention, is in progress. */
  get isRewriting(): boolean {
    return this.#background.isRewriting;
  }

  /** Whether the current flush or other job waits for the disk. `onWake` is called afterwards. */
  get isParked(): boolean {
    return this.#background.isParked;
  }

  /**
   * The error that is stalling the current flush. Undefined if there is no flush or nothing has
   * failed.
   */
  get flushError(): string | undefined {
    return this.#frozen === undefined ? undefined : this.#background.flushError;
  }

  /**
   * Whether a flush is due: none is in progress, and the active memtable exceeds a third of `cache`
   * × `blocks`, its oldest write is too old, a partition has expired, or tombstones are due.
   */
  wantsFlush(): boolean {
    if (this.#frozen !== undefined) return false;
    if (this.#active.bytes > this.flushBytes) return true;
    if (this.#unflushedSince === undefined) return false;
    const now = this.#options.clock.monotonic();
    const hasPaused = now - this.#correctedAt > CORRECTION_PAUSE_MS;
    if (this.#active.tombstones.count >= (hasPaused ? SOME_TOMBSTONES : MANY_TOMBSTONES))
      return true;
    const holdsGarbage = this.#active.tombstones.count > 0 && this.#room.isShort;
    return now - this.#unflushedSince > (holdsGarbage ? SHORTAGE_FLUSH_MS : FLUSH_INTERVAL_MS);
  }

  /**
   * Freezes the active memtable for `runSlice` to flush, and starts a new one. `upTo` is the last
   * applied version of the whole WAL, and defaults to the last version that the store has seen.
   * Returns false, and does nothing, if a flush is in progress or there is nothing to flush.
   */
  beginFlush(upTo = this.#version): boolean {
    if (this.#frozen !== undefined || Math.max(upTo, this.#version) <= this.flushedVersion)
      return false;
    this.#version = Math.max(upTo, this.#version);
    this.#frozen = { memtable: this.#active, upTo: this.#version };
    this.#flushRequiredVersion = this.#version;
    // Predict the size at which the new memtable will be flushed. If the dnode's memory limit or
    // the flush interval has ended the last two early, it will probably end this one early too.
    const recentBytes = Math.max(this.#active.bytes, this.#lastFlushedBytes);
    this.#lastFlushedBytes = this.#active.bytes;
    this.#active = new MemTable(this.#span, Math.min(this.flushBytes, recentBytes));
    this.#unflushedSince = undefined;
    this.#correctedAt = Infinity;
    return true;
  }

  /**
   * Runs at least one step of background work, and continues until `deadline` (in
   * `clock.monotonic()` time). Retention comes first, then a flush, then compaction. Without
   * `mayCompact`, only the first two start. Returns 'more' if it should be called again soon. An
   * I/O error is logged and recorded in `stats().lastError`, and the job is retried a second later.
   */
  runSlice(deadline: number, mayCompact = true): 'idle' | 'more' {
    this.#files.evictIdleIndexes(this.#options.clock.monotonic());
    this.#trash.tick();
    // Writes may be waiting for a flush, so then the meter takes only one step.
    this.#meter.run(this.#frozen === undefined ? deadline : -Infinity);
    const state = this.#background.run(deadline, mayCompact);
    return this.#meter.isRunnable ? 'more' : state;
  }

  /** Completes the current flush synchronously, if `flushPermittedVersion` allows it. Throws on I/O errors. */
  finishFlush(): void {
    this.#background.finishFlush();
  }

  /**
   * Flushes both memtables synchronously, as far as `flushPermittedVersion` allows. On an I/O error it throws,
   * and the rows stay in memory.
   */
  flush(upTo = this.#version): void {
    this.finishFlush();
    if (this.beginFlush(upTo)) this.finishFlush();
  }

  /**
   * Requests a rewrite of the current files in `scope`, merging neighbours, without the rows and
   * columns that flushed deletes and drops have removed. `runSlice` does the work. Partitions with
   * corrupt files or holes are left alone.
   */
  compact(scope: CompactionScope = 'all'): void {
    this.#planner.compactions.request(scope);
  }

  /** Whether a compaction is running and files are piling up. */
  get isCompactionBehind(): boolean {
    return this.isRewriting && this.#planner.compactions.isBehind;
  }

  /** Whether files remain that `compact` is to rewrite. Automatic compactions do not count. */
  hasRequestedCompaction(scope: CompactionScope = 'all'): boolean {
    return this.#planner.compactions.isRequested(scope);
  }

  /**
   * Describes the disk space that a requested compaction of all files still lacks, once it has
   * rewritten every file that fits.
   */
  get compactionLack(): string | undefined {
    return this.#planner.compactions.lack;
  }

  /** Lets `space` tell dropped, moved and expired rows from live ones. */
  setTableStates(states: TableStates): void {
    this.#meter.states = states;
  }

  /** Does no I/O. `runSlice` keeps the figures up to date. */
  get space(): SegmentSpace {
    const { totals, isMeasured } = this.#meter;
    return { ...totals, isMeasured, replacedBytes: this.#replacedBytes };
  }

  /**
   * Opens a cursor over one table's rows in time order. Throws CorruptionError if a file is corrupt
   * or the range touches a hole.
   */
  cursor(tid: number, spec: CursorSpec): BlockCursor {
    this.healer.requireComplete(tid, spec);
    const sources = { files: this.#files, memtables: this.#memtables() };
    return this.#merge(
      sources,
      this.#dropped.has(tid) ? [] : fileLanes(sources, tid, spec),
      tid,
      spec,
    );
  }

  /** Begins to load what cursors on the ascending `tids` will read. Does nothing unless a cold query is running. */
  prefetch(tids: Uint32Array, spec: CursorSpec, reach: Reach): TablePrefetch | undefined {
    return prefetchGroup(this.#files, { tids, spec, reach });
  }

  /** Finds a table's rows with the ascending `times`. Throws like `cursor`. */
  rowsAt(tid: number, times: Float64Array, wanted: WantedValues): FoundRows {
    const range = { from: times[0]!, to: times[times.length - 1]! };
    if (this.newest.isInitial(tid) && !this.mayHave(tid, { from: range.from, to: Infinity })) {
      // The table is behind the others, so its next rows need no search either.
      this.newest.set(tid, nextTime(range.from, -1));
      return [];
    }
    this.healer.requireComplete(tid, range);
    const memtables = this.#memtables().map((memtable) => memtable.narrowedTo(tid, times));
    const runs = memtables.reduce((sum, { runCount }) => sum + runCount, 0);
    if (runs === 0 && this.#files.lanesOf(tid, range).length === 0) return [];
    wanted.onCopies?.(runs / times.length);
    const duplicates = this.#duplicates;
    const search = new RowSearch(times, wanted, duplicates);
    const { spec } = search;
    const sources = { files: this.#files, memtables };
    const lanes = fileLanes(sources, tid, spec);
    lanes.push(
      ...memtableLanes(sources, tid, spec, { duplicates, rows: blockSizes(this.#db).blockRows }),
    );
    const options = {
      duplicates,
      blockRows: MAX_BATCH_ROWS,
      coalesceBelow: 0,
      scratches,
      onClose: () => {},
    };
    for (const lane of lanes) search.read(new MergeCursor([lane], spec, options));
    return search.found;
  }

  /**
   * Reads many tables, given by ascending tid, in batches and in no particular order. The iterator
   * yields undefined where other work may run. Returns undefined if tables have many rows per file
   * and memtable, because cursors are then as fast. Throws CorruptionError.
   */
  batches(tids: ArrayLike<number>, spec: CursorSpec): Iterable<RunBatch | undefined> | undefined {
    const isShort = hasShortRuns({ files: this.#files.files, memtables: this.#memtables() }, spec);
    return isShort ? this.#batches(tids, spec) : undefined;
  }

  *#batches(tids: ArrayLike<number>, spec: CursorSpec): Generator<RunBatch | undefined, void> {
    const held = { files: this.#files, memtables: this.#memtables() };
    const sources = {
      files: held.files.files,
      memtables: held.memtables,
      span: this.#span,
      duplicates: this.#duplicates,
      scratches,
      needsCursor: this.#hidesRows ? (tid: number) => this.#needsCursor(tid, spec) : undefined,
      cursor: (tid: number, part: CursorSpec) => this.cursor(tid, part),
    };
    this.#retain(held);
    try {
      yield* new BatchScan(sources, tids, spec).run();
    } finally {
      this.#release(held);
    }
  }

  /** Whether `#needsCursor` may be true for any table. */
  get #hidesRows(): boolean {
    const hasTombstones = [this.#files, ...this.#memtables()].some(
      ({ tombstones }) => tombstones.count > 0,
    );
    return hasTombstones || !this.#dropped.isEmpty || this.healer.holes.length > 0;
  }

  /** Whether the table is dropped, has tombstones, or has a hole in the range. */
  #needsCursor(tid: number, range: TimeRange): boolean {
    return this.#dropped.has(tid) || this.#hasTombstones(tid) || this.healer.hasHole(tid, range);
  }

  #hasTombstones(tid: number): boolean {
    return (
      this.#files.tombstones.has(tid) ||
      this.#active.tombstones.has(tid) ||
      this.#frozen?.memtable.tombstones.has(tid) === true
    );
  }

  /** A snapshot of all tables, which stays readable during writes, flushes and compactions. */
  view(): StoreView {
    const memtables = this.#memtables().map((memtable) => memtable.view());
    return this.#pin({ files: this.#files, memtables }, this.healer.holes);
  }

  /** Like `view`, for the tables and times that a delete or a correction is about to change. */
  earlierRows(tids: Uint32Array, range: TimeRange): EarlierRows {
    const memtables = this.#memtables().map((memtable) => memtable.viewOf(tids, range));
    const sources = { files: this.#files, memtables };
    const view = this.#pin(sources, this.healer.holes);
    return new EarlierRows(sources, {
      duplicates: this.#duplicates,
      scratches,
      cursor: (tid, spec) => view.cursor(tid, spec),
      release: () => view.close(),
    });
  }

  /** Opens links to segment files that this store once had, as `EarlierRows.segments` listed them. */
  openLinked(manifest: Manifest, place: Pick<FileEnvironment, 'dir' | 'nameOf'>): StoreView {
    const files = FileSet.of({ ...this.#fileEnvironment, ...place }, manifest, () => true);
    const view = this.#pin({ files, memtables: [] }, []);
    this.#releaseFiles(files);
    return view;
  }

  /** Opens one such link, to copy some of its rows. The caller closes it. */
  linkedSegment(entry: SegmentEntry, path: string): LinkedSegment {
    const host = {
      files: this.#fileEnvironment,
      context: this.#jobContext(),
      output: this.#output,
    };
    return new LinkedSegment(host, entry, path);
  }

  #pin(sources: CursorSources, holes: readonly Hole[]): StoreView {
    this.#retain(sources);
    return {
      cursor: (tid, spec) => {
        this.healer.requireComplete(tid, spec, holes);
        return this.#merge(sources, fileLanes(sources, tid, spec), tid, spec);
      },
      prefetch: (tids, spec, reach) => prefetchGroup(sources.files, { tids, spec, reach }),
      close: () => this.#release(sources),
    };
  }

  /**
   * A cursor that merges the files' lanes (see `fileLanes`) with the table's rows in the memtables.
   */
  #merge(sources: CursorSources, lanes: Lane[], tid: number, spec: CursorSpec): BlockCursor {
    const options = { duplicates: this.#duplicates, rows: blockSizes(this.#db).blockRows };
    lanes.push(...memtableLanes(sources, tid, spec, options));
    // Only overlapping lanes are gathered into new blocks.
    const columns = lanes.length > 1 ? this.#options.columnsOf(tid) : undefined;
    this.#retain(sources);
    const onClose = (): void => this.#release(sources);
    try {
      return new MergeCursor(lanes, spec, {
        duplicates: this.#duplicates,
        blockRows: columns === undefined ? MAX_BATCH_ROWS : blockRowsFor(columns, MAX_BATCH_ROWS),
        coalesceBelow: 0,
        scratches,
        onClose,
      });
    } catch (error) {
      onClose();
      throw error;
    }
  }

  /** The latest values of some tables, best given by ascending tid. Yields where other work may run. Throws CorruptionError. */
  latest(tids: Uint32Array, spec: LatestSpec): Generator<undefined, LatestRows> {
    return this.#latest.read(tids, spec);
  }

  #newestRow(tid: number): NewestRow | undefined {
    if (this.#dropped.has(tid)) return NO_ROW;
    if (this.#hasTombstones(tid)) return undefined;
    return findNewestRow(
      { files: this.#files, memtables: this.#memtables(), duplicates: this.#duplicates },
      tid,
    );
  }

  /** Counts a table's rows in a time range. Returns undefined if that needs a scan. */
  countRows(tid: number, range: TimeRange): number | undefined {
    if (this.#needsCursor(tid, range)) return undefined;
    return countRows(this.#files, this.#memtables(), tid, range);
  }

  /** Whether rows were written to a table since the last flush. */
  hasUnflushedRows(tid: number): boolean {
    return this.#memtables().some((memtable) => memtable.rowsOf(tid) > 0);
  }

  /** An upper bound of a table's row count, in which duplicates count separately. */
  rowCount(tid: number): number {
    const rows = this.#memtables().reduce((sum, memtable) => sum + memtable.rowsOf(tid), 0);
    return this.#dropped.has(tid) ? rows : rows + this.#files.rowsOf(tid);
  }

  /** See `UsageMeter.measure`. The files are pinned until the generator ends. */
  *usage(ownerOf: (tid: number) => number): Generator<void, UsageByOwner> {
    const files = this.#files;
    files.retain();
    try {
      return yield* this.#usage.measure(files.allFiles, this.#memtables(), ownerOf);
    } finally {
      this.#releaseFiles(files);
    }
  }

  /** See `SpaceMeter.requestRowBytes`. `runSlice` does the work. */
  requestRowBytes(): () => number | undefined {
    return this.#meter.requestRowBytes();
  }

  /** Whether rows were deleted that `space` still counts, because the deletes are not flushed. */
  get hasUnflushedDeletes(): boolean {
    return this.#memtables().some(({ tombstones }) => tombstones.count > 0);
  }

  stats(): StoreStats {
    const { manifest } = this.#files;
    return {
      memoryBytes: this.memoryBytes,
      memoryRows: this.#memtables().reduce((sum, memtable) => sum + memtable.rows, 0),
      files: manifest.segments.length,
      fileBytes: manifest.segments.reduce((sum, { info }) => sum + info.sizeBytes, 0),
      fileRows: manifest.segments.reduce((sum, { info }) => sum + info.rows, 0),
      compactionBacklog: this.#planner.compactions.backlogBytes,
      compactionWaitsForBytes: this.#room.waitsForBytes,
      flushedVersion: manifest.flushedVersion,
      lastError: this.#background.lastError,
      flushes: this.#background.flushes,
      lastFlushMs: this.#background.lastFlushMs,
    };
  }

  /**
   * Abandons background work and closes all files. Unflushed rows are discarded; they are in the
   * WAL.
   */
  close(): void {
    this.#latest.clear();
    this.#meter.cancelPass();
    this.#planner.compactions.stop();
    if (this.#background.stop()) this.#releaseFiles(this.#files);
  }

  get #duplicates(): DuplicatePolicy {
    return duplicatePolicyOf(this.#db.update);
  }

  get #output(): OutputOptions {
    const { fs, dir } = this.#options;
    return { fs, dir, comp: this.#comp, formats: this.#formats, sizes: blockSizes(this.#db) };
  }

  get #comp(): 0 | 1 | 2 {
    return this.#db.comp === 0 ? 0 : this.#db.comp === 1 ? 1 : 2;
  }

  /**
   * The formats of new files. Only nanoseconds gain from format 3, and only strings from format 4,
   * so other files keep format 2.
   */
  get #formats(): SegmentFormats {
    const newest = this.#options.segmentFormat?.() ?? 4;
    const needed: SegmentFormat = this.#db.precision === 'ns' ? 3 : 2;
    const withoutStrings = newest < needed ? newest : needed;
    return { withStrings: hasSorted(newest) ? newest : withoutStrings, withoutStrings };
  }

  /** The memtables, oldest first. */
  #memtables(): MemTable[] {
    return this.#frozen === undefined ? [this.#active] : [this.#frozen.memtable, this.#active];
  }

  #jobContext(): JobContext {
    // eslint-disable-next-line @typescript-eslint/no-this-alias -- getters below see the store as it is then
    const store = this;
    return {
      span: this.#span,
      dropped: this.#dropped,
      loadsAhead: this.#options.fs.loads !== undefined,
      get time() {
        return store.time;
      },
      scratches,
      columnsOf: this.#options.columnsOf,
      get duplicates() {
        return store.#duplicates;
      },
      get sizes() {
        return blockSizes(store.#db);
      },
      get formats() {
        return store.#formats;
      },
      get files() {
        return store.#files;
      },
      get nextSeq() {
        return store.#nextSeq;
      },
      get deleteVersion() {
        return store.#deleteVersion;
      },
      allocateSeqs: (count) => (this.#nextSeq += count) - count,
      holesAt: (version) => this.healer.holesAt(version),
    };
  }

  #newMeter(): SpaceMeter {
    const context = this.#jobContext();
    const meter = new SpaceMeter({
      clock: this.#options.clock,
      logger: this.#options.logger,
      inBackground: this.inBackground,
      files: () => this.#files,
      pinFiles: () => this.#pinFiles(),
      isLimited: () => this.#db.sizeShare !== undefined,
      policy: () => this.#duplicates,
      comp: () => this.#comp,
      columnsOf: (tid) => survivingColumns(context, tid),
      onCorruption: (error) => this.healer.reportCorruption(error),
      onMeasured: () => this.#planner.compactions.filesChanged(),
    });
    if (!this.#dropped.isEmpty) meter.tablesDropped(this.#nextSeq);
    return meter;
  }

  #plannerHost(): PlannerHost {
    // eslint-disable-next-line @typescript-eslint/no-this-alias -- as above
    const store = this;
    return {
      context: this.#jobContext(),
      clock: this.#options.clock,
      meter: this.#meter,
      room: this.#room,
      inBackground: this.inBackground,
      makeFlushDue: () => this.makeFlushDue(),
      healer: this.healer,
      get removable() {
        const { segments } = store.#files.manifest;
        return store.#expired.expiredSeqs(segments, store.flushPermittedVersion);
      },
      get flushable() {
        return store.#flushRequiredVersion <= store.flushPermittedVersion
          ? store.#frozen
          : undefined;
      },
      get hasUndoableDrop() {
        return store.#isUndoable && store.#dropVersion > store.flushedVersion;
      },
    };
  }

  #recordWrite(version: number): void {
    this.#version = Math.max(version, this.#version);
    this.#unflushedSince ??= this.#options.clock.monotonic();
  }

  /** Whether the owner may roll back applied versions. */
  get #isUndoable(): boolean {
    return this.flushPermittedVersion !== Infinity;
  }

  /**
   * Records a drop or expiry. It also changes the frozen memtable and may be rolled back,
   * so the current flush must wait until this version is final.
   */
  #recordRemoval(version: number): void {
    this.#recordWrite(version);
    if (this.#frozen !== undefined) this.#flushRequiredVersion = version;
  }

  #install(manifest: Manifest, kind: JobKind): void {
    const { fs, dir, logger } = this.#options;
    const kept = new Set(manifest.segments.map(({ seq }) => seq));
    for (const file of this.#files.allFiles) {
      if (kept.has(file.entry.seq)) continue;
      const isExpired = kind === 'retention';
      this.#replacedBytes += file.entry.info.sizeBytes;
      file.markObsolete((path) => {
        this.#replacedBytes -= file.entry.info.sizeBytes;
        if (isExpired) this.#trash.put(path);
        else if (kind === 'salvage') this.healer.disposeSalvaged(path);
        else fs.unlink(path);
      });
      if (isExpired) logger.info('TDB', `${file.path} is older than keep: moved to removed/`);
    }
    this.#expired.forget(manifest.flushedVersion);
    this.#publishFiles(manifest);
    if (kind === 'salvage' || kind === 'patch') this.#latest.clear();
    this.#dropped.retainListed(manifest.droppedTids, manifest.flushedVersion);
    this.#planner.compactions.filesChanged();
    if (kind === 'salvage') this.#planner.compactions.onSalvaged();
    if (kind === 'flush') {
      this.#frozen?.memtable.holds.release();
      this.#frozen = undefined;
      this.#flushRequiredVersion = 0;
    }
    this.healer.manifestReplaced();
    const logged = kind === 'flush' ? 'commit' : kind; // the log keeps TDengine's word
    logger.debug(
      'TDB',
      () =>
        `${dir}: ${logged}, ${manifest.segments.length} files, version ${manifest.flushedVersion}`,
    );
  }

  /** Switches new readers to this manifest's files, except those of expired partitions. */
  #publishFiles(manifest: Manifest): void {
    const before = this.#files;
    const isVisible = (entry: SegmentEntry): boolean => !this.#expired.has(entry);
    this.#files = FileSet.of(this.#fileEnvironment, manifest, isVisible, before);
    this.#releaseFiles(before);
  }

  /** Keeps a reader's files from being removed, and its memtables' memory from being reused. */
  #retain({ files, memtables }: CursorSources): void {
    files.retain();
    for (const { holds } of memtables) holds.retain();
  }

  #release({ files, memtables }: CursorSources): void {
    for (const { holds } of memtables) holds.release();
    this.#releaseFiles(files);
  }

  #pinFiles(): PinnedFiles {
    const files = this.#files;
    files.retain();
    return { files, [Symbol.dispose]: () => this.#releaseFiles(files) };
  }

  #releaseFiles(files: FileSet): void {
    for (const error of files.release()) {
      this.#options.logger.warn(
        'TDB',
        `a superseded file could not be removed, will retry at the next start: ${error.message}`,
      );
    }
  }
}
