import type { MessagePort } from 'node:worker_threads';
import {
  relayLogEntry,
  systemClock,
  threadWatch,
  type Clock,
  type Logger,
  type VgId,
} from '@tdnode/common';
import {
  imageCalls,
  implement,
  type ImageService,
  type MemberChange,
  type VnodeConfig,
  type VnodeService,
} from '@tdnode/contracts';
import { vnodeMethods } from './engine-calls.ts';
import { EngineSupervisor, type EngineEvent } from './engine-supervisor.ts';
import { visitFrames } from './frame-run.ts';
import type { Outbox } from './outbox.ts';
import type { Scheduler, StartEngine } from './port.ts';
import {
  MIN_TRANSFER_BYTES,
  type FromEngine,
  type LinkMessage,
  type OpenedVnode,
  type ReplicaFrame,
  type RoleChange,
} from './protocol.ts';
import { applyStatsChanges, type EngineStats } from './stats-changes.ts';

/** Dependencies and settings of an `EngineClient`. */
export interface EngineClientServices {
  readonly scheduler: Scheduler;
  /** Receives the engines' log lines. */
  readonly logger: Logger;
  /** Measures engine uptime, restarts and writes. Default: the system clock. */
  readonly clock?: Clock;
  /** Limits the bytes of writes queued for each engine; beyond it, writes are rejected. */
  readonly queueBytes?: number | undefined;
  /**
   * Called when an engine has exited and cannot be restarted. Its vnodes are unavailable until the
   * process restarts.
   */
  readonly onLost?: (error: Error) => void;
}

/**
 * The main thread's client of its engines, and the `VnodeService` for this dnode's vnodes. A vnode
 * belongs to engine `vgId % engines`.
 *
 * Writes and inbound replication frames (messages between replicas) are batched by each engine's
 * `Outbox`. Any other message is sent within the tick, after the pending batch.
 */
