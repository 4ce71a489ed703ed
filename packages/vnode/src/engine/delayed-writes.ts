/**
 * Back-pressure: rows for a vnode that has no room wait here, unlogged, until a flush has made some. They are refused after a long
 * wait, or at once if waiting cannot help.
 *
 * The rows of a vnode keep their order. Changes of tables never wait and may overtake them, which their senders cannot tell from
 * a slow connection: nothing that waits has been acknowledged.
 */
import { ErrorCode, TaosError, type Clock, type MemoryLedger, type VgId } from '@tdnode/common';
import type { Vnode } from '../vnode.ts';
import type { VnodeWrite } from '../vnode-write.ts';
import type { EngineMemory } from './engine-memory.ts';

/** Shorter than the 30 s after which another dnode gives up a forwarded write without knowing its fate. */
export const MAX_DELAY_MS = 20_000;

/** What the engine provides. */
export interface DelayedWritesHost {
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly ledger: MemoryLedger;
  readonly memory: EngineMemory<Vnode>;
  find(vgId: VgId): Vnode | undefined;
  /** Carries writes out, or sets their errors. */
  run(vgId: VgId, writes: readonly VnodeWrite[]): void;
}

interface Delayed {
  readonly write: VnodeWrite;
  /** Monotonic ms. */
  readonly deadline: number;
}

/** The waiting rows of one engine, by vnode. */
export class DelayedWrites {
  readonly #host: DelayedWritesHost;
  readonly #queues = new Map<VgId, Delayed[]>();
  #settled: VnodeWrite[] = [];
  #bytes = 0;

  constructor(host: DelayedWritesHost) {
    this.#host = host;
  }

  /** Payload bytes that wait. */
  get bytes(): number {
    return this.#bytes;
  }

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  /** Runs the writes that may run now, and keeps or refuses the others. */
  submit(vgId: VgId, writes: readonly VnodeWrite[]): void {
    const host = this.#host;
    const vnode = host.find(vgId);
    if (vnode === undefined || (!this.#queues.has(vgId) && this.#mayRun(vnode)))
      return host.run(vgId, writes);
    const others = writes.filter(({ kind }) => kind !== 'submit');
    if (others.length > 0) host.run(vgId, others);
    const deadline = host.clock.monotonic() + MAX_DELAY_MS;
    const refusal = this.#flushFailure(vnode) ?? this.#queueFull(vnode);
    for (const write of writes) {
      if (write.kind !== 'submit') continue;
      if (refusal === undefined) this.#keep(vgId, { write, deadline });
      else write.error = refusal;
      host.ledger.note(refusal === undefined ? 'delayedWrites' : 'refusedWrites');
    }
  }

  /** Runs the writes that have room by now and refuses those that waited too long; returns whether there were any. */
  resume(): boolean {
    const before = this.#bytes;
    for (const [vgId, queue] of this.#queues) {
      const vnode = this.#host.find(vgId);
      if (vnode === undefined || this.#mayRun(vnode))
        this.#release(vgId, queue.length, (writes) => this.#host.run(vgId, writes));
      else this.#refuseOverdue(vnode, queue);
    }
    return this.#bytes < before;
  }

  /** Refuses all that waits for a vnode. */
  reject(vgId: VgId, error: TaosError): void {
    this.#refuse(vgId, Infinity, error);
  }

  /** Refuses all that waits. */
  rejectAll(error: TaosError): void {
    for (const vgId of this.#queues.keys()) this.reject(vgId, error);
  }

  /** Writes whose answer was postponed and is known now. Those that wait for other replicas come from their vnodes later. */
  takeSettled(): readonly VnodeWrite[] {
    const settled = this.#settled;
    if (settled.length > 0) this.#settled = [];
    return settled;
  }

  /** A vnode that takes no writes says so itself. While flushes fail, the WAL takes rows up to twice `cache` × `blocks`. */
  #mayRun(vnode: Vnode): boolean {
    const { memory } = this.#host;
    if (memory.hasRoom(vnode) || vnode.writeRefusal() !== undefined) return true;
    return vnode.flushError !== undefined && !vnode.isOverfull && !memory.isOverLimit;
  }

  #flushFailure(vnode: Vnode): TaosError | undefined {
    if (vnode.flushError === undefined) return undefined;
    const detail = `${this.#host.memory.shortage(vnode)}, and the flush failed: ${vnode.flushError}`;
    return new TaosError(ErrorCode.VND_IS_FULL, undefined, { detail });
  }

  #queueFull(vnode: Vnode): TaosError | undefined {
    return this.#host.memory.mayQueue ? undefined : this.#tooFast(vnode, 'too many writes wait');
  }

  #tooFast(vnode: Vnode, what: string): TaosError {
    const detail = `${this.#host.memory.shortage(vnode)}, and ${what} for a flush: reduce the write rate or retry`;
    return new TaosError(ErrorCode.VND_IS_FLOWCTRL, undefined, { detail });
  }

  #keep(vgId: VgId, delayed: Delayed): void {
    delayed.write.isWaiting = true;
    this.#bytes += delayed.write.length;
    const queue = this.#queues.get(vgId);
    if (queue === undefined) this.#queues.set(vgId, [delayed]);
    else queue.push(delayed);
  }

  #refuseOverdue(vnode: Vnode, queue: readonly Delayed[]): void {
    const now = this.#host.clock.monotonic();
    const failure = this.#flushFailure(vnode);
    if (failure === undefined && queue[0]!.deadline > now) return;
    const count = queue.filter(({ deadline }) => failure !== undefined || deadline <= now).length;
    const error = failure ?? this.#tooFast(vnode, `the write waited ${MAX_DELAY_MS / 1000} s`);
    for (let i = 0; i < count; i++) this.#host.ledger.note('refusedWrites');
    this.#refuse(vnode.config.vgId, count, error);
  }

  #refuse(vgId: VgId, count: number, error: TaosError): void {
    this.#release(vgId, count, (writes) => {
      for (const write of writes) write.error = error;
    });
  }

  /** Takes the first `count` writes out of a queue, and has `settle` treat them as if they had just come. */
  #release(vgId: VgId, count: number, settle: (writes: readonly VnodeWrite[]) => void): void {
    const queue = this.#queues.get(vgId) ?? [];
    const writes = queue.splice(0, count).map(({ write }) => write);
    if (queue.length === 0) this.#queues.delete(vgId);
    const posted = writes.filter(({ isPosted }) => isPosted);
    for (const write of writes) {
      this.#bytes -= write.length;
      write.isWaiting = write.isPosted = false;
    }
    settle(writes);
    for (const write of posted) {
      write.isPosted = true;
      if (!write.isWaiting) this.#settled.push(write);
    }
  }
}
