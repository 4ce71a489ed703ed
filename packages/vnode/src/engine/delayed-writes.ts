import { ErrorCode, TaosError, type Clock, type MemoryLedger, type VgId } from '@tdnode/common';
import type { Vnode } from '../vnode.ts';
import type { VnodeWrite } from '../vnode-write.ts';
import type { EngineMemory } from './engine-memory.ts';
import { MAX_SPACE_WAIT_MS } from './engine-space.ts';

/**
 * Longest wait for memory. Shorter than the 30 s after which another dnode abandons a forwarded
 * write with an unknown outcome.
 */
const MAX_DELAY_MS = 20_000;

/** The parts of the engine that `DelayedWrites` uses. */
export interface DelayedWritesHost {
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly ledger: MemoryLedger;
  readonly memory: EngineMemory<Vnode>;
  /**
   * Whether the vnode's writes should wait because space is being freed on the disk of one of its
   * replicas.
   */
  awaitsSpace(vnode: Vnode): boolean;
  /** Whether the vnode's disk has room for `bytes` and their flush. If so, they are counted. */
  admit(vnode: Vnode, bytes: number): boolean;
  find(vgId: VgId): Vnode | undefined;
  /** Executes the writes, or sets their errors. */
  run(vgId: VgId, writes: readonly VnodeWrite[]): void;
}

interface Delayed {
  readonly write: VnodeWrite;
  /** Monotonic ms. */
  readonly deadline: number;
}

/**
 * Back-pressure for one engine. Submits (writes of rows) for a vnode without free memory wait here,
 * before the WAL, until a flush has freed some. They are rejected after `MAX_DELAY_MS`, or at once
 * if the vnode's flush has failed or too many bytes are already waiting. Submits also wait while
 * disk space is being freed, but are never rejected for that.
 *
 * The submits of a vnode keep their order. Other writes, such as table changes, never wait and may
 * overtake them. A client cannot tell such reordering from a slow connection, because no waiting
 * write has been acknowledged.
 */
export class DelayedWrites {
  readonly #host: DelayedWritesHost;
  readonly #queues = new Map<VgId, Delayed[]>();
  #settled: VnodeWrite[] = [];
  #bytes = 0;

  constructor(host: DelayedWritesHost) {
    this.#host = host;
  }

