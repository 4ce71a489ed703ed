/**
 * Disk for what has no room in memory while it is worked on, such as the rows of a large sort. A file loses its name as soon as it is
 * open: whatever ends its thread or the program, the system takes the room back, and nothing is left to be cleaned up.
 */
import { randomUUID } from 'node:crypto';
import { ErrorCode } from '../errors/codes.ts';
import { TaosError } from '../errors/taos-error.ts';
import type { SharedPool } from '../threads/shared-pool.ts';
import type { FileHandle, FileSystem } from './file-system.ts';

/** A file that is written from its start to its end, and read anywhere. */
export interface ScratchFile {
  /** Returns where the bytes begin. Throws TaosError 702 where the disk has no room for them, or refuses. */
  append(bytes: Uint8Array): number;
  /** Fills `into` with what lies from `position` on. */
  read(into: Uint8Array, position: number): void;
  /** Gives the room back. */
  close(): void;
}

/** What a disk is made of. */
export interface ScratchDiskOptions {
  readonly fs: FileSystem;
  /** Made when it is missing. */
  readonly folder: string;
  /** What all threads may have on it together. */
  readonly pool: SharedPool;
  /** Bytes that are left free for everybody else. */
  readonly reserveBytes: number;
}

/** How much is written before somebody looks again at what is free. */
const LOOK_BYTES = 16 * 1024 * 1024;

/** See the head of this file. */
export class ScratchDisk {
  readonly #options: ScratchDiskOptions;

  constructor(options: ScratchDiskOptions) {
    this.#options = options;
  }

  /** An empty file; throws TaosError 702 where the folder takes none. */
  newFile(): ScratchFile {
    const { fs, folder } = this.#options;
    const handle = trying(folder, () => {
      fs.makeFolder(folder);
      const name = `${folder}/${randomUUID()}`;
      const opened = fs.open(name, 'create', 0o600);
      fs.unlink(name);
      return opened;
    });
    return new NamelessFile(handle, this.#options);
  }
}

class NamelessFile implements ScratchFile {
  readonly #handle: FileHandle;
  readonly #disk: ScratchDiskOptions;
  #size = 0;

  constructor(handle: FileHandle, disk: ScratchDiskOptions) {
    this.#handle = handle;
    this.#disk = disk;
  }

  append(bytes: Uint8Array): number {
    const position = this.#size;
    makeRoom(this.#disk, position, bytes.length);
    this.#size += bytes.length;
    trying(this.#disk.folder, () => this.#handle.write(bytes, position));
    return position;
  }

  read(into: Uint8Array, position: number): void {
    trying(this.#disk.folder, () => this.#handle.read(into, position));
  }

  close(): void {
    this.#handle.close();
    this.#disk.pool.change(this.#size, 0);
    this.#size = 0;
  }
}

/** A file of `size` bytes gets `more`. */
function makeRoom(disk: ScratchDiskOptions, size: number, more: number): void {
  const { fs, folder, pool, reserveBytes } = disk;
  const isLook =
    size === 0 || Math.floor(size / LOOK_BYTES) < Math.floor((size + more) / LOOK_BYTES);
  const free = isLook ? (fs.freeBytes?.(folder) ?? Infinity) : Infinity;
  if (free < reserveBytes + LOOK_BYTES)
    throw refusal(
      `the disk of ${folder} has ${free} bytes free, of which ${reserveBytes} stay free (minimalTmpDirGB)`,
    );
  if (!pool.change(size, size + more))
    throw refusal(
      `the queries of this dnode use ${pool.takenBytes} of ${pool.sizeBytes} bytes there (maxTmpDirGB)`,
    );
}

function trying<T>(folder: string, action: () => T): T {
  try {
    return action();
  } catch (cause) {
    throw refusal(`writing to ${folder} failed: ${(cause as Error).message}`, cause);
  }
}

function refusal(why: string, cause?: unknown): TaosError {
  const detail = `rows that do not fit in memory spill to disk, but ${why}; narrow the time range, or add a limit`;
  return new TaosError(ErrorCode.QRY_NO_DISKSPACE, undefined, { detail, cause });
}
