import {
  diskAccountOf,
  dnodeOf,
  errorMessageOf,
  syncIntervalMs,
  type Clock,
  type CorruptionError,
  type DbOptions,
  type DiskAccount,
  type FileSystem,
  type Logger,
  type PayloadGroup,
} from '@tdnode/common';
import {
  BUILD_LEVEL,
  RecordType,
  RedirectError,
  encodeChanges,
  type VnodeConfig,
  type VnodeSpace,
  type VnodeStats,
} from '@tdnode/contracts';
import type { Replica, Role } from '@tdnode/sync';
import type { OpenFiles, PageCache, Store } from '@tdnode/tsdb';
import type { LogRecord } from '@tdnode/wal';
import { ReadViews } from './digest/read-views.ts';
import { Duplicates } from './duplicates/duplicates.ts';
import { StoredWrites } from './duplicates/stored-writes.ts';
import { RecentChanges } from './feed/recent-changes.ts';
import { RecordProofs } from './feed/record-proofs.ts';
import { RetainedLog } from './feed/retained-log.ts';
import { WrittenTimesCache } from './feed/written-times.ts';
import { Flusher } from './flusher.ts';
import { closeVnodeFiles, openVnodeFiles, type VnodeFiles } from './heal/open-files.ts';
import { VnodeHealer } from './heal/vnode-healer.ts';
import { ImagePins } from './image/pins.ts';
import type { MetaLoader } from './meta/meta-loader.ts';
import type { MetaStore } from './meta/meta-store.ts';
import { TagHistory } from './permitted-tables.ts';
import { RecentWrites } from './recent-writes.ts';
import { replayWrite } from './replay-record.ts';
import { finishInstall, stagingFolder } from './replication/install.ts';
import { guaranteesOf, openReplica, type ReplicationServices } from './replication/open-replica.ts';
import { replicationStats } from './replication/stats.ts';
import { WaitingWrites } from './replication/waiting-writes.ts';
import { Remover } from './retention/remover.ts';
import { Retention } from './retention/retention.ts';
import { VnodeTableStates, type SegmentSpace } from './segment-space.ts';
import { UndoLog } from './undo/undo-log.ts';
import { spaceOf } from './vnode-space.ts';

/** The dependencies of a vnode. */
export interface VnodeServices {
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Size of a WAL segment; omitted: the WAL's default. */
  readonly segmentBytes?: number;
  /** The values that a delete copies before it links files; omitted: the undo log's default. */
  readonly undoCopiedValues?: number;
  /** Limits the open files of this thread's vnodes; omitted: each has its own limit. */
  readonly openFiles?: OpenFiles;
  /** Index pages and decoded blocks of this thread's vnodes; omitted: each has its own. */
  readonly cache?: PageCache;
  /** Whether the online dnodes agree with this one's clock; omitted: there are no others. */
  readonly clocksAgree?: () => boolean;
  /** The cluster's feature level; omitted: that of this build. */
  readonly featureLevel?: () => number;
  /** Bytes of WAL that are kept for the archive, at most; omitted or 0: nothing is archived. */
  readonly archiveBytes?: () => number;
  /** Called when background work has waited for the disk, and `runSlice` is due again. */
  readonly onWake?: () => void;
  readonly replication: ReplicationServices;
}

/**
 * Background syncs are aligned to multiples of this, or of `fsync` if that is shorter, so that
 * vnodes share a timer.
 */
const SYNC_STEP_MS = 1000;

/** The subfolders of a vnode's folder. */
export const VNODE_FOLDERS = ['wal', 'meta', 'tsdb'] as const;

/**
 * One replica of one shard of a database: its WAL, table metadata and store. It has no thread of
 * its own; the engine calls it from one thread and gives it time through `runSlice`. The write path
 * is in run-writes.ts, the read path in vnode-read.ts, and flushing in flusher.ts.
 *
 * Invariants (docs/operate/durability.md describes what a restart finds):
 * - Between operations, the store's flushed version ≤ `metaStore.version` ≤ `replica.lastVersion`.
 *   Only metadata received from another replica may be ahead of the WAL.
 * - The WAL has every record after the store's flushed version, up to `appliedVersion`.
 * - The WAL is trimmed only up to a version that both the store and the metadata have on disk.
 */
