import {
  Account,
  CorruptionError,
  ErrorCode,
  MemoryLedger,
  Prefetcher,
  TaosError,
  describeUnexpected,
  errorMessageOf,
  reportIfBug,
  systemRandom,
  yieldToEventLoop,
  type Clock,
  type DiskAccount,
  type Random,
  type ResourcePool,
  type ScratchDisk,
  type VgId,
} from '@tdnode/common';
import {
  optionsHash,
  type FlushProgress,
  type FlushRequest,
  type SeriesSearch,
  type VnodeConfig,
} from '@tdnode/contracts';
import type { RunFragment } from '@tdnode/query';
import { OpenFiles, PageCache } from '@tdnode/tsdb';
import type { MetaLoader } from '../meta/meta-loader.ts';
import { measureDiskUsage } from '../disk-usage.ts';
import { findOldestRows } from '../retention/oldest-rows.ts';
import { findSeries } from '../find-series.ts';
import { advanceFlush } from '../flush-request.ts';
import { shareScrubBytes } from '../heal/scrub.ts';
import { matchTables } from '../permitted-tables.ts';
import { findCutSchemas } from '../retention/cut-schemas.ts';
import { expiredTables } from '../retention/expired-tables.ts';
import { runWrites } from '../run-writes.ts';
import { rowRanges } from '../row-ranges.ts';
import { measureTableLoads } from '../table-loads.ts';
import { readUndoRows, undoSources } from '../undo/read-undo.ts';
import { readVnode } from '../vnode-read.ts';
import type { VnodeWrite } from '../vnode-write.ts';
import { Vnode } from '../vnode.ts';
import { BackgroundScheduler } from './background-scheduler.ts';
import { DelayedWrites } from './delayed-writes.ts';
import type { EngineHandlers, EngineMethod } from './engine-calls.ts';
import { EngineImages } from './engine-images.ts';
import { EngineMemory } from './engine-memory.ts';
import { HeldChanges } from './held-changes.ts';
import { initialMembers } from './initial-members.ts';
import { FragmentRunner, type RunningFragment, type StreamHead } from './fragment-runner.ts';
import { WriteBatch } from './write-batch.ts';
import type { FrameShortcut } from './outgoing-frames.ts';
import type { PostFromEngine, Scheduler } from './port.ts';
import {
  toWire,
  type CallMessage,
  type BatchResponse,
  type OpenedVnode,
  type ReadMessage,
  type ToEngine,
} from './protocol.ts';
import { EngineReplication } from './replication.ts';
import { SentStats } from './stats-changes.ts';
import { SyncTimer } from './sync-timer.ts';
import { VnodeDisks, type DiskServices } from './vnode-disks.ts';
import { createVnodeFolder, setVnodeAside, writeConfig } from './vnode-folder.ts';
import { VnodeSlots } from './vnode-slots.ts';
import { EngineSpace } from './engine-space.ts';
import { findUnlistedTags, readTagValues } from '../tag-values.ts';

type RetentionCall =
  | 'oldestRows'
  | 'cutSchemas'
  | 'space'
  | 'expiredTables'
  | 'removeExpired'
  | 'removedBefore';

/** The length of one time slice of queries. */
const SLICE_MS = 5;
/**
 * Time slice of background work. It is shorter than that of queries, because a writer that awaits
 * its acknowledgement is stalled for the whole slice.
 */
const BACKGROUND_MS = 1;
/**
 * Time slice of a flush that writes are waiting for, or soon will be, and of a compaction that is
 * falling behind.
 */
const URGENT_MS = 5;
/** How often memory or disk space is checked while it is short, since other engines also fill and free it. */
const MEMORY_TICK_MS = 20;
/** How often vnodes are ticked for periodic work. */
const TICK_MS = 1000;

/**
 * The calls that leave a vnode's held changes waiting for their rows. The mnode knows which tables
 * its search for series may miss.
 */
const IGNORING_HELD_CHANGES: ReadonlySet<EngineMethod> = new Set([
  'holdChanges',
  'confirmChanges',
  'findSeries',
]);

