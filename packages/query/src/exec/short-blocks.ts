import type { Vector } from '@tdnode/common';
import type { Fragment } from '@tdnode/contracts';
import { sliceVector } from '../operators/vectors.ts';
import type { BlockCursor, Scan, ScanBlock, ScanSpec, ScanTable } from '../scan.ts';
import { ForwardingScan } from './forwarding-scan.ts';

/** Values computed at a time: a few ms of work, and 8 MiB. */
const CELLS = 1024 * 1024;
/** The most rows that a block can have. */
const MAX_BLOCK_ROWS = 4096;

/**
 * Wraps a scan so that it splits blocks into short ones, if the fragment computes very many values
 * per row. Thousands of them for a whole block would take hundreds of MB and block the engine
 * thread for a quarter of a second. Most fragments get the scan unchanged.
 */
export function withShortBlocks(scan: Scan, fragment: Fragment): Scan {
  const rows = Math.floor(CELLS / Math.max(1, computedValues(fragment)));
  return rows < MAX_BLOCK_ROWS ? new ShortBlocks(scan, Math.max(1, rows)) : scan;
}

/** The number of values that a fragment computes per row. */
function computedValues(fragment: Fragment): number {
  if (!('scan' in fragment)) return 0;
  let count = 0;
  for (const { program } of fragment.scan.columns) if (program !== undefined) count++;
  return count;
}

class ShortBlocks extends ForwardingScan {
  readonly #rows: number;

  constructor(scan: Scan, rows: number) {
    super(scan);
    this.#rows = rows;
  }

  override open(table: ScanTable, spec: ScanSpec): BlockCursor {
    const cursor = this.scan.open(table, spec);
    const maxRows = this.#rows;
    let block: ScanBlock | undefined;
    let left = 0;
    return {
      next: () => {
        if (left === 0) {
          block = cursor.next();
          left = block?.rows ?? 0;
        }
        if (block === undefined || (left === block.rows && left <= maxRows)) {
          left = 0;
          return block;
        }
        const rows = Math.min(maxRows, left);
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

  /** Cached, since thousands of expressions read the same few columns. */
  column(i: number): Vector {
    return (this.#columns[i] ??= sliceVector(
      this.#block.column(i),
      this.#from,
      this.#from + this.rows,
    ));
  }

  /** The whole block's statistics do not apply to a part of it. */
  stats(): undefined {
    return undefined;
  }
}
