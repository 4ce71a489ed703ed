import { CopyPrefetch, type LoadQueue, type NextRead } from '@tdnode/common';

/**
 * Runs the reads of one pinned file once their bytes are loaded. They keep their order, because
 * only then do they add up to the file's checksum.
 */
export class PieceQueue {
  readonly #prefetch: CopyPrefetch;
  #last: Promise<unknown> = Promise.resolve();
  #resume: (() => void) | undefined;
  #length = 0;
  #isClosed = false;

  constructor(loads: LoadQueue) {
    this.#prefetch = new CopyPrefetch(loads, () => this.#resume?.());
  }

  get isEmpty(): boolean {
    return this.#length === 0;
  }

  /** Calls `read` when it would not wait for the disk, or when the queue is closed. */
  add(range: NextRead, read: () => Uint8Array): Promise<Uint8Array> {
    this.#length++;
    const result = this.#last.then(() => this.#run(range, read));
    this.#last = Promise.allSettled([result]);
    return result;
  }

  close(): void {
    this.#isClosed = true;
    this.#prefetch.close();
    this.#resume?.();
  }

  async #run(range: NextRead, read: () => Uint8Array): Promise<Uint8Array> {
    try {
      while (!this.#isClosed && !this.#prefetch.mayRead(range))
        await new Promise<void>((resolve) => (this.#resume = resolve));
      return read();
    } finally {
      this.#length--;
      this.#prefetch.pass();
    }
  }
}
