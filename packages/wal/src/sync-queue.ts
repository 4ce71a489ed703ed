import { ErrorCode, TaosError, type FileHandle } from '@tdnode/common';

interface PendingSync {
  readonly handle: FileHandle;
  /** The last version that this sync covers. */
  version: number;
  readonly closeAfter: boolean;
  isDone: boolean;
}

/**
 * Tracks the synced version while syncs run in the background. Syncs are queued in version order
 * but may complete in any order, so the synced version advances only over the completed prefix of
 * the queue. After one sync has failed, `failure` stays set and `syncNow` always throws.
 */
export class SyncQueue {
  /** Called when a background sync completes, fails or is abandoned. */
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

  /** The version that will be synced once the pending syncs have ended. */
  get requestedVersion(): number {
    return Math.max(this.#syncedVersion, this.#pending.at(-1)?.version ?? 0);
  }

  /** Set once a sync has failed. */
  get failure(): TaosError | undefined {
    return this.#failure;
  }

  /** Synchronously syncs all pending files and `handle`, whose last version is `version`. */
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

  /**
   * Syncs in the background if the file system supports that, and otherwise immediately.
   * `closeAfter` closes the handle afterwards.
   */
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

  /** Called when the versions above `version` are truncated. */
  truncateAfter(version: number): void {
    this.#syncedVersion = Math.min(this.#syncedVersion, version);
    for (const pending of this.#pending) pending.version = Math.min(pending.version, version);
  }

  /** Closes a handle whose file is about to be removed, and abandons its syncs. */
  drop(handle: FileHandle): void {
    this.#pending = this.#pending.filter((pending) => pending.handle !== handle);
    handle.close();
    this.onEnded();
  }

  /** Closes `handle` and all handles that were to be closed after their sync. */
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

  /**
   * Marks a sync as done, and closes its handle if `closeAfter` was requested. A handle is closed
   * only after all its syncs have ended, because a closed handle never reports the end of a pending
   * sync.
   */
  #end(pending: PendingSync): void {
    pending.isDone = true;
    const { handle } = pending;
    const others = this.#pending.filter((one) => one.handle === handle);
    if (others.every(({ isDone }) => isDone) && others.some(({ closeAfter }) => closeAfter))
      handle.close();
  }

  /**
   * Records a permanent failure, after which the contents on disk are unknown. Returns the error
   * that all later writes throw.
   */
  fail(cause: unknown): TaosError {
    this.#failure ??= new TaosError(ErrorCode.WAL_APP_ERROR, undefined, {
      detail: `the WAL could not be synced and must be reopened: ${cause instanceof Error ? cause.message : String(cause)}`,
      cause,
    });
    return this.#failure;
  }
}
