/**
 * The store of one vnode: memory tables, segment files, and the background work between them.
 *
 * Invariants: one owner, one thread, everything synchronous. Versions come in ascending order; all writes
 * up to `committedVersion` are in files. Nothing here touches the log: whoever owns it replays the versions
 * above `committedVersion` after a restart and may cut it up to there. Of the rows under one time the
 * earliest written stays (`update` 0), or the latest, whole (`update` 1), or each column has the latest value that is not
 * NULL (`update` 2); age is the order files (oldest first), frozen memory, active memory.
 */
import {
  MAX_BATCH_ROWS,
  timeArithmetic,
  type DbOptions,
  type SubmitGroup,
  type Trash,
} from '@tdnode/common';
import { BatchScan, hasShortRuns } from '../cursor/batch-scan.ts';
import { FileLane } from '../cursor/file-lane.ts';
import { MergeCursor } from '../cursor/merge-cursor.ts';
import type { Lane } from '../cursor/piece.ts';
import { repeatsOf, type Repeats } from '../cursor/repeats.ts';
import type { BlockCursor, CursorSpec, LastRow, RunBatch } from '../cursor/scan.ts';
import { BlockScratch, ScratchPool } from '../cursor/scratch.ts';
import { StoreHealer } from '../heal/store-healer.ts';
import { FileSet, type FilePlace } from '../manifest/file-set.ts';
import { ManifestInstaller } from '../manifest/installer.ts';
import {
  EMPTY_MANIFEST,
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
import type { TimeState } from '../retention/believed-time.ts';
import { ExpiredPartitions } from '../retention/expired-partitions.ts';
import { planRetention } from '../retention/plan.ts';
import { removedFiles } from '../retention/removed-files.ts';
import { memLane } from '../memtable/mem-lane.ts';
import { MemTable, type MemTableView } from '../memtable/memtable.ts';
import { PartitionSpan } from '../partition.ts';
import { PageCache } from '../segment/page-cache.ts';
import type { SegmentFormat } from '../segment/segment-types.ts';
import { blockSizes } from '../segment/segment-writer.ts';
import { Background, type JobKind } from './background.ts';
import { countRows } from './count-rows.ts';
import { DroppedTables } from './dropped-tables.ts';
import { Tombstones } from './tombstones.ts';
import { JobPlanner, type PlannerHost } from './job-planner.ts';
import type { FrozenTable, JobContext } from './jobs.ts';
import { LastRowCache, findLastRow } from './last-row.ts';
import { openManifest } from './open-manifest.ts';
import type { StoreOptions, StoreStats } from './options.ts';

/** A commit begins when the active memory table holds this share of cache × blocks … */
const MEMORY_SHARE = 1 / 3;
/** … or when its oldest row waited this long: bounds what a restart replays after quiet hours. */
const COMMIT_INTERVAL_MS = 10 * 60_000;

/** Shared by the stores of a thread, so that a vnode at rest holds no decoding buffers. */
const scratches = new ScratchPool();
const lastRowScratch = new BlockScratch();

const ALL_TIMES: TimeRange = { from: -Infinity, to: Infinity };

/** The rows of a store at one moment. It pins segment files and memtables until it is closed. */
export interface StoreView {
  /** As `Store.cursor`, for a table that existed at that moment. */
  cursor(tid: number, spec: CursorSpec): BlockCursor;
  close(): void;
}

/** What a cursor merges. */
interface CursorSources {
  readonly files: FileSet;
  readonly tombstones: Tombstones;
  readonly tables: readonly MemTableView[];
}

/** See the head of this file. */
export class Store {
  readonly healer: StoreHealer;
  readonly #options: StoreOptions;
  readonly #place: FilePlace;
  readonly #span: PartitionSpan;
  readonly #background: Background;
  readonly #planner: JobPlanner;
  readonly #dropped: DroppedTables;
  readonly #tombstones: Tombstones;
  readonly #expired = new ExpiredPartitions();
  readonly #trash: Trash;
  readonly #lastRows: LastRowCache;
  /** Frozen memory goes into files only up to this version: what is above it may yet be undone by its owner. */
  commitLimit = Infinity;
  /** The vgroup's believed time, which every commit notes. */
  time: TimeState | undefined;
  /** What the commit under way needs: see `commitNeeds`. */
  #commitNeeds = 0;
  /** The last drop. */
  #dropVersion = 0;
  /** No rows were deleted or expired after this version. */
  #deleteVersion: number;
  #db: DbOptions;
  #files: FileSet;
  /** The next number for a segment file; numbers of abandoned jobs are lost. */
  #nextSeq: number;
  #active: MemTable;
  #frozen: FrozenTable | undefined;
  /** The last version of an append or drop. */
  #version: number;
  /** When (`clock.monotonic()`) the first write came since the last commit began. */
  #waitingSince: number | undefined;

  private constructor(options: StoreOptions, manifest: Manifest) {
    this.#options = options;
    this.#db = options.options;
    this.#span = new PartitionSpan(this.#db.days, this.#db.precision);
    const { openFiles = new OpenFiles(), cache = new PageCache() } = options;
    this.#place = { ...options, openFiles, cache };
    this.#lastRows = new LastRowCache(cache);
    this.#files = FileSet.of(this.#place, manifest, () => true);
    this.time = manifest.time;
    this.#trash = removedFiles(options);
    this.#active = new MemTable(this.#span);
    this.#version = manifest.committedVersion;
    this.#deleteVersion = manifest.deleteVersion ?? manifest.committedVersion;
    this.#nextSeq = manifest.nextSeq;
    this.#dropped = new DroppedTables(manifest.droppedTids);
    this.#tombstones = new Tombstones(manifest.tombstones);
    this.healer = new StoreHealer({
      fs: options.fs,
      dir: options.dir,
      logger: options.logger,
      context: this.#jobContext(),
      runNow: (job) => this.#background.runNow(job),
      release: (files) => this.#letGo(files),
    });
    this.#planner = new JobPlanner(this.#plannerHost());
    this.#background = new Background(
      {
        clock: options.clock,
        logger: options.logger,
        output: () => ({
          fs: options.fs,
          dir: options.dir,
          comp: this.#comp,
          format: this.#format,
          sizes: blockSizes(this.#db),
        }),
        manifest: () => this.#files.manifest,
        nextJob: (onlyCommit) => this.#planner.next(onlyCommit),
        mayCommit: () => this.#commitNeeds <= this.commitLimit,
        install: (next, kind) => this.#install(next, kind),
      },
      new ManifestInstaller(options.fs, options.dir),
    );
  }

  /**
   * Opens the store in `dir`, or makes an empty one. Removes files that no manifest names. Throws
   * CorruptionError when the manifest is not what was written or names a file that is not there.
   */
  static open(options: StoreOptions): Store {
    const { fs, dir } = options;
    if (!fs.exists(dir)) {
      fs.makeFolder(dir);
      fs.syncFolder(dir.slice(0, dir.lastIndexOf('/')) || '/');
    }
    const store = new Store(options, openManifest(options));
    if (options.toleratesMissing === true) store.healer.noteMissing();
    return store;
  }

  /** An empty store in the existing folder `dir` that claims `committedVersion`, to stand in for one that cannot be opened. */
  static placeholder(options: StoreOptions, committedVersion: number): Store {
    return new Store(options, { ...EMPTY_MANIFEST, committedVersion });
  }

  /** All writes up to this version are in files. */
  get committedVersion(): number {
    return this.#files.manifest.committedVersion;
  }

  /**
   * What has to be final before the commit under way may end: its last version, or a delete or drop that came later and
   * has taken rows out of frozen memory, which a file without them would make final. 0: there is none.
   */
  get commitNeeds(): number {
    return this.#commitNeeds;
  }

  /** The segment files of now; they stay until the caller lets go of them. */
  pinSegments(): PinnedSegments {
    const files = this.#files;
    files.retain();
    return pinSegments(files, () => this.#letGo(files));
  }

  /** The segment files of now whose checksums are known. */
  get knownSegments(): readonly Omit<PinnedSegment, 'read'>[] {
    return knownSegments(this.#files);
  }

  /** New options from `alter database`; `days` and `precision` never change. */
  setOptions(options: DbOptions): void {
    this.#db = options;
  }

  /**
   * Takes one group of a submit payload; `tids[i]` is the table of segment i (0: no such table, the segment
   * is left out). Keeps views into the group's buffer: it must not change afterwards. Costs O(segments). A
   * version ≤ `committedVersion` is ignored, so that replay may start early.
   */
  append(version: number, group: SubmitGroup, tids: Uint32Array): void {
    if (version <= this.committedVersion) return;
    this.#noteWrite(version);
    this.#active.append(group, tids);
  }

  /** Tables that are no more; their rows vanish from memory now, from files with the next rewriting. */
  dropTables(version: number, tids: Iterable<number>): void {
    if (version <= this.committedVersion) return;
    this.#noteRemoval(version);
    this.#dropVersion = version;
    if (this.#isUndoable) this.#background.abandonRewriting(); // it has no columns for them
    for (const tid of tids) {
      this.#dropped.add(tid, version);
      this.#removeFromHoles(version, tid, ALL_TIMES);
      this.#active.drop(tid);
      this.#frozen?.table.drop(tid);
    }
  }

  /**
   * Rows of tables in `[from, to]` are no more: they leave memory now, and files with a rewriting after the next
   * commit; until then nobody reads them.
   */
  deleteRows(version: number, tids: Iterable<number>, { from, to }: TimeRange): void {
    if (version <= this.committedVersion) return;
    this.#noteRemoval(version);
    this.#deleteVersion = version;
    for (const tid of tids) {
      if (this.mayHave(tid, { from, to }))
        this.#tombstones.add({ tid, from, to, beforeSeq: this.#nextSeq }, version);
      this.#removeFromHoles(version, tid, { from, to });
      this.#active.deleteRange(tid, from, to);
      this.#frozen?.table.deleteRange(tid, from, to);
    }
  }

  #removeFromHoles(version: number, tid: number, { from, to }: TimeRange): void {
    if (this.healer.holes.length > 0)
      this.healer.rowsRemoved(version, { tidFirst: tid, tidLast: tid, from, to });
  }

  /** Whether a table may have rows in a stretch of time. */
  mayHave(tid: number, range: TimeRange): boolean {
    if (this.healer.lacks(tid, range)) return true;
    return [...this.#tables(), this.#files].some((part) => part.mayHave(tid, range));
  }

  /** The newest time in files, ms; undefined: there are none. */
  get newestMs(): number | undefined {
    const { segments } = this.#files.manifest;
    if (segments.length === 0) return undefined;
    const newest = segments.reduce((latest, { info }) => Math.max(latest, info.tsLast), -Infinity);
    return timeArithmetic(this.#db.precision).toMs(newest);
  }

  /** Partitions with files, all of whose rows are older than `oldest` (ms). */
  partitionsBefore(oldest: number): number[] {
    const times = timeArithmetic(this.#db.precision);
    const entries = this.#files.files.map(({ entry }) => entry);
    return planRetention(
      [...entries, ...this.healer.holes],
      (p) => this.#span.last(p),
      times.fromMs(oldest),
    );
  }

  /**
   * All rows of these partitions are no more: nobody reads them from now on. Their files go to `removed/` once that can
   * no longer be undone, and stay there for a day.
   */
  removePartitions(version: number, partitions: readonly number[]): void {
    if (version <= this.committedVersion) return;
    this.#noteRemoval(version);
    this.#deleteVersion = version;
    this.#waitingSince = -Infinity;
    this.#background.abandonRewriting(); // it may be about them
    this.#expired.add(version, partitions, this.#nextSeq);
    for (const partition of partitions) {
      const [from, to] = [this.#span.from(partition), this.#span.last(partition)];
      this.healer.rowsRemoved(version, { tidFirst: 0, tidLast: Infinity, from, to });
      for (const table of this.#tables()) table.deletePartition(partition, from, to);
    }
    this.#show(this.#files.manifest);
  }

  /** Bytes held by the active and the frozen memory table. */
  get memoryBytes(): number {
    return this.#active.bytes + (this.#frozen?.table.bytes ?? 0);
  }

  /** The memory of the active memtable, overhead included. */
  get activeBytes(): number {
    return this.#active.footprint;
  }

  /** The same of the memtable that is being flushed. */
  get frozenBytes(): number {
    return this.#frozen?.table.footprint ?? 0;
  }

  /** Whether a compaction, or another job that is not a flush, has begun. */
  get isRewriting(): boolean {
    return this.#background.isRewriting;
  }

  /** Why the flush under way does not get on; undefined: there is none, or nothing has failed. */
  get flushError(): string | undefined {
    return this.#frozen === undefined ? undefined : this.#background.lastError;
  }

  /** Whether a commit should begin: memory filled to a third of cache × blocks, or rows waited long enough. */
  wantsCommit(): boolean {
    if (this.#frozen !== undefined) return false;
    const limit = this.#db.cache * this.#db.blocks * 1024 * 1024 * MEMORY_SHARE;
    if (this.#active.bytes > limit) return true;
    const since = this.#waitingSince;
    return since !== undefined && this.#options.clock.monotonic() - since > COMMIT_INTERVAL_MS;
  }

  /**
   * Freezes the active memory table; a new one takes writes at once, `runSlice` writes the frozen one to
   * files. `upTo` is the last applied version of the whole log (default: of the last append or drop).
   * Returns false, and does nothing, while an earlier commit is under way or when there is nothing to commit.
   */
  beginCommit(upTo = this.#version): boolean {
    if (this.#frozen !== undefined || Math.max(upTo, this.#version) <= this.committedVersion)
      return false;
    this.#version = Math.max(upTo, this.#version);
    this.#frozen = { table: this.#active, upTo: this.#version };
    this.#commitNeeds = this.#version;
    this.#active = new MemTable(this.#span);
    this.#waitingSince = undefined;
    return true;
  }

  /**
   * Does background work until `deadline` (`clock.monotonic()`), at least one step: commit, then compaction,
   * then retention. 'more': call again soon. I/O errors are kept in `stats().lastError`, logged, and the
   * work is tried again a second later. Without `mayRewrite`, only flushes and retention begin.
   */
  runSlice(deadline: number, mayRewrite = true): 'idle' | 'more' {
    this.#files.forgetIdle(this.#options.clock.monotonic());
    this.#trash.tick();
    return this.#background.run(deadline, mayRewrite);
  }

  /** Carries the commit that has begun to its end now, as far as `commitLimit` lets it. Throws what the disk throws. */
  finishCommit(): void {
    while (this.#background.step(true));
  }

  /** Commits all of memory now. Throws what the disk throws; memory then stays as it was. */
  flush(upTo = this.#version): void {
    while (this.#background.step(true));
    if (this.beginCommit(upTo)) while (this.#background.step(true));
  }

  /**
   * Requests that every file that exists now is rewritten, each partition into one, without the rows and columns that flushed deletes
   * and drops have removed. `runSlice` does the work. Partitions with corrupt files or holes are left alone.
   */
  compact(): void {
    this.#planner.compactAll();
  }

  /** Whether a compaction runs, and files pile up meanwhile. */
  get isCompactionBehind(): boolean {
    return this.isRewriting && this.#planner.isBehind;
  }

  /** Whether files are left that `compact` is to rewrite. */
  get isCompacting(): boolean {
    return this.#planner.isCompacting;
  }

  /** Rows of one table in time order. Throws CorruptionError when a file is not what was written. */
  cursor(tid: number, spec: CursorSpec): BlockCursor {
    this.healer.demandComplete(tid, spec);
    const sources = { files: this.#files, tombstones: this.#tombstones, tables: this.#tables() };
    return this.#merge(
      sources,
      this.#dropped.has(tid) ? [] : fileLanes(sources, tid, spec),
      tid,
      spec,
    );
  }

  /**
   * The rows of many tables, by ascending tid, in batches and in no particular order. Undefined: their runs are long, so cursors are
   * as fast. Throws CorruptionError.
   */
  batches(tids: readonly number[], spec: CursorSpec): Iterable<RunBatch | undefined> | undefined {
    const isShort = hasShortRuns({ files: this.#files.files, tables: this.#tables() }, spec);
    return isShort ? this.#batches(tids, spec) : undefined;
  }

  *#batches(tids: readonly number[], spec: CursorSpec): Generator<RunBatch | undefined, void> {
    const files = this.#files;
    const sources = {
      files: files.files,
      tables: this.#tables(),
      span: this.#span,
      repeats: this.#repeats,
      scratches,
      needsCursor: (tid: number) => this.#isChanged(tid, spec),
      cursor: (tid: number, part: CursorSpec) => this.cursor(tid, part),
    };
    files.retain();
    try {
      yield* new BatchScan(sources, tids, spec).run();
    } finally {
      this.#letGo(files);
    }
  }

  /** Whether the files have rows of the table that are dropped or deleted, or lack some. */
  #isChanged(tid: number, range: TimeRange): boolean {
    return this.#dropped.has(tid) || this.#tombstones.has(tid) || this.healer.lacks(tid, range);
  }

  /** The rows of all tables as they are now, to be read while writes, flushes and compactions go on. */
  view(): StoreView {
    const files = this.#files;
    const tables = this.#tables().map((table) => table.view());
    const sources = { files, tombstones: this.#tombstones.copy(), tables };
    const { holes } = this.healer;
    files.retain();
    return {
      cursor: (tid, spec) => {
        this.healer.demandComplete(tid, spec, holes);
        return this.#merge(sources, fileLanes(sources, tid, spec), tid, spec);
      },
      close: () => this.#letGo(files),
    };
  }

  /** A cursor over the lanes of the files and the rows in memory. */
  #merge(
    { files, tables }: CursorSources,
    lanes: Lane[],
    tid: number,
    spec: CursorSpec,
  ): BlockCursor {
    const size = { rows: blockSizes(this.#db).blockRows, keepsRuns: true };
    for (const table of tables) {
      if (!table.mayHave(tid, spec)) continue;
      lanes.push(memLane(table.pool, table.runs(tid, this.#repeats), spec, size));
    }
    files.retain();
    const onClose = (): void => this.#letGo(files);
    try {
      return new MergeCursor(lanes, spec, {
        repeats: this.#repeats,
        blockRows: MAX_BATCH_ROWS,
        coalesceBelow: 0,
        scratches,
        onClose,
      });
    } catch (error) {
      onClose();
      throw error;
    }
  }

  /** The newest row of a table; null when it has none, undefined when deletes or rows to be merged make it a matter of reading. */
  lastRow(tid: number, colIds: readonly number[]): LastRow | null | undefined {
    if (this.#dropped.has(tid)) return null;
    if (this.#tombstones.has(tid) || this.healer.lacks(tid, ALL_TIMES)) return undefined;
    const sources = {
      files: this.#files,
      tables: this.#tables(),
      cache: this.#lastRows,
      repeats: this.#repeats,
      scratch: lastRowScratch,
    };
    return findLastRow(sources, tid, colIds, this.#options.columnsOf(tid) ?? []);
  }

  /** Rows of a table in a stretch of time; undefined where they have to be read for that. */
  countRows(tid: number, range: TimeRange): number | undefined {
    if (this.#isChanged(tid, range)) return undefined;
    return countRows(this.#files, this.#tables(), tid, range);
  }

  /** Rows stored of a table, an upper bound: rows under one time in memory and files count each. */
  rowCount(tid: number): number {
    const rows = this.#tables().reduce((sum, table) => sum + table.rowsOf(tid), 0);
    return this.#dropped.has(tid) ? rows : rows + this.#files.rowsOf(tid);
  }

  stats(): StoreStats {
    const { manifest } = this.#files;
    return {
      memoryBytes: this.memoryBytes,
      memoryRows: this.#tables().reduce((sum, table) => sum + table.rows, 0),
      files: manifest.segments.length,
      fileBytes: manifest.segments.reduce((sum, { info }) => sum + info.sizeBytes, 0),
      fileRows: manifest.segments.reduce((sum, { info }) => sum + info.rows, 0),
      compactionBacklog: this.#planner.backlogBytes,
      committedVersion: manifest.committedVersion,
      lastError: this.#background.lastError,
      commits: this.#background.commits,
      lastCommitMs: this.#background.lastCommitMs,
    };
  }

  /** Gives up background work and closes all files; what is in memory only is given up (the log has it). */
  close(): void {
    this.#lastRows.clear();
    if (this.#background.stop()) this.#letGo(this.#files);
  }

  get #repeats(): Repeats {
    return repeatsOf(this.#db.update);
  }

  get #comp(): 0 | 1 | 2 {
    return this.#db.comp === 0 ? 0 : this.#db.comp === 1 ? 1 : 2;
  }

  get #format(): SegmentFormat {
    return this.#options.segmentFormat?.() ?? 2;
  }

  /** Memory tables, oldest first. */
  #tables(): MemTable[] {
    return this.#frozen === undefined ? [this.#active] : [this.#frozen.table, this.#active];
  }

  #jobContext(): JobContext {
    // eslint-disable-next-line @typescript-eslint/no-this-alias -- getters below see the store as it is then
    const store = this;
    return {
      span: this.#span,
      dropped: this.#dropped,
      tombstones: this.#tombstones,
      get time() {
        return store.time;
      },
      scratches,
      columnsOf: this.#options.columnsOf,
      get repeats() {
        return store.#repeats;
      },
      get sizes() {
        return blockSizes(store.#db);
      },
      get format() {
        return store.#format;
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
      takeSeqs: (count) => (this.#nextSeq += count) - count,
      holesAt: (version) => this.healer.holesAt(version),
    };
  }

  #plannerHost(): PlannerHost {
    // eslint-disable-next-line @typescript-eslint/no-this-alias -- as above
    const store = this;
    return {
      context: this.#jobContext(),
      healer: this.healer,
      get removable() {
        const { segments } = store.#files.manifest;
        return store.#expired.among(segments, store.commitLimit);
      },
      get committable() {
        return store.#commitNeeds <= store.commitLimit ? store.#frozen : undefined;
      },
      get hasUndoableDrop() {
        return store.#isUndoable && store.#dropVersion > store.committedVersion;
      },
    };
  }

  #noteWrite(version: number): void {
    this.#version = Math.max(version, this.#version);
    this.#waitingSince ??= this.#options.clock.monotonic();
  }

  /** Whether what was taken may be undone by the owner. */
  get #isUndoable(): boolean {
    return this.commitLimit !== Infinity;
  }

  /** Rows are about to vanish, perhaps to come back: a commit must not make that final. */
  #noteRemoval(version: number): void {
    this.#noteWrite(version);
    if (this.#frozen !== undefined) this.#commitNeeds = version;
  }

  #install(manifest: Manifest, kind: JobKind): void {
    const { fs, dir, logger } = this.#options;
    const kept = new Set(manifest.segments.map(({ seq }) => seq));
    for (const file of this.#files.named) {
      if (kept.has(file.entry.seq)) continue;
      const isExpired = kind === 'retention';
      file.markObsolete((path) => {
        if (isExpired) this.#trash.put(path);
        else if (kind === 'salvage') this.healer.retire(path);
        else fs.unlink(path);
      });
      if (isExpired) logger.info('TDB', `${file.path} is older than keep: moved to removed/`);
    }
    this.#expired.forget(manifest.committedVersion);
    this.#show(manifest);
    this.#dropped.keepNamed(manifest.droppedTids, manifest.committedVersion);
    this.#tombstones.keepNamed(manifest.tombstones, manifest.committedVersion);
    this.#planner.filesChanged();
    if (kind === 'salvage') this.#planner.salvaged();
    if (kind === 'commit') {
      this.#frozen = undefined;
      this.#commitNeeds = 0;
    }
    this.healer.manifestReplaced();
    logger.debug(
      'TDB',
      () =>
        `${dir}: ${kind}, ${manifest.segments.length} files, version ${manifest.committedVersion}`,
    );
  }

  /** From now on readers get the files of this manifest, but for removed partitions. */
  #show(manifest: Manifest): void {
    const before = this.#files;
    const isRead = (entry: SegmentEntry): boolean => !this.#expired.has(entry);
    this.#files = FileSet.of(this.#place, manifest, isRead, before);
    this.#letGo(before);
    this.#lastRows.clear();
  }

  #letGo(files: FileSet): void {
    for (const error of files.release()) {
      this.#options.logger.warn(
        'TDB',
        `a superseded file could not be removed, will retry at the next start: ${error.message}`,
      );
    }
  }
}

/** The files' rows of a table, oldest first. Where rows are deleted, each stretch that is left has its lane. */
function fileLanes({ files, tombstones }: CursorSources, tid: number, spec: CursorSpec): Lane[] {
  if (!tombstones.has(tid))
    return files.lanesOf(tid, spec).map((lane) => new FileLane(lane, tid, spec));
  return files.files.flatMap((file) =>
    tombstones
      .visible(file.entry, tid, spec)
      .map((range) => new FileLane([file], tid, { ...spec, ...range })),
  );
}
