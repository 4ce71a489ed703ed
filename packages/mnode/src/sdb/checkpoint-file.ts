import { crc32 } from 'node:zlib';
import type { FileHandle, FileSystem } from '@tdnode/common';
import {
  CHECKPOINT_FILE,
  checkpointHeader,
  crcOfHeader,
  type CheckpointImage,
} from './checkpoint.ts';

/**
 * Writes a checkpoint in pieces, so that a million tables do not block the event loop. The file is
 * renamed into place only when it is complete, so a crash leaves the old one.
 */
export class CheckpointFile {
  readonly version: number;
  readonly byteLength: number;
  readonly #fs: FileSystem;
  readonly #dir: string;
  readonly #image: CheckpointImage;
  readonly #pieces: Iterator<Uint8Array>;
  readonly #handle: FileHandle;
  #position: number;
  #crc: number;

  /** Creates the temporary file. Like all methods, it throws on I/O errors. */
  constructor(fs: FileSystem, dir: string, image: CheckpointImage) {
    this.version = image.version;
    this.byteLength = image.byteLength;
    this.#fs = fs;
    this.#dir = dir;
    this.#image = image;
    this.#pieces = image.pieces()[Symbol.iterator]();
    this.#crc = crcOfHeader(image);
    this.#position = checkpointHeader(image, 0).length;
    this.#handle = fs.open(this.#temporary, 'create');
  }

  get #temporary(): string {
    return `${this.#dir}/${CHECKPOINT_FILE}.new`;
  }

  /** Writes the next piece. Returns false once the file is complete. */
  writeSome(): boolean {
    const piece = this.#next();
    if (piece === undefined) this.#handle.write(checkpointHeader(this.#image, this.#crc), 0);
    else this.#handle.write(piece, this.#position - piece.length);
    return piece !== undefined;
  }

  #next(): Uint8Array | undefined {
    const step = this.#pieces.next();
    if (step.done === true) return undefined;
    this.#position += step.value.length;
    this.#crc = crc32(step.value, this.#crc);
    return step.value;
  }

  /** Syncs the file, off this thread if possible. `done` is not called after `abandon`. */
  syncLater(done: (error: Error | undefined) => void): void {
    if (this.#handle.syncLater === undefined) {
      this.#handle.sync();
      done(undefined);
    } else this.#handle.syncLater(done);
  }

  /** Writes the remaining pieces synchronously and installs the file. */
  finish(): void {
    const from = this.#position;
    const parts: Uint8Array[] = [];
    for (let piece = this.#next(); piece !== undefined; piece = this.#next())
      parts.push(piece.slice());
    this.#handle.writev(parts, from);
    this.#handle.write(checkpointHeader(this.#image, this.#crc), 0);
    this.#handle.sync();
    this.install();
  }

  /** Renames the written and synced file into place. */
  install(): void {
    this.#handle.close();
    this.#fs.rename(this.#temporary, `${this.#dir}/${CHECKPOINT_FILE}`);
    this.#fs.syncFolder(this.#dir);
  }

  /** Closes the file without installing it. */
  abandon(): void {
    this.#handle.close();
  }
}
