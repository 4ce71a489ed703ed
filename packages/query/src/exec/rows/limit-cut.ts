import type { Batch } from '@tdnode/common';
import { sliceBatch } from '../../operators/vectors.ts';
import type { RowLimit } from '../../types/metadata.ts';

/** Applies limit and offset to a sequence of batches. */
export class LimitCut {
  #skip: number;
  #left: number;

  constructor(limit: RowLimit) {
    this.#skip = limit.offset;
    this.#left = limit.limit ?? Infinity;
  }

  get isDone(): boolean {
    return this.#left <= 0;
  }

  /** The part of the batch that belongs to the result, or undefined if it is empty. */
  apply(batch: Batch): Batch | undefined {
    const from = Math.min(this.#skip, batch.rows);
    this.#skip -= from;
    const to = Math.min(batch.rows, from + this.#left);
    this.#left -= to - from;
    return to <= from ? undefined : sliceBatch(batch, from, to);
  }
}
