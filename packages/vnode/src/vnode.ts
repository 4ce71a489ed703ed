/**
 * One replica of one shard of one database: log, tables, store. An actor without a thread of its own: whoever holds it
 * calls it from one thread and gives it time (`runSlice`). Writing is in run-writes.ts, reading in
 * vnode-read.ts; both work on the state that is declared here.
 *
 * Invariants: store.committedVersion ≤ meta.version ≤ replica.lastVersion when nothing is under way; everything
 * in (store.committedVersion, appliedVersion] is in the log; the log is cut only up to what both the store
 * and the meta folder have on disk. docs/durability.md says what a restart finds.
 *
 * What is written may be undone until a majority has synced it, so files wait for that. A group of one
 * does not wait. DESIGN.md.
 */
import {
  dnodeOf,
  type Clock,
  type CorruptionError,
  type DbOptions,
  type FileSystem,
  type Logger,
  type SubmitGroup,
} from '@tdnode/common';
import { BUILD_LEVEL, RedirectError, type VnodeConfig, type VnodeStats } from '@tdnode/contracts';
import type { Replica, Role } from '@tdnode/sync';
import type { OpenFiles, PageCache, Store } from '@tdnode/tsdb';
import type { LogRecord } from '@tdnode/wal';
import { ReadViews } from './digest/read-views.ts';
import { RetainedLog } from './feed/retained-log.ts';
import { WrittenTimesCache } from './feed/written-times.ts';
import { closeVnodeFiles, openVnodeFiles, type VnodeFiles } from './heal/open-files.ts';
import { VnodeHealer } from './heal/vnode-healer.ts';
import { ImagePins } from './image/pins.ts';
import type { MetaStore } from './meta/meta-store.ts';
import { RecordType } from './record-type.ts';
import { replayWrite } from './replay-record.ts';
import { finishInstall, stagingFolder } from './replication/install.ts';
import { durabilityOf, openReplica, type ReplicationServices } from './replication/open-replica.ts';
import { replicationStats } from './replication/stats.ts';
import { WaitingWrites } from './replication/waiting-writes.ts';
import { Retention } from './retention/retention.ts';

/** What a vnode stands on. */
export interface VnodeServices {
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Bytes of one log segment; left out: the log's own default. */
  readonly segmentBytes?: number;
  /** What bounds the open files of this thread's vnodes; left out: each has its own. */
  readonly openFiles?: OpenFiles;
  /** Index pages and decoded blocks of this thread's vnodes; omitted: each has its own. */
  readonly cache?: PageCache;
  /** Free space below which nothing that was removed is kept; 0. */
  readonly reserveBytes?: number;
  /** Whether the dnodes that are online agree with this one's clock; left out: there are no others. */
  readonly othersAgree?: () => boolean;
  /** Counts, modulo 256, the mnode's confirmations that the vnodes of this dnode have their options. Left out: there is no mnode. */
  readonly confirmations?: () => number;
  /** The cluster's feature level; omitted: that of this build. */
  readonly featureLevel?: () => number;
  /** Bytes of WAL that are kept for the archive, at most; omitted or 0: nothing is archived. */
  readonly archiveBytes?: number;
  readonly replication: ReplicationServices;
}

const COMMIT_RETRY_MS = 1000;
/** Syncs behind the acknowledgements come at multiples of that, or of a shorter `fsync`: many vnodes share a timer. */
const SYNC_STEP_MS = 1000;
/** `fsync` 0 asks for a sync before each acknowledgement, which only walLevel 2 gives; behind them, this is soon. */
const SYNC_BEHIND_MS = 1000;

/** Folders of a vnode, below its own. */
export const VNODE_FOLDERS = ['wal', 'meta', 'tsdb'] as const;

