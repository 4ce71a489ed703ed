/** Both ends of a streamed response between threads, with credit-based flow control. */
import type { ResponseStream } from '@tdnode/contracts';

/** The credit with which a stream begins. The sender waits while it has none left. */
export const STREAM_CREDIT = 8;

/** The credit that an item takes. Large ones take more, which bounds the bytes on their way. */
function creditOf(item: Uint8Array): number {
  return 1 + Math.floor(item.length / (256 * 1024));
}

/** The callbacks by which a reader informs the sender. */
export interface ReaderEvents {
  readonly taken: (count: number) => void;
  /** Called once, when the reader stops reading. */
  readonly onCancel: () => void;
}

/**
 * The reading end. It buffers the items that arrive and returns the credit of each that is
 * consumed.
 */
export class ThreadStream implements ResponseStream {
  readonly #events: ReaderEvents;
  readonly #items: Uint8Array[] = [];
  #isOver = false;
  #isCancelled = false;
  #error: Error | undefined;
  #wake: () => void = () => undefined;

  constructor(events: ReaderEvents) {
    this.#events = events;
  }

  /** Appends a received item. */
  push(item: Uint8Array): void {
    this.#items.push(item);
    this.#wake();
  }

  /** Ends the stream. The reader gets `error`, if any, after the buffered items. */
  end(error: Error | undefined): void {
    this.#isOver = true;
    this.#error = error;
    this.#wake();
  }

  cancel(): void {
    if (this.#isCancelled) return;
    this.#isCancelled = true;
    this.#wake();
    this.#events.onCancel();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    try {
      while (!this.#isCancelled) {
        const item = this.#items.shift();
        if (item !== undefined) {
          if (!this.#isOver) this.#events.taken(creditOf(item));
          yield item;
        } else if (this.#isOver) {
          if (this.#error !== undefined) throw this.#error;
          return;
        } else {
          await new Promise<void>((resolve) => (this.#wake = resolve));
        }
      }
    } finally {
      this.cancel();
    }
  }
}

/** The sender's view of a reader: its remaining credit, and whether it has stopped. */
export interface Demand {
  credit: number;
  readonly isCancelled: boolean;
  /** Must be called when `credit` or `isCancelled` changes. */
  wake: () => void;
}

/** Sends items as credit allows. Resolves when the source ends or the reader has stopped. */
export async function sendItems(
  items: ResponseStream,
  demand: Demand,
  send: (item: Uint8Array) => void,
): Promise<void> {
  let wait: () => void = () => undefined;
  demand.wake = () => {
    if (demand.isCancelled) items.cancel();
    wait();
  };
  if (demand.isCancelled) items.cancel();
  for await (const item of items) {
    while (demand.credit <= 0 && !demand.isCancelled)
      await new Promise<void>((resolve) => (wait = resolve));
    if (demand.isCancelled) return;
    demand.credit -= creditOf(item);
    // A view into a larger buffer is copied, because a transfer moves the whole buffer.
    send(item.byteLength === item.buffer.byteLength ? item : new Uint8Array(item));
  }
}
