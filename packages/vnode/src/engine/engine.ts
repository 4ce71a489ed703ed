/**
 * One engine: the vnodes of one thread, their mailbox, and the work between two drains of it.
 *
 * A drain takes all messages that wait: runs of writes are carried out vnode by vnode with one log write each,
 * then frames of other replicas; everything else happens in its place among them. At its end everything that it brought
 * forth leaves as one message, answers and frames. Between drains, queries and background work
 * (commit, compaction, retention) run in slices of at most 5 and 1 ms, so that no write waits for them longer.
 *
 * A vnode that cannot be opened is out of service, the others serve: `vnode-slots.ts`.
 */
import {
  CorruptionError,
  ErrorCode,
  TaosError,
  systemRandom,
  type Clock,
  type Logger,
  type Random,
  type VgId,
} from '@tdnode/common';
import { optionsHash, type MemberChange, type VnodeConfig } from '@tdnode/rpc';
import type { Scan } from '@tdnode/query';
import { OpenFiles } from '@tdnode/tsdb';
import { shareScrubBytes } from '../heal/scrub.ts';
import { Vnode } from '../vnode.ts';
import { readVnode } from '../vnode-read.ts';
import type { VnodeWrite } from '../vnode-write.ts';
import { runWrites } from '../run-writes.ts';
import { firstMembers } from './first-members.ts';
import { FragmentRunner, type RunningFragment } from './fragment-runner.ts';
import { WriteBatch } from './mailbox.ts';
import type { PostFromEngine, Scheduler } from './port.ts';
import { toWire, type FlushAnswer, type OpenedVnode, type ToEngine } from './protocol.ts';
import { EngineReplication } from './replication.ts';
import {
  createVnodeFolder,
  dropVnodeFolder,
  listVnodes,
  setVnodeAside,
  writeConfig,
  type VnodePlace,
} from './vnode-folder.ts';
import { VnodeSlots } from './vnode-slots.ts';

/** Longest time that queries run between two drains, ms. */
const SLICE_MS = 5;
/** The same of background work: shorter, since few writers wait for their acknowledgements at a time. */
const BACKGROUND_MS = 1;
/** How long writes may wait at a time for a commit to free memory, ms. */
const RELIEF_MS = 200;
/** How often a vnode is asked whether something is due, ms. */
const TICK_MS = 1000;

/** What an engine stands on. */
export interface EngineServices {
  readonly place: VnodePlace;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly scheduler: Scheduler;
  readonly post: PostFromEngine;
  /** Package query's `runFragment`. */
  readonly runFragment: (fragment: object, scan: Scan) => RunningFragment;
  /** This engine holds the vnodes whose vgId leaves `index` when divided by `count`. */
  readonly index: number;
  readonly count: number;
  /** Which dnode this is; left out: not known yet, and no vnode opens before. */
  readonly dnodeId?: number;
  /** Whether taos.cfg names an arbitrator. */
  readonly hasArbitrator?: boolean;
  /** `electionTimeout` of taos.cfg; left out: its default. */
  readonly electionTimeoutMs?: number | undefined;
  /** See `VnodeServices`. */
  readonly othersAgree?: () => boolean;
  readonly confirmations?: () => number;
  /** Bytes of one log segment; left out: the log's own default. */
  readonly segmentBytes?: number;
  /** Bytes per second that the scrub of these vnodes may read; omitted or 0: no scrub. */
  readonly scrubRate?: number;
  /** Of elections; left out: the system's. */
  readonly random?: Random;
}

/** See the head of this file. */
export class Engine {
  readonly #services: EngineServices;
  readonly #slots: VnodeSlots;
  readonly #openFiles = new OpenFiles();
  readonly #runner: FragmentRunner;
  readonly #replication: EngineReplication;
  /** Batches that have been carried out and not answered. */
  #done: WriteBatch[] = [];
  #isScheduled = false;
  #isClosed = false;
  #cancelTimer: (() => void) | undefined;
  #timerDue = Infinity;
  #scrubGrantedAt = -Infinity;

