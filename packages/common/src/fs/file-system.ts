import type { DiskAccount } from '../disks/disk-account.ts';
import type { DiskHealth } from '../disks/disk-health.ts';
import type { LoadQueue } from '../prefetch/load-queue.ts';

/**
 * An open file of a `FileSystem`. A write either stores all bytes or throws, and after a throw the
 * contents of its range are unknown.
 */
export interface FileHandle extends Disposable {
  /** Writes all of `bytes` at `position` (bytes from the start). */
  write(bytes: Uint8Array, position: number): void;
  /** Writes all of `parts`, one after the other, at `position`. */
  writev(parts: readonly Uint8Array[], position: number): void;
  /**
   * Fills `into` from `position` and returns the number of bytes read, which is smaller only at the
   * end of the file.
   */
  read(into: Uint8Array, position: number): number;
  size(): number;
  truncate(size: number): void;
  /**
   * Makes the data and the size durable. If it fails, the unsynced bytes stay readable, but no
   * later sync saves them, not even in another process, unless they are written again.
   */
  sync(): void;
  /**
   * Like `sync`, but on another thread. `done` is called from the event loop, unless the handle has
   * been closed by then. The file must still have the name that it was opened under. If this method
   * is absent, callers use `sync`.
   */
  syncLater?(done: (error: Error | undefined) => void): void;
  /** Closes the file. Closing again has no effect, and any other call throws EBADF. */
  close(): void;
}

/** The access mode; see `FileSystem.open`. */
export type OpenMode = 'read' | 'write' | 'create';

/**
 * The injectable interface for all file access. The real one is `nodeFileSystem`; tests use fakes
 * that fail, tear writes and lose unsynced data. Calls are synchronous, since an engine owns its
 * thread, and throw system errors, which `system-errors.ts` classifies.
 *
 * A crash preserves only the bytes written before a file's last `sync`, and the names created
 * before their directory's last `syncFolder`.
 */
export interface FileSystem {
  /**
   * `read` and `write` (read-write) require an existing file. `create` opens for read-write and
   * creates or truncates. A new file gets `permissions`, or the process's default.
   */
  open(path: string, mode: OpenMode, permissions?: number): FileHandle;
  /** The whole file; throws ENOENT. */
  readFile(path: string): Uint8Array<ArrayBuffer>;
  exists(path: string): boolean;
  /** Names in a folder, sorted; throws ENOENT. */
  list(path: string): string[];
  /** Makes a folder and its parents. */
  makeFolder(path: string): void;
  /** Atomic within a file system; replaces `to`. */
  rename(from: string, to: string): void;
  unlink(path: string): void;
  /** Creates a hard link; `to` must not exist. Not every file system can, so callers use `tryLink`. */
  link?(from: string, to: string): void;
  /** Removes a folder recursively; a missing one is not an error. */
  removeFolder(path: string): void;
  /** Makes the folder's entries durable. */
  syncFolder(path: string): void;
  /** Returns the bytes available on the folder's file system. If absent, space is not tracked. */
  freeBytes?(path: string): number;
  /** Returns the size of the folder's file system. If absent, it is unknown. */
  totalBytes?(path: string): number;
  /** Returns the bytes that the removal of a file or folder frees: 0 if it is missing, and none for files with links elsewhere. */
  ownBytes?(path: string): number;
  /** The data disk that holds a path. If absent, no disk is watched. */
  diskOf?(path: string): DiskHealth | undefined;
  /** That disk's account. Callers use `diskAccountOf`. */
  accountOf?(path: string): DiskAccount | undefined;
  /** Brings files into the system's cache, for a `Prefetcher`. If absent, reads wait for the disk. */
  readonly loads?: LoadQueue;
}
