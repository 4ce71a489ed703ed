/**
 * What the fragments of a plan send, kept until it is known who merges it: when little comes it is merged where it arrives, on
 * the main thread; more moves to a thread of its own, together with what was merged in vain.
 */
import type { PlanTarget } from '@tdnode/query';

/** Bytes that are merged on the main thread: some ms of work. */
const KEPT_BYTES = 1024 * 1024;
/** Rows that are made of them there. */
const MADE_ROWS = 32_768;

/** Thrown into a plan that runs on the main thread and has more to do than it should there. */
export class TooLargeHere extends Error {
  override readonly name = 'TooLargeHere';
}

/** See the head of this file. */
export class PlanInputs {
  readonly #open: (target: PlanTarget) => AsyncIterable<Uint8Array>;
  readonly #arrived: () => void;
  readonly #streams = new Map<PlanTarget, KeptStream>();
  #bytes = 0;
  #state: 'open' | 'settled' | 'moved' = 'open';

  /** `arrived` is told of each batch that is kept. */
  constructor(open: (target: PlanTarget) => AsyncIterable<Uint8Array>, arrived: () => void) {
    this.#open = open;
    this.#arrived = arrived;
  }

  /** The stream of a target; begins its fragment when that has not begun. */
  stream(target: PlanTarget): KeptStream {
    let stream = this.#streams.get(target);
    if (stream === undefined) {
      stream = new KeptStream(this.#open(target)[Symbol.asyncIterator](), this);
      this.#streams.set(target, stream);
    }
    return stream;
  }

  /** Whether nothing is kept any more. */
  get isSettled(): boolean {
    return this.#state === 'settled';
  }

  /** Whether another thread begins anew with the streams: whoever leaves them here ends none. */
  get isMoved(): boolean {
    return this.#state === 'moved';
  }

  /** The first rows of the answer are out: it is made here to its end. */
  settle(): void {
    if (this.#state === 'settled') return;
    this.#state = 'settled';
    for (const stream of this.#streams.values()) stream.forget();
  }

  /** Counts a batch that is kept; throws TooLargeHere when it is too much for the main thread. */
  count(bytes: number): void {
    this.#arrived();
    this.#bytes += bytes;
    if (this.#bytes > KEPT_BYTES) this.#move();
  }

  /** So many rows are about to be made; throws TooLargeHere when that is too much for the main thread. */
  expect(rows: number): void {
    if (rows > MADE_ROWS) this.#move();
  }

  #move(): void {
    if (this.#state !== 'open') return;
    this.#state = 'moved';
    throw new TooLargeHere();
  }
}

/** The batches of one fragment, from the first one on as long as they are kept. */
export class KeptStream implements AsyncIterableIterator<Uint8Array> {
  readonly #source: AsyncIterator<Uint8Array>;
  readonly #inputs: PlanInputs;
  #kept: Uint8Array[] = [];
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
    return (this.#last = this.#source.next().then((step) => this.#keep(step)));
  }

  async return(): Promise<IteratorResult<Uint8Array>> {
    if (!this.#inputs.isMoved) void this.#source.return?.();
    return { done: true, value: undefined };
  }

  /** Nobody will ask for the batches once more. */
  forget(): void {
    this.#kept = [];
    this.#last = undefined;
  }

  /** All batches, those that were taken here before too. Leaving the loop ends the fragment. */
  async *whole(): AsyncGenerator<Uint8Array> {
    let failure: unknown;
    try {
      await this.#last;
    } catch (error) {
      if (!(error instanceof TooLargeHere)) failure = error;
    }
    const kept = this.#kept;
    this.#kept = [];
    try {
      yield* kept;
      if (failure !== undefined) throw failure;
      if (this.#isOver) return;
      for (let step = await this.#source.next(); !step.done; step = await this.#source.next())
        yield step.value;
    } finally {
      void this.#source.return?.();
    }
  }

  #keep(step: IteratorResult<Uint8Array>): IteratorResult<Uint8Array> {
    if (step.done === true) this.#isOver = true;
    else {
      this.#kept.push(step.value);
      this.#inputs.count(step.value.length);
    }
    return step;
  }
}
