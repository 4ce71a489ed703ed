/**
 * The main thread's hold of its engines: `VnodeService` for the vnodes of this dnode. A vnode lives in the
 * engine `vgId % engines`. Writes and frames of other dnodes are gathered for the rest of the event loop's turn, and
 * while the engine is at work, and leave as one message per engine; everything else leaves at once, after what came
 * before it.
 */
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
import { EngineHold, type EngineNews } from './engine-hold.ts';
import { visitFrames } from './frame-run.ts';
import type { Outbox } from './outbox.ts';
import type { Scheduler, StartEngine } from './port.ts';
import type { FromEngine, OpenedVnode, ReplicaFrame, RoleChange } from './protocol.ts';

/** What a client stands on. */
export interface EngineClientServices {
  readonly scheduler: Scheduler;
  /** Where the engines' log lines go. */
  readonly logger: Logger;
  /** Of the lines about engines that ended; left out: the system's. */
  readonly clock?: Clock;
  /** See `Outbox`. */
  readonly queueBytes?: number | undefined;
  /** An engine ended and cannot be started anew: its vnodes are out of service until the program is. */
  readonly onLost?: (error: Error) => void;
}

/** See the head of this file. */
export class EngineClient {
  /** The vnodes of this dnode. */
  readonly vnodes: VnodeService = {
    ...vnodeMethods((vgId) => this.#engine(vgId)),
    write: (vgId, kind, payload) => {
      const written = this.#engine(vgId).outbox.add(vgId, kind, payload);
      this.#flushSoon();
      return written;
    },
  };
  /** Their images. */
  readonly images: ImageService = implement(
    imageCalls,
    (_, method) => (request) => this.#engine(request.vgId).call(method, request),
  );
  readonly #engines: readonly EngineHold[];
  readonly #services: EngineClientServices;
  readonly #opened: OpenedVnode[] = [];
  readonly #onOpen = new Set<(engine: number) => void>();
  #isFlushing = false;
  #onReady: (() => void) | undefined;
  #onUnopened: ((error: Error) => void) | undefined;
  #enginesReady = 0;
  #send: ((frame: ReplicaFrame) => void) | undefined;
  #roleChanged: ((change: RoleChange) => void) | undefined;

  /** Resolves when all engines have opened their vnodes. */
  static async start(
    starts: readonly StartEngine[],
    services: EngineClientServices,
  ): Promise<EngineClient> {
    const client = new EngineClient(starts, services);
    await new Promise<void>((resolve, reject) => {
      client.#onReady = resolve;
      client.#onUnopened = reject;
    });
    return client;
  }

  private constructor(starts: readonly StartEngine[], services: EngineClientServices) {
    this.#services = services;
    const { clock = systemClock, scheduler, logger } = services;
    const hold = {
      clock,
      scheduler,
      logger,
      queueBytes: services.queueBytes,
      receive: (message: EngineNews, outbox: Outbox) => this.#receive(message, outbox),
      onOpen: (index: number) => {
        for (const opened of this.#onOpen) opened(index);
      },
      onLost: (error: Error) => {
        if (this.#enginesReady < starts.length) this.#onUnopened?.(error);
        else services.onLost?.(error);
      },
    };
    this.#engines = starts.map((start, i) => new EngineHold(i, start, hold));
  }

  /**
   * Has `opened` hear of each engine whose vnodes are open, now and in its later lives: only then another thread may be given a way to
   * it. Returns the way to stop that.
   */
  onOpen(opened: (engine: number) => void): () => void {
    this.#onOpen.add(opened);
    this.#engines.forEach((engine, i) => {
      if (engine.isOpen) opened(i);
    });
    return () => void this.#onOpen.delete(opened);
  }

  /** Gives another thread, of that number (`ASKERS`), a way of its own to an engine: the other end of `port` is its. */
  admit(engine: number, asker: number, port: MessagePort): void {
    this.#engines[engine]!.admit(asker, port);
  }

  /** The vnodes found on disk at the start, and which of them do not serve. */
  get opened(): readonly OpenedVnode[] {
    return this.#opened;
  }

  /** `life`: 0 is one of the first members, a later one joins a vgroup that is there (`replicas` names all then). */
  async create(config: VnodeConfig, life = 0): Promise<void> {
    await this.#engine(config.vgId).call('create', { config, life });
  }

  /**
   * Changes the members of a vgroup, or hands its mastership over, where its master is here; else RedirectError.
   * Resolves when the change is committed (a transfer: under way). What is in force already is no error.
   */
  async changeMembers(vgId: VgId, change: MemberChange): Promise<void> {
    await this.#engine(vgId).call('changeMembers', { vgId, change });
  }

  /** Says which dnode this is; until then vnodes with replicas stay closed. */
  identify(dnodeId: number): void {
    for (const engine of this.#engines) engine.identify(dnodeId);
  }

  /**
   * Where frames for other dnodes go: to the transport, which copies them before it returns. What it does not take is
   * lost, and sent again.
   */
  onSend(send: (frame: ReplicaFrame) => void): void {
    this.#send = send;
  }

  /** Told when the role or the term of a replica here changes. */
  onRole(changed: (change: RoleChange) => void): void {
    this.#roleChanged = changed;
  }

  /** A frame of another dnode's replica; copied before this returns. */
  receiveFrame(vgId: VgId, bytes: Uint8Array): void {
    this.#engine(vgId).outbox.addFrame(vgId, bytes);
    this.#flushSoon();
  }

  /** The connection to a dnode broke: elections need not wait for silence. */
  peerLost(dnodeId: number): void {
    for (const engine of this.#engines) engine.post({ kind: 'peerLost', peer: dnodeId });
  }

  async alter(config: VnodeConfig): Promise<void> {
    await this.#engine(config.vgId).call('alter', config);
  }

  async drop(vgId: VgId): Promise<void> {
    await this.#engine(vgId).call('drop', { vgId });
  }

  /** Flushes what is final and blocks the engine meanwhile, as a stop does. For tests; statements use `vnodes.flush`. */
  async flush(vgId: VgId): Promise<void> {
    await this.#engine(vgId).call('flushNow', { vgId });
  }

  /** Before a planned end: hands masterships to other replicas; resolves when that is done, or came to nothing. */
  async handOver(): Promise<void> {
    await Promise.all(this.#callAll('handOver'));
  }

  /** Puts everything into files, closes it, and ends the engines. Throws the first thing that failed. */
  async close(): Promise<void> {
    const results = await Promise.allSettled(this.#callAll('close'));
    for (const engine of this.#engines) await engine.terminate();
    const failed = results.find((result) => result.status === 'rejected');
    if (failed !== undefined) throw failed.reason;
  }

  /** How many engines there are. */
  get size(): number {
    return this.#engines.length;
  }

  /** Resolves when the engine of that number has answered, in its turn. */
  async ping(engine: number): Promise<void> {
    await this.#engines[engine]!.call('ping', undefined);
  }

  #engine(vgId: VgId): EngineHold {
    return this.#engines[vgId % this.#engines.length]!;
  }

  #flushSoon(): void {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    this.#services.scheduler.soon(() => this.#flush());
  }

  #flush(): void {
    this.#isFlushing = false;
    for (const { outbox } of this.#engines) outbox.flushIfAnswered();
  }

  /** Calls the engines that are there. */
  #callAll(method: 'handOver' | 'close'): Promise<void>[] {
    const there = this.#engines.filter((engine) => engine.isThere);
    return there.map((engine) => engine.call(method, undefined));
  }

  #receive(message: EngineNews, outbox: Outbox): void {
    switch (message.kind) {
      case 'turn':
        this.#takeTurn(outbox, message);
        return;
      case 'ready':
        this.#ready(message.vnodes);
        return;
      case 'held':
        threadWatch.tell(message.held);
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

  /** Frames first: others wait for them, and the engine for their buffers. */
  #takeTurn(outbox: Outbox, turn: Extract<FromEngine, { kind: 'turn' }>): void {
    const { answers, sent = [], late = [], roles = [] } = turn;
    for (const { peer, lane, run } of sent) {
      visitFrames(run, (vgId, bytes) => this.#send?.({ vgId, peer, bytes, lane }));
      if (lane !== 'bulk') outbox.giveBack(run.buffer);
    }
    for (const answer of answers) outbox.settle(answer);
    for (const answer of late) outbox.settleLate(answer);
    for (const change of roles) this.#roleChanged?.(change);
  }
}
