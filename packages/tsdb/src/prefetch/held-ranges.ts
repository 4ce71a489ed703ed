import type { FileRange, Prefetcher, WantedRange } from '@tdnode/common';

/** Loads scattered ranges for background work, and evicts what came from the disk once it has been read. */
export class HeldRanges {
  readonly #prefetcher: Prefetcher | undefined;
  #loaded: FileRange[] = [];
  #isClosed = false;

  /** Without a prefetcher, nothing is loaded. */
  constructor(prefetcher: Prefetcher | undefined) {
    this.#prefetcher = prefetcher;
  }

  /** Parks the work until the ranges have arrived. */
  *load(ranges: readonly WantedRange[]): Generator<undefined, void> {
    const prefetcher = this.#prefetcher;
    if (prefetcher === undefined || ranges.length === 0) return;
    let hasArrived = false;
    prefetcher.load(ranges, (loaded) => {
      hasArrived = true;
      this.#loaded = this.#loaded.concat(loaded);
      if (this.#isClosed) this.pass(Infinity);
    });
    prefetcher.waitFor(() => hasArrived);
    yield;
  }

  /** Evicts what lies before a position. */
  pass(to: number): void {
    const kept: FileRange[] = [];
    for (const range of this.#loaded) {
      if (range.position + range.length <= to) this.#prefetcher?.evict(range);
      else kept.push(range);
    }
    this.#loaded = kept;
  }

  close(): void {
    this.#isClosed = true;
    this.pass(Infinity);
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