  constructor(services: EngineServices) {
    this.#services = services;
    this.#runner = new FragmentRunner(services.post, services.clock);
    const { clock, logger, scheduler, post, place, random = systemRandom } = services;
    this.#slots = new VnodeSlots({
      place,
      clock,
      logger,
      open: (folder, config) => this.#open(folder, config),
    });
    this.#replication = new EngineReplication(
      {
        clock,
        logger,
        scheduler,
        post,
        random,
        hasArbitrator: services.hasArbitrator ?? false,
        electionTimeoutMs: services.electionTimeoutMs,
        vnodes: () => this.#slots.vnodes(),
        find: (vgId) => this.#slots.find(vgId),
        abortReads: (vgId) =>
          this.#runner.abort(vgId, toWire(new TaosError(ErrorCode.VND_NOT_SYNCED))),
        takeAnswers: () => this.#takeAnswers(),
        startQuery: (query) => this.#startQuery(query),
        reopen: (vnode) => this.#reopen(vnode),
        touched: (vnode) => {
          this.#tickOne(vnode);
          if (vnode.hasWork) this.#schedule();
        },
      },
      services.dnodeId,
    );
  }

  /** Opens the vnodes on disk and says so. */
  start(): void {
    const { place, index, count, post } = this.#services;
    const opened: OpenedVnode[] = [];
    for (const { vgId, config } of listVnodes(place, (id) => id % count === index)) {
      const isReadable = !(config instanceof CorruptionError);
      const error = isReadable ? this.#slots.open(config) : this.#slots.quarantine(vgId, config);
      opened.push({
        vgId,
        error: error === undefined ? undefined : toWire(error),
        optionsHash: isReadable ? optionsHash(config.options, config.stableKeeps) : undefined,
      });
    }
    post({ kind: 'ready', vnodes: opened }, []);
    this.#replication.flush();
    this.#replication.arm();
    this.#arm();
    this.#schedule();
  }

  /** Takes the messages that wait. */
  drain(messages: readonly ToEngine[]): void {
    let batch = new WriteBatch();
    let frames: Uint8Array<ArrayBuffer>[] = [];
    let hasOthers = false;
    for (const message of messages) {
      if (message.kind === 'work') {
        batch.add(message);
        if (message.frames !== undefined) frames.push(...message.frames);
        if (message.spent !== undefined) this.#replication.giveBack(message.spent);
        continue;
      }
      hasOthers = true;
      this.#runBatch(batch);
      this.#replication.receive(frames);
      batch = new WriteBatch();
      frames = [];
      this.#handle(message);
    }
    this.#runBatch(batch);
    this.#replication.receive(frames);
    this.#replication.endTurn();
    if (hasOthers) this.#runner.pump(this.#services.clock.monotonic() + SLICE_MS);
    this.#schedule();
  }

  #open(folder: string, config: VnodeConfig): Vnode {
    const { place } = this.#services;
    const services = {
      ...this.#services,
      fs: place.fs,
      openFiles: this.#openFiles,
      reserveBytes: place.reserveBytes ?? 0,
      replication: this.#replication.services,
    };
    return Vnode.open(services, folder, config);
  }

  /**
   * Opens a vnode anew whose replica has ended: its disk failed, or it met a bug. One that the vgroup went on without is
   * moved to vnode_bak/, whatever `vnodeBak` says: it may have rows that nobody else has.
   * One that met damaged files stays where it is, out of service. Of both the mnode
   * makes a new copy as soon as the other replicas can go on without it.
   */
  #reopen(vnode: Vnode): void {
    if (!vnode.mayReopen) return;
    const { config, replica } = vnode;
    const { place, logger } = this.#services;
    this.#runner.abort(config.vgId, toWire(new TaosError(ErrorCode.VND_NOT_SYNCED)));
    try {
      vnode.close();
    } catch (error) {
      logger.warn('VND', `vgId:${config.vgId}, not closed cleanly: ${String(error)}`);
    }
    const { failure } = replica;
    if (replica.isSuperseded) setVnodeAside(place, config.vgId);
    const isOut = replica.isSuperseded || failure instanceof CorruptionError;
    if (isOut) this.#slots.quarantine(config.vgId, failure);
    else this.#slots.open(config);
  }

  /** Which dnode this is: vnodes can open now. */
  #identify(dnodeId: number): void {
    this.#replication.identify(dnodeId);
    this.#slots.openClosed();
    this.#replication.flush();
    this.#replication.arm();
  }

  #runBatch(batch: WriteBatch): void {
    if (batch.isEmpty) return;
    for (const [vgId, writes] of batch.byVnode) this.#runWrites(vgId, writes);
    this.#done.push(batch);
    this.#arm();
  }

  #takeAnswers(): FlushAnswer[] {
    if (this.#done.length === 0) return [];
    const done = this.#done;
    this.#done = [];
    return done.flatMap((batch) => batch.answers());
  }

  #runWrites(vgId: VgId, writes: readonly VnodeWrite[]): void {
    try {
      const vnode = this.#slots.get(vgId);
      this.#makeRoom(vnode);
      this.#replication.touch(vnode);
      runWrites(vnode, writes);
    } catch (error) {
      this.#slots.find(vgId)?.waiting.reject(error);
      for (const write of writes) write.error ??= error;
      return;
    }
    this.#tickOne(this.#slots.get(vgId));
  }

  /** Lets a vnode do what is due. What fails then fails no write: it is tried again. */
  #tickOne(vnode: Vnode): void {
    try {
      vnode.tick();
    } catch (error) {
      this.#services.logger.error(
        'VND',
        `vgId:${vnode.config.vgId}, ${error instanceof Error ? error.message : String(error)}`,
      );
    }
  }

  /** Lets writes wait for a commit when memory is full; refuses them when that does not help. */
  #makeRoom(vnode: Vnode): void {
    if (!vnode.isFull) return;
    const { clock } = this.#services;
    this.#tickOne(vnode);
    const giveUp = clock.monotonic() + RELIEF_MS;
    while (vnode.isFull && clock.monotonic() < giveUp) {
      if (vnode.runSlice(Math.min(giveUp, clock.monotonic() + SLICE_MS)) === 'idle') break;
    }
    if (!vnode.isOverfull) return;
    throw new TaosError(ErrorCode.VND_IS_FULL, undefined, {
      detail: `${vnode.store.memoryBytes} bytes are waiting to be flushed`,
    });
  }

  #handle(message: Exclude<ToEngine, { kind: 'work' }>): void {
    switch (message.kind) {
      case 'query':
        this.#askQuery(message);
        return;
      case 'peerLost':
        this.#replication.peerLost(message.peer);
        return;
      case 'identify':
        this.#identify(message.dnodeId);
        return;
      case 'visitor': // whoever runs the engine lets it in
        return;
      case 'left':
        this.#replication.cancelReadsOf(message.asker);
        this.#runner.cancelAllOf(message.asker);
        return;
      case 'credit':
        this.#runner.addCredit(message.stream, message.count);
        return;
      case 'cancel':
        this.#replication.cancelRead(message.stream);
        this.#runner.cancel(message.stream);
        return;
      case 'call':
        this.#answer(message);
        return;
    }
  }

  #askQuery(message: Extract<ToEngine, { kind: 'query' }>): void {
    try {
      this.#replication.read(message, this.#slots.get(message.vgId));
    } catch (error) {
      this.#refuseQuery(message.stream, error);
    }
  }

  #startQuery(message: Extract<ToEngine, { kind: 'query' }>): void {
    const { stream, vgId, fragment, name } = message;
    try {
      const running = readVnode(this.#slots.get(vgId), fragment, this.#services.runFragment);
      this.#runner.start(stream, { vgId, name }, running);
      this.#schedule();
    } catch (error) {
      this.#refuseQuery(stream, error);
    }
  }

  #refuseQuery(stream: number, why: unknown): void {
    const error = toWire(why);
    this.#services.post({ kind: 'rows', stream, batches: [], isLast: true, error }, []);
  }

  #answer(message: Extract<ToEngine, { kind: 'call' }>): void {
    const { call } = message;
    try {
      if (message.method === 'changeMembers') {
        this.#replication.change(
          call,
          this.#slots.get(message.vgId),
          message.argument as MemberChange,
        );
        return;
      }
      if (message.method === 'handOver') {
        this.#replication.handOver(call);
        return;
      }
      this.#services.post({ kind: 'reply', call, value: this.#call(message) }, []);
    } catch (error) {
      this.#services.post({ kind: 'reply', call, error: toWire(error) }, []);
    }
  }

  #call({ method, vgId, argument, life }: Extract<ToEngine, { kind: 'call' }>): unknown {
    switch (method) {
      case 'tids':
        return Uint32Array.from(argument as Float64Array, (uid) =>
          this.#master(vgId).meta.tables.find(uid),
        );
      case 'tags':
        return this.#master(vgId).meta.tagsOf(argument as number);
      case 'stats':
        return this.#slots.get(vgId).stats();
      case 'create':
        return this.#create(argument as VnodeConfig, life ?? 0);
      case 'alter':
        return this.#alter(argument as VnodeConfig);
      case 'drop':
        return this.#drop(vgId);
      case 'catalog':
        return this.#master(vgId).meta.catalog(argument as boolean);
      case 'flush':
        return this.#slots.get(vgId).flush();
      case 'changeMembers':
      case 'handOver':
      case 'ping':
        return undefined;
      case 'close':
        return this.#close();
    }
  }

  /** A vnode that may say what is so now. */
  #master(vgId: VgId): Vnode {
    const vnode = this.#slots.get(vgId);
    this.#replication.wake(vnode);
    if (vnode.readiness(undefined) !== 'ready') throw vnode.redirect();
    if (vnode.unopened !== undefined) throw vnode.unopened;
    return vnode;
  }

  #create(config: VnodeConfig, life: number): void {
    if (this.#slots.has(config.vgId)) return;
    const first = firstMembers(config, life, this.#replication.dnodeId);
    createVnodeFolder(this.#services.place, config, first);
    this.#slots.open(config);
    this.#replication.arm([this.#slots.get(config.vgId)]);
  }

  #alter(config: VnodeConfig): void {
    const vnode = this.#slots.get(config.vgId);
    this.#replication.touch(vnode);
    vnode.setConfig(config); // first: a longer `keep` holds even where the disk is too full for the file
    writeConfig(this.#services.place, config);
  }

  #drop(vgId: VgId): void {
    if (!this.#slots.has(vgId)) return;
    const vnode = this.#slots.find(vgId);
    this.#runner.abort(vgId, toWire(new TaosError(ErrorCode.VND_IS_DROPPING)));
    vnode?.waiting.reject(new TaosError(ErrorCode.VND_IS_DROPPING));
    this.#replication.flush();
    this.#slots.delete(vgId);
    try {
      vnode?.close();
    } finally {
      dropVnodeFolder(this.#services.place, vgId);
    }
  }

  /** Puts everything into files and closes it; goes on with the others when one fails, then throws. */
  #close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
    this.#replication.close();
    let failure: unknown;
    for (const vnode of this.#slots.vnodes()) {
      const { vgId } = vnode.config;
      this.#runner.abort(vgId, toWire(new TaosError(ErrorCode.VND_IS_CLOSING)));
      vnode.waiting.reject(new TaosError(ErrorCode.VND_IS_CLOSING));
      try {
        vnode.flush();
        // What no majority has synced stays in the log.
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
    this.#replication.flush();
    this.#slots.clear();
    if (failure !== undefined) throw failure;
  }

  /** Has `#work` called when messages that wait were taken. */
  #schedule(): void {
    if (this.#isScheduled || this.#isClosed) return;
    this.#isScheduled = true;
    this.#services.scheduler.soon(() => {
      this.#isScheduled = false;
      if (!this.#isClosed) this.#work();
    });
  }

  /** One slice of queries and background work; comes again while there is more. */
  #work(): void {
    const { clock } = this.#services;
    this.#runner.pump(clock.monotonic() + SLICE_MS);
    let isMore = this.#runner.isRunnable;
    for (const vnode of this.#slots.vnodes()) {
      if (!vnode.hasWork) continue;
      if (vnode.runSlice(clock.monotonic() + BACKGROUND_MS) === 'more') isMore = true;
      if (vnode.hasOldLog) this.#tickOne(vnode);
    }
    if (isMore) this.#schedule();
  }

  /** Arms the timer for the next thing that is due. */
  #arm(): void {
    if (this.#isClosed) return;
    const { clock, scheduler } = this.#services;
    let due = clock.monotonic() + TICK_MS;
    for (const { syncDue } of this.#slots.vnodes()) due = Math.min(due, syncDue);
    if (this.#cancelTimer !== undefined && due >= this.#timerDue) return;
    this.#cancelTimer?.();
    this.#timerDue = due;
    this.#cancelTimer = scheduler.later(Math.max(0, due - clock.monotonic()), () => this.#tick());
  }

  #grantScrub(): void {
    const { clock, scrubRate = 0 } = this.#services;
    if (scrubRate === 0) return;
    const now = clock.monotonic();
    const seconds = Math.min(now - this.#scrubGrantedAt, TICK_MS) / 1000;
    this.#scrubGrantedAt = now;
    const scrubs = Array.from(this.#slots.vnodes(), ({ healer }) => healer.scrub);
    shareScrubBytes(scrubs, scrubRate * seconds);
  }

  #tick(): void {
    this.#cancelTimer = undefined;
    if (this.#replication.isIdentified && this.#slots.retry()) this.#replication.flush();
    for (const vnode of this.#slots.vnodes()) {
      this.#tickOne(vnode);
      vnode.hasWork = true;
    }
    this.#grantScrub();
    this.#replication.arm();
    this.#arm();
    this.#schedule();
  }
}
