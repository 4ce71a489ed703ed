import type { ResponseStream } from '@tdnode/contracts';
import { DeliveredBatches } from './delivered-batches.ts';

/** How to open a stream, and what to do when it fails. */
export interface StreamRoute {
  /** Opens the stream on the most likely replica. */
  readonly open: () => ResponseStream;
  /** Resolves when `open` should be tried again, or rejects with the error for the reader. */
  readonly retry: (error: unknown) => Promise<void>;
  /**
   * Whether a failure may be retried after a batch has been delivered. If omitted, no such failure
   * is retried, and no checksum of the batches is kept.
   */
  readonly isResumable?: (error: unknown) => boolean;
}

/**
 * A fragment's result stream, with failover. The stream is opened immediately. After a failure
 * before the first batch, it is reopened if `route.retry` allows, usually on another replica.
 *
 * After the first batch, only a failure that the route considers resumable is retried. The other
 * replica runs the fragment from the start, and the batches that were already delivered are
 * skipped. Their checksum must match; if a concurrent write has changed them, the reader gets the
 * error that interrupted the stream.
 */
export class RoutedStream implements ResponseStream {
  readonly #route: StreamRoute;
  #current: ResponseStream | undefined;
  #openError: unknown;
  #isCancelled = false;
  readonly #delivered: DeliveredBatches;
  /** The failure that interrupted the stream, until a new batch arrives. */
  #interruption: unknown;

  constructor(route: StreamRoute) {
    this.#route = route;
    this.#delivered = new DeliveredBatches(route.isResumable !== undefined);
    this.#open();
  }

  cancel(): void {
    this.#isCancelled = true;
    this.#current?.cancel();
  }

  /**
   * Returns all batches if the response came in one piece, and otherwise undefined. Does not retry:
   * a failure here recurs when the stream is iterated, and is handled there.
   */
  atOnce(): Promise<readonly Uint8Array[] | undefined> {
    return this.#current?.atOnce?.() ?? Promise.resolve(undefined);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    try {
      while (!this.#isCancelled) {
        try {
          yield* this.#newBatches();
          break;
        } catch (error) {
          await this.#retry(error);
        }
      }
      if (!this.#isCancelled && !this.#delivered.isCaughtUp) throw this.#interruption;
    } finally {
      this.cancel();
    }
  }

  /**
   * Yields the batches of `#current` that the reader has not yet received. Ends early if its first
   * batches differ from those already delivered.
   */
  async *#newBatches(): AsyncGenerator<Uint8Array> {
    if (this.#current === undefined) throw this.#openError;
    for await (const batch of this.#current) {
      const verdict = this.#delivered.take(batch);
      if (verdict === 'different') return;
      if (verdict === 'repeated') continue;
      this.#interruption = undefined;
      yield batch;
    }
  }

  async #retry(error: unknown): Promise<void> {
    if (this.#isCancelled) throw error;
    if (!this.#delivered.isEmpty && this.#interruption === undefined) {
      if (this.#route.isResumable?.(error) !== true) throw error;
      this.#interruption = error;
    }
    await this.#route.retry(error);
    this.#delivered.restart();
    this.#open();
  }

  /** Opens the stream. If that throws, the error is kept and thrown when the stream is read. */
  #open(): void {
    this.#current = undefined;
    try {
      this.#current = this.#route.open();
    } catch (error) {
      this.#openError = error;
    }
  }
}
