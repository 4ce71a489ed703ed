import { crc32 } from 'node:zlib';
import { isUnreadable, type FileHandle } from '@tdnode/common';
import type { SnapshotFile } from '../driver/state-machine.ts';

const READ_BYTES = 1024 * 1024;

/**
 * Incrementally verifies a local file before an incoming snapshot reuses it instead of transferring
 * it. A file that has become corrupt can then still be fetched from the sender. Closes the handle
 * once it has a result.
 */
export class KeptFileCheck {
  readonly #handle: FileHandle;
  readonly #file: SnapshotFile;
  #at = 0;
  #crc = 0;

  constructor(handle: FileHandle, file: SnapshotFile) {
    this.#handle = handle;
    this.#file = file;
  }

  /**
   * Verifies up to `bytes` more; `read` is the number actually read. The result is `more` until the
   * file is found intact (`sound`) or corrupt (`rotten`). An unreadable file counts as corrupt.
   */
  run(bytes: number): { readonly result: 'more' | 'sound' | 'rotten'; readonly read: number } {
    const { size, crc } = this.#file;
    const from = this.#at;
    const end = Math.min(size, from + bytes);
    const buffer = new Uint8Array(Math.min(READ_BYTES, end - from));
    while (this.#at < end) {
      const count = this.#read(buffer.subarray(0, end - this.#at));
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
