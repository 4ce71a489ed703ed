/**
 * A fragment's rows from whichever dnode answers: opened at once, and opened again elsewhere as long as no row has come.
 *
 * After the first row, only a failure that the route calls resumable is retried. The other replica then runs the fragment
 * from the start, and its batches are skipped as far as they were delivered. They must have the same checksum as those;
 * if a concurrent write has changed them, the reader gets the original error.
 */
import type { ResponseStream } from '@tdnode/contracts';
import { DeliveredBatches } from './delivered-batches.ts';

/** How a stream is opened, and what follows a failure. */
export interface StreamRoute {
  /** Opens the stream where it is likeliest. */
  readonly open: () => ResponseStream;
  /** Resolves when another `open` makes sense, rejects with what the reader is to know. */
  readonly retry: (error: unknown) => Promise<void>;
  /** Whether a failure after the first row is worth a retry. Omitted: none is, and no checksum is kept. */
  readonly isResumable?: (error: unknown) => boolean;
}

/** See the head of this file. */
export class RoutedStream implements ResponseStream {
  readonly #route: StreamRoute;
  #current: ResponseStream | undefined;
  #openError: unknown;
  #isCancelled = false;
  readonly #delivered: DeliveredBatches;
  /** The failure after which no new batch has come yet. */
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

  /** What goes wrong here is found again, and judged, by whoever reads. */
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

  /** The batches of the current run that the reader lacks; it ends early if the run differs from what the reader has. */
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

  /** What fails here, fails for the reader. */
  #open(): void {
    this.#current = undefined;
    try {
      this.#current = this.#route.open();
    } catch (error) {
      this.#openError = error;
    }
  }
}
