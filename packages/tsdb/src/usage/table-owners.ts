import { crc32 } from 'node:zlib';
import type { SegmentFile } from '../manifest/segment-file.ts';
import { grownFloat64, grownUint32 } from '../memtable/grow.ts';

/** The tables that are visited between two yields. */
export const TABLES_PER_STEP = 4096;

/**
 * The owners of a range of tids, as runs of tids with one owner. Tids are never reused, so an array
 * indexed by tid would grow with every table that has ever existed.
 */
export class TableOwners {
  /** By run: its first tid, and its owner. */
  #starts = new Uint32Array(16);
  #owners = new Float64Array(16);
  #runs = 0;
  #end = 0;

  /** Lists the owners of all tids that the files may have. */
  static *of(
    files: readonly SegmentFile[],
    ownerOf: (tid: number) => number,
  ): Generator<void, TableOwners> {
    const first = files.reduce((min, { entry }) => Math.min(min, entry.info.tidFirst), Infinity);
    const last = files.reduce((max, { entry }) => Math.max(max, entry.info.tidLast), 0);
    const owners = new TableOwners();
    for (let tid = first; tid <= last; tid++) {
      owners.#add(tid, ownerOf(tid));
      if (tid % TABLES_PER_STEP === 0) yield;
    }
    return owners;
  }

  /** One more than the highest tid. */
  get end(): number {
    return this.#end;
  }

  ownerOf(tid: number): number {
    return this.#owners[this.#runOf(tid)]!;
  }

  /** Whether all tids from `tidFirst` to `tidLast` have the same owner. */
  isUniform(tidFirst: number, tidLast: number): boolean {
    return this.#starts[this.#runOf(tidLast)]! <= tidFirst;
  }

  /** A checksum of the owners of the tids below `end`. */
  checksum(end: number): number {
    const runs = this.#runOf(end - 1) + 1;
    return crc32(this.#owners.subarray(0, runs), crc32(this.#starts.subarray(0, runs)));
  }

  #add(tid: number, owner: number): void {
    this.#end = tid + 1;
    if (this.#runs > 0 && this.#owners[this.#runs - 1] === owner) return;
    if (this.#runs === this.#starts.length) {
      this.#starts = grownUint32(this.#starts, this.#runs + 1);
      this.#owners = grownFloat64(this.#owners, this.#runs + 1);
    }
    this.#starts[this.#runs] = tid;
    this.#owners[this.#runs] = owner;
    this.#runs++;
  }

  /** The last run that starts at or before a tid, or -1. */
  #runOf(tid: number): number {
    let low = 0;
    let high = this.#runs;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#starts[middle]! <= tid) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }
}
