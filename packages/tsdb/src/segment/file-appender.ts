/** Writes a new file from start to end through a buffer, and syncs it in pieces. */
import { crc32 } from 'node:zlib';
import type { FileHandle } from '@tdnode/common';
import { AlignedBytes } from '../codec/aligned-bytes.ts';
import { backgroundPrefetcher } from '../prefetch/background-steps.ts';
import { FileSyncer } from './file-syncer.ts';

/** Bytes gathered before a write. */
const WRITE_BYTES = 1 << 20;
/** The first size of the buffer: most files are much smaller than a write. */
const FIRST_BYTES = 1 << 15;
/** Bytes synced at a time: one sync of a whole file would occupy the disk for long. */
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

/** Append to `out`, call `writeIfFull` now and then, and end with `end` and `commit`, or with `abort`. */
export class FileAppender {
  readonly out = takeBuffer();
  readonly #fs: AppendTarget;
  readonly #path: string;
  readonly #file: AppendedFile;
  readonly #syncer: FileSyncer;
  readonly #beforeWrite: ((bytes: number) => void) | undefined;
  #written = 0;
  #crc = 0;
  #isOpen = true;

  /** Creates or empties the file. */
  constructor(fs: AppendTarget, path: string, beforeWrite?: (bytes: number) => void) {
    this.#beforeWrite = beforeWrite;
    this.#fs = fs;
    this.#path = path;
    this.#file = fs.open(path, 'create');
    this.#syncer = new FileSyncer(path, this.#file);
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
    if (this.#written - this.#syncer.requestedSize >= SYNC_BYTES)
      this.#syncer.syncPiece(this.#written, backgroundPrefetcher());
  }

  /** Writes the rest, and gives up `out`. Returns the file's CRC-32. */
  end(): number {
    this.#write();
    spare = new WeakRef(this.out);
    return this.#crc;
  }

  /** Starts the final sync on another thread. Returns false if the running work cannot wait for that. */
  beginSync(): boolean {
    const prefetcher = backgroundPrefetcher();
    if (prefetcher === undefined || !this.#syncer.canSyncLater) return false;
    this.#syncer.request(this.#written, prefetcher);
    return true;
  }

  /** Parks the running work until the sync of `beginSync` has ended. */
  *awaitSync(): Generator<void, void> {
    const prefetcher = backgroundPrefetcher();
    if (prefetcher !== undefined && this.#syncer.park(prefetcher)) yield;
  }

  /** Syncs the file unless `beginSync` has done so, and closes it. Throws if any sync has failed. */
  commit(): void {
    this.#syncer.complete(this.#written);
    this.#close();
  }

  /** Closes and removes the file. Does nothing after `commit` or an earlier `abort`. */
  abort(): void {
    if (!this.#isOpen) return;
    this.#close();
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

  #close(): void {
    this.#isOpen = false;
    this.#syncer.close();
    this.#file.close();
  }
}