export class EngineClient {
  /** The vnodes of this dnode. */
  readonly vnodes: VnodeService = {
    ...vnodeMethods((vgId) => this.#engine(vgId)),
    write: (vgId, kind, payload) => {
      const { outbox } = this.#engine(vgId);
      const written = outbox.add(vgId, kind, payload);
      outbox.sendSoon();
      return written;
    },
  };
  /**
   * The calls that copy this dnode's vnodes as images (a snapshot plus the WAL after it), or build
   * new vnodes from images.
   */
  readonly images: ImageService = implement(
    imageCalls,
    (_, method) => (request) => this.#engine(request.vgId).call(method, request),
  );
  readonly #engines: readonly EngineSupervisor[];
  readonly #services: EngineClientServices;
  readonly #opened: OpenedVnode[] = [];
  /** By engine, the last result of `statsOf`. */
  readonly #stats: EngineStats[] = [];
  readonly #onOpen = new Set<(engine: number) => void>();
  #onReady: (() => void) | undefined;
  #onStartFailed: ((error: Error) => void) | undefined;
  #enginesReady = 0;
  #sendFrame: ((frame: ReplicaFrame) => void) | undefined;
  #roleChanged: ((change: RoleChange) => void) | undefined;

  /** Resolves when all engines have opened their vnodes. */
  static async start(
    starts: readonly StartEngine[],
    services: EngineClientServices,
  ): Promise<EngineClient> {
    const client = new EngineClient(starts, services);
    await new Promise<void>((resolve, reject) => {
      client.#onReady = resolve;
      client.#onStartFailed = reject;
    });
    return client;
  }

  private constructor(starts: readonly StartEngine[], services: EngineClientServices) {
    this.#services = services;
    const { clock = systemClock, scheduler, logger } = services;
    const supervisorServices = {
      clock,
      scheduler,
      logger,
      queueBytes: services.queueBytes,
      receive: (message: EngineEvent, outbox: Outbox) => this.#receive(message, outbox),
      onOpen: (index: number) => {
        for (const opened of this.#onOpen) opened(index);
      },
      onLost: (error: Error) => {
        if (this.#enginesReady < starts.length) this.#onStartFailed?.(error);
        else services.onLost?.(error);
      },
    };
    this.#engines = starts.map((start, i) => new EngineSupervisor(i, start, supervisorServices));
  }

  /**
   * Calls `opened` for each engine whose vnodes are open, now and after every restart. Only then
   * may another thread be attached to that engine. Returns a function that unsubscribes.
   */
  onOpen(opened: (engine: number) => void): () => void {
    this.#onOpen.add(opened);
    this.#engines.forEach((engine, i) => {
      if (engine.isOpen) opened(i);
    });
    return () => void this.#onOpen.delete(opened);
  }

  /**
   * Gives another thread a direct connection to an engine. That thread, numbered `requester` (see
   * `MAX_REQUESTERS`), holds the other end of `port`.
   */
  attach(engine: number, requester: number, port: MessagePort): void {
    this.#engines[engine]!.attach(requester, port);
  }

  /** Whether an engine runs and has opened its vnodes. */
  isOpen(engine: number): boolean {
    return this.#engines[engine]!.isOpen;
  }

  /** Sends a message about its own connections to an engine, which must be open. */
  postLinks(engine: number, message: LinkMessage): void {
    this.#engines[engine]!.post(message);
  }

  /** The vnodes found on disk at startup, including those that failed to open. */
  get opened(): readonly OpenedVnode[] {
    return this.#opened;
  }

  /**
   * Creates a vnode. Incarnation 0 is an initial member of the vgroup; a later one joins an
   * existing vgroup, and `config.replicas` then lists all members.
   */
  async create(config: VnodeConfig, incarnation = 0): Promise<void> {
    await this.#engine(config.vgId).call('create', { config, incarnation });
  }

  /**
   * Changes a vgroup's membership or transfers its leadership. Throws RedirectError unless the
   * leader is on this dnode. Resolves when the change is final, or the transfer has started. A
   * change that is already in effect succeeds.
   */
  async changeMembers(vgId: VgId, change: MemberChange): Promise<void> {
    await this.#engine(vgId).call('changeMembers', { vgId, change });
  }

  /** Makes a vnode refuse new reads, and returns the number of streams that still read it. */
  retire(vgId: VgId): Promise<number> {
    return this.#engine(vgId).call('retire', { vgId });
  }

  /** Sets the dnode id. Vnodes stay closed until it is known. */
  identify(dnodeId: number): void {
    for (const engine of this.#engines) engine.identify(dnodeId);
  }

  /**
   * Sets the transport for outbound frames. `send` must copy a frame before it returns. It may drop
   * frames; replication resends them.
   */
  onSend(send: (frame: ReplicaFrame) => void): void {
    this.#sendFrame = send;
  }

  /** Sets the callback for changes of a local replica's role or term. */
  onRole(changed: (change: RoleChange) => void): void {
    this.#roleChanged = changed;
  }

  /** Queues a frame from another dnode's replica. `bytes` is copied. */
  receiveFrame(vgId: VgId, bytes: Uint8Array): void {
    const { outbox } = this.#engine(vgId);
    outbox.addFrame(vgId, bytes);
    outbox.sendSoon();
  }

  /** Reports a broken connection to a dnode, so that elections need not wait for the timeout. */
  peerLost(dnodeId: number): void {
    for (const engine of this.#engines) engine.post({ kind: 'peerLost', peer: dnodeId });
  }

  async alter(config: VnodeConfig): Promise<void> {
    await this.#engine(config.vgId).call('alter', config);
  }

  async drop(vgId: VgId): Promise<void> {
    await this.#engine(vgId).call('drop', { vgId });
  }

  /**
   * Flushes all final writes synchronously, blocking the engine as a shutdown does. For tests;
   * statements use `vnodes.flush`.
   */
  async flush(vgId: VgId): Promise<void> {
    await this.#engine(vgId).call('flushNow', { vgId });
  }

  /**
   * Transfers leadership to other replicas before a planned shutdown. Resolves when that is done or
   * has timed out.
   */
  async handOver(): Promise<void> {
    await Promise.all(this.#callAll('handOver'));
  }

  /** Flushes and closes all vnodes and terminates the engines. Throws the first error. */
  async close(): Promise<void> {
    const results = await Promise.allSettled(this.#callAll('close'));
    for (const engine of this.#engines) await engine.terminate();
    const failed = results.find((result) => result.status === 'rejected');
    if (failed !== undefined) throw failed.reason;
  }

  /** Number of engines. */
  get size(): number {
    return this.#engines.length;
  }

  /** Resolves when the engine has worked through its earlier messages and replied. */
  async ping(engine: number): Promise<void> {
    await this.#engines[engine]!.call('ping', undefined);
  }

  /** The index of the engine that owns a vgroup's vnode. */
  engineOf(vgId: number): number {
    return vgId % this.#engines.length;
  }

  /** Reads the statistics of all vnodes of an engine, with one message each way. */
  async statsOf(engine: number): Promise<EngineStats> {
    const changes = await this.#engines[engine]!.call('statsChanges', undefined);
    this.#stats[engine] = applyStatsChanges(this.#stats[engine] ?? new Map(), changes);
    return this.#stats[engine];
  }

  #engine(vgId: VgId): EngineSupervisor {
    return this.#engines[this.engineOf(vgId)]!;
  }

  /** Calls every engine that is running. */
  #callAll(method: 'handOver' | 'close'): Promise<void>[] {
    const running = this.#engines.filter((engine) => engine.isRunning);
    return running.map((engine) => engine.call(method, undefined));
  }

  #receive(message: EngineEvent, outbox: Outbox): void {
    switch (message.kind) {
      case 'output':
        this.#handleOutput(outbox, message);
        return;
      case 'ready':
        this.#ready(message.vnodes);
        return;
      case 'stall':
        threadWatch.report(message.stall);
        return;
      case 'log':
        relayLogEntry(this.#services.logger, message);
        return;
    }
  }

  #ready(vnodes: readonly OpenedVnode[]): void {
    this.#opened.push(...vnodes);
    if (++this.#enginesReady === this.#engines.length) this.#onReady?.();
  }

  /**
   * Handles the output of one engine iteration. Frames are sent first: other replicas are waiting
   * for them, and the engine is waiting to reuse their buffers.
   */
  #handleOutput(outbox: Outbox, output: Extract<FromEngine, { kind: 'output' }>): void {
    const { responses, sent = [], late, roles = [] } = output;
    for (const [peer, lane, run] of sent) {
      visitFrames(run, (vgId, bytes) => this.#sendFrame?.({ vgId, peer, bytes, lane }));
      if (lane !== 'bulk' && run.length >= MIN_TRANSFER_BYTES) outbox.recycle(run.buffer);
    }
    outbox.settle(responses, late);
    for (const change of roles) this.#roleChanged?.(change);
  }
}
