import type { StrVector } from '@tdnode/common';
import { TRIAL_ROWS, beginsWithRepeats } from './strings.ts';

const MAX_SKIPPED_BLOCKS = 15;

/**
 * Skips the encoding SORTED for a column in which it keeps failing, as it does for random
 * identifiers. A failed attempt takes as long as the deflating that follows. Consecutive failures
 * skip 0, 1, 3, 7 and then 15 blocks, and a success resets that, so a column for which SORTED
 * succeeds about half the time has few blocks skipped.
 */
export class SortBackoff {
  #blocksToSkip = 0;
  #blocksAfterNextFailure = 0;

  /** Calls `trySorted` unless the block is skipped. Returns whether that has encoded the block. */
  attempt(vector: StrVector, rows: number, trySorted: () => boolean): boolean {
    // A short block fails because of its headers, which says nothing about the values.
    if (rows <= TRIAL_ROWS) return trySorted();
    // A block whose values repeat is never skipped. It may belong to a table with other values than
    // those that failed, and it gains most from a dictionary.
    if (this.#blocksToSkip > 0 && !beginsWithRepeats(vector)) {
      this.#blocksToSkip--;
      return false;
    }
    const isSorted = trySorted();
    const skipped = this.#blocksAfterNextFailure;
    this.#blocksToSkip = isSorted ? 0 : skipped;
    this.#blocksAfterNextFailure = isSorted ? 0 : Math.min(MAX_SKIPPED_BLOCKS, 2 * skipped + 1);
    return isSorted;
  }
}
