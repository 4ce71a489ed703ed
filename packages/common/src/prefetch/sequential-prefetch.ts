import { MAX_LOAD_BYTES, type FileRange } from './file-cache.ts';
import type { Prefetcher } from './prefetcher.ts';

/** A file is loaded this far beyond its reader, unless many readers share the memory. */
const AHEAD_BYTES = 4 << 20;

/**
 * Loads a range of a file ahead of a reader that goes through it once. For a background job it also
 * evicts what it has loaded, and leaves cached what was cached before.
 */
export class SequentialPrefetch {
  readonly #prefetcher: Prefetcher;
  readonly #path: string;
  readonly #end: number;
  readonly #aheadBytes: number;
  #requestedTo: number;
  /** Where each unfinished request begins, ascending. */
  readonly #loading: number[] = [];
  /** What has come from the disk, and is not evicted yet. */
  #loaded: FileRange[] = [];
  #isOpened = false;
  #isClosed = false;

  /** `files` is the number of files that the reader goes through side by side. */
  constructor(prefetcher: Prefetcher, { path, position, length }: FileRange, files = 1) {
    this.#aheadBytes = Math.min(AHEAD_BYTES, prefetcher.roundBytes / files);
    this.#prefetcher = prefetcher;
    this.#path = path;
    this.#requestedTo = position;
    this.#end = position + length;
  }

  /**
   * Announces that the reader needs the bytes before `to`. Returns true if they have arrived.
   * Otherwise the reader should yield once, and its driver then waits for them.
   */
  reach(to: number): boolean {
    const wantedTo = to + Math.min(this.#aheadBytes, this.#prefetcher.roundBytes);
    while (this.#requestedTo < Math.min(wantedTo, this.#end)) this.#requestNext();
    const hasArrived = (): boolean => (this.#loading[0] ?? Infinity) >= to;
    this.#prefetcher.waitFor(hasArrived);
    return hasArrived();
  }

  /** Announces that the reader no longer needs the bytes before `to`, even if it has skipped them. */
  pass(to: number): void {
    this.#requestedTo = Math.max(this.#requestedTo, to);
    const isPassed = ({ position, length }: FileRange): boolean => position + length <= to;
    if (!this.#loaded.some(isPassed)) return;
    for (const range of this.#loaded) if (isPassed(range)) this.#prefetcher.evict(range);
    this.#loaded = this.#loaded.filter((range) => !isPassed(range));
  }

  close(): void {
    this.#isClosed = true;
    this.pass(Infinity);
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #requestNext(): void {
    const position = this.#requestedTo;
    // Aligned requests share no page, so each page is evicted with the one that loaded it.
    const length = Math.min(MAX_LOAD_BYTES - (position % MAX_LOAD_BYTES), this.#end - position);
    this.#requestedTo += length;
    this.#loading.push(position);
    const range = { path: this.#path, position, length, isUnopened: !this.#isOpened };
    this.#prefetcher.load([range], (loaded) => {
      this.#isOpened = true;
      this.#loading.splice(this.#loading.indexOf(position), 1);
      if (this.#prefetcher.priority === 'background') this.#loaded.push(...loaded);
      if (this.#isClosed) this.pass(Infinity);
    });
  }
}
