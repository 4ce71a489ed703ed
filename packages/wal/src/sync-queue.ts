/**
 * Keeps count of what is on the disk while syncs run in the background.
 *
 * Files are synced in the order of their versions, but background syncs may end in any order: the synced
 * version moves over the finished ones at the head of the queue only. A failed sync is final.
 */
import { ErrorCode, TaosError, type FileHandle } from '@tdnode/common';

interface PendingSync {
  readonly handle: FileHandle;
  /** The file holds versions up to this one. */
  version: number;
  readonly closeAfter: boolean;
  isDone: boolean;
}

/** See the head of this file. */
export class SyncQueue {
  /** Called whenever a sync in the background has ended, well or not, or is of no use any more. */
  onEnded: () => void = () => {};
  #syncedVersion: number;
  #pending: PendingSync[] = [];
  #failure: TaosError | undefined;

  constructor(syncedVersion: number) {
    this.#syncedVersion = syncedVersion;
  }

  get syncedVersion(): number {
    return this.#syncedVersion;
  }

  /** Whether one works in the background. */
  get isSyncing(): boolean {
    return this.#pending.length > 0;
  }

  /** Set once a sync has failed. */
  get failure(): TaosError | undefined {
    return this.#failure;
  }

  /** Syncs all that is pending and `handle`, whose last version is `version`, before it returns. */
  syncNow(handle: FileHandle, version: number): void {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      for (const pending of this.#pending) {
        if (pending.isDone || pending.handle === handle) continue;
        pending.handle.sync();
        this.#end(pending);
      }
      handle.sync();
    } catch (cause) {
      throw this.fail(cause);
    }
    this.#pending = this.#pending.filter((pending) => !pending.isDone && pending.handle !== handle);
    this.#syncedVersion = Math.max(this.#syncedVersion, version);
  }

  /** Syncs in the background where the file system can, else now; the handle is closed after it if asked. */
  syncLater(handle: FileHandle, version: number, closeAfter: boolean): void {
    const pending: PendingSync = { handle, version, closeAfter, isDone: false };
    this.#pending.push(pending);
    if (handle.syncLater === undefined) {
      try {
        handle.sync();
      } catch (cause) {
        if (closeAfter) handle.close();
        throw this.fail(cause);
      }
      this.#finish(pending);
      return;
    }
    handle.syncLater((error) => {
      if (error === undefined) this.#finish(pending);
      else this.fail(error);
      this.onEnded();
    });
  }

  /** After the versions above `version` were cut off. */
  forget(version: number): void {
    this.#syncedVersion = Math.min(this.#syncedVersion, version);
    for (const pending of this.#pending) pending.version = Math.min(pending.version, version);
  }

  /** Closes a handle whose file is to be removed; nobody waits for its syncs any more. */
  drop(handle: FileHandle): void {
    this.#pending = this.#pending.filter((pending) => pending.handle !== handle);
    handle.close();
    this.onEnded();
  }

  /** Closes `handle` and all that were to be closed after their sync. */
  close(handle: FileHandle): void {
    handle.close();
    for (const pending of this.#pending) if (pending.closeAfter) pending.handle.close();
  }

  #finish(pending: PendingSync): void {
    this.#end(pending);
    while (this.#pending[0]?.isDone === true) {
      this.#syncedVersion = Math.max(this.#syncedVersion, this.#pending.shift()!.version);
    }
  }

  /** A handle with two syncs under way is closed after the later one to end: a closed one gives no answer. */
  #end(pending: PendingSync): void {
    pending.isDone = true;
    const { handle } = pending;
    const others = this.#pending.filter((one) => one.handle === handle);
    if (others.every(({ isDone }) => isDone) && others.some(({ closeAfter }) => closeAfter))
      handle.close();
  }

  /** Nobody knows any more what the disk has: from here on this is the answer to everything. */
  fail(cause: unknown): TaosError {
    this.#failure ??= new TaosError(ErrorCode.WAL_APP_ERROR, undefined, {
      detail: `the WAL could not be synced and must be reopened: ${cause instanceof Error ? cause.message : String(cause)}`,
      cause,
    });
    return this.#failure;
  }
}
