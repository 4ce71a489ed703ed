import type { ResponseStream } from '@tdnode/contracts';
import { DeliveredBatches } from './delivered-batches.ts';

/** How to open a stream, and what to do when it fails. */
export interface StreamRoute {
  /** If set, the stream is opened only after this has resolved. It must not reject. */
  readonly ready?: Promise<void> | undefined;
  /** Opens the stream on the most likely replica. `isResumed`: batches have been delivered. */
  readonly open: (isResumed: boolean) => ResponseStream;
  /** Resolves when `open` should be tried again, or rejects with the error for the reader. */
  readonly retry: (error: unknown) => Promise<void>;
  /** Settles like a response of the open stream, or rejects if its replica has fallen silent. */
  readonly watch: <T>(response: Promise<T>) => Promise<T>;
  /**
   * Whether a failure may be retried after a batch has been delivered. If not, no checksum of the
   * batches is kept.
   */
  readonly isResumable: boolean;
}

/**
 * A fragment's result stream, with failover. After a failure before the first batch, it
 * is reopened if `route.retry` allows, usually on another replica.
 *
 * After the first batch, a failure is retried only if the route is resumable. The other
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
    this.#delivered = new DeliveredBatches(route.isResumable);
    if (route.ready === undefined) this.#open();
    else void route.ready.then(() => this.#open());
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
    const response = this.#current?.atOnce?.();
    if (response === undefined) return Promise.resolve(undefined);
    return this.#route.watch(response).catch((error: unknown) => {
      this.#abandon();
      this.#openError = error;
      return undefined;
    });
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    try {
      if (this.#route.ready !== undefined) await this.#route.ready;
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
    const batches = this.#current[Symbol.asyncIterator]();
    for (;;) {
      const next = await this.#route.watch(batches.next());
      if (next.done === true) return;
      const batch = next.value;
      const verdict = this.#delivered.take(batch);
      if (verdict === 'different') return;
      if (verdict === 'repeated') continue;
      this.#interruption = undefined;
      yield batch;
    }
  }

  async #retry(error: unknown): Promise<void> {
    this.#abandon();
    if (this.#isCancelled) throw error;
    if (!this.#delivered.isEmpty && this.#interruption === undefined) {
      if (!this.#route.isResumable) throw error;
      this.#interruption = error;
    }
    await this.#route.retry(error);
    this.#delivered.restart();
    this.#open();
  }

  #abandon(): void {
    this.#current?.cancel();
    this.#current = undefined;
  }

  /** Opens the stream. If that throws, the error is kept and thrown when the stream is read. */
  #open(): void {
    if (this.#isCancelled) return;
    try {
      this.#current = this.#route.open(this.#interruption !== undefined);
    } catch (error) {
      this.#openError = error;
    }
  }
}
