import { ColumnScratch } from '../codec/column-scratch.ts';

let lentBytes = 0;

/**
 * The memory that this thread's open cursors have for decoded blocks. The change during a piece of
 * work is what that work holds.
 */
export function cursorBytes(): number {
  return lentBytes;
}

/** Memory for the times and the columns of one block. */
export class BlockScratch {
  bytes = 0;
  readonly #onGrowth = (bytes: number): void => {
    this.bytes += bytes;
    lentBytes += bytes;
  };
  readonly ts = new ColumnScratch(this.#onGrowth);
  readonly #columns: ColumnScratch[] = [];
  readonly #mayBorrow: boolean;

  /** As in `ColumnScratch`. */
  constructor(mayBorrow = false) {
    this.#mayBorrow = mayBorrow;
  }

  column(i: number): ColumnScratch {
    while (this.#columns.length <= i)
      this.#columns.push(new ColumnScratch(this.#onGrowth, this.#mayBorrow));
    return this.#columns[i]!;
  }

  close(): void {
    for (const column of this.#columns) column.close();
  }
}

/** The limits of the pool. Further scratches are garbage collected. */
const MAX_POOLED = 16;
const MAX_POOLED_BYTES = 16 * 1024 * 1024;

/** A pool of block scratches, so that scans of many small tables do not allocate. */
export class ScratchPool {
  readonly #free: BlockScratch[] = [];
  #freeBytes = 0;

  take(): BlockScratch {
    const scratch = this.#free.pop() ?? new BlockScratch(true);
    this.#freeBytes -= scratch.bytes;
    lentBytes += scratch.bytes;
    return scratch;
  }

  release(scratch: BlockScratch): void {
    lentBytes -= scratch.bytes;
    // A huge scratch is not pooled: the next query is charged for all of it, and a small query
    // could be refused for that.
    if (this.#free.length >= MAX_POOLED || this.#freeBytes + scratch.bytes > MAX_POOLED_BYTES)
      return scratch.close();
    this.#free.push(scratch);
    this.#freeBytes += scratch.bytes;
  }
}
