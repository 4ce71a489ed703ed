/** A streamed answer between threads: the reader's end, and how its items are sent as the reader takes them. */
import type { ResponseStream } from '@tdnode/contracts';

/** Items on the way that the reader has not taken. */
export const STREAM_CREDIT = 8;

/** Whom a reader tells. */
export interface ReaderEvents {
  readonly taken: (count: number) => void;
  /** Nobody reads any more; called once. */
  readonly left: () => void;
}

/** See the head of this file. */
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

  /** One more item. */
  push(item: Uint8Array): void {
    this.#items.push(item);
    this.#wake();
  }

  /** The last item has come, or none will come for this reason. */
  end(error: Error | undefined): void {
    this.#isOver = true;
    this.#error = error;
    this.#wake();
  }

  cancel(): void {
    if (this.#isCancelled) return;
    this.#isCancelled = true;
    this.#wake();
    this.#events.left();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    try {
      while (!this.#isCancelled) {
        const item = this.#items.shift();
        if (item !== undefined) {
          this.#events.taken(1);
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

/** How many items a reader still wants. */
export interface Demand {
  credit: number;
  readonly isGone: boolean;
  /** To be called when either changes. */
  wake: () => void;
}

/** Sends all items as their reader takes them; resolves at the end, or when the reader has gone. */
export async function sendItems(
  items: ResponseStream,
  demand: Demand,
  send: (item: Uint8Array) => void,
): Promise<void> {
  let wait: () => void = () => undefined;
  demand.wake = () => {
    if (demand.isGone) items.cancel();
    wait();
  };
  if (demand.isGone) items.cancel();
  for await (const item of items) {
    while (demand.credit === 0 && !demand.isGone)
      await new Promise<void>((resolve) => (wait = resolve));
    if (demand.isGone) return;
    demand.credit--;
    // What shares its memory with others is copied: memory leaves as a whole.
    send(item.byteLength === item.buffer.byteLength ? item : new Uint8Array(item));
  }
}
