import { crc32 } from 'node:zlib';
import type { SnapshotSource } from '../driver/state-machine.ts';

const READ_BYTES = 1024 * 1024;

/**
 * Incrementally recomputes the checksum of an offered file, after its receiver found a mismatch.
 */
export class SourceCheck {
  readonly file: number;
  readonly #snapshot: SnapshotSource;
  #at = 0;
  #crc = 0;

  constructor(snapshot: SnapshotSource, file: number) {
    this.#snapshot = snapshot;
    this.file = file;
  }

  /**
   * Reads up to `bytes` more. Returns the file's CRC-32 once all of it is read. Throws on read
   * errors.
   */
  run(bytes: number): number | undefined {
    const { size } = this.#snapshot.files[this.file]!;
    const end = Math.min(size, this.#at + bytes);
    while (this.#at < end) {
      const length = Math.min(READ_BYTES, end - this.#at);
      this.#crc = crc32(this.#snapshot.read(this.file, this.#at, length), this.#crc);
      this.#at += length;
    }
    return end === size ? this.#crc : undefined;
  }
}
