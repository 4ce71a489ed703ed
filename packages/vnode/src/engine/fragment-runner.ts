import {
  type Account,
  ColdRestart,
  FairQueue,
  InFlightMap,
  PAGE_BYTES,
  threadWatch,
  type Claim,
  type Clock,
  type Prefetcher,
} from '@tdnode/common';
import { cursorBytes } from '@tdnode/tsdb';
import type { AsyncSlice } from '@tdnode/query';
import { owned, packSmall } from './batch-buffers.ts';
import {
  MAX_REQUESTERS,
  MIN_TRANSFER_BYTES,
  STREAM_CREDIT,
  toWire,
  type Draft,
  type FromEngine,
  type WireError,
} from './protocol.ts';
import type { PostFromEngine } from './port.ts';

/**
 * A running fragment. Yields encoded batches, or undefined where it may be interrupted. A part also
 * yields the slices of its operators, and must not be resumed before they have run.
 */
export type RunningFragment = Generator<Uint8Array | AsyncSlice | undefined>;

/** About as long as the slices that fragments count for themselves. */
const ASYNC_SLICE_MS = 1;
/** Time slices after which a fragment counts as long-running. */
const LONG_RUNNING_SLICES = 16;
/** A fragment does not run ahead of its reader by more than this, besides one batch. */
const AHEAD_BYTES = 2 * 1024 * 1024;
/**
 * The most unread batches of a stream with `hasTinyBatches`. It replaces `STREAM_CREDIT` as long as
 * they total less than `PAGE_BYTES`.
 */
const TINY_BATCH_CREDIT = 1024;
/** Copies of a batch that exist at once: in the builders, which double, and with the reader. */
const BATCH_COPIES = 3;

/** The identity of a stream. */
export interface StreamHead {
  readonly id: number;
  /** The vnode it reads. */
  readonly vgId: number;
  /** The statement that it belongs to, for the watchdog's reports of a blocked thread. */
  readonly name: string;
  /** Closed when the stream ends. */
  readonly account: Account;
  /** Delays or refuses the sending of what was just read. If omitted, it is sent at once. */
  readonly gate?: ((send: () => void, fail: (error: unknown) => void) => void) | undefined;
  /** Creates the fragment anew. With it, a fragment that has just begun holds nothing while it waits. */
  readonly restart?: (() => RunningFragment) | undefined;
  /** Whether it is a read of the change feed, which has two batches for each supertable of a write. */
  readonly hasTinyBatches?: boolean;
  /** Closed when the stream ends. If omitted, the fragment's reads block the thread. */
  readonly prefetcher?: Prefetcher | undefined;
}

/** A fragment, and the memory that it holds between two time slices. */
class Stream {
  readonly head: StreamHead;
  fragment: RunningFragment;
  slices = 0;
  hasSent = false;
  /** What must run before the fragment goes on. */
  asyncSlice: AsyncSlice | undefined;
  /**
   * Ready for a time slice, in an asynchronous one, waiting for its reader, queued for memory or
   * for a disk, or ended with batches that are not read yet.
   */
  state: 'ready' | 'running' | 'waiting' | 'queued' | 'ended' = 'ready';
  /** The sizes of the batches that the reader has not consumed. */
  readonly #unread: number[] = [];
  #unreadBytes = 0;
  #largestBytes = 0;
  cursorBytes = 0;
  #needed: Claim | undefined;
  #ahead: Claim | undefined;

  constructor(head: StreamHead, fragment: RunningFragment) {
    this.head = head;
    this.fragment = fragment;
  }

