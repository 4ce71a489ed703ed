import { randomUUID } from 'node:crypto';
import { withErrorName } from './system-errors.ts';
import type { Account } from '../accounts/account.ts';
import type { Claim } from '../accounts/claim.ts';
import { minimalFreeBytesOn, type FreeMinimum } from '../config/free-minimum.ts';
import { ErrorCode } from '../errors/codes.ts';
import { TaosError } from '../errors/taos-error.ts';
import type { FileHandle, FileSystem } from './file-system.ts';
import type { ResourcePool } from '../accounts/resource-pool.ts';

/** An append-only temporary file with random reads. */
export interface ScratchFile {
  /**
   * Returns the offset of the appended bytes. Throws `QRY_NO_DISKSPACE` if a space limit is reached
   * or the write fails.
   */
  append(bytes: Uint8Array): number;
  /** Fills `into` from `position`. */
  read(into: Uint8Array, position: number): void;
  /** Closes the file and releases its space. */
  close(): void;
}

/** The location and limits of a `ScratchDisk`. */
export interface ScratchDiskOptions {
  readonly fs: FileSystem;
  /** Created on demand. */
  readonly folder: string;
  /** What must stay free on the disk: `minimalTmpDirGB`. */
  readonly minimum: FreeMinimum;
  /** Below this, a data folder that shares the disk is short of space: `minimalDataDirGB`. */
  readonly dataMinimum?: FreeMinimum;
}

/** The folder of temporary files, in a form that can be passed to a thread. */
export type SpillFolder = Omit<ScratchDiskOptions, 'fs'>;

/** Returns the disk of temporary files, or undefined if `maxTmpDirGB` allows none. */
export function spillDisk(
  pool: ResourcePool,
  spill: SpillFolder,
  fs: FileSystem,
): ScratchDisk | undefined {
  return pool.capBytes('disk') === 0 ? undefined : new ScratchDisk({ ...spill, fs });
}

/**
 * Free space is checked each time a file has grown by this much, or by this share of a small disk.
 * Otherwise a few files that grow side by side could take all that was to stay free.
 */
const SPACE_CHECK_BYTES = 16 * 1024 * 1024;
const SPACE_CHECK_SHARE = 1 / 256;

/**
 * Temporary files for data that does not fit in memory, such as the rows of a large sort. Each file
 * is unlinked as soon as it is open, so the system reclaims its space however the thread or process
 * ends.
 */
export class ScratchDisk {
  readonly #options: ScratchDiskOptions;

  constructor(options: ScratchDiskOptions) {
    this.#options = options;
  }

  /** The free space for files that are not essential. Throws `QRY_NO_DISKSPACE` if the folder is unusable. */
  spareBytes(): number {
    const { fs, folder, minimum, dataMinimum = minimum } = this.#options;
    return withDiskErrors(folder, () => {
      fs.makeFolder(folder);
      const totalBytes = fs.totalBytes?.(folder) ?? 0;
      const kept = [minimum, dataMinimum].map((one) => minimalFreeBytesOn(one, totalBytes));
      return (fs.freeBytes?.(folder) ?? Infinity) - Math.max(...kept);
    });
  }

  /** Creates an empty file at the account's expense; throws `QRY_NO_DISKSPACE` if that fails. */
  newFile(account: Account): ScratchFile {
    const { fs, folder } = this.#options;
    const handle = withDiskErrors(folder, () => {
      fs.makeFolder(folder);
      const name = `${folder}/${randomUUID()}`;
      const opened = fs.open(name, 'create', 0o600);
      fs.unlink(name);
      return opened;
    });
    return new UnlinkedFile(handle, this.#options, account.claim('disk'));
  }
}

class UnlinkedFile implements ScratchFile {
  readonly #handle: FileHandle;
  readonly #disk: ScratchDiskOptions;
  /** The file's size. */
  readonly #claim: Claim;
  /** The size up to which the last check of the free space lets it grow. */
  #checkedBytes = 0;

  constructor(handle: FileHandle, disk: ScratchDiskOptions, claim: Claim) {
    this.#claim = claim;
    this.#handle = handle;
    this.#disk = disk;
  }

  append(bytes: Uint8Array): number {
    const position = this.#claim.bytes;
    if (position + bytes.length > this.#checkedBytes)
      this.#checkedBytes = position + requireFreeSpace(this.#disk, bytes.length);
    this.#claim.set(position + bytes.length);
    withDiskErrors(this.#disk.folder, () => this.#handle.write(bytes, position));
    return position;
  }

  read(into: Uint8Array, position: number): void {
    withDiskErrors(this.#disk.folder, () => this.#handle.read(into, position));
  }

  close(): void {
    const { fs, folder } = this.#disk;
    this.#handle.close();
    // After a refused write, only the bytes removed since then count as free (see `SpaceLimit`).
    // Report this file's bytes, or a quota that it exhausted would leave the disk marked as short.
    fs.diskOf?.(folder)?.ledger.limit.noteRemoval(this.#claim.bytes);
    this.#claim.set(0);
  }
}

/**
 * Returns by how much a file may grow before the next check, which is at least `moreBytes`. Throws
 * `QRY_NO_DISKSPACE` if the disk is too full for that.
 */
function requireFreeSpace({ fs, folder, minimum }: ScratchDiskOptions, moreBytes: number): number {
  const totalBytes = fs.totalBytes?.(folder) ?? 0;
  const keptBytes = minimalFreeBytesOn(minimum, totalBytes);
  const shareBytes = totalBytes === 0 ? Infinity : totalBytes * SPACE_CHECK_SHARE;
  const stepBytes = Math.max(moreBytes, Math.min(SPACE_CHECK_BYTES, shareBytes));
  const free = fs.freeBytes?.(folder) ?? Infinity;
  if (free < keptBytes + stepBytes)
    throw spillError(
      `the disk of ${folder} has ${free} bytes free, of which ${keptBytes} stay free (minimalTmpDirGB)`,
    );
  return stepBytes;
}

function withDiskErrors<T>(folder: string, action: () => T): T {
  try {
    return action();
  } catch (cause) {
    throw spillError(
      `writing to ${folder} failed: ${withErrorName(cause as Error).message}`,
      cause,
    );
  }
}

function spillError(why: string, cause?: unknown): TaosError {
  const detail = `rows that do not fit in memory spill to disk, but ${why}; narrow the time range, or add a limit`;
  return new TaosError(ErrorCode.QRY_NO_DISKSPACE, undefined, { detail, cause });
}
