import type { StrVector } from '@tdnode/common';
import { TRIAL_ROWS, beginsWithRepeats } from './strings.ts';

const MAX_SKIPPED_BLOCKS = 15;

/**
 * Spares a column the sorting of its strings while that is in vain, as it is for random identifiers.
 * Sorting them takes as long as the deflating that follows. Each failure in a row doubles the
 * distance to the next attempt, so a column that is sorted about half the time loses few blocks.
 */
export class SortBackoff {
  #blocksToSkip = 0;
  #blocksAfterNextFailure = 0;

  /** Calls `trySorted` unless the block is skipped. Returns whether that has encoded the block. */
  attempt(vector: StrVector, rows: number, trySorted: () => boolean): boolean {
    // A short block fails because of its headers, which says nothing about the values.
    if (rows <= TRIAL_ROWS) return trySorted();
    // Tables may differ in their values, and those that repeat gain most from a dictionary.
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
