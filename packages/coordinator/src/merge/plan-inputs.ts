import { thresholds, type PlanTarget } from '@tdnode/query';

/** Aborts a merge on the calling thread so that it can restart on a merge thread. */
export class TooLargeHere extends Error {
  override readonly name = 'TooLargeHere';
}

/**
 * The input streams of a plan. Their batches are buffered until it is decided where the merge runs.
 * A small merge finishes on the calling thread, and a large one restarts on a merge thread, which
 * replays the buffered batches.
 */
export class PlanInputs {
  readonly #open: (target: PlanTarget) => AsyncIterable<Uint8Array>;
  readonly #arrived: () => void;
  readonly #cancel: ((target: PlanTarget) => void) | undefined;
  readonly #streams = new Map<PlanTarget, ReplayableStream>();
  #bytes = 0;
  #state: 'open' | 'settled' | 'moved' = 'open';

  /**
   * `open` starts the fragment of a target (one fragment in one vgroup). `arrived` is called for
   * each buffered batch. After `cancel`, `open` starts a fragment anew.
   */
  constructor(
    open: (target: PlanTarget) => AsyncIterable<Uint8Array>,
    arrived: () => void,
    cancel?: (target: PlanTarget) => void,
  ) {
    this.#cancel = cancel;
    this.#open = open;
    this.#arrived = arrived;
  }

  /** Returns a target's stream, starting its fragment on first use. */
  stream(target: PlanTarget): ReplayableStream {
    let stream = this.#streams.get(target);
    if (stream === undefined) {
      if (this.#streams.size >= thresholds.MAX_LOCAL_INPUTS.value) this.#abortLocalMerge();
      stream = new ReplayableStream(this.#open(target)[Symbol.asyncIterator](), this);
      this.#streams.set(target, stream);
    }
    return stream;
  }

  /** The size of the buffered batches. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Ends the fragments of a merge that has moved and not yet restarted, and drops their batches. */
  discard(): void {
    if (this.#cancel === undefined) return;
    for (const [target, stream] of this.#streams) {
      stream.dropBuffer();
      this.#cancel(target);
    }
    this.#streams.clear();
    this.#bytes = 0;
  }

  /** Whether the merge stays on this thread, so that batches are no longer buffered. */
  get isSettled(): boolean {
    return this.#state === 'settled';
  }

  /**
   * Whether the merge has moved to another thread. Closing a stream here then leaves its fragment
   * running.
   */
  get isMoved(): boolean {
    return this.#state === 'moved';
  }

  /**
   * Keeps the merge on this thread and drops the buffers. Called once the first result rows are
   * produced. Throws TooLargeHere if an input that was read ahead has already moved the merge.
   */
  settle(): void {
    if (this.#state === 'moved') throw new TooLargeHere();
    if (this.#state === 'settled') return;
    this.#state = 'settled';
    for (const stream of this.#streams.values()) stream.dropBuffer();
  }

  /** Counts a buffered batch. Throws TooLargeHere if the input exceeds the limit. */
  count(bytes: number): void {
    this.#arrived();
    this.#bytes += bytes;
    if (this.#bytes > thresholds.MAX_LOCAL_BYTES.value) this.#abortLocalMerge();
  }

  /**
   * Announces rows that an operator is about to generate. Throws TooLargeHere if they exceed the
   * limit and the merge can still move.
   */
  expect(rows: number): void {
    if (this.isMoved) throw new TooLargeHere();
    if (rows > thresholds.MAX_LOCAL_ROWS.value) this.#abortLocalMerge();
  }

  #abortLocalMerge(): void {
    if (this.#state !== 'open') return;
    this.#state = 'moved';
    throw new TooLargeHere();
  }
}

/** One fragment's batches, buffered so that they can be replayed from the start. */
class ReplayableStream implements AsyncIterableIterator<Uint8Array> {
  readonly #source: AsyncIterator<Uint8Array>;
  readonly #inputs: PlanInputs;
  #buffered: Uint8Array[] = [];
  #isOver = false;
  #last: Promise<IteratorResult<Uint8Array>> | undefined;

  constructor(source: AsyncIterator<Uint8Array>, inputs: PlanInputs) {
    this.#source = source;
    this.#inputs = inputs;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<Uint8Array>> {
    if (this.#inputs.isSettled) return this.#source.next();
    if (this.#inputs.isMoved) return Promise.reject(new TooLargeHere());
    return (this.#last = this.#source.next().then((step) => this.#buffer(step)));
  }

  async return(): Promise<IteratorResult<Uint8Array>> {
    if (!this.#inputs.isMoved) void this.#source.return?.();
    return { done: true, value: undefined };
  }

  /** Drops the buffered batches, which will not be replayed. */
  dropBuffer(): void {
    this.#buffered = [];
    this.#last = undefined;
  }

  /**
   * Replays the buffered batches, then continues with the rest. Leaving the loop cancels the
   * fragment.
   */
  async *replay(): AsyncGenerator<Uint8Array> {
    let failure: unknown;
    try {
      await this.#last;
    } catch (error) {
      if (!(error instanceof TooLargeHere)) failure = error;
    }
    const buffered = this.#buffered;
    this.#buffered = [];
    try {
      yield* buffered;
      if (failure !== undefined) throw failure;
      if (this.#isOver) return;
      for (let step = await this.#source.next(); !step.done; step = await this.#source.next())
        yield step.value;
    } finally {
      void this.#source.return?.();
    }
  }

  #buffer(step: IteratorResult<Uint8Array>): IteratorResult<Uint8Array> {
    if (step.done === true) this.#isOver = true;
    else {
      this.#buffered.push(step.value);
      this.#inputs.count(step.value.length);
    }
    return step;
  }
}