export class Vnode {
  readonly clock: Clock;
  readonly logger: Logger;
  /** The account of its disk. */
  readonly account: DiskAccount;
  /**
   * `metaStore` and `store` are replaced after a rollback, a repair of their files, and when a
   * snapshot is installed.
   */
  metaStore: MetaStore;
  store: Store;
  /**
   * Set if the files could not be opened. `metaStore` and `store` are then empty placeholders, and
   * the vnode only keeps its WAL and votes.
   */
  openError: CorruptionError | undefined;
  readonly healer: VnodeHealer;
  readonly replica: Replica;
  /** Decides which rows have expired and which timestamps may be written. */
  readonly retention: Retention;
  readonly remover: Remover;
  /** The rows that statements have deleted or updated. */
  readonly undo: UndoLog;
  /** Writes that are in the WAL but not yet acknowledged. */
  readonly waiting = new WaitingWrites();
  /** The fixed views that `check database` reads. */
  readonly readViews: ReadViews;
  /** The pinned files that backups and splits read. */
  readonly pins: ImagePins;
  /** The WAL as the change feed and the backup archive read it. */
  readonly log: RetainedLog;
  /** Caches the time ranges of WAL records that continuous queries have read recently. */
  readonly writtenTimes = new WrittenTimesCache();
  readonly recentChanges: RecentChanges = new RecentChanges(this);
  readonly storedWrites = new StoredWrites();
  readonly tagHistory: TagHistory;
  /** Issues and checks the proofs of the feed's positions. */
  readonly proofs: RecordProofs = new RecordProofs(this);
  readonly duplicates: Duplicates = new Duplicates(this);
  readonly #services: VnodeServices;
  readonly #folder: string;
  #config: VnodeConfig;
  /** Version of the last write that was applied to memory. */
  appliedVersion: number;
  /** Like `appliedVersion`, without Raft's own entries; 0: none since the files were opened. */
  lastWriteVersion = 0;
  /** Version of the last applied drop of tables; 0: none since the vnode was opened. */
  lastDropVersion = 0;
  /** Whether `runSlice` may have something to do. */
  hasWork = true;
  readonly recentWrites = new RecentWrites();
  readonly #flusher = new Flusher(this);
  readonly #tableStates: VnodeTableStates = new VnodeTableStates(this);
  #syncDue = Infinity;
  #writtenRows = 0;
  #isRetired = false;

  /** Opens the vnode in `folder` and replays its WAL. Throws CorruptionError or a disk error. */
  static open(
    services: VnodeServices,
    folder: string,
    config: VnodeConfig,
    loadedMeta?: MetaLoader,
  ): Vnode {
    const vnode = new Vnode({ services, folder, config, loadedMeta });
    try {
      vnode.#start();
      return vnode;
    } catch (error) {
      vnode.close();
      throw error;
    }
  }

  private constructor(opening: Opening) {
    const { services, folder, config } = opening;
    this.clock = services.clock;
    this.account = diskAccountOf(services.fs, folder);
    this.tagHistory = new TagHistory(this);
    this.readViews = new ReadViews(services.clock);
    this.pins = new ImagePins(services.clock);
    this.log = new RetainedLog(services, folder, this);
    this.logger = services.logger;
    this.#services = services;
    this.#folder = folder;
    this.#config = config;
    const { metaStore, store, openError } = openFiles(opening);
    this.metaStore = metaStore;
    this.store = store;
    this.openError = openError;
    this.appliedVersion = store.flushedVersion;
    this.retention = new Retention(this);
    this.#connect(store);
    this.remover = new Remover(this);
    this.undo = new UndoLog(services, folder, this);
    try {
      this.#loadUndoFiles();
      this.healer = new VnodeHealer(services.fs, folder, this);
      this.replica = openReplica(services, folder, this);
    } catch (error) {
      closeVnodeFiles(this);
      throw error;
    }
  }

  get fs(): FileSystem {
    return this.#services.fs;
  }

  get folder(): string {
    return this.#folder;
  }

  #connect(store: Store): void {
    store.setTableStates(this.#tableStates);
    store.onWake = () => {
      this.hasWork = true;
      this.#services.onWake?.();
    };
  }

