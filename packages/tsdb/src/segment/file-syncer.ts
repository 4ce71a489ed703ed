/** Makes the bytes of a new file durable, on another thread where that is possible. */
import type { FileHandle, Prefetcher } from '@tdnode/common';

/**
 * At most one sync of the file runs in the background. If it fails, `complete` throws its error,
 * because a later sync would report success. Each `size` is the number of bytes written so far.
 */
export class FileSyncer {
  readonly #path: string;
  readonly #file: Pick<FileHandle, 'sync' | 'syncLater'>;
  /** The size that the latest sync was asked to cover. */
  #requestedSize = 0;
  /** The size that a background sync has covered. */
  #syncedSize = 0;
  /**
   * Releases the background sync's place in the load queue. It is set from the sync's request to
   * its end, so it also shows whether one is running.
   */
  #freeSlot: (() => void) | undefined;
  /** The calls that wake the job once no sync is running. */
  readonly #wakes: (() => void)[] = [];
  #failure: Error | undefined;

  constructor(path: string, file: Pick<FileHandle, 'sync' | 'syncLater'>) {
    this.#path = path;
    this.#file = file;
  }

  get requestedSize(): number {
    return this.#requestedSize;
  }

  get canSyncLater(): boolean {
    return this.#file.syncLater !== undefined;
  }

  get #isRunning(): boolean {
    return this.#freeSlot !== undefined;
  }

  /**
   * Starts a background sync of the first `size` bytes. If the previous sync is still running, the
   * writer is faster than the disk and must wait: its job is parked or, without a prefetcher, the
   * thread blocks in a sync.
   */
  syncPiece(size: number, prefetcher: Prefetcher | undefined): void {
    if (this.canSyncLater && !this.#isRunning) return this.request(size, prefetcher);
    if (prefetcher !== undefined && this.park(prefetcher)) return;
    this.#requestedSize = size;
    this.#file.sync();
  }

  /** Starts a background sync, after the running one if there is one. It needs `canSyncLater`. */
  request(size: number, prefetcher: Prefetcher | undefined): void {
    this.#requestedSize = size;
    if (!this.#isRunning) this.#start(prefetcher);
  }

  /** Parks the job until the requested syncs have ended. Returns false if they have. */
  park(prefetcher: Prefetcher): boolean {
    if (!this.#isRunning) return false;
    this.#wakes.push(prefetcher.waitForSync());
    return true;
  }

  /** Blocks unless a background sync has covered the size. Throws if any sync has failed. */
  complete(size: number): void {
    if (this.#syncedSize < size) this.#file.sync();
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Called when the file is closed, after which a running sync does not report its end. */
  close(): void {
    this.#release();
    this.#wake();
  }

  #start(prefetcher: Prefetcher | undefined): void {
    const size = this.#requestedSize;
    const sync = (): void =>
      this.#file.syncLater!((error) => {
        this.#release();
        this.#failure ??= error;
        this.#syncedSize = size;
        // Only a job with a prefetcher asks for a sync during another.
        if (prefetcher !== undefined && this.#requestedSize > size) this.#start(prefetcher);
        else this.#wake();
      });
    if (prefetcher !== undefined) {
      this.#freeSlot = prefetcher.addSync(this.#path, sync);
      return;
    }
    this.#freeSlot = () => {};
    sync();
  }

  #release(): void {
    const freeSlot = this.#freeSlot;
    this.#freeSlot = undefined;
    freeSlot?.();
  }

  #wake(): void {
    for (const wake of this.#wakes.splice(0)) wake();
  }
}
