/**
 * A scan whose blocks are cut into short ones, for fragments that compute thousands of values of each row: all of them for a whole block
 * would take hundreds of MB, and their engine for a quarter of a second.
 */
import type { Vector } from '@tdnode/common';
import type { Fragment } from '@tdnode/contracts';
import { sliceVector } from '../operators/vectors.ts';
import type { BlockCursor, Scan, ScanBlock, ScanSpec, ScanTable } from '../scan.ts';
import { ScanOver } from './scan-over.ts';

/** Values that are computed at a time: some ms of work, and 8 MiB. */
const CELLS = 1024 * 1024;
/** Rows of the longest blocks that there are. */
const WHOLE_ROWS = 4096;

/** The scan as a fragment should have it: mostly itself. */
export function withShortBlocks(scan: Scan, fragment: Fragment): Scan {
  const rows = Math.floor(CELLS / Math.max(1, computedValues(fragment)));
  return rows < WHOLE_ROWS ? new ShortBlocks(scan, Math.max(1, rows)) : scan;
}

/** How many values a fragment computes of each row. */
function computedValues(fragment: Fragment): number {
  if (!('scan' in fragment)) return 0;
  let count = 0;
  for (const { program } of fragment.scan.columns) if (program !== undefined) count++;
  return count;
}

class ShortBlocks extends ScanOver {
  readonly #rows: number;

  constructor(scan: Scan, rows: number) {
    super(scan);
    this.#rows = rows;
  }

  override open(table: ScanTable, spec: ScanSpec): BlockCursor {
    const cursor = this.scan.open(table, spec);
    const most = this.#rows;
    let block: ScanBlock | undefined;
    let left = 0;
    return {
      next: () => {
        if (left === 0) {
          block = cursor.next();
          left = block?.rows ?? 0;
        }
        if (block === undefined || (left === block.rows && left <= most)) {
          left = 0;
          return block;
        }
        const rows = Math.min(most, left);
        const from = spec.descending ? left - rows : block.rows - left;
        left -= rows;
        return new PartOfBlock(block, from, rows);
      },
      close: () => cursor.close(),
    };
  }
}

/** Rows `[from, from + rows)` of a block. */
class PartOfBlock implements ScanBlock {
  readonly rows: number;
  readonly #block: ScanBlock;
  readonly #from: number;
  readonly #columns: Vector[] = [];

  constructor(block: ScanBlock, from: number, rows: number) {
    this.rows = rows;
    this.#block = block;
    this.#from = from;
  }

  get stride(): number {
    return this.#block.stride ?? 0;
  }

  get tsFirst(): number {
    return this.#block.ts()[this.#from]!;
  }

  get tsLast(): number {
    return this.#block.ts()[this.#from + this.rows - 1]!;
  }

  ts(): Float64Array {
    return this.#block.ts().subarray(this.#from, this.#from + this.rows);
  }

  /** Thousands of expressions read the same few columns. */
  column(i: number): Vector {
    return (this.#columns[i] ??= sliceVector(
      this.#block.column(i),
      this.#from,
      this.#from + this.rows,
    ));
  }

  /** They are of all rows of the block. */
  stats(): undefined {
    return undefined;
  }
}