/** Dependencies and settings of an `Engine`. */
export interface EngineServices extends DiskServices {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly post: PostFromEngine;
  /** If omitted, all replication frames go through `post`. */
  readonly shortcut?: FrameShortcut;
  /** `runFragment` of package query. */
  readonly runFragment: (...args: [...Parameters<RunFragment>, Account]) => ReturnType<RunFragment>;
  /** What the accounts of reads draw on. If omitted, only each fragment's own budget applies. */
  readonly pool?: ResourcePool | undefined;
  /** Where the operators of queries spill. If omitted, they do not. */
  readonly scratch?: ScratchDisk | undefined;
  /** This engine owns the vnodes with `vgId % count === index`. */
  readonly index: number;
  readonly count: number;
  /** If omitted, no vnode opens until an `identify` message arrives. */
  readonly dnodeId?: number;
  /** Whether the cluster has an arbitrator. */
  readonly hasArbitrator?: () => boolean;
  /** `electionTimeout` of taos.cfg, if it is set. */
  readonly electionTimeoutMs?: number | undefined;
  /** This and the next function report the cluster's state, as described in `VnodeServices`. */
  readonly clocksAgree?: () => boolean;
  readonly featureLevel?: () => number;
  /** Bytes per WAL segment. Default: the WAL's own. */
  readonly segmentBytes?: number;
  /**
   * Bytes per second that the scrub (the background verification of checksums) may read, over this
   * engine's vnodes; omitted or 0: no scrub.
   */
  readonly scrubRate?: number;
  /**
   * Memory accounting shared by all engines. If omitted, only `cache` × `blocks` limits memtables.
   */
  readonly ledger?: MemoryLedger;
  /** See `VnodeServices.archiveBytes`. */
  readonly archiveBytes?: () => number;
  /** Randomizes election timeouts. Default: the system's generator. */
  readonly random?: Random;
}

/**
 * Runs the vnodes of one thread, alternating between draining its message queue and other work.
 *
 * A drain processes all queued messages. Consecutive `work` messages are merged: their writes are
 * executed with one WAL write per vnode, and then their replication frames (messages from other
 * replicas) are delivered. Any other message is handled after the `work` messages before it. The
 * resulting write responses and frames are sent as one message. Between drains, queries and
 * background work (flush, compaction, retention) run in short time slices, which bounds the latency
 * that they add to writes.
 *
 * Only the tick, once a second, visits all vnodes. Everything else ends with `#followUp`, which
 * examines the vnodes that were used, and schedules a time slice only if work is left.
 *
 * A vnode that cannot be opened is quarantined: calls to it fail with the reason, and the other
 * vnodes are not affected (see `VnodeSlots`).
 */
export class Engine {
  readonly #services: EngineServices;
  readonly #disks: VnodeDisks;
  readonly #slots: VnodeSlots;
  readonly #openFiles = new OpenFiles();
  readonly #cache = new PageCache();
  readonly #runner: FragmentRunner;
  readonly #replication: EngineReplication;
  readonly #memory: EngineMemory<Vnode>;
  /** By `DiskAccount.number`, for the disks that have had a vnode of this engine. */
  readonly #spaces = new Map<number, EngineSpace<Vnode>>();
  readonly #background = new BackgroundScheduler<Vnode>();
  /** The vnodes that have background work, are parked, or wait for permission to compact. */
  readonly #working = new Set<Vnode>();
  /**
   * Whether no vnode in `#working` got a slice last time, because each was parked (waiting for the
   * disk) or queued behind parked ones.
   */
  #isBackgroundParked = false;
  readonly #syncs: SyncTimer;
  readonly #delayed: DelayedWrites;
  readonly #held: HeldChanges;
  readonly #images: EngineImages;
  readonly #sentStats = new SentStats();
  readonly #handlers: EngineHandlers;
  /** Executed batches whose responses have not been sent. */
  #unansweredBatches: WriteBatch[] = [];
  #isScheduled = false;
  #isDraining = false;
  #isClosed = false;
  #cancelTimer: (() => void) | undefined;
  #cancelMemoryTimer: (() => void) | undefined;
  #scrubGrantedAt = -Infinity;

