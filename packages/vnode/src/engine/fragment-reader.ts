import type { ResponseStream } from '@tdnode/contracts';
import type { EnginePort } from './port.ts';
import { STREAM_CREDIT, fromWire, type FromEngine } from './protocol.ts';

const END = { done: true, value: undefined } as const;

/**
 * The receiving end of a fragment's stream. Buffers batches as they arrive and, as they are
 * consumed, returns credit: permission for the engine to send as many more. Supports a single
 * consumer with one outstanding `next` call.
 */
export class FragmentReader implements ResponseStream, AsyncIterator<Uint8Array> {
  readonly #id: number;
  readonly #port: EnginePort;
  readonly #onEnd: () => void;
  #batches: Uint8Array[] = [];
  #taken = 0;
  #isEnded = false;
  #isAwaited = false;
  #error: Error | undefined;
  #wake: (() => void) | undefined;

  constructor(id: number, port: EnginePort, onEnd: () => void) {
    this.#id = id;
    this.#port = port;
    this.#onEnd = onEnd;
  }

  /** Buffers a message from the engine. */
  receive({ batches, isLast, error, awaitsReader }: Extract<FromEngine, { kind: 'rows' }>): void {
    this.#batches.push(...batches);
    this.#isAwaited = awaitsReader === true;
    if (error !== undefined) this.#error = fromWire(error);
    if (isLast) this.#end();
    this.#wakeReader();
  }

  /** Ends the stream with an error because the engine has exited. */
  fail(error: Error): void {
    this.#error ??= error;
    this.#isAwaited = false;
    this.#end();
    this.#wakeReader();
  }

  cancel(): void {
    if (!this.#isEnded || this.#isAwaited)
      this.#port.post({ kind: 'cancel', stream: this.#id }, []);
    this.#isAwaited = false;
    this.#batches = [];
    this.#end();
    this.#wakeReader();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<Uint8Array>> {
    const batch = this.#batches.shift();
    if (batch !== undefined) {
      // With many tiny batches, credit is held back until fewer than `STREAM_CREDIT` are left
      // unread.
      const isDue = ++this.#taken >= STREAM_CREDIT / 2 && this.#batches.length < STREAM_CREDIT;
      if (isDue || this.#isAwaited) this.#giveCredit();
      return Promise.resolve({ done: false, value: batch });
    }
    if (this.#isAwaited && this.#isEnded) this.cancel();
    else if (this.#isAwaited) this.#giveCredit();
    if (this.#error !== undefined) return Promise.reject(this.#error);
    if (this.#isEnded) return Promise.resolve(END);
    return new Promise<void>((resolve) => (this.#wake = resolve)).then(() => this.next());
  }

  /** A `next` that is called meanwhile takes the stream over, and this promise then never settles. */
  atOnce(): Promise<readonly Uint8Array[] | undefined> {
    return new Promise((resolve) => {
      this.#wake = () =>
        resolve(this.#isEnded && this.#error === undefined ? this.#batches : undefined);
      if (this.#batches.length > 0 || this.#isEnded) this.#wakeReader();
    });
  }

  return(): Promise<IteratorResult<Uint8Array>> {
    this.cancel();
    return Promise.resolve(END);
  }

  #wakeReader(): void {
    const wake = this.#wake;
    this.#wake = undefined;
    wake?.();
  }

  #giveCredit(): void {
    if (this.#isEnded || this.#taken === 0) return;
    this.#port.post({ kind: 'credit', stream: this.#id, count: this.#taken }, []);
    this.#taken = 0;
  }

  #end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#onEnd();
  }
}
