/**
 * Reads parts of blocks (usually columns) into a read buffer of the page cache, and verifies the
 * checksum of each part that is used.
 */
import { CorruptionError } from '@tdnode/common';
import { checksum } from '@tdnode/kernels';
import { AlignedBytes } from '../codec/aligned-bytes.ts';
import type { ColumnLocation } from '../codec/column-decoder.ts';
import type { PageCache, ReadBuffer } from './page-cache.ts';
import { ReadAhead } from './read-ahead.ts';
import type { SegmentBytes } from './segment-types.ts';

/** A system call costs about as much as copying this many bytes. */
const CALL_BYTES = 8 << 10;
/**
 * The read-ahead size for small blocks that are read in file order. Also the usual size of a
 * buffer.
 */
const AHEAD_BYTES = 64 << 10;
/**
 * The size of the ring `#verified`. A part that has dropped out of it is verified again when used.
 */
const REMEMBERED_PARTS = 8;

/** A range of a file with its checksum. */
export interface Extent {
  readonly offset: number;
  readonly size: number;
  readonly crc: number;
}

/** Whether the rest of a block is so small that it is read with this part. */
export function isMostOf(block: Pick<Extent, 'size'>, part: Pick<Extent, 'size'>): boolean {
  return block.size - part.size < CALL_BYTES;
}

/** Fetches the blocks of one file for one reader. */
export class BlockFetcher {
  readonly #file: SegmentBytes;
  readonly #cache: PageCache;
  readonly #ahead: ReadAhead;
  #buffer: ReadBuffer | undefined;
  /**
   * The last parts that were verified since the buffer was loaded, in a ring. A filter and then its
   * query often read the same columns.
   */
  readonly #verified: Extent[] = [];
  #verifiedCount = 0;

  constructor(file: SegmentBytes, cache: PageCache) {
    this.#file = file;
    this.#cache = cache;
    this.#ahead = new ReadAhead(file);
  }

  /**
   * Returns the verified bytes of a part of a block, valid until the next fetch of any reader. The
   * whole block is read at once if `readsMost` says that other parts will follow, or if the rest of
   * it is small.
   */
  fetch(block: Omit<Extent, 'crc'>, part: Extent, readsMost: boolean): ColumnLocation {
    const { offset, size } = part;
    let buffer = this.#buffer;
    if (buffer?.owner !== this) buffer = this.#buffer = this.#cache.takeBuffer(this);
    const wanted = readsMost || isMostOf(block, part) ? block : part;
    if (wanted.offset < buffer.from || wanted.offset + wanted.size > buffer.to)
      this.#load(buffer, wanted.offset, wanted.size);
    const at = offset - buffer.from;
    if (!this.#isVerified(part)) {
      if (checksum(buffer.memory.bytes.subarray(at, at + size)) !== part.crc) {
        buffer.from = buffer.to = 0;
        throw new CorruptionError(this.#file.path, block.offset, 'block has a wrong checksum');
      }
      this.#verified[this.#verifiedCount++ % REMEMBERED_PARTS] = part;
    }
    return { source: buffer.memory, at, end: at + size };
  }

  /** Gives up the buffer, so that the cache no longer refers to this file. */
  release(): void {
    if (this.#buffer?.owner === this) this.#buffer.owner = undefined;
  }

  #isVerified({ offset, size }: Extent): boolean {
    const count = Math.min(this.#verifiedCount, REMEMBERED_PARTS);
    for (let i = 0; i < count; i++) {
      const known = this.#verified[i]!;
      if (known.offset === offset && known.size === size) return true;
    }
    return false;
  }

  #load(buffer: ReadBuffer, offset: number, size: number): void {
    const readsAhead = this.#ahead.allows(offset, offset === buffer.to && size < CALL_BYTES);
    const { capacity } = buffer.memory;
    const needed = Math.max(size, AHEAD_BYTES);
    if (capacity < needed || capacity > 4 * needed) buffer.memory = new AlignedBytes(needed);
    buffer.from = buffer.to = 0;
    this.#verifiedCount = 0;
    const { bytes } = buffer.memory;
    const got =
      (readsAhead ? this.#readAhead(bytes.subarray(0, AHEAD_BYTES), offset) : undefined) ??
      this.#file.read(bytes.subarray(0, size), offset);
    if (got < size)
      throw new CorruptionError(this.#file.path, offset + got, 'file is truncated inside a block');
    buffer.from = offset;
    buffer.to = offset + got;
  }

  /**
   * Reads beyond the requested bytes. Returns undefined instead of throwing if a sector is
   * unreadable, because that sector may belong to another block.
   */
  #readAhead(into: Uint8Array, offset: number): number | undefined {
    try {
      return this.#file.read(into, offset);
    } catch (error) {
      if (error instanceof CorruptionError) return undefined;
      throw error;
    }
  }
}
