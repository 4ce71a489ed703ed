import { crc32 } from 'node:zlib';
import { isUnreadable, type CopyPrefetch, type FileHandle, type FileSystem } from '@tdnode/common';
import type { SnapshotFile } from '../driver/state-machine.ts';

const READ_BYTES = 1024 * 1024;

/**
 * Incrementally verifies a local file before an incoming snapshot reuses it instead of transferring
 * it. A file that has become corrupt can then still be fetched from the sender. Closes the handle
 * once it has a result.
 */
export class KeptFileCheck {
  readonly #handle: FileHandle;
  readonly #path: string;
  readonly #file: SnapshotFile;
  #at = 0;
  #crc = 0;

  constructor(fs: FileSystem, path: string, file: SnapshotFile) {
    this.#handle = fs.open(path, 'read');
    this.#path = path;
    this.#file = file;
  }

  /**
   * Verifies up to `bytes` more; `read` is the number actually read. The result is `more` until the
   * file is found intact (`sound`) or corrupt (`rotten`). An unreadable file counts as corrupt.
   */
  run(
    bytes: number,
    prefetch?: CopyPrefetch,
  ): { readonly result: 'more' | 'sound' | 'rotten'; readonly read: number } {
    const { size, crc } = this.#file;
    const from = this.#at;
    const end = Math.min(size, from + bytes);
    const buffer = new Uint8Array(Math.min(READ_BYTES, end - from));
    while (this.#at < end) {
      const part = buffer.subarray(0, end - this.#at);
      const next = { path: this.#path, position: this.#at, length: part.length, fileBytes: size };
      if (prefetch?.mayRead(next) === false) return { result: 'more', read: this.#at - from };
      const count = this.#read(part);
      prefetch?.pass();
      if (count === 0) break;
      this.#crc = crc32(buffer.subarray(0, count), this.#crc);
      this.#at += count;
    }
    const read = this.#at - from;
    if (this.#at === end && end < size) return { result: 'more', read };
    this.close();
    return { result: this.#at === size && this.#crc === crc ? 'sound' : 'rotten', read };
  }

  close(): void {
    this.#handle.close();
  }

  #read(into: Uint8Array): number {
    try {
      return this.#handle.read(into, this.#at);
    } catch (error) {
      if (isUnreadable(error)) return 0;
      throw error;
    }
  }
}