  /** Whether the fragment may produce another batch. It runs ahead only on spare memory. */
  get mayRun(): boolean {
    if (this.#unreadBytes < PAGE_BYTES) return this.#unread.length < this.#smallCredit;
    if (this.#unread.length >= STREAM_CREDIT) return false;
    return this.#unreadBytes < AHEAD_BYTES && this.head.account.hasSpareMemory;
  }

  get #smallCredit(): number {
    return this.head.hasTinyBatches === true ? TINY_BATCH_CREDIT : STREAM_CREDIT;
  }

  get hasUnreadPages(): boolean {
    return this.#unreadBytes >= PAGE_BYTES;
  }

  addBatch(bytes: number): void {
    this.#unread.push(bytes);
    this.#unreadBytes += bytes;
    this.#largestBytes = Math.max(this.#largestBytes, bytes);
  }

  takeBatches(count: number): void {
    for (const bytes of this.#unread.splice(0, count)) this.#unreadBytes -= bytes;
  }

  /** Whether little is lost if the fragment starts again. */
  get canRestart(): boolean {
    return this.head.restart !== undefined && !this.hasSent && this.slices < LONG_RUNNING_SLICES;
  }

  /** Gives up all that the fragment has read. */
  restart(): void {
    this.fragment.return(undefined);
    this.fragment = this.head.restart!();
    this.asyncSlice = undefined;
    this.takeBatches(Infinity);
    this.cursorBytes = 0;
    this.#ahead?.set(0);
  }

  /**
   * Charges the account, and returns a promise if the stream must wait for what it needs to go on.
   * That charge grows by half at least, so a stream that has begun rarely waits again.
   */
  charge(isLast: boolean): Promise<void> | undefined {
    const { account } = this.head;
    const needed = (this.#needed ??= account.claim());
    const largest = this.#largestBytes;
    const bytes = isLast ? largest : BATCH_COPIES * largest + this.cursorBytes;
    let turn: Promise<void> | undefined;
    // Holding back the last batches would free nothing.
    if (isLast && !this.canRestart) needed.set(0);
    else if (isLast || bytes > needed.bytes * 1.5) turn = needed.wait(bytes);
    const uncovered = this.#unreadBytes - Math.min(largest, needed.bytes);
    (this.#ahead ??= account.forcedClaim()).set(Math.max(0, uncovered));
    return turn;
  }
}

/** What a `FragmentRunner` tells its engine. */
export interface RunnerListener {
  /** A fragment has thrown, and may have found damage to repair. */
  onFailure(vgId: number, cause: unknown): void;
  /** A fragment has got memory or data, or its asynchronous slice has ended, so `pump` may have work again. */
  onRunnable(): void;
}

/**
 * Runs an engine's fragments one time slice each, while their readers keep up. Users take turns,
 * and every other slice goes to fragments that have had few slices, so a small query finishes
 * quickly however many large ones run. A fragment that waits for its reader keeps its cursors open,
 * and its account pays for them and for the batches on their way.
 */
export class FragmentRunner {
  readonly #post: PostFromEngine;
  readonly #clock: Clock;
  readonly #streams = new InFlightMap<Stream>();
  /** The runnable streams: new ones, and long-running ones. */
  readonly #short = new FairQueue<number, Stream>();
  readonly #long = new FairQueue<number, Stream>();
  readonly #listener: RunnerListener | undefined;
  #prefersLong = false;

  constructor(post: PostFromEngine, clock: Clock, listener?: RunnerListener) {
    this.#listener = listener;
    this.#post = post;
    this.#clock = clock;
  }

  /** Whether any fragment can make progress. */
  get isRunnable(): boolean {
    return !this.#short.isEmpty || !this.#long.isEmpty;
  }

  start(head: StreamHead, fragment: RunningFragment): void {
    const stream = new Stream(head, fragment);
    this.#streams.set(head.id, stream);
    this.#enqueue(stream);
  }

  /** Records that a stream's reader has consumed `count` batches. */
  addCredit(id: number, count: number): void {
    const stream = this.#streams.get(id);
    stream?.takeBatches(count);
    if (stream?.state === 'waiting' && stream.mayRun) this.#enqueue(stream);
  }

  /** Stops a fragment and releases its resources. */
  cancel(id: number): void {
    const stream = this.#streams.take(id);
    if (stream === undefined) return;
    const { account } = stream.head;
    if (stream.state === 'ready') this.#queueOf(stream).remove(account.owner.user, stream);
    stream.fragment.return(undefined);
    stream.head.prefetcher?.close();
    account.close();
  }

  /** Cancels the streams of a thread that has exited. */
  cancelAllOf(requester: number): void {
    for (const { head } of this.#streams.values())
      if (head.id % MAX_REQUESTERS === requester) this.cancel(head.id);
  }

  /** Counts a vnode's streams that run, or whose last batches wait for their readers. */
  countOn(vgId: number): number {
    return [...this.#streams.values()].filter(({ head }) => head.vgId === vgId).length;
  }

  /** Fails all fragments on a vnode that is being dropped, closed or reopened. */
  abort(vgId: number, error: WireError): void {
    for (const { head, state } of this.#streams.values())
      if (head.vgId === vgId && state !== 'ended') this.#fail(head.id, error);
  }

  #fail(id: number, error: WireError): void {
    this.cancel(id);
    this.#post({ kind: 'rows', stream: id, batches: [], isLast: true, error }, []);
  }

  /** Runs fragments until `deadline` (monotonic ms). At least one gets a time slice. */
  pump(deadline: number): void {
    if (!this.isRunnable) return;
    let now = this.#clock.monotonic();
    do {
      const stream = this.#next();
      if (stream === undefined) break;
      if (stream.asyncSlice !== undefined) {
        void this.#runAsync(stream, stream.asyncSlice, deadline - now);
        break;
      }
      const began = now;
      threadWatch.begin(stream.head.name, began);
      this.#step(stream, deadline);
      now = this.#clock.monotonic();
      stream.head.account.addCpu(now - began);
      if (stream.state === 'ended' && !stream.hasUnreadPages) this.cancel(stream.head.id);
    } while (now < deadline);
    threadWatch.begin('(background work)', now);
  }

  /**
   * Runs a slice as microtasks, once the engine has finished its current task. Nothing else is
   * started meanwhile, and `pump` then goes on with the time that it had left.
   */
  async #runAsync(stream: Stream, slice: AsyncSlice, leftMs: number): Promise<void> {
    const { id, name, account } = stream.head;
    stream.asyncSlice = undefined;
    stream.state = 'running';
    await Promise.resolve();
    const began = this.#clock.monotonic();
    threadWatch.begin(name, began);
    await slice(() => this.#clock.monotonic() >= began + ASYNC_SLICE_MS);
    const tookMs = this.#clock.monotonic() - began;
    account.addCpu(tookMs);
    if (this.#streams.get(id) === stream) {
      this.#enqueue(stream);
      if (tookMs < leftMs) this.pump(began + leftMs);
    }
    this.#listener?.onRunnable();
    threadWatch.idle(this.#clock.monotonic());
  }

  #queueOf({ slices }: Stream): FairQueue<number, Stream> {
    return slices < LONG_RUNNING_SLICES ? this.#short : this.#long;
  }

  /**
   * Makes a stream runnable. It first waits for the data that it is loading and, if its operators
   * have taken resources on debt, until its account may keep those (`Account.turn`).
   */
  #enqueue(stream: Stream): void {
    const { account, prefetcher } = stream.head;
    if (prefetcher?.isWaiting === true) return this.#enqueueWhenLoaded(prefetcher, stream);
    const turn = account.turn();
    if (turn !== undefined) return this.#enqueueAfter(turn, stream);
    stream.state = 'ready';
    return this.#queueOf(stream).push(account.owner.user, stream);
  }

  #enqueueWhenLoaded(prefetcher: Prefetcher, stream: Stream): void {
    stream.state = 'queued';
    prefetcher.whenReady(() => {
      this.#enqueue(stream);
      this.#listener?.onRunnable();
    });
  }

  #enqueueAfter(turn: Promise<void>, stream: Stream): void {
    const { id } = stream.head;
    const isCancelled = (): boolean => this.#streams.get(id) !== stream;
    const onAdmitted = (): void => {
      if (isCancelled()) return;
      this.#enqueue(stream);
      this.#listener?.onRunnable();
    };
    const onRefused = (cause: unknown): void => {
      if (!isCancelled()) this.#fail(id, toWire(cause));
    };
    stream.state = 'queued';
    turn.then(onAdmitted, onRefused);
  }

  /** Dequeues the next fragment, alternating between the two queues. */
  #next(): Stream | undefined {
    this.#prefersLong = !this.#prefersLong;
    return (
      (this.#prefersLong ? this.#long.shift() : undefined) ??
      this.#short.shift() ??
      this.#long.shift()
    );
  }

  /** Runs one fragment until it yields control, reaches the deadline, is too far ahead or ends. */
  #step(stream: Stream, deadline: number): void {
    const batches: Uint8Array[] = [];
    let isLast = false;
    let error: WireError | undefined;
    const cursorsBefore = cursorBytes();
    const { prefetcher } = stream.head;
    prefetcher?.enter(stream.canRestart);
    try {
      while (stream.mayRun) {
        const step = stream.fragment.next();
        isLast = step.done === true;
        if (isLast || step.value === undefined) break;
        if (typeof step.value === 'function') {
          stream.asyncSlice = step.value;
          break;
        }
        batches.push(owned(step.value));
        stream.addBatch(step.value.length);
        if (this.#clock.monotonic() >= deadline || prefetcher?.mustYield === true) break;
      }
    } catch (cause) {
      if (cause instanceof ColdRestart) {
        // A read has missed the system's cache before anything was sent. Restart the fragment, so
        // that it can request all its data ahead.
        stream.restart();
        return this.#enqueue(stream);
      }
      error = toWire(cause);
      this.#listener?.onFailure(stream.head.vgId, cause);
    } finally {
      prefetcher?.leave();
    }
    stream.cursorBytes += cursorBytes() - cursorsBefore;
    isLast ||= error !== undefined;
    stream.slices++;
    const turn = !isLast || stream.hasUnreadPages ? stream.charge(isLast) : undefined;
    if (turn !== undefined) this.#enqueueAfter(turn, stream);
    else if (isLast) stream.state = 'ended';
    else if (stream.mayRun) this.#enqueue(stream);
    else stream.state = 'waiting';
    if (turn !== undefined && stream.canRestart) {
      stream.restart();
      return;
    }
    if (batches.length === 0 && (stream.state === 'ready' || stream.state === 'queued')) return;
    stream.hasSent = true;
    const message: Draft<FromEngine, 'rows'> = {
      kind: 'rows',
      stream: stream.head.id,
      batches: stream.head.hasTinyBatches === true ? packSmall(batches) : batches,
      isLast,
    };
    if (error !== undefined) message.error = error;
    if (stream.state !== 'ready' && stream.hasUnreadPages) message.awaitsReader = true;
    this.#send(stream.head, message);
  }

  #send({ id, gate }: StreamHead, message: Draft<FromEngine, 'rows'>): void {
    const transfer: ArrayBuffer[] = [];
    for (const batch of message.batches)
      if (batch.length >= MIN_TRANSFER_BYTES) transfer.push(batch.buffer as ArrayBuffer);
    const send = (): void => this.#post(message, transfer);
    if (gate === undefined) send();
    else gate(send, (error) => this.#fail(id, toWire(error)));
  }
}