/** See the head of this file. */
export class Vnode {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Both are others after a rollback or after files of another replica were installed. */
  metaStore: MetaStore;
  store: Store;
  /** Why both are empty placeholders, with which it only keeps its log and votes; undefined: they are not. */
  unopened: CorruptionError | undefined;
  readonly healer: VnodeHealer;
  readonly replica: Replica;
  /** What is too old, and what may be written. */
  readonly retention: Retention;
  /** Writes that are logged and not answered. */
  readonly waiting = new WaitingWrites();
  /** What `check database` reads. */
  readonly readViews: ReadViews;
  /** What backups and splits read. */
  readonly pins: ImagePins;
  /** The WAL as the change feed and the archive read it. */
  readonly log: RetainedLog;
  /** What continuous queries have read of it lately. */
  readonly writtenTimes = new WrittenTimesCache();
  readonly #services: VnodeServices;
  readonly #folder: string;
  #config: VnodeConfig;
  /** Version of the last write that was applied to memory. */
  appliedVersion: number;
  /** Version of the last applied drop of tables; 0: none since the vnode was opened. */
  lastDropVersion = 0;
  /** Whether `runSlice` may have something to do. */
  hasWork = true;
  #commitVersion = 0;
  /** The highest version that `flush database` waits for. */
  #flushWanted = 0;
  #syncDue = Infinity;
  /** The flush for which a sync of the log was started last. */
  #syncedFor = 0;
  /** No commit is begun before, monotonic ms: the last one could not be. */
  #retryAt = -Infinity;
  /** A commit has ended since the log was cut: `tick` is to be called. */
  hasOldLog = false;

  /** Opens the vnode in `folder` and replays its log. Throws CorruptionError, or what the disk throws. */
  static open(services: VnodeServices, folder: string, config: VnodeConfig): Vnode {
    const vnode = new Vnode({ services, folder, config });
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
    this.readViews = new ReadViews(services.clock);
    this.pins = new ImagePins(services.clock);
    this.log = new RetainedLog(services, folder, this);
    this.logger = services.logger;
    this.#services = services;
    this.#folder = folder;
    this.#config = config;
    const { metaStore, store, unopened } = openFiles(opening);
    this.metaStore = metaStore;
    this.store = store;
    this.unopened = unopened;
    this.appliedVersion = store.committedVersion;
    this.retention = new Retention(this);
    try {
      this.healer = new VnodeHealer(services.fs, folder, this);
      this.replica = openReplica(services, folder, this);
    } catch (error) {
      closeVnodeFiles(this);
      throw error;
    }
  }

  #start(): void {
    // Elsewhere the log has on the disk what the meta folder knows.
    if (this.replica.isAlone) {
      this.#services.fs.removeFolder(stagingFolder(this.#folder)); // nobody is there to send the rest
      const { lastVersion } = this.replica;
      const tables = this.metaStore.rewind(lastVersion);
      if (tables === 'cut') this.reopenFiles(() => {});
      if (tables === 'ahead') this.metaStore.goOnFrom(lastVersion);
    }
    this.store.commitLimit = this.#restingLimit;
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

  /** Takes changed options of the database. */
  setConfig(config: VnodeConfig): void {
    this.#config = config;
    this.store.setOptions(config.options);
    this.retention.optionsChanged();
    this.replica.setOptions({
      quorum: config.options.quorum,
      durability: durabilityOf(config.options),
    });
  }

