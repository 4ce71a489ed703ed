import { TaosError } from '../errors/taos-error.ts';
import type { ScratchFile } from '../fs/scratch-disk.ts';
import { freeBuffers } from '../threads/free-buffers.ts';

/** Smaller pieces are joined, since each buffer takes about 500 bytes besides its content. */
const MIN_PIECE_BYTES = 2048;

/** Returns a buffer of exactly this size. */
export type Allocate = (bytes: number) => Buffer;

/** A growing sequence of bytes. Its start may be in a file, and the rest is in memory. */
export class ReceivedBytes {
  #file: ScratchFile | undefined;
  #fileBytes = 0;
  #pieces: Buffer[] = [];
  #memoryBytes = 0;

  get length(): number {
    return this.#fileBytes + this.#memoryBytes;
  }

  get memoryBytes(): number {
    return this.#memoryBytes;
  }

  /** Takes over a buffer, and may free it. */
  append(piece: Buffer): void {
    const pieces = this.#pieces;
    const last = pieces.at(-1);
    this.#memoryBytes += piece.length;
    if (last === undefined) pieces.push(piece);
    else if (last.length < MIN_PIECE_BYTES) pieces.push(Buffer.concat([pieces.pop()!, piece]));
    // A small part of a buffer would keep all of it alive.
    else pieces.push(piece.length * 2 < piece.buffer.byteLength ? Buffer.from(piece) : piece);
  }

  /**
   * Moves the bytes to the file. Returns false if the disk does not take them all. Nothing is lost
   * then, but the call must not be repeated.
   */
  spill(newFile: () => ScratchFile): boolean {
    let written = 0;
    try {
      this.#file ??= newFile();
      for (const piece of this.#pieces) {
        this.#file.append(piece);
        this.#fileBytes += piece.length;
        this.#memoryBytes -= piece.length;
        written++;
      }
      return true;
    } catch (error) {
      if (error instanceof TaosError) return false;
      throw error;
    } finally {
      freeBuffers(this.#pieces.splice(0, written));
    }
  }

  /** Fills `target` with the bytes from `position` on, and returns it. */
  copyTo(target: Buffer, position: number): Buffer {
    let filled = Math.max(0, Math.min(target.length, this.#fileBytes - position));
    if (filled > 0) this.#file!.read(target.subarray(0, filled), position);
    let skipped = Math.max(0, position - this.#fileBytes);
    for (const piece of this.#pieces) {
      if (skipped < piece.length) filled += piece.copy(target, filled, skipped);
      skipped = Math.max(0, skipped - piece.length);
    }
    return target;
  }

  /** Removes and returns all bytes. A single piece is not copied. */
  take(allocate: Allocate = (bytes) => Buffer.allocUnsafe(bytes)): Buffer {
    const pieces = this.#pieces;
    const isJoined = pieces.length === 1 && this.#fileBytes === 0;
    const whole = isJoined ? pieces[0]! : this.copyTo(allocate(this.length), 0);
    if (!isJoined) freeBuffers(pieces);
    this.clear();
    return whole;
  }

  clear(): void {
    this.#file?.close();
    this.#file = undefined;
    this.#fileBytes = 0;
    this.#pieces = [];
    this.#memoryBytes = 0;
  }
}
