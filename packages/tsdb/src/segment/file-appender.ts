/** Writes a new file from start to end through a buffer, and syncs it in pieces. */
import { crc32 } from 'node:zlib';
import type { FileHandle } from '@tdnode/common';
import { AlignedBytes } from '../codec/aligned-bytes.ts';

/** Bytes gathered before a write. */
const WRITE_BYTES = 1 << 20;
/** The first size of the buffer: most files are much smaller than a write. */
const FIRST_BYTES = 1 << 15;
/** Bytes synced at a time: one sync of a whole file would block this thread for long. */
const SYNC_BYTES = 16 << 20;

type AppendedFile = Pick<FileHandle, 'write' | 'sync' | 'syncLater' | 'close'>;

/** Where a new file goes: a `FileSystem`, or a stream to another dnode. */
export interface AppendTarget {
  open(path: string, mode: 'create'): AppendedFile;
  unlink(path: string): void;
}

/** The buffer of this thread's last finished file. A flush writes one file for each partition. */
let spare: WeakRef<AlignedBytes> | undefined;

function takeBuffer(): AlignedBytes {
  const buffer = spare?.deref() ?? new AlignedBytes(FIRST_BYTES);
  spare = undefined;
  return buffer;
}

/** Append to `out`, call `writeIfFull` now and then, and end with `finish` or `abort`. */
export class FileAppender {
  readonly out = takeBuffer();
  readonly #fs: AppendTarget;
  readonly #path: string;
  readonly #file: AppendedFile;
  readonly #beforeWrite: ((bytes: number) => void) | undefined;
  #written = 0;
  #crc = 0;
  /** The bytes that a finished or started sync covers. */
  #synced = 0;
  #isSyncing = false;
  #syncFailure: Error | undefined;
  #isOpen = true;

  /** Creates or empties the file. */
  constructor(fs: AppendTarget, path: string, beforeWrite?: (bytes: number) => void) {
    this.#beforeWrite = beforeWrite;
    this.#fs = fs;
    this.#path = path;
    this.#file = fs.open(path, 'create');
  }

  /** The position in the file of a byte of `out`. */
  positionOf(at: number): number {
    return this.#written + at;
  }

  /**
   * Writes `out` to the file and empties it if it holds `WRITE_BYTES`, and syncs every
   * `SYNC_BYTES`.
   */
  writeIfFull(): void {
    if (this.out.size < WRITE_BYTES) return;
    this.#write();
    if (this.#written - this.#synced >= SYNC_BYTES) this.#syncPiece();
  }

  /** Writes the rest, syncs and closes the file. Returns its CRC-32. */
  finish(): number {
    this.#write();
    this.#file.sync();
    if (this.#syncFailure !== undefined) throw this.#syncFailure;
    this.#isOpen = false;
    this.#file.close();
    spare = new WeakRef(this.out);
    return this.#crc;
  }

  /** Closes and removes the file. Does nothing after `finish` or an earlier `abort`. */
  abort(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#file.close();
    this.#fs.unlink(this.#path);
  }

  #write(): void {
    const bytes = this.out.bytes.subarray(0, this.out.size);
    this.#beforeWrite?.(bytes.length);
    this.#file.write(bytes, this.#written);
    this.#crc = crc32(bytes, this.#crc);
    this.#written += bytes.length;
    this.out.size = 0;
  }

  /**
   * Syncs off this thread if possible. If the previous sync is still running, it blocks instead.
   */
  #syncPiece(): void {
    this.#synced = this.#written;
    if (this.#isSyncing || this.#file.syncLater === undefined) {
      this.#file.sync();
      return;
    }
    this.#isSyncing = true;
    this.#file.syncLater((error) => {
      this.#isSyncing = false;
      this.#syncFailure ??= error;
    });
  }
}