  constructor(services: EngineServices) {
    this.#services = services;
    const { clock, logger } = services;
    this.#runner = new FragmentRunner(services.post, clock, {
      onRunnable: () => this.#schedule(),
      onFailure: (vgId, cause) => {
        this.#slots.markActive(vgId as VgId);
        if (cause instanceof Error && toWire(cause).code === ErrorCode.VND_APP_ERROR)
          logger.error('VND', `vgId:${vgId}, a read failed: ${describeUnexpected(cause)}`);
      },
    });
    this.#disks = new VnodeDisks(services);
    this.#slots = new VnodeSlots({
      disks: this.#disks,
      clock,
      logger,
      open: (folder, config, loadedMeta) => this.#open(folder, config, loadedMeta),
      onRemoved: (vnode) => {
        this.#memory.forget(vnode);
        this.#working.delete(vnode);
      },
    });
    this.#syncs = new SyncTimer(services, (vgIds) => this.#sync(vgIds));
    const { index, count, ledger = MemoryLedger.of(count) } = services;
    this.#memory = new EngineMemory({
      ledger,
      index,
      clock,
      cache: this.#cache,
      activeVnodes: () => this.#slots.active,
      waitingBytes: () => this.#delayed.bytes,
      flush: (vnode) => this.#flushEarly(vnode),
    });
    this.#delayed = new DelayedWrites({
      clock,
      ledger,
      memory: this.#memory,
      awaitsSpace: (vnode) => this.#spaceOf(vnode).holdsWrites || vnode.replica.isPauseWanted,
      admit: (vnode, bytes) => this.#spaceOf(vnode).admit(bytes),
      find: (vgId) => this.#slots.find(vgId),
      run: (vgId, writes) => this.#runWrites(vgId, writes),
    });
    this.#held = new HeldChanges({
      scheduler: services.scheduler,
      run: (vgId, writes) => this.#delayed.submit(vgId, writes),
      endIteration: () => this.drain([]),
    });
    this.#replication = this.#newReplication();
    this.#images = this.#newImages();
    this.#handlers = this.#newHandlers();
  }

  #newReplication(): EngineReplication {
    const services = this.#services;
    const { clock, logger, scheduler, post, random = systemRandom } = services;
    return new EngineReplication(
      {
        clock,
        logger,
        scheduler,
        post,
        shortcut: services.shortcut,
        random,
        hasArbitrator: services.hasArbitrator ?? (() => false),
        electionTimeoutMs: services.electionTimeoutMs,
        allVnodes: () => this.#slots.all(),
        activeVnodes: () => this.#slots.active,
        find: (vgId) => this.#slots.find(vgId),
        abortReads: (vgId) =>
          this.#runner.abort(vgId, toWire(new TaosError(ErrorCode.VND_NOT_SYNCED))),
        takeResponses: () => this.#takeResponses(),
        takeDelayed: () => this.#delayed.takeSettled(),
        admit: (vnode, bytes) =>
          !this.#memory.isOverloaded(vnode) && this.#spaceOf(vnode).admit(bytes),
        reopen: (vnode) => this.#reopen(vnode),
        touched: (vnode) => {
          this.#slots.markActive(vnode.config.vgId);
          this.#tickOne(vnode);
          if (vnode.hasWork) this.#schedule();
        },
      },
      services.dnodeId,
    );
  }

  #newHandlers(): EngineHandlers {
    return {
      ...this.#images.handlers(),
      ...this.#retentionHandlers(),
      tids: ({ vgId, uids }) =>
        this.#withLease(vgId, ({ meta }) => Uint32Array.from(uids, (uid) => meta.tables.find(uid))),
      tags: ({ vgId, uid }) =>
        this.#withLease(vgId, (vnode) => this.#onceCommitted(vnode, vnode.meta.tagsOf(uid))),
      tagValues: ({ vgId, lastSplit }) =>
        this.#withLease(vgId, async (vnode) => {
          const values = await readTagValues(vnode.meta, lastSplit);
          return this.#onceCommitted(this.#leaderVnode(vgId), values);
        }),
      unlistedTags: (request) =>
        this.#withLease(request.vgId, ({ meta }) => findUnlistedTags(meta, request)),
      lastChange: ({ vgId }) => this.#wokenVnode(vgId).meta.lastChange,
      findSeries: (search) => this.#withLease(search.vgId, () => this.#findSeries(search)),
      holdChanges: ({ vgId, payload }) =>
        this.#withLease(vgId, (vnode) => this.#held.hold(vnode, payload)),
      confirmChanges: ({ vgId }) => this.#held.confirm(this.#leaderVnode(vgId)),
      matchTables: (match) => this.#withLease(match.vgId, ({ meta }) => matchTables(meta, match)),
      hasLeftCondition: (query) =>
        this.#withLease(query.vgId, ({ tagHistory }) => tagHistory.hasLeft(query)),
      diskUsage: ({ vgId, lastSplit }) =>
        this.#withLease(vgId, () => measureDiskUsage(() => this.#leaderVnode(vgId), lastSplit)),
      tableLoads: ({ vgId, uids }) =>
        this.#withLease(vgId, () => measureTableLoads(() => this.#leaderVnode(vgId), uids)),
      stats: ({ vgId }) => this.#wokenVnode(vgId).stats(),
      statsChanges: () => {
        for (const space of this.#spaces.values()) space.refresh();
        return this.#sentStats.changes(this.#slots.vgIds, (vgId) => this.#wokenVnode(vgId).stats());
      },
      catalog: ({ vgId, withTables }) =>
        this.#withLease(vgId, ({ meta }) => meta.catalog(withTables)),
      flush: (request) => this.#flush(request),
      rowRanges: ({ vgId, uids, tagIds }) =>
        this.#withLease(vgId, (vnode) => rowRanges(vnode, uids, tagIds)),
      undoSources: ({ vgId }) => this.#withLease(vgId, undoSources),
      replicaUndoRows: async (request) => {
        await this.#untilApplied(request.vgId, request.version);
        return readUndoRows(this.#slots.get(request.vgId), this.#services.place.fs, request);
      },
      create: ({ config, incarnation }) => this.#create(config, incarnation),
      alter: (config) => this.#alter(config),
      drop: ({ vgId }) => this.#drop(vgId),
      changeMembers: ({ vgId, change }) => this.#replication.change(this.#slots.get(vgId), change),
      retire: ({ vgId }) => {
        this.#slots.find(vgId)?.retire();
        return this.#runner.countOn(vgId);
      },
      flushNow: ({ vgId }) => this.#slots.get(vgId).flush(),
      handOver: () => this.#replication.handOver(),
      ping: () => {},
      close: () => this.#close(),
    };
  }

  #retentionHandlers(): Pick<EngineHandlers, RetentionCall> {
    return {
      oldestRows: ({ vgId, bytes }) => {
        const current = (): Vnode => this.#leaderVnode(vgId);
        const wake = (): void => {
          current().hasWork = true;
          this.#slots.markActive(vgId);
          this.#schedule();
        };
        return this.#withLease(vgId, () => findOldestRows({ current, wake }, bytes));
      },
      cutSchemas: (search) =>
        this.#withLease(search.vgId, (vnode) => findCutSchemas(vnode, search)),
      space: ({ vgId }) => this.#withLease(vgId, ({ space }) => space),
      expiredTables: (request) =>
        this.#withLease(request.vgId, (vnode) => expiredTables(vnode, request)),
      removeExpired: (order) =>
        this.#withLease(order.vgId, ({ remover }) => {
          remover.order(order);
          this.#slots.markActive(order.vgId);
        }),
      removedBefore: ({ vgId, schemaUids }) =>
        this.#withLease(vgId, ({ retention }) =>
          schemaUids.map((uid) => retention.removedBefore(uid)),
        ),
    };
  }

  #newImages(): EngineImages {
    const { place, scheduler, clock, logger, pool } = this.#services;
    const files = {
      fs: place.fs,
      clock,
      logger,
      pool,
      openFiles: this.#openFiles,
      cache: this.#cache,
    };
    return new EngineImages({
      disks: this.#disks,
      scheduler,
      files,
      dnodeId: () => this.#replication.dnodeId,
      has: (vgId) => this.#slots.has(vgId),
      get: (vgId) => this.#slots.get(vgId),
      open: (config, loadedMeta) => {
        this.#slots.open(config, loadedMeta);
        this.#replication.armTimer([this.#slots.get(config.vgId)]);
        this.#replication.sendOutput();
      },
      touch: (vnode) => {
        this.#replication.touch(vnode);
        this.#replication.endIteration();
        this.#schedule();
      },
    });
  }

  /** Opens the vnodes on disk and posts `ready`. */
  start(): void {
    const { index, count, post } = this.#services;
    const opened: OpenedVnode[] = [];
    for (const { vgId, config } of this.#disks.list((id) => id % count === index)) {
      const isReadable = !(config instanceof CorruptionError);
      const error = isReadable ? this.#slots.open(config) : this.#slots.quarantine(vgId, config);
      this.#flushAfterReplay();
      opened.push({
        vgId,
        error: error === undefined ? undefined : toWire(error),
        db: isReadable ? config.db : undefined,
        optionsHash: isReadable
          ? optionsHash(config.options, config.stableKeeps, config.feedKeep)
          : undefined,
      });
    }
    post({ kind: 'ready', vnodes: opened }, []);
    this.#replication.sendOutput();
    this.#replication.armTimer();
    this.#armTick();
    this.#followUp();
  }

  /**
   * Flushes synchronously if WAL replay has exceeded the memory limit, which may have been higher
   * before the restart.
   */
  #flushAfterReplay(): void {
    this.#memory.balance();
    if (!this.#memory.isOverLimit) return;
    for (const vnode of this.#slots.all())
      if (vnode.isFlushing) this.#runMaintenance(vnode, () => vnode.flush());
    this.#memory.balance();
  }

  /** Processes the queued messages. */
  drain(messages: readonly ToEngine[]): void {
    this.#isDraining = true;
    let batch: WriteBatch | undefined;
    let hasNonWorkMessages = false;
    for (const message of messages) {
      if (message.kind === 'work') {
        (batch ??= new WriteBatch()).add(message);
        if (message.spent !== undefined) this.#replication.recycle(message.spent);
        continue;
      }
      if (message.kind === 'frames') {
        for (const run of message.runs) (batch ??= new WriteBatch()).frames.push(run);
        if (message.spent !== undefined) this.#replication.recycle(message.spent);
        continue;
      }
      hasNonWorkMessages = true;
      if (batch !== undefined) this.#runBatch(batch);
      batch = undefined;
      this.#handle(message);
    }
    if (batch !== undefined) this.#runBatch(batch);
    this.#replication.endIteration();
    if (hasNonWorkMessages) this.#runner.pump(this.#services.clock.monotonic() + SLICE_MS);
    this.#isDraining = false;
    this.#followUp();
  }

  #open(folder: string, config: VnodeConfig, loadedMeta: MetaLoader | undefined): Vnode {
    const { place } = this.#services;
    const services = {
      ...this.#services,
      fs: place.fs,
      openFiles: this.#openFiles,
      cache: this.#cache,
      replication: this.#replication.services,
      onWake: () => this.#wake(config.vgId),
    };
    const vnode = Vnode.open(services, folder, config, loadedMeta);
    const { account } = vnode;
    if (!this.#spaces.has(account.number))
      this.#spaces.set(account.number, this.#newSpace(account, folder));
    return vnode;
  }

  #spaceOf({ account }: Vnode): EngineSpace<Vnode> {
    return this.#spaces.get(account.number)!;
  }

  #newSpace(account: DiskAccount, folder: string): EngineSpace<Vnode> {
    const { place, clock, logger } = this.#services;
    const disk = place.fs.diskOf?.(folder);
    return new EngineSpace({
      clock,
      logger,
      account,
      diskState: () => disk?.state ?? 'ok',
      vnodes: () => this.#slots.all().filter((vnode) => vnode.account.number === account.number),
      waitingBytes: () => this.#delayed.bytes,
      flush: (vnode) => this.#flushEarly(vnode),
    });
  }

  /**
   * Reopens a vnode whose replica has stopped after a disk failure or a bug. Does nothing while
   * memory holds the only copy of some records. Two cases are quarantined instead:
   * - A replica that a newer incarnation has replaced is moved to vnode_bak/ regardless of
   *   `vnodeBak`, since it may have the only copy of some rows.
   * - A replica with corrupt files stays in place.
   *
   * The mnode rebuilds either as soon as the other replicas can continue without it.
   */
  #reopen(vnode: Vnode): void {
    if (!vnode.mayReopen) return;
    const { config, replica } = vnode;
    const { logger } = this.#services;
    this.#runner.abort(config.vgId, toWire(new TaosError(ErrorCode.VND_NOT_SYNCED)));
    try {
      vnode.close();
    } catch (error) {
      logger.warn('VND', `vgId:${config.vgId}, not closed cleanly: ${errorMessageOf(error)}`);
    }
    const { failure } = replica;
    if (replica.isSuperseded)
      for (const disk of this.#disks.holders(config.vgId)) setVnodeAside(disk, config.vgId);
    const mustQuarantine = replica.isSuperseded || failure instanceof CorruptionError;
    if (mustQuarantine) this.#slots.quarantine(config.vgId, failure);
    else this.#slots.open(config);
  }

  /** Sets the dnode id and opens the vnodes that were waiting for it. */
  #identify(dnodeId: number): void {
    this.#replication.identify(dnodeId);
    this.#slots.openClosed();
    this.#replication.sendOutput();
    this.#replication.armTimer();
  }

  #runBatch(batch: WriteBatch): void {
    for (const [vgId, writes] of batch.byVnode) this.#held.run(vgId, writes);
    this.#unansweredBatches.push(batch);
    this.#replication.receive(batch.frames);
  }

  #takeResponses(): BatchResponse[] {
    if (this.#unansweredBatches.length === 0) return [];
    const done = this.#unansweredBatches;
    this.#unansweredBatches = [];
    if (done.length === 1) return done[0]!.responses(this.#isReplicated);
    return done.flatMap((batch) => batch.responses(this.#isReplicated));
  }

  readonly #isReplicated = (vgId: VgId): boolean =>
    this.#slots.peek(vgId)?.replica.isAlone === false;

  #runWrites(vgId: VgId, writes: readonly VnodeWrite[]): void {
    try {
      const vnode = this.#slots.get(vgId);
      this.#replication.touch(vnode);
      runWrites(vnode, writes);
    } catch (error) {
      reportIfBug(error);
      this.#slots.find(vgId)?.waiting.reject(error);
      for (const write of writes) write.error ??= error;
      return;
    }
    const vnode = this.#slots.get(vgId);
    // One with other replicas was touched, so the end of the iteration ticks it.
    if (vnode.replica.isAlone) this.#tickOne(vnode);
  }

  #tickOne(vnode: Vnode): void {
    this.#runMaintenance(vnode, () => vnode.tick());
  }

  /** Runs maintenance work and logs its errors. They fail no write, and the work is retried. */
  #runMaintenance(vnode: Vnode, work: () => void): void {
    try {
      work();
    } catch (error) {
      reportIfBug(error);
      this.#services.logger.error(
        'VND',
        `vgId:${vnode.config.vgId}, ${error instanceof Error ? error.message : String(error)}`,
      );
    }
  }

  /** Starts a flush before the vnode's own threshold is reached. */
  #flushEarly(vnode: Vnode): void {
    this.#slots.markActive(vnode.config.vgId);
    this.#replication.touch(vnode);
    this.#runMaintenance(vnode, () => vnode.flushUpTo(vnode.appliedVersion));
  }

  /** Does or schedules what the changes to the active vnodes require, and makes them inactive. */
  #followUp(): void {
    if (this.#isClosed) return;
    this.#enforceLimits();
    for (const vnode of this.#slots.takeActive()) {
      const { vgId } = vnode.config;
      if (vnode.hasWork) {
        this.#working.add(vnode);
        this.#isBackgroundParked = false;
      }
      if (vnode.waiting.hasSettled) this.#slots.markActive(vgId); // until the next output
      this.#syncs.set(vgId, vnode.syncDue);
    }
    const hasBackgroundWork = this.#working.size > 0 && !this.#isBackgroundParked;
    if (hasBackgroundWork || this.#runner.isRunnable) this.#schedule();
  }

  /** Starts the flushes that memory or disk space requires, and resumes delayed writes. */
  #enforceLimits(): void {
    let awaitsSpace = false;
    for (;;) {
      let hasOutput = this.#memory.balance();
      for (const space of this.#spaces.values()) {
        if (space.balance()) hasOutput = true;
        if (space.holdsWrites) awaitsSpace = true;
      }
      const hasResumed = this.#delayed.resume();
      if (!hasOutput && !hasResumed) break;
      this.#replication.endIteration();
    }
    if (!this.#memory.isNearLimit && !awaitsSpace && this.#delayed.isEmpty) return;
    this.#cancelMemoryTimer ??= this.#services.scheduler.later(MEMORY_TICK_MS, () => {
      this.#cancelMemoryTimer = undefined;
      this.#followUp();
    });
  }

  #handle(message: Exclude<ToEngine, { kind: 'work' | 'frames' }>): void {
    switch (message.kind) {
      case 'read':
        this.#read(message);
        return;
      case 'peerLost':
        this.#replication.peerLost(message.peer);
        return;
      case 'identify':
        this.#identify(message.dnodeId);
        return;
      case 'attach':
      case 'links':
      case 'adopt':
        return; // handled by the thread's entry point
      case 'detach':
        this.#replication.cancelReadsOf(message.requester);
        this.#runner.cancelAllOf(message.requester);
        return;
      case 'credit':
        this.#runner.addCredit(message.stream, message.count);
        return;
      case 'cancel':
        this.#replication.cancelRead(message.stream);
        this.#runner.cancel(message.stream);
        return;
      case 'call':
        this.#handleCall(message);
        return;
    }
  }

  /**
   * Starts a streaming read (a query, a feed read or a digest) as soon as the replica is ready for
   * it, or ends the stream with an error.
   */
  #read(message: ReadMessage): void {
    const { stream, name, request } = message;
    const { vgId } = request;
    this.#held.release(vgId);
    const refuse = (why: unknown): void =>
      this.#services.post(
        { kind: 'rows', stream, batches: [], isLast: true, error: toWire(why) },
        [],
      );
    const start = (): void => {
      try {
        const { pool, runFragment, scratch } = this.#services;
        const account = new Account(pool, 'owner' in request ? request.owner : undefined);
        const vnode = this.#slots.get(vgId);
        const open = (): RunningFragment =>
          readVnode(vnode, message, {
            runFragment: (fragment, scan) => runFragment(fragment, scan, account),
            account,
            scratch,
            clock: vnode.clock,
          });
        // The feed and digests read only committed versions.
        const gate: StreamHead['gate'] =
          message.method === 'query'
            ? (send, fail) => this.#replication.gate.pass(vnode, send, fail)
            : undefined;
        // A digest uses up its read view.
        const restart = message.method === 'digest' ? undefined : open;
        const { loads } = this.#services.place.fs;
        const prefetcher = loads && new Prefetcher(loads, 'query');
        const hasTinyBatches = message.method === 'feed';
        const head = { id: stream, vgId, name, account, gate, restart, prefetcher, hasTinyBatches };
        this.#runner.start(head, open());
        this.#schedule();
      } catch (error) {
        refuse(error);
      }
    };
    const atLeast = 'version' in request ? request.version : request.atLeast;
    const feed = message.method === 'feed' ? message.request : undefined;
    try {
      this.#replication.read({ stream, vgId, atLeast, start, refuse }, this.#slots.get(vgId), feed);
    } catch (error) {
      refuse(error);
    }
  }

  #onceCommitted<T>(vnode: Vnode, response: T): Promise<T> {
    return new Promise((resolve, reject) =>
      this.#replication.gate.pass(vnode, () => resolve(response), reject),
    );
  }

  async #findSeries(search: SeriesSearch): Promise<Float64Array> {
    for (;;) {
      const vnode = this.#leaderVnode(search.vgId);
      const uids = findSeries(vnode.meta, search);
      if (uids === undefined) {
        await yieldToEventLoop();
        continue;
      }
      // Rows do not affect the result, and the mnode sends its own changes again if they are lost.
      const areTagsCommitted = vnode.tagHistory.lastVersion <= vnode.replica.commit;
      return areTagsCommitted ? uids : this.#onceCommitted(vnode, uids);
    }
  }

  /** Resolves when this replica may serve a read that needs the version `atLeast`. */
  #untilApplied(vgId: VgId, atLeast: number): Promise<void> {
    return new Promise((start, refuse) =>
      this.#replication.read({ vgId, atLeast, start, refuse }, this.#slots.get(vgId)),
    );
  }

  async #flush(request: FlushRequest): Promise<FlushProgress> {
    const { vgId, version } = request;
    await this.#untilApplied(vgId, version);
    const vnode = this.#slots.get(vgId);
    this.#schedule();
    try {
      return advanceFlush(vnode, request);
    } catch (error) {
      vnode.healer.noteError(error);
      throw error;
    }
  }

  #handleCall<K extends EngineMethod>({ call, method, request }: CallMessage<K>): void {
    const { post } = this.#services;
    const succeed = (value: unknown): void => {
      const transfer = value instanceof Uint8Array ? [value.buffer as ArrayBuffer] : [];
      post({ kind: 'reply', call, value }, transfer);
    };
    const fail = (error: unknown): void => post({ kind: 'reply', call, error: toWire(error) }, []);
    try {
      if (request !== undefined && 'vgId' in request && !IGNORING_HELD_CHANGES.has(method))
        this.#held.release(request.vgId);
      const handler: EngineHandlers<K>[K] = this.#handlers[method];
      const value = handler(request);
      if (value instanceof Promise) value.then(succeed).catch(fail);
      else succeed(value);
    } catch (error) {
      fail(error);
    }
  }

  /** Runs `work` on the leader as soon as its lease covers this call, which is usually at once. */
  #withLease<T>(vgId: VgId, work: (vnode: Vnode) => T | Promise<T>): T | Promise<T> {
    const vnode = this.#leaderVnode(vgId);
    if (vnode.replica.hasLease()) return work(vnode);
    const leased = new Promise<void>((start, refuse) =>
      this.#replication.read({ vgId, atLeast: undefined, start, refuse }, vnode),
    );
    return leased.then(() => work(this.#leaderVnode(vgId)));
  }

  /**
   * Returns the vnode if it is the leader; otherwise throws a redirect. Also throws if the leader's
   * files could not be opened.
   */
  #leaderVnode(vgId: VgId): Vnode {
    const vnode = this.#wokenVnode(vgId);
    if (vnode.replica.role !== 'master') throw vnode.redirect();
    if (vnode.openError !== undefined) throw vnode.openError;
    return vnode;
  }

  /** Returns the vnode for reading, with its role up to date, also after a pause of this thread. */
  #wokenVnode(vgId: VgId): Vnode {
    const vnode = this.#slots.peek(vgId) ?? this.#slots.get(vgId);
    this.#replication.wake(vnode);
    return vnode;
  }

  #create(config: VnodeConfig, incarnation: number): void {
    if (this.#slots.has(config.vgId)) return;
    const first = initialMembers(config, incarnation, this.#replication.dnodeId);
    createVnodeFolder(this.#disks.forVnode(config.vgId), config, first);
    this.#slots.open(config);
    this.#replication.armTimer([this.#slots.get(config.vgId)]);
  }

  #alter(config: VnodeConfig): void {
    if (this.#slots.restoreConfig(config)) return this.#replication.armTimer();
    const vnode = this.#slots.get(config.vgId);
    this.#replication.touch(vnode);
    vnode.setConfig(config); // first, so that a longer `keep` applies even if the disk is full
    writeConfig(this.#disks.of(config.vgId), config);
  }

  #drop(vgId: VgId): void {
    if (!this.#slots.has(vgId)) return;
    const vnode = this.#slots.find(vgId);
    const dropped = new TaosError(ErrorCode.VND_IS_DROPPING, undefined, {
      detail: `the vnode of vgroup ${vgId} was dropped, or moved to another dnode, while the statement used it`,
    });
    this.#runner.abort(vgId, toWire(dropped));
    vnode?.waiting.reject(dropped);
    this.#delayed.reject(vgId, dropped);
    this.#replication.sendOutput();
    this.#slots.delete(vgId);
    try {
      vnode?.close();
    } finally {
      this.#disks.drop(vgId);
    }
  }

  /**
   * Flushes and closes all vnodes. Continues after a failure, and throws the first error at the
   * end.
   */
  #close(): void {
    this.#held.releaseAll();
    this.#isClosed = true;
    this.#cancelTimer?.();
    this.#cancelMemoryTimer?.();
    this.#syncs.close();
    this.#replication.close();
    this.#removeUnfinishedVnodes(Infinity);
    this.#delayed.rejectAll(new TaosError(ErrorCode.VND_IS_CLOSING));
    let failure: unknown;
    for (const vnode of this.#slots.all()) {
      const { vgId } = vnode.config;
      this.#runner.abort(vgId, toWire(new TaosError(ErrorCode.VND_IS_CLOSING)));
      vnode.waiting.reject(new TaosError(ErrorCode.VND_IS_CLOSING));
      try {
        vnode.flush();
        // Writes that are not final cannot be flushed and remain in the WAL, so sync it.
        if (!vnode.replica.isAlone && vnode.replica.failure === undefined) vnode.sync();
      } catch (error) {
        failure ??= error;
      }
      try {
        vnode.close();
      } catch (error) {
        failure ??= error;
      }
    }
    this.#replication.sendOutput();
    this.#slots.clear();
    this.#replication.gate.settle();
    if (failure !== undefined) throw failure;
  }

  /** Schedules `#work` to run after the queued messages. A drain decides that when it ends. */
  #schedule(): void {
    if (this.#isScheduled || this.#isDraining || this.#isClosed) return;
    this.#isScheduled = true;
    this.#services.scheduler.soon(() => {
      this.#isScheduled = false;
      if (!this.#isClosed) this.#work();
    });
  }

  /**
   * Runs one time slice of queries and background work, and reschedules itself while there is more.
   */
  #work(): void {
    const { clock } = this.#services;
    this.#runner.pump(clock.monotonic() + SLICE_MS);
    for (const vnode of this.#slots.active) if (vnode.hasWork) this.#working.add(vnode);
    const vnodes = Array.from(this.#working);
    this.#isBackgroundParked = true;
    this.#background.run(vnodes, (vnode, mayCompact) => {
      this.#isBackgroundParked = false;
      this.#slots.markActive(vnode.config.vgId);
      const isUrgent = this.#memory.isUrgent(vnode) || vnode.store.isCompactionBehind;
      const sliceMs = isUrgent ? URGENT_MS : BACKGROUND_MS;
      vnode.runSlice(clock.monotonic() + sliceMs, mayCompact);
      if (vnode.needsWalTrim) this.#tickOne(vnode);
      if (mayCompact && !vnode.hasWork && !vnode.isParked) this.#working.delete(vnode);
    });
    if (!vnodes.some(({ hasWork, isParked }) => hasWork || isParked)) this.#working.clear();
    this.#followUp();
  }

  /** Gives time to a vnode whose background work has waited for the disk. */
  #wake(vgId: VgId): void {
    this.#slots.markActive(vgId);
    this.#schedule();
  }

  /** Starts the WAL syncs that are due. */
  #sync(vgIds: readonly VgId[]): void {
    for (const vgId of vgIds) {
      const vnode = this.#slots.find(vgId);
      if (vnode !== undefined) this.#tickOne(vnode);
    }
    this.#followUp();
  }

  #armTick(): void {
    this.#cancelTimer = this.#services.scheduler.later(TICK_MS, () => this.#tick());
  }

  /**
   * Removes the vnodes that were being built for a restore or a split and have been idle for too
   * long at `now` (monotonic ms); all of them for Infinity.
   */
  #removeUnfinishedVnodes(now: number): void {
    try {
      this.#images.expire(now);
    } catch (error) {
      this.#services.logger.warn(
        'VND',
        `an unfinished vnode was not removed: ${errorMessageOf(error)}`,
      );
    }
  }

  #grantScrub(vnodes: readonly Vnode[]): void {
    const { clock, scrubRate = 0 } = this.#services;
    if (scrubRate === 0) return;
    const now = clock.monotonic();
    const seconds = Math.min(now - this.#scrubGrantedAt, TICK_MS) / 1000;
    this.#scrubGrantedAt = now;
    const scrubs = vnodes.map(({ healer }) => healer.scrub);
    shareScrubBytes(scrubs, scrubRate * seconds);
  }

  /** Lets every vnode look for work that time alone makes due, such as retention or a retry. */
  #tick(): void {
    this.#armTick();
    if (this.#replication.isIdentified && this.#slots.retry()) this.#replication.sendOutput();
    const vnodes = this.#slots.all();
    for (const vnode of vnodes) {
      this.#tickOne(vnode);
      vnode.hasWork = true;
    }
    this.#grantScrub(vnodes);
    this.#removeUnfinishedVnodes(this.#services.clock.monotonic());
    this.#replication.armTimer(vnodes);
    if (!this.#isScheduled) this.#work();
  }
}
