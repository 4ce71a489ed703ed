import type { ResponseStream } from '@tdnode/contracts';
import { DeliveredBatches } from './delivered-batches.ts';

/** How to open a stream, and what to do when it fails. */
export interface StreamRoute {
  /** Opens the stream on the most likely replica. */
  readonly open: () => ResponseStream;
  /** Resolves when `open` should be tried again, or rejects with the error for the reader. */
  readonly retry: (error: unknown) => Promise<void>;
  /**
   * Whether a failure after the first row may be retried. If omitted, none is, and no checksum is
   * kept.
   */
  readonly isResumable?: (error: unknown) => boolean;
}

/**
 * A fragment's result stream, with failover. The stream is opened immediately, and reopened on
 * another replica after a failure that precedes the first row.
 *
 * After the first row, only a failure that the route considers resumable is retried. The other
 * replica runs the fragment from the start, and the batches that were already delivered are
 * skipped. Their checksum must match; if a concurrent write has changed them, the reader gets the
 * original error.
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

  /** A failure here recurs during iteration, which decides whether to retry. */
  async atOnce(): Promise<readonly Uint8Array[] | undefined> {
    return this.#current?.atOnce?.();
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
   * Yields the undelivered batches of the current run. Ends early if the run differs from the
   * delivered batches.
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

  /** An error is kept and thrown when the stream is read. */
  #open(): void {
    this.#current = undefined;
    try {
      this.#current = this.#route.open();
    } catch (error) {
      this.#openError = error;
    }
  }
}
