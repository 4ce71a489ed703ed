/**
 * Brings blocks from the file into memory, checked. One buffer holds a run of neighbouring blocks: a reader that goes
 * through them in order, either way, gets runs that double up to 1 MiB (a system call costs as much as copying some
 * 10 KiB, about one block); one that jumps gets single blocks, or all of a short scan.
 */
import { crc32 } from 'node:zlib';
import { CorruptionError } from '@tdnode/common';
import { AlignedBytes } from '../codec/aligned-bytes.ts';
import type { ColumnPlace } from '../codec/column-decoder.ts';
import type { SegmentIndex } from './segment-index.ts';
import type { SegmentBytes } from './segment-types.ts';

const FIRST_RUN = 64 << 10;
const LONGEST_RUN = 1 << 20;
/** Bytes of a block that are worth a system call to leave out. */
const LEAST_REST = 32 << 10;

/** Fetches blocks of one file for one reader. */
export class BlockFetcher {
  /** Holds the fetched block until the next fetch. */
  memory = new AlignedBytes(0);
  /** The part of a block that was read last. */
  #part = new AlignedBytes(0);
  #partBlock = -1;
  #partFrom = 0;
  readonly #file: SegmentBytes;
  readonly #index: SegmentIndex;
  /** 1: this block's checksum was right once since the file was opened. */
  readonly #checked: Uint8Array;
  /** Blocks in memory: `[from, to)`. */
  #from = 0;
  #to = 0;
  #runBytes = 0;
  /** What the scan that began last goes through: `[from, to)`. */
  #scanFrom = 0;
  #scanTo = 0;
  /** Whether that is next to what the scan before it went through. */
  #isNext = false;

  constructor(file: SegmentBytes, index: SegmentIndex) {
    this.#file = file;
    this.#index = index;
    this.#checked = new Uint8Array(index.info.blocks);
  }

  /**
   * A scan begins that goes through blocks `[from, to)` at most: no others are read ahead for it, unless scans follow each other in the
   * file, as those of table after table do.
   */
  begin(from: number, to: number): void {
    this.#isNext = from === this.#scanTo || to === this.#scanFrom;
    this.#scanFrom = from;
    this.#scanTo = to;
  }

  /** Where the block begins in `memory`. */
  fetch(block: number): number {
    if (block < this.#from || block >= this.#to) this.#load(block);
    const { offset, size, crc } = this.#index;
    const at = (offset[block]! - offset[this.#from]!) * 8;
    if (this.#checked[block] === 0) {
      const actual = crc32(this.memory.bytes.subarray(at, at + size[block]!));
      if (actual !== crc[block]!) {
        throw new CorruptionError(
          this.#file.path,
          offset[block]! * 8,
          'block has a wrong checksum',
        );
      }
      this.#checked[block] = 1;
    }
    return at;
  }

  /** Bytes `[from, to)` of a block, which is fetched. */
  fetchIn(block: number, from: number, to: number): ColumnPlace {
    const at = this.fetch(block);
    return { source: this.memory, at: at + from, end: at + to };
  }

  /**
   * The same, without the rest of the block, where that is much, is not in memory, and was read and checked before. The bytes hold until the
   * next call.
   */
  fetchPart(block: number, from: number, to: number): ColumnPlace {
    const isHere = block >= this.#from && block < this.#to;
    const rest = this.#index.size[block]! - (to - from);
    if (isHere || rest < LEAST_REST || this.#checked[block] === 0)
      return this.fetchIn(block, from, to);
    const size = to - from;
    if (this.#partBlock === block && this.#partFrom === from)
      return { source: this.#part, at: 0, end: size };
    this.#partBlock = -1;
    if (this.#part.capacity < size) this.#part = new AlignedBytes(Math.max(FIRST_RUN, size));
    const position = this.#index.offset[block]! * 8 + from;
    const got = this.#file.read(this.#part.bytes.subarray(0, size), position);
    if (got < size)
      throw new CorruptionError(
        this.#file.path,
        position + got,
        'file is truncated inside a block',
      );
    this.#partBlock = block;
    this.#partFrom = from;
    return { source: this.#part, at: 0, end: size };
  }

  /** Makes the next fetch of each block verify its checksum again. */
  forgetChecks(): void {
    this.#checked.fill(0);
  }

  /** Gives the memory back; the next fetch takes it anew. */
  release(): void {
    this.#part = new AlignedBytes(0);
    this.#partBlock = -1;
    this.memory = new AlignedBytes(0);
    this.#from = this.#to = this.#runBytes = 0;
  }

  #load(block: number): void {
    const isBounded = !this.#isNext && block >= this.#scanFrom && block < this.#scanTo;
    const least = isBounded ? this.#scanFrom : 0;
    const end = isBounded ? this.#scanTo : this.#index.info.blocks;
    if (isBounded && this.#bytes(least, end) <= FIRST_RUN) {
      this.#runBytes = 0;
      this.#readRun(block, least, end);
      return;
    }
    const wasEmpty = this.#to === this.#from;
    const goesUp = !wasEmpty && block === this.#to;
    const goesDown = !wasEmpty && block === this.#from - 1;
    this.#runBytes =
      goesUp || goesDown ? Math.min(LONGEST_RUN, Math.max(FIRST_RUN, 2 * this.#runBytes)) : 0;
    let from = block;
    let to = block + 1;
    if (goesUp) while (to < end && this.#span(from, to + 1)) to++;
    if (goesDown) while (from > least && this.#span(from - 1, to)) from--;
    this.#readRun(block, from, to);
  }

  /** Reads a run, or only `block` if the run includes an unreadable sector or the end of a truncated file. */
  #readRun(block: number, from: number, to: number): void {
    try {
      this.#read(from, to);
    } catch (error) {
      if (!(error instanceof CorruptionError) || to - from === 1) throw error;
      this.#read(block, block + 1);
    }
  }

  /** Whether blocks `[from, to)` fit a run. */
  #span(from: number, to: number): boolean {
    return this.#bytes(from, to) <= this.#runBytes;
  }

  #bytes(from: number, to: number): number {
    const { offset, size } = this.#index;
    return (offset[to - 1]! - offset[from]!) * 8 + size[to - 1]!;
  }

  #read(from: number, to: number): void {
    const position = this.#index.offset[from]! * 8;
    const size = this.#bytes(from, to);
    this.#to = this.#from;
    if (this.memory.capacity < size) this.memory = new AlignedBytes(Math.max(FIRST_RUN, size));
    const got = this.#file.read(this.memory.bytes.subarray(0, size), position);
    if (got < size)
      throw new CorruptionError(
        this.#file.path,
        position + got,
        'file is truncated inside a block',
      );
    this.#from = from;
    this.#to = to;
  }
}
