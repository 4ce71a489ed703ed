import type { Condition, ScanPart } from '@tdnode/contracts';
import { lowerBound, upperBound } from '../functions/ranges.ts';
import type { ScanBlock } from '../scan.ts';
import { RowFilter } from './filter.ts';
import { judgeBlock } from './judge-block.ts';

/** The selected rows: `[from, to)` of the block, or `selection[0, count)`. */
export interface SelectedRows {
  from: number;
  to: number;
  /**
   * Ascending row numbers, or undefined for all of `[from, to)`. Overwritten by the next block, and
   * meaningless with `countsOnly`.
   */
  selection: Uint32Array | undefined;
  count: number;
  /** All rows of the block are selected, so its statistics apply. */
  isWhole: boolean;
  /** The cost of the selection in slice units: 1 per test and row. */
  units: number;
}

/** Selects the rows of a block that lie in the scan's time range and pass the filter. */
export class BlockRowsFinder {
  readonly #countsOnly: boolean;
  #scan: ScanPart;
  #condition: Condition | undefined;
  #filter: RowFilter | undefined;
  #tests = 0;
  readonly #rows: SelectedRows = {
    from: 0,
    to: 0,
    selection: undefined,
    count: 0,
    isWhole: false,
    units: 0,
  };

  /** With `countsOnly`, the caller needs the number of selected rows but not their positions. */
  constructor(scan: ScanPart, condition?: Condition, countsOnly = false) {
    this.#scan = scan;
    this.#countsOnly = countsOnly;
    this.switchTable(scan, condition);
  }

  /**
   * Switches to another table. Most tables of a query have the same condition, so its filter is
   * reused.
   */
  switchTable(scan: ScanPart, condition: Condition | undefined): void {
    this.#scan = scan;
    if (condition === this.#condition) return;
    this.#condition = condition;
    this.#filter = condition === undefined ? undefined : new RowFilter(condition);
    this.#tests = this.#filter?.tests ?? 0;
  }

  /** Selects the rows of a block. The returned object is reused. */
  find(block: ScanBlock): SelectedRows {
    const rows = this.#rows;
    const { from, to } = this.#scan;
    rows.from = block.tsFirst >= from ? 0 : lowerBound(block.ts(), from, 0, block.rows);
    rows.to = block.tsLast <= to ? block.rows : upperBound(block.ts(), to, 0, block.rows);
    rows.count = Math.max(0, rows.to - rows.from);
    rows.selection = undefined;
    rows.isWhole = rows.count === block.rows;
    rows.units = this.#tests;
    if (this.#condition === undefined || this.#filter === undefined || rows.count === 0)
      return rows;
    const verdict = judgeBlock(this.#condition, block);
    if (verdict === 'all') return rows;
    const before = rows.count;
    rows.units += before * this.#tests;
    if (verdict === 'none') rows.count = 0;
    else if (this.#countsOnly) rows.count = this.#filter.count(block, rows.from, rows.to);
    else rows.count = this.#filter.select(block, rows.from, rows.to);
    if (rows.count === before) return rows;
    rows.isWhole = false;
    rows.selection = this.#filter.selection;
    return rows;
  }
}
