import { ColumnScratch } from '../codec/column-scratch.ts';

/** Memory for the times and the columns of one block. */
export class BlockScratch {
  readonly ts = new ColumnScratch();
  readonly #columns: ColumnScratch[] = [];

  column(i: number): ColumnScratch {
    while (this.#columns.length <= i) this.#columns.push(new ColumnScratch());
    return this.#columns[i]!;
  }
}

/** The maximum number of pooled scratches. Any more are garbage collected. */
const MAX_POOLED = 16;

/** A pool of block scratches, so that scans of many small tables do not allocate. */
export class ScratchPool {
  readonly #free: BlockScratch[] = [];

  take(): BlockScratch {
    return this.#free.pop() ?? new BlockScratch();
  }

  release(scratch: BlockScratch): void {
    if (this.#free.length < MAX_POOLED) this.#free.push(scratch);
  }
}
