import { InFlightMap, threadWatch, type Clock } from '@tdnode/common';
import { MAX_REQUESTERS, STREAM_CREDIT, toWire, type WireError } from './protocol.ts';
import type { PostFromEngine } from './port.ts';

/** A running fragment. Yields encoded batches, or undefined where it may be interrupted. */
export type RunningFragment = Generator<Uint8Array | undefined>;

/** Time slices after which a fragment counts as long-running. */
const LONG_RUNNING_SLICES = 16;

interface Stream {
  readonly id: number;
  readonly fragment: RunningFragment;
  /** The vnode it reads. */
  readonly vgId: number;
  /** The statement that it belongs to, for the watchdog's reports of a blocked thread. */
  readonly name: string;
  credit: number;
  slices: number;
}

/**
 * Runs an engine's fragments round-robin, one time slice each, while they have credit: the number
 * of further batches that their reader has allowed. Every other slice goes to fragments that have
 * had few slices, so a small query finishes quickly however many large ones run. A fragment that
 * waits for credit keeps its cursors open and costs nothing else.
 */
export class FragmentRunner {
  readonly #post: PostFromEngine;
  readonly #clock: Clock;
  readonly #streams = new InFlightMap<Stream>();
  /** FIFO queues of the runnable streams: new ones, and long-running ones. */
  readonly #ready: { readonly short: Stream[]; readonly long: Stream[] } = { short: [], long: [] };
  #prefersLong = false;

  constructor(post: PostFromEngine, clock: Clock) {
    this.#post = post;
    this.#clock = clock;
  }

  /** Whether any fragment can make progress. */
  get isRunnable(): boolean {
    return this.#ready.short.length > 0 || this.#ready.long.length > 0;
  }

  start(id: number, what: Pick<Stream, 'vgId' | 'name'>, fragment: RunningFragment): void {
    const { vgId, name } = what;
    const stream = { id, vgId, name, fragment, credit: STREAM_CREDIT, slices: 0 };
    this.#streams.set(id, stream);
    this.#queueOf(stream).push(stream);
  }

  /** Grants credit for the `count` batches that a stream's reader has consumed. */
  addCredit(id: number, count: number): void {
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    stream.credit += count;
    const queue = this.#queueOf(stream);
    if (!queue.includes(stream)) queue.push(stream);
  }

  /** Stops a fragment and releases its resources. */
  cancel(id: number): void {
    const stream = this.#streams.get(id);
    if (stream === undefined) return;
    this.#forget(stream);
    stream.fragment.return(undefined);
  }

  /** Cancels the streams of a thread that has exited. */
  cancelAllOf(requester: number): void {
    for (const { id } of this.#streams.values())
      if (id % MAX_REQUESTERS === requester) this.cancel(id);
  }

  #forget(stream: Stream): void {
    this.#streams.take(stream.id);
    const queue = this.#queueOf(stream);
    const at = queue.indexOf(stream);
    if (at >= 0) queue.splice(at, 1);
  }

  #queueOf({ slices }: Stream): Stream[] {
    return slices < LONG_RUNNING_SLICES ? this.#ready.short : this.#ready.long;
  }

  /** Fails all fragments on a vnode that is being dropped, closed or reopened. */
  abort(vgId: number, error: WireError): void {
    for (const stream of this.#streams.values()) {
      if (stream.vgId !== vgId) continue;
      this.cancel(stream.id);
      this.#post({ kind: 'rows', stream: stream.id, batches: [], isLast: true, error }, []);
    }
  }

  /** Runs fragments until `deadline` (monotonic ms). At least one gets a time slice. */
  pump(deadline: number): void {
    if (!this.isRunnable) return;
    do {
      const stream = this.#next();
      if (stream === undefined) break;
      threadWatch.begin(stream.name, this.#clock.monotonic());
      this.#step(stream, deadline);
    } while (this.#clock.monotonic() < deadline);
    threadWatch.begin('(background work)', this.#clock.monotonic());
  }

  /** Dequeues the next fragment, alternating between the two queues. */
  #next(): Stream | undefined {
    const { short, long } = this.#ready;
    this.#prefersLong = !this.#prefersLong;
    const queue = (this.#prefersLong && long.length > 0) || short.length === 0 ? long : short;
    return queue.shift();
  }

  /**
   * Runs one fragment until it yields control, reaches the deadline, runs out of credit or ends.
   */
  #step(stream: Stream, deadline: number): void {
    const batches: Uint8Array[] = [];
    let isLast = false;
    let error: WireError | undefined;
    try {
      while (stream.credit > 0) {
        const step = stream.fragment.next();
        if (step.done === true) {
          isLast = true;
          break;
        }
        if (step.value === undefined) break;
        batches.push(owned(step.value));
        stream.credit--;
        if (this.#clock.monotonic() >= deadline) break;
      }
    } catch (cause) {
      isLast = true;
      error = toWire(cause);
    }
    stream.slices++;
    if (isLast) this.#streams.take(stream.id);
    else if (stream.credit > 0) this.#queueOf(stream).push(stream);
    if (batches.length === 0 && !isLast) return;
    const message = {
      kind: 'rows',
      stream: stream.id,
      batches,
      isLast,
      ...(error === undefined ? {} : { error }),
    } as const;
    this.#post(
      message,
      batches.map((batch) => batch.buffer as ArrayBuffer),
    );
  }
}

/** Returns the batch in a buffer of its own, which can be transferred. */
function owned(batch: Uint8Array): Uint8Array {
  return batch.byteLength === batch.buffer.byteLength ? batch : batch.slice();
}
