import { performance } from 'node:perf_hooks';
import { isDiskFault, isOutOfSpace, isOverQuota, withErrorName } from '../fs/system-errors.ts';
import type { FileHandle, FileSystem } from '../fs/file-system.ts';
import { DiskAccount } from './disk-account.ts';
import type { DiskHealth } from './disk-health.ts';
import { drawOnReserve, largestDraw } from './disk-reserve.ts';

/** The number of the main thread. Engines have the numbers after it. */
export const MAIN_DISK_THREAD = 0;

/** Another writer may take the space between a draw on the reserve and the retry. */
const MAX_DRAWS = 3;
/** What a new name in a folder may need. */
const ENTRY_BYTES = 4096;
/** Call numbers wrap at this, to fit their cell. */
const MAX_CALL = 2 ** 30;
/** WAL segments grow by small appends, whatever their size. */
const WAL_SUFFIX = '.log';

/**
 * Wraps one thread's file system. Calls below a data folder are reported to its `DiskHealth`: their
 * errors, the duration of syncs, and whether one is in progress. Removals are entered in the disk's
 * account. On a full disk, WAL appends and small files draw on the disk's reserve.
 */
export function watchedFileSystem(
  fs: FileSystem,
  disks: readonly DiskHealth[],
  thread: number,
): FileSystem {
  // One data folder may lie within another, so the longest name is tried first.
  const watched = disks
    .map((health) => new DiskCalls(fs, health, thread))
    .sort((a, b) => b.folder.length - a.folder.length);
  const find = (path: string): DiskCalls | undefined => watched.find((disk) => disk.holds(path));

  function run<T>(path: string, call: () => T, neededBytes?: number): T {
    const disk = find(path);
    return disk === undefined ? call() : disk.run(call, neededBytes);
  }

  function remove(path: string, call: () => void): void {
    const disk = find(path);
    if (disk === undefined) return call();
    disk.account.countRemoval(() => fs.ownBytes?.(path) ?? 0, call);
  }

  return {
    ...fs,
    diskOf: (path) => find(path)?.health,
    accountOf: (path) => find(path)?.account,
    open: (path, mode, permissions) => {
      const handle = run(path, () => fs.open(path, mode, permissions), ENTRY_BYTES);
      const disk = find(path);
      if (disk === undefined) return handle;
      return new WatchedHandle(handle, disk, path.endsWith(WAL_SUFFIX));
    },
    readFile: (path) => run(path, () => fs.readFile(path)),
    list: (path) => run(path, () => fs.list(path)),
    makeFolder: (path) => run(path, () => fs.makeFolder(path), ENTRY_BYTES),
    rename: (from, to) => run(to, () => fs.rename(from, to), ENTRY_BYTES),
    unlink: (path) => remove(path, () => run(path, () => fs.unlink(path))),
    syncFolder: (path) => run(path, () => fs.syncFolder(path)),
    // This call is not reported to the watchdog, which would take it for a stall: it consists of
    // many system calls, and can take minutes on a healthy disk.
    removeFolder: (path) => remove(path, () => fs.removeFolder(path)),
  };
}

/** Runs one thread's calls to one disk. */
class DiskCalls {
  readonly health: DiskHealth;
  readonly account: DiskAccount;
  readonly folder: string;
  readonly #thread: number;
  #lastCall = 0;

  constructor(fs: FileSystem, health: DiskHealth, thread: number) {
    this.health = health;
    this.folder = health.shared.folder;
    this.#thread = thread;
    this.account = new DiskAccount(health.ledger, thread, {
      freeBytes: () => {
        const freeBytes = this.run(() => fs.freeBytes?.(this.folder) ?? health.totalBytes);
        health.setFigures({ freeBytes });
        return freeBytes;
      },
      totalBytes: () => health.totalBytes,
    });
    // A crashed predecessor of this thread may have left its marks and its reservations.
    health.markCall(thread, 0);
    health.markLoad(thread, 0);
    health.ledger.clear(thread);
  }

  holds(path: string): boolean {
    return path === this.folder || path.startsWith(`${this.folder}/`);
  }

  /** A call with `neededBytes` is repeated with space from the reserve if the disk is full. */
  run<T>(call: () => T, neededBytes = Infinity): T {
    this.#lastCall = (this.#lastCall % MAX_CALL) + 1;
    for (let draws = 0; ; draws++) {
      this.health.markCall(this.#thread, this.#lastCall);
      try {
        return call();
      } catch (error) {
        withErrorName(error);
        if (draws === 0) this.noteError(error);
        if (draws === MAX_DRAWS || !this.#makeRoom(error, neededBytes)) throw error;
      } finally {
        this.health.markCall(this.#thread, 0);
      }
    }
  }

  noteError(error: unknown): void {
    if (isDiskFault(error)) this.health.countError();
    // A large write that exceeds the quota does not mark the disk as full, and `statfs` does not
    // show quotas. So this error is the only sign of how little space is left.
    if (isOverQuota(error)) this.health.ledger.limit.noteRefusal();
  }

  #makeRoom(error: unknown, neededBytes: number): boolean {
    const { reserve } = this.health.shared;
    if (!isOutOfSpace(error) || reserve === undefined) return false;
    // A large file gets nothing from the reserve and does not mark the disk as full: its writer
    // removes it again, which leaves room for smaller writes.
    if (neededBytes > largestDraw(reserve)) return false;
    this.health.markFull(error.message);
    // Engines leave half of the reserve to the main thread, because the mnode must be able to write
    // in order to drop anything.
    const keptBytes = this.#thread === MAIN_DISK_THREAD ? 0 : reserve.bytes / 2;
    return drawOnReserve(reserve, neededBytes, keptBytes);
  }
}

class WatchedHandle implements FileHandle {
  readonly syncLater?: NonNullable<FileHandle['syncLater']>;
  readonly #handle: FileHandle;
  readonly #disk: DiskCalls;
  readonly #isWal: boolean;

  constructor(handle: FileHandle, disk: DiskCalls, isWal: boolean) {
    this.#handle = handle;
    this.#disk = disk;
    this.#isWal = isWal;
    if (handle.syncLater !== undefined) this.syncLater = (done) => this.#syncLater(done);
  }

  write(bytes: Uint8Array, position: number): void {
    const needed = this.#neededBytes(position, bytes.length);
    this.#disk.run(() => this.#handle.write(bytes, position), needed);
  }

  writev(parts: readonly Uint8Array[], position: number): void {
    let length = 0;
    for (const part of parts) length += part.length;
    this.#disk.run(() => this.#handle.writev(parts, position), this.#neededBytes(position, length));
  }

  read(into: Uint8Array, position: number): number {
    return this.#disk.run(() => this.#handle.read(into, position));
  }

  size(): number {
    return this.#handle.size();
  }

  truncate(size: number): void {
    this.#disk.run(() => this.#handle.truncate(size));
  }

  /** A failed sync is never repeated, because the second one would report success. */
  sync(): void {
    const began = performance.now();
    this.#disk.run(() => this.#handle.sync());
    this.#disk.health.countSync(performance.now() - began);
  }

  close(): void {
    this.#handle.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #syncLater(done: (error: Error | undefined) => void): void {
    const { health } = this.#disk;
    const began = performance.now();
    this.#handle.syncLater!((error) => {
      if (error === undefined) health.countSync(performance.now() - began);
      else this.#disk.noteError(error);
      done(withErrorName(error));
    });
  }

  /** Any file but a WAL counts with its whole size, so that a large one cannot use up the reserve. */
  #neededBytes(position: number, length: number): number {
    return this.#isWal ? length : position + length;
  }
}