  /** Payload bytes of the waiting writes. */
  get bytes(): number {
    return this.#bytes;
  }

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  /** Runs the writes that may run now, and queues or rejects the others. */
  submit(vgId: VgId, writes: readonly VnodeWrite[]): void {
    const host = this.#host;
    const vnode = host.find(vgId);
    if (vnode === undefined) return host.run(vgId, writes);
    const mayBegin = !this.#queues.has(vgId) && this.#mayRun(vnode);
    const firstDelayed = mayBegin
      ? writes.findIndex((write) => write.kind === 'submit' && !this.#takesSpace(vnode, write))
      : 0;
    if (firstDelayed === -1) return host.run(vgId, writes);

    const mustWait = ({ kind }: VnodeWrite, i: number): boolean =>
      kind === 'submit' && i >= firstDelayed;
    const others = writes.filter((write, i) => !mustWait(write, i));
    if (others.length > 0) host.run(vgId, others);
    const deadline = host.clock.monotonic() + MAX_DELAY_MS;
    const refusal = this.#flushFailure(vnode) ?? this.#queueFullError(vnode);
    for (const write of writes.filter(mustWait)) {
      if (refusal === undefined) this.#enqueue(vgId, { write, deadline });
      else write.error = refusal;
      host.ledger.recordEvent(refusal === undefined ? 'delayedWrites' : 'refusedWrites');
    }
  }

  /**
   * Runs the writes for which memory and disk space have become available, and rejects those that
   * are overdue or whose vnode's flush has failed. Returns whether any write left its queue.
   */
  resume(): boolean {
    const before = this.#bytes;
    for (const [vgId, queue] of this.#queues) {
      const vnode = this.#host.find(vgId);
      if (vnode !== undefined && !this.#mayRun(vnode)) {
        this.#refuseOverdue(vnode, queue);
        continue;
      }
      const count = vnode === undefined ? queue.length : this.#countWithSpace(vnode, queue);
      if (count > 0) this.#release(vgId, count, (writes) => this.#host.run(vgId, writes));
    }
    return this.#bytes < before;
  }

  /** Rejects all waiting writes of a vnode. */
  reject(vgId: VgId, error: TaosError): void {
    this.#refuse(vgId, Infinity, error);
  }

  rejectAll(error: TaosError): void {
    for (const vgId of this.#queues.keys()) this.reject(vgId, error);
  }

  /**
   * Removes and returns the writes that now have a result, but whose batch was already answered
   * with `LATER` (result to follow) for them. Those that went on to wait for a quorum are reported
   * by their vnode instead.
   */
  takeSettled(): readonly VnodeWrite[] {
    const settled = this.#settled;
    if (settled.length > 0) this.#settled = [];
    return settled;
  }

  /**
   * Whether the vnode's submits may run without waiting. They may if it has room, or if it
   * will reject them anyway. While its flushes fail, they also may up to twice `cache` × `blocks`,
   * unless the dnode is over its memory limit.
   */
  #mayRun(vnode: Vnode): boolean {
    const { memory } = this.#host;
    if (this.#awaitsSpace(vnode)) return vnode.writeRefusal() !== undefined;
    if (memory.hasCapacity(vnode) || vnode.writeRefusal() !== undefined) return true;
    return vnode.flushError !== undefined && !vnode.isOverfull && !memory.isOverLimit;
  }

  #awaitsSpace(vnode: Vnode): boolean {
    if (!this.#host.awaitsSpace(vnode)) return false;
    return this.#canAwaitSpace(this.#queues.get(vnode.config.vgId)?.[0]?.deadline ?? Infinity);
  }

  /**
   * Whether a write may go on waiting for disk space. It may not after `MAX_SPACE_WAIT_MS`, or if
   * too many bytes are queued; it is then tried with the space that there is.
   */
  #canAwaitSpace(deadline: number): boolean {
    const { memory, clock } = this.#host;
    return memory.mayQueue && clock.monotonic() < deadline - (MAX_DELAY_MS - MAX_SPACE_WAIT_MS);
  }

  /** Whether a submit goes to the disk now: it fits, or waiting would not help it. */
  #takesSpace(vnode: Vnode, write: VnodeWrite, deadline = Infinity): boolean {
    if (this.#host.admit(vnode, write.length)) return true;
    const isStuck = vnode.flushError !== undefined || vnode.writeRefusal() !== undefined;
    return isStuck || !this.#canAwaitSpace(deadline);
  }

  /** Returns how many writes at the head of a queue go to the disk now. */
  #countWithSpace(vnode: Vnode, queue: readonly Delayed[]): number {
    const first = queue.findIndex(
      ({ write, deadline }) => !this.#takesSpace(vnode, write, deadline),
    );
    return first === -1 ? queue.length : first;
  }

  #flushFailure(vnode: Vnode): TaosError | undefined {
    // A flush that found no space will be repeated when there is some.
    if (vnode.flushError === undefined || this.#awaitsSpace(vnode)) return undefined;
    const detail = `${this.#host.memory.shortage(vnode)}, and the flush failed: ${vnode.flushError}`;
    return new TaosError(ErrorCode.VND_IS_FULL, undefined, { detail });
  }

  #queueFullError(vnode: Vnode): TaosError | undefined {
    return this.#host.memory.mayQueue
      ? undefined
      : this.#flowControlError(vnode, 'too many writes wait');
  }

  #flowControlError(vnode: Vnode, what: string): TaosError {
    const detail = `${this.#host.memory.shortage(vnode)}, and ${what} for a flush: reduce the write rate or retry`;
    return new TaosError(ErrorCode.VND_IS_FLOWCTRL, undefined, { detail });
  }

  #enqueue(vgId: VgId, delayed: Delayed): void {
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
    const error =
      failure ?? this.#flowControlError(vnode, `the write waited ${MAX_DELAY_MS / 1000} s`);
    for (let i = 0; i < count; i++) this.#host.ledger.recordEvent('refusedWrites');
    this.#refuse(vnode.config.vgId, count, error);
  }

  #refuse(vgId: VgId, count: number, error: TaosError): void {
    this.#release(vgId, count, (writes) => {
      for (const write of writes) write.error = error;
    });
  }

  /**
   * Dequeues the first `count` writes and passes them to `settle` as if they had just arrived.
   * `isPosted` (the write's batch has been answered) is cleared meanwhile, so that a write that
   * settles at once is reported here and not also by its vnode.
   */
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
