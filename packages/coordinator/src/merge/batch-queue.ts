import type { Claim } from '@tdnode/common';
import { creditOf } from './protocol.ts';

/** Callbacks that pass flow control to the sender. */
export interface QueueListener {
  /** Called with the credit of the batches consumed since the last call. */
  readonly taken: (count: number) => void;
  /** Called when the reader stops reading. */
  readonly closed?: () => void;
}

/**
 * Queues batches from another thread for one reader. As they are consumed, it returns credit
 * (permission to send that many more batches) to the sender.
 */
export class BatchQueue implements AsyncIterable<Uint8Array> {
  readonly #listener: QueueListener;
  readonly #step: number;
  readonly #memory: Claim | undefined;
  #batches: Uint8Array[] = [];
  #taken = 0;
  #isEnded = false;
  #error: unknown;
  #wake: (() => void) | undefined;

  /**
   * `step` is the least credit that is returned at a time. `memory` is charged for each batch until
   * the reader asks for the next one; a refusal ends the stream.
   */
  constructor(listener: QueueListener, step: number, memory?: Claim) {
    this.#memory = memory;
    this.#listener = listener;
    this.#step = step;
  }

  push(batches: readonly Uint8Array[]): void {
    if (this.#isEnded) return;
    try {
      for (const batch of batches) {
        this.#memory?.set(this.#memory.bytes + batch.length);
        this.#batches.push(batch);
      }
    } catch (error) {
      this.end(error);
    }
    this.#wake?.();
  }

  /** Ends the stream. The reader gets an error only after the queued batches. */
  end(error?: unknown): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#error = error;
    this.#wake?.();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    try {
      for (;;) {
        const batch = this.#batches.shift();
        if (batch !== undefined) {
          this.#taken += creditOf(batch);
          if (this.#taken >= this.#step) {
            this.#listener.taken(this.#taken);
            this.#taken = 0;
          }
          yield batch;
          this.#memory?.set(this.#memory.bytes - batch.length);
          continue;
        }
        if (this.#error !== undefined) throw this.#error;
        if (this.#isEnded) return;
        await new Promise<void>((resolve) => (this.#wake = resolve));
        this.#wake = undefined;
      }
    } finally {
      this.#isEnded = true;
      this.#batches = [];
      this.#memory?.set(0);
      this.#listener.closed?.();
    }
  }
}