  /** Takes one record of the log into memory. */
  replay(record: Omit<LogRecord, 'term'>): void {
    if (this.unopened !== undefined) return;
    const { version, payload } = record;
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

  /** Takes rows of a record of the log into memory; `tids[i]` is the table of segment i, 0: there is none any more. */
  append(version: number, group: SubmitGroup, tids: Uint32Array): void {
    this.store.append(version, group, tids);
  }

  /** Whether writes have to wait until a commit has freed memory. */
  get isFull(): boolean {
    const { cache, blocks } = this.options;
    return this.store.memoryBytes > cache * blocks * 1024 * 1024;
  }

  /** Whether writes are refused, which go on beyond `isFull` while flushes fail. */
  get isOverfull(): boolean {
    const { cache, blocks } = this.options;
    return this.store.memoryBytes > 2 * cache * blocks * 1024 * 1024;
  }

  get activeBytes(): number {
    return this.store.activeBytes;
  }

  get frozenBytes(): number {
    return this.store.frozenBytes;
  }

  get flushError(): string | undefined {
    return this.store.flushError;
  }

  get isRewriting(): boolean {
    return this.store.isRewriting;
  }

  /** Whether `flushUpTo` would begin a flush: none is under way or requested. */
  get canFlush(): boolean {
    const isIdle = this.#commitVersion === 0 && this.#flushWanted <= this.store.committedVersion;
    const hasNews = this.appliedVersion > this.store.committedVersion;
    return isIdle && hasNews && this.replica.failure === undefined;
  }

  /** Whether a flush is being written: it neither waits for other replicas nor has failed. */
  get isFlushing(): boolean {
    const { commitNeeds, commitLimit, flushError } = this.store;
    return this.#commitVersion > 0 && commitNeeds <= commitLimit && flushError === undefined;
  }

  /** Notes that the log has records that are to be synced within the database's `fsync` time. */
  syncSoon(): void {
    if (this.#syncDue !== Infinity) return;
    const wait = this.options.fsync || SYNC_BEHIND_MS;
    const step = Math.min(wait, SYNC_STEP_MS);
    this.#syncDue = Math.floor((this.clock.monotonic() + wait) / step) * step;
  }

  /** When `tick` has something to sync, monotonic ms. */
  get syncDue(): number {
    return this.#syncDue;
  }

  /** Why writes are refused before they are looked at: another replica is the master. */
  writeRefusal(): unknown {
    const { replica } = this;
    if (replica.failure !== undefined) return replica.failure;
    return replica.refusal()?.reason === 'notMaster' ? this.redirect() : this.unopened;
  }

  /** Says who should be asked instead. */
  redirect(): RedirectError {
    const master = dnodeOf(this.replica.master);
    const place = this.#config.replicas.find(({ dnodeId }) => dnodeId === master);
    const detail = `vgroup ${this.#config.vgId} is not served by its replica here`;
    return new RedirectError(place === undefined ? [] : [place.endPoint], detail);
  }

  /**
   * Whether reads may be answered here. `atLeast`: a slave is good enough that has applied this version; left
   * out: only the master is. 'soon': the slave is on its way there.
   */
  readiness(atLeast: number | undefined): 'ready' | 'soon' | 'no' {
    const { replica } = this;
    if (replica.role === 'master') return 'ready';
    if (atLeast === undefined || replica.failure !== undefined) return 'no';
    if (replica.isReadable && this.appliedVersion >= atLeast) return 'ready';
    return replica.role === 'slave' || replica.role === 'syncing' ? 'soon' : 'no';
  }

  /** Whether the clocks of the other dnodes agree with this one's. */
  get othersAgree(): boolean {
    return this.#services.othersAgree?.() ?? true;
  }

  /** No change above this level may be logged, since a replica might not read it. */
  get featureLevel(): number {
    return this.#services.featureLevel?.() ?? BUILD_LEVEL;
  }

  /** See `VnodeServices.confirmations`. */
  get confirmations(): number | undefined {
    return this.#services.confirmations?.();
  }

  /** Told by the machine behind the replica. */
  roleChanged(role: Role, term: number): void {
    this.#services.replication.onRole(this.#config.vgId, role, term);
  }

  /** Closes meta and store, has `between` work on their files, and opens them: memory is what the files say. */
  reopenFiles(between: () => void): void {
    this.#services.replication.onRebuilt(this.#config.vgId);
    this.#commitVersion = 0;
    this.#flushWanted = 0;
    this.readViews.clear();
    this.pins.clear();
    this.healer.stop();
    closeVnodeFiles(this);
    between();
    const opening = { services: this.#services, folder: this.#folder, config: this.#config };
    const { metaStore, store, unopened } = openFiles(opening);
    this.metaStore = metaStore;
    this.store = store;
    this.unopened = unopened;
    store.commitLimit = this.#restingLimit;
    this.hasWork = true;
  }

  /** While no commit is under way: in a group of one nothing is undone, and the store need not expect it. */
  get #restingLimit(): number {
    return this.replica.isAlone ? Infinity : this.store.committedVersion;
  }

  /**
   * Whether the log has failed and nobody else has what it held. Memory still has it: reads go on, and all of it goes into
   * files before the vnode may be opened anew.
   */
  get #hasLostLog(): boolean {
    return this.replica.isAlone && this.replica.logFailure !== undefined;
  }

  /** Whether a vnode whose replica has ended finds on the disk what it has now. */
  get mayReopen(): boolean {
    const isInFiles = !this.hasOldLog && this.store.committedVersion >= this.appliedVersion;
    return !this.#hasLostLog || isInFiles;
  }

  /** Does what is due: a sync, the beginning of a commit. Called now and then, and after writes. */
  tick(): void {
    const now = this.clock.monotonic();
    if (now >= this.#syncDue) {
      this.#syncDue = Infinity;
      this.replica.syncLater();
    }
    // Others have joined.
    if (!this.replica.isAlone && this.store.commitLimit === Infinity)
      this.store.commitLimit = this.#restingLimit;
    this.readViews.expire(now);
    this.pins.expire(now);
    this.healer.tick();
    if (this.unopened !== undefined) return;
    this.retention.tick();
    if (now < this.#retryAt) return;
    if (this.hasOldLog || this.log.isReviewDue(now, this.store.committedVersion)) this.#dropLog();
    if (this.#commitVersion > 0) {
      if (this.store.commitNeeds > this.store.commitLimit) this.#releaseCommit();
    } else if (this.#wantsCommit) {
      this.#beginCommit();
    }
  }

  /** Whether the files cover this version. If not, a flush in the background is started. Throws what the disk throws. */
  flushUpTo(version: number): boolean {
    this.#flushWanted = Math.max(this.#flushWanted, Math.min(version, this.appliedVersion));
    this.tick();
    return this.store.committedVersion >= version;
  }

  /** Memory is full, has what the log lost, or is to be flushed on request. */
  get #wantsCommit(): boolean {
    const isNeeded = !this.mayReopen || this.replica.isDamaged || this.healer.needsFlush;
    const isRequested = this.store.committedVersion < this.#flushWanted;
    return isNeeded || isRequested || this.store.wantsCommit() || this.metaStore.wantsSave;
  }

  /** Background work until `deadline` (monotonic): commit, compaction, retention. A commit's end asks for a `tick`. */
  runSlice(deadline: number, mayRewrite = true): 'idle' | 'more' {
    const isBusy = this.store.runSlice(deadline, mayRewrite) === 'more';
    const isHealing = this.healer.runSlice(deadline);
    this.hasWork = isBusy || isHealing;
    if (this.#commitVersion > 0 && this.store.committedVersion >= this.#commitVersion)
      this.#endCommit();
    return this.hasWork ? 'more' : 'idle';
  }

  /** Freezes what is in memory. */
  #beginCommit(): void {
    this.store.commitLimit = this.store.committedVersion;
    // Changes without rows are committed like rows: by a manifest that covers them.
    if (!this.store.beginCommit(this.appliedVersion)) return this.#endCommit();
    this.#commitVersion = this.appliedVersion;
    this.#releaseCommit();
  }

  /** What is frozen goes to the disk once nobody can undo it, nor what was taken out of it since. */
  #releaseCommit(): void {
    const needs = this.store.commitNeeds;
    if (this.replica.flushLimit < needs) return this.replica.requestFinal(needs);
    if (this.#waitsForLog && this.#syncedFor !== this.#commitVersion) {
      this.#syncedFor = this.#commitVersion;
      this.replica.syncLater();
    }
    if (this.#waitsForLog) return;
    this.#retryAt = this.clock.monotonic() + COMMIT_RETRY_MS;
    this.replica.noteFiles(this.#commitVersion);
    this.metaStore.save(this.#commitVersion);
    this.#retryAt = -Infinity;
    this.store.commitLimit = needs;
    this.hasWork = true;
  }

  /** Files ahead of the synced log would make a restart after a power failure begin a new log, without the records kept for the feed. */
  get #waitsForLog(): boolean {
    const isKept = this.#config.feedKeep !== undefined && !this.#hasLostLog;
    return isKept && this.replica.isAlone && this.replica.syncedVersion < this.#commitVersion;
  }

  /** The next commit has to be released anew. */
  #endCommit(): void {
    this.#commitVersion = 0;
    this.store.commitLimit = this.#restingLimit;
    this.hasOldLog = true;
  }

  #dropLog(): void {
    this.#retryAt = this.clock.monotonic() + COMMIT_RETRY_MS;
    this.replica.dropLog();
    this.log.dropEarlier();
    this.#retryAt = -Infinity;
    this.hasOldLog = false;
  }