  /**
   * Loads the undo log, unless the store is only a placeholder (see `openError`). A placeholder's
   * flushed version may be too low, so loading would remove undo files that are still valid.
   */
  #loadUndoFiles(): void {
    if (this.openError === undefined) this.undo.load();
  }

  #start(): void {
    // Only a sole replica saves metadata before its WAL is synced, so only its metadata can be
    // ahead of the WAL after a power failure. Discard the changes that the WAL has lost.
    if (this.replica.isAlone) {
      this.#services.fs.removeFolder(stagingFolder(this.#folder)); // no other replica can finish a snapshot transfer
      const { lastVersion } = this.replica;
      const rewindResult = this.metaStore.rewind(lastVersion);
      if (rewindResult === 'truncated') this.reopenFiles(() => {});
      if (rewindResult === 'checkpointAhead') this.metaStore.resumeFrom(lastVersion);
    }
    this.#flusher.resetLimit();
    this.replica.start();
  }

  get config(): VnodeConfig {
    return this.#config;
  }

  get options(): DbOptions {
    return this.#config.options;
  }

  get meta(): MetaStore['meta'] {
    return this.metaStore.meta;
  }

  /** Applies changed database options. */
  setConfig(config: VnodeConfig): void {
    this.#config = config;
    this.store.setOptions(config.options);
    this.retention.optionsChanged();
    this.#tableStates.optionsChanged();
    this.remover.reset();
    this.replica.setOptions(guaranteesOf(config.options));
  }

  /** Applies one WAL record to memory. */
  replay(record: Omit<LogRecord, 'term'>): void {
    if (this.openError !== undefined) return;
    const { version, payload } = record;
    this.lastWriteVersion = version;
    if (record.type === RecordType.retention) return this.retention.replay(version, payload);
    if (record.type === RecordType.digest)
      return this.readViews.open(version, this.meta, this.store);
    replayWrite(this, record);
  }

  /** Removes the rows of dropped tables from the store. */
  dropTables(version: number, tids: Iterable<number>): void {
    this.store.dropTables(version, tids);
    this.lastDropVersion = version;
  }

  /**
   * Adds a WAL record's rows to the memtable. `tids[i]` is the tid of `group.uids[i]`, or 0 if that
   * table was dropped.
   */
  append(version: number, group: PayloadGroup, tids: Uint32Array): void {
    if (group.mode !== 'insert' && !this.meta.hasCorrections)
      this.metaStore.apply(version, encodeChanges([{ kind: 'corrected' }]));
    this.store.append(version, group, tids);
    this.#writtenRows += group.rows;
    this.recentWrites.note(group, tids, this.clock.monotonic());
    this.recentChanges.noteRows(version, group);
    this.remover.openLoads.note(group, tids);
  }

  /** Whether writes have to wait until a flush has freed memory. */
  get isFull(): boolean {
    const { cache, blocks } = this.options;
    return this.store.memoryBytes > cache * blocks * 1024 * 1024;
  }

  /**
   * Whether the memtables exceed twice `cache` × `blocks`. While flushes fail, writes continue past
   * `isFull` and are refused only here.
   */
  get isOverfull(): boolean {
    const { cache, blocks } = this.options;
    return this.store.memoryBytes > 2 * cache * blocks * 1024 * 1024;
  }

  /** The memory that the next flush would free. */
  get activeBytes(): number {
    return this.store.activeBytes + this.metaStore.pendingBytes;
  }

  get frozenBytes(): number {
    return this.store.frozenBytes;
  }

  get segmentSpace(): SegmentSpace {
    return this.store.space;
  }

  get flushError(): string | undefined {
    return this.store.flushError;
  }

  get isRewriting(): boolean {
    return this.store.isRewriting || this.undo.isExtracting;
  }

  /** Whether its flush or rewrite waits for the disk. */
  get isParked(): boolean {
    return this.store.isParked || this.undo.isParked;
  }

  /** Whether `flushUpTo` would start a flush. */
  get canFlush(): boolean {
    return this.#flusher.canStart;
  }

  /** Whether a flush is being written: it neither waits for other replicas nor has failed. */
  get isFlushing(): boolean {
    return this.#flusher.state === 'writing' && this.store.flushError === undefined;
  }

  /** Whether a flush has completed and `tick` should be called to trim the WAL. */
  get needsWalTrim(): boolean {
    return this.#flusher.needsWalTrim;
  }

  /** Schedules a sync of the WAL within the database's `fsync` time. */
  syncSoon(): void {
    if (this.#syncDue !== Infinity) return;
    const wait = syncIntervalMs(this.options);
    const step = Math.min(wait, SYNC_STEP_MS);
    this.#syncDue = Math.floor((this.clock.monotonic() + wait) / step) * step;
  }

  /** When `tick` must sync the WAL, in monotonic ms; Infinity if no sync is scheduled. */
  get syncDue(): number {
    return this.#syncDue;
  }

  /** The error for any write if this replica has failed, is not the leader or has unreadable files. */
  writeRefusal(): unknown {
    const { replica } = this;
    if (replica.role === 'offline') return this.redirect();
    if (replica.failure !== undefined) return replica.failure;
    return replica.refusal()?.reason === 'notMaster' ? this.redirect() : this.openError;
  }

  /** An error that names the leader's endpoint, if it is known. */
  redirect(): RedirectError {
    if (this.replica.role === 'offline') {
      const why = errorMessageOf(this.replica.failure);
      return new RedirectError([], `a replica of vgroup ${this.#config.vgId} has stopped: ${why}`);
    }
    const leader = dnodeOf(this.replica.leader);
    const place = this.#config.replicas.find(({ dnodeId }) => dnodeId === leader);
    const detail = `vgroup ${this.#config.vgId} is not served by its replica here`;
    return new RedirectError(place === undefined ? [] : [place.endPoint], detail);
  }

  /**
   * Whether this replica may serve a read. A follower may once it has applied `atLeast`; without
   * `atLeast`, only the leader may. 'soon' means that a follower is still catching up, or that the
   * leader waits for its lease. `arrivedAt` is the monotonic time since which a read has waited.
   */
  readiness(atLeast: number | undefined, arrivedAt?: number): 'ready' | 'soon' | 'no' {
    const { replica } = this;
    if (this.#isRetired) return 'no';
    if (replica.role === 'master') return replica.hasLease(arrivedAt) ? 'ready' : 'soon';
    if (atLeast === undefined || replica.failure !== undefined) return 'no';
    if (replica.isReadable && this.appliedVersion >= atLeast) return 'ready';
    return replica.role === 'slave' || replica.role === 'syncing' ? 'soon' : 'no';
  }

  /** Refuses new reads from now on, because the vnode has left its vgroup and will be dropped. */
  retire(): void {
    this.#isRetired = true;
  }

  /** Whether the clocks of the other dnodes agree with this one's. */
  get clocksAgree(): boolean {
    return this.#services.clocksAgree?.() ?? true;
  }

  /**
   * The cluster's feature level. No change that needs a higher level may be logged, since a replica
   * on an older release might not be able to read it.
   */
  get featureLevel(): number {
    return this.#services.featureLevel?.() ?? BUILD_LEVEL;
  }

  /** Called by the replica's state machine. */
  roleChanged(role: Role, term: number): void {
    this.#services.replication.onRole(this.#config.vgId, role, term);
  }

  /**
   * Closes the metadata and the store, lets `between` change their files, and opens them again.
   * Unflushed state is discarded.
   */
  reopenFiles(between: () => void): void {
    this.#services.replication.onRebuilt(this.#config.vgId);
    this.#flusher.cancel();
    this.remover.reset();
    this.lastWriteVersion = 0;
    this.recentChanges.clear();
    this.storedWrites.forgetAfter(this.store.flushedVersion);
    this.tagHistory.clear();
    this.readViews.clear();
    this.pins.clear();
    this.healer.stop();
    this.undo.stop();
    closeVnodeFiles(this);
    between();
    const opening = { services: this.#services, folder: this.#folder, config: this.#config };
    const { metaStore, store, openError } = openFiles(opening);
    this.metaStore = metaStore;
    this.store = store;
    this.#connect(store);
    this.openError = openError;
    this.#loadUndoFiles();
    this.#flusher.resetLimit();
    this.hasWork = true;
  }

  /** Whether reopening the vnode, after its replica has failed, can succeed and loses no records. */
  get mayReopen(): boolean {
    return this.replica.mayReopen && !this.#flusher.holdsOnlyCopy;
  }

  /** Starts whatever is due, such as a sync or a flush. Called periodically and after writes. */
  tick(): void {
    const now = this.clock.monotonic();
    const isSyncDue = now >= this.#syncDue;
    if (isSyncDue) this.#syncDue = Infinity;
    if (this.#isOutOfService) return;
    if (isSyncDue) this.replica.syncLater();
    this.waiting.expire(now, this.#services.replication.electionTimeoutMs);
    // Other replicas have joined, so records can now be rolled back and flushes must wait until
    // they are final.
    if (!this.replica.isAlone && this.store.flushPermittedVersion === Infinity)
      this.#flusher.resetLimit();
    this.readViews.expire(now);
    this.pins.expire(now);
    this.healer.tick();
    if (this.openError !== undefined) return;
    this.retention.tick();
    this.#flusher.tick(now);
  }

  /** A stopped replica leaves its disk alone, since a hung one would block the engine's thread. */
  get #isOutOfService(): boolean {
    return this.replica.role === 'offline';
  }

  /** Whether the files cover this version. If not, starts a background flush. Throws disk errors. */
  flushUpTo(version: number): boolean {
    this.#flusher.request(version);
    this.tick();
    return this.store.flushedVersion >= version;
  }

  /** Runs flushes, compaction, retention and repairs until the monotonic `deadline`. */
  runSlice(deadline: number, mayCompact = true): 'idle' | 'more' {
    if (this.#isOutOfService) {
      this.hasWork = false;
      return 'idle';
    }
    const isSaving = this.undo.runSlice(deadline);
    const mayRewrite = mayCompact || this.isRewriting;
    if (mayRewrite && !this.isFlushing) this.undo.extract(deadline);
    // Each compaction may leave the undo log holding another whole superseded file. So no
    // compaction starts until the undo log has extracted its rows from such files.
    const isBusy =
      this.store.runSlice(deadline, mayCompact && !this.undo.wantsExtraction()) === 'more';
    const isHealing = this.healer.runSlice(deadline);
    const isRemoving = this.remover.runSlice(deadline);
    const isCheckpointing = this.metaStore.runSlice(deadline);
    this.hasWork = isSaving || isCheckpointing || isBusy || isHealing || isRemoving;
    this.#flusher.afterSlice();
    const mayExtract = mayRewrite && !this.isFlushing && !this.undo.isParked;
    if (mayExtract && this.undo.wantsExtraction()) this.hasWork = true;
    return this.hasWork ? 'more' : 'idle';
  }

  /** Syncs the WAL now, regardless of `walLevel`. Throws disk errors. */
  sync(): void {
    this.#syncDue = Infinity;
    this.replica.sync();
  }

  /** Flushes synchronously, as far as the records are final, and trims the WAL. Throws disk errors. */
  flush(): void {
    if (this.openError === undefined) this.#flusher.flushNow();
  }

  get space(): VnodeSpace {
    return spaceOf(this, this.store.stats());
  }

  stats(): VnodeStats {
    const stats = this.store.stats();
    const damaged = this.healer.report();
    const { repairs } = this.healer;
    return {
      db: this.#config.db,
      tables: this.meta.servedTables,
      rows: stats.memoryRows + stats.fileRows,
      version: this.appliedVersion,
      memoryBytes: stats.memoryBytes,
      fileBytes: stats.fileBytes,
      lastChange: this.meta.lastChange,
      guardsTags: this.meta.tagGuard.isOn,
      tableMemory: { bytes: this.meta.heldBytes, lastChange: this.meta.lastChange },
      logRecords: this.replica.lastVersion - this.replica.firstRetainedVersion + 1,
      commits: stats.flushes,
      duplicates: this.duplicates.counts,
      usage: {
        writtenRows: this.#writtenRows,
        memoryRows: stats.memoryRows,
        memoryBytes: stats.memoryBytes,
      },
      ...(this.openError === undefined && { space: spaceOf(this, stats) }),
      compactionBacklog: stats.compactionBacklog,
      ...(stats.lastFlushMs === undefined ? {} : { lastCommitMs: stats.lastFlushMs }),
      replication: replicationStats(this.replica),
      ...(damaged === undefined ? {} : { damaged }),
      ...(repairs === 0 ? {} : { repairs }),
      ...(this.replica.isAlone ? {} : { retainedLog: this.log.report }),
    };
  }

  /** Closes all files without flushing; unflushed rows remain in the WAL. */
  close(): void {
    try {
      this.replica.close();
      this.healer.stop();
    } finally {
      this.readViews.clear();
      this.pins.clear();
      this.remover.reset();
      this.undo.stop();
      closeVnodeFiles(this);
    }
  }
}

interface Opening {
  readonly services: VnodeServices;
  readonly folder: string;
  readonly config: VnodeConfig;
  /** The tables in `folder`, if they are loaded already. */
  readonly loadedMeta?: MetaLoader | undefined;
}

/** Opens the metadata and the store. Leaves nothing open if it throws. */
function openFiles({ services, folder, config, loadedMeta }: Opening): VnodeFiles {
  const { fs, clock, logger, openFiles, cache } = services;
  finishInstall(fs, folder);
  for (const name of VNODE_FOLDERS) fs.makeFolder(`${folder}/${name}`); // made durable when the replica's state file syncs `folder`
  const options = {
    fs,
    options: config.options,
    clock,
    logger,
    ...(openFiles === undefined ? {} : { openFiles }),
    ...(cache === undefined ? {} : { cache }),
  };
  return openVnodeFiles(options, folder, loadedMeta);
}
