import { crc32 } from 'node:zlib';
import type { SnapshotSource } from '../driver/state-machine.ts';
import { SnapshotPrefetch, type LoadServices } from './snapshot-prefetch.ts';

const READ_BYTES = 1024 * 1024;

/**
 * Incrementally recomputes the checksum of an offered file, after its receiver found a mismatch.
 */
export class SourceCheck {
  readonly file: number;
  readonly #snapshot: SnapshotSource;
  readonly #prefetch: SnapshotPrefetch | undefined;
  #at = 0;
  #crc = 0;

  constructor(snapshot: SnapshotSource, file: number, loading: LoadServices | undefined) {
    this.#snapshot = snapshot;
    this.file = file;
    this.#prefetch = loading && new SnapshotPrefetch(snapshot, loading);
  }

  /**
   * Reads up to `bytes` more, as far as they are loaded. Returns the file's CRC-32 once all of it is
   * read. Throws on read errors.
   */
  run(bytes: number): number | undefined {
    const { size } = this.#snapshot.files[this.file]!;
    const end = Math.min(size, this.#at + bytes);
    while (this.#at < end) {
      const length = Math.min(READ_BYTES, end - this.#at);
      if (this.#prefetch?.mayRead(this.file, this.#at, length) === false) return undefined;
      this.#crc = crc32(this.#snapshot.read(this.file, this.#at, length), this.#crc);
      this.#at += length;
      this.#prefetch?.pass();
    }
    return end === size ? this.#crc : undefined;
  }

  close(): void {
    this.#prefetch?.close();
  }
}