  /** Makes the log reach the disk, whatever `walLevel` says. Throws what the disk throws. */
  sync(): void {
    this.#syncDue = Infinity;
    this.replica.sync();
  }

  /** Puts all that is in memory, and may be, into files and cuts the log. Throws what the disk throws. */
  flush(): void {
    if (this.unopened !== undefined) return;
    if (this.replica.failure !== undefined && !this.#hasLostLog) return;
    if (this.#commitVersion > 0) this.#finishCommit();
    if (this.#commitVersion === 0) {
      this.#beginCommit();
      if (this.#commitVersion > 0) this.#finishCommit();
    }
    if (this.hasOldLog) this.#dropLog();
  }

  /** Finishes the commit that has begun, unless it may yet be undone. */
  #finishCommit(): void {
    if (this.#waitsForLog) this.replica.sync();
    if (this.store.commitNeeds > this.store.commitLimit) this.#releaseCommit();
    if (this.store.commitNeeds > this.store.commitLimit) return;
    this.store.finishCommit();
    this.#endCommit();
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
      logRecords: this.replica.lastVersion - this.replica.firstVersion + 1,
      commits: stats.commits,
      compactionBacklog: stats.compactionBacklog,
      ...(stats.lastCommitMs === undefined ? {} : { lastCommitMs: stats.lastCommitMs }),
      replication: replicationStats(this.replica),
      ...(damaged === undefined ? {} : { damaged }),
      ...(repairs === 0 ? {} : { repairs }),
    };
  }

  /** Closes all files; what is in memory only stays in the log. */
  close(): void {
    try {
      this.replica.close();
      this.healer.stop();
    } finally {
      this.readViews.clear();
      this.pins.clear();
      closeVnodeFiles(this);
    }
  }
}

/** What is being opened. */
interface Opening {
  readonly services: VnodeServices;
  readonly folder: string;
  readonly config: VnodeConfig;
}

/** Opens meta and store; nothing stays open when it throws. */
function openFiles({ services, folder, config }: Opening): VnodeFiles {
  const { fs, clock, logger, openFiles, cache, reserveBytes } = services;
  finishInstall(fs, folder);
  for (const name of VNODE_FOLDERS) fs.makeFolder(`${folder}/${name}`); // synced with the replica's state
  const options = {
    fs,
    options: config.options,
    clock,
    logger,
    ...(openFiles === undefined ? {} : { openFiles }),
    ...(cache === undefined ? {} : { cache }),
    ...(reserveBytes === undefined ? {} : { reserveBytes }),
  };
  return openVnodeFiles(options, folder);
}
