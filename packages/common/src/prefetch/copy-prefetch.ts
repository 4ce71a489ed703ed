import type { FileRange, WantedRange } from './file-cache.ts';
import type { LoadQueue } from './load-queue.ts';
import { Prefetcher } from './prefetcher.ts';
import { SequentialPrefetch } from './sequential-prefetch.ts';

/** A range that is about to be read, in a file whose later bytes will probably follow. */
export interface NextRead extends WantedRange {
  readonly fileBytes: number;
}

/** The part of a file that is being loaded, and how far the reader has got in it. */
interface Stretch {
  readonly path: string;
  readonly prefetch: SequentialPrefetch;
  readonly end: number;
  /** The last read that was asked for. */
  from: number;
  to: number;
}

/**
 * Loads files in the background for a copy that is driven by requests, and evicts the bytes that it
 * has read. Such a reader usually goes forwards, but may repeat or skip a part. It calls `mayRead`
 * before each read and `pass` afterwards. Its owner must call `close`.
 */
export class CopyPrefetch {
  readonly #loads: LoadQueue;
  readonly #onLoaded: () => void;
  readonly #prefetcher: Prefetcher;
  /** The file that is being read, and then those that are expected next. */
  #stretches: Stretch[] = [];
  /** Those that the reader has left, and that the next `pass` evicts. */
  #left: Stretch[] = [];
  /** A second load of one read. */
  #reload: Stretch | undefined;
  /** Whether `mayRead` has allowed the last read that was asked for. */
  #isAllowed = false;

  /** `onLoaded` is called from the event loop when a refused read should be asked for again. */
  constructor(loads: LoadQueue, onLoaded: () => void) {
    this.#loads = loads;
    this.#onLoaded = onLoaded;
    this.#prefetcher = new Prefetcher(loads, 'background');
  }

  /** Whether the read would not wait for the disk, or would fail even after a load. */
  mayRead(read: NextRead): boolean {
    if (this.#prefetcher.isWaiting) return false;
    this.#isAllowed = this.#reach(read);
    if (!this.#isAllowed) this.#prefetcher.whenReady(this.#onLoaded);
    return this.#isAllowed;
  }

  /** Starts loading a file that the reader will probably come to, after those named before. */
  expect(path: string, fileBytes: number): void {
    if (this.#stretches.some((stretch) => stretch.path === path)) return;
    const stretch = this.#newStretch({ path, position: 0, length: 0 }, fileBytes);
    this.#stretches.push(stretch);
    stretch.prefetch.reach(0);
  }

  /** Announces that all allowed reads have been made. */
  pass(): void {
    for (const { prefetch } of this.#left.splice(0)) prefetch.close();
    const [current] = this.#stretches;
    current?.prefetch.pass(this.#isAllowed ? current.to : current.from);
  }

  /** Evicts what was loaded. `onLoaded` is no longer called. */
  close(): void {
    this.#leave(this.#stretches.length);
    this.#endReload();
    this.pass();
    this.#prefetcher.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #reach(read: NextRead): boolean {
    const to = read.position + read.length;
    const index = this.#stretches.findIndex((stretch) => isContinuedBy(stretch, read));
    this.#leave(index < 0 ? this.#stretches.length : index);
    if (index < 0) {
      // Asking about a file that is not opened might wait for its inode.
      if (read.isUnopened !== true && this.#loads.isCached(read) === true) return true;
      this.#stretches.push(this.#newStretch(read, read.fileBytes));
    }
    const stretch = this.#stretches[0]!;
    stretch.from = read.position;
    stretch.to = to;
    return stretch.prefetch.reach(to) && this.#isStillCached(read);
  }

  /**
   * Checks that loaded bytes are still cached, and loads them once more if not. Another copy of the
   * same file may have evicted them.
   */
  #isStillCached(read: FileRange): boolean {
    const wasReloaded = this.#reload?.path === read.path && this.#reload.from === read.position;
    this.#endReload();
    // Bytes that even a second load has not brought are unreadable, and the read must report that.
    if (wasReloaded || this.#loads.isCached(read) !== false) return true;
    this.#reload = this.#newStretch(read, read.position + read.length);
    return this.#reload.prefetch.reach(this.#reload.to);
  }

  #endReload(): void {
    if (this.#reload !== undefined) this.#left.push(this.#reload);
    this.#reload = undefined;
  }

  #leave(count: number): void {
    this.#left.push(...this.#stretches.splice(0, count));
  }

  #newStretch({ path, position, length }: FileRange, end: number): Stretch {
    const rest = { path, position, length: end - position };
    const prefetch = new SequentialPrefetch(this.#prefetcher, rest);
    return { path, prefetch, end, from: position, to: position + length };
  }
}

function isContinuedBy(stretch: Stretch, { path, position, length }: FileRange): boolean {
  const isAdjacent = position >= stretch.from && position <= stretch.to;
  return path === stretch.path && isAdjacent && position + length <= stretch.end;
}
