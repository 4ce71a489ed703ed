/** Decides whether a reader of small blocks may read beyond the block that it needs. */
import { coldPrefetcher } from '@tdnode/common';
import type { SegmentBytes } from './segment-types.ts';

/** A file counts as cached again if the system has this many bytes ahead of a scan. */
const CHECKED_BYTES = 1 << 20;
/** Asking the system takes as long as several reads, so it is asked only once for this many. */
const READS_PER_CHECK = 32;

/**
 * A cold query loads only the ranges that it needs, so it leaves the file partly cached. Reading
 * beyond those ranges would wait for the disk, even when the query is repeated. After a cold query,
 * a file is therefore not read ahead until a scan finds a long stretch of it cached.
 */
export class ReadAhead {
  readonly #file: SegmentBytes;
  #isPartlyCached = false;
  #adjacentReads = 0;

  constructor(file: SegmentBytes) {
    this.#file = file;
  }

  /** Called before every read of a block. `isAdjacent` says that it is small, and follows the last one. */
  allows(offset: number, isAdjacent: boolean): boolean {
    const priority = coldPrefetcher()?.priority;
    // A background job loads whole files, so reading ahead cannot make it wait.
    if (priority === 'background') return isAdjacent;
    if (priority === 'query') this.#isPartlyCached = true;
    else if (isAdjacent && this.#isPartlyCached) this.#checkIfDue(offset);
    return isAdjacent && !this.#isPartlyCached;
  }

  #checkIfDue(offset: number): void {
    if (++this.#adjacentReads % READS_PER_CHECK !== 0) return;
    if (this.#file.isCached?.(offset, CHECKED_BYTES) === true) this.#isPartlyCached = false;
  }
}
