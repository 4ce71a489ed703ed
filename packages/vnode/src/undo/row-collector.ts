import { BATCH_BYTES, MAX_BATCH_ROWS, assert, type Batch, type SqlType } from '@tdnode/common';
import { ColumnBuilder } from '@tdnode/query';
import type { ScanBlock } from '@tdnode/tsdb';

/** Wide rows make shorter batches. */
const VALUES_PER_BATCH = 65_536;
/** The rows between two checks of a batch's size. With the widest strings they take 4 MiB. */
const ROWS_PER_CHECK = 64;

/** The rows of one table in a batch. */
export interface TableRun {
  readonly uid: number;
  rows: number;
}

/**
 * Gathers the rows of several tables into a batch whose first column is the timestamp.
 *
 * Invariant: all columns have the same number of rows, which is at most the capacity.
 */
export class RowCollector {
  readonly #builders: readonly ColumnBuilder[];
  readonly #capacity: number;
  #tables: TableRun[] = [];

  /** `maxRows` is a bound of the rows that it will get, which saves memory if they are few. */
  constructor(types: readonly SqlType[], maxRows = MAX_BATCH_ROWS) {
    const fitting = Math.ceil(VALUES_PER_BATCH / types.length);
    this.#capacity = Math.min(maxRows, MAX_BATCH_ROWS, fitting);
    this.#builders = types.map((type) => new ColumnBuilder(this.#capacity, type));
  }

  get rows(): number {
    return this.#builders[0]!.rows;
  }

  get isFull(): boolean {
    let bytes = 0;
    for (const { byteSize } of this.#builders) bytes += byteSize;
    return this.rows === this.#capacity || bytes >= BATCH_BYTES;
  }

  /** Adds a block's rows from `from` on, until the batch is full. Returns the first row that is left. */
  addBlock(uid: number, block: ScanBlock, from: number): number {
    const times = { kind: 'f64', data: block.ts(), nullCount: 0 } as const;
    let row = from;
    while (row < block.rows && !this.isFull) {
      const end = Math.min(block.rows, row + ROWS_PER_CHECK, row + this.#capacity - this.rows);
      for (const [i, builder] of this.#builders.entries())
        builder.appendRange(i === 0 ? times : block.column(i - 1), row, end);
      this.#count(uid, end - row);
      row = end;
    }
    return row;
  }

  /**
   * Adds one row to a batch that is not full: its time, and then `width` values from each source.
   * The first source has the earlier values, and a second, if any, the new ones.
   */
  addRow(uid: number, time: number, sources: readonly RowSource[], width: number): void {
    assert(this.rows < this.#capacity, 'a full batch must be taken before it gets a row');
    const builders = this.#builders;
    let column = 0;
    builders[column++]!.appendNumber(time);
    for (const { block, row } of sources)
      for (let i = 0; i < width; i++) builders[column++]!.appendRow(block.column(i), row);
    this.#count(uid, 1);
  }

  /** Returns the batch, and starts another. */
  take(): { readonly batch: Batch; readonly tables: TableRun[] } {
    const isEven = this.#builders.every(({ rows }) => rows === this.rows);
    assert(isEven, 'each column must have a value for each row');
    const batch = { rows: this.rows, columns: this.#builders.map((one) => one.finish()) };
    const tables = this.#tables;
    this.#tables = [];
    for (const builder of this.#builders) builder.reset(true);
    return { batch, tables };
  }

  #count(uid: number, rows: number): void {
    const last = this.#tables.at(-1);
    if (last?.uid === uid) last.rows += rows;
    else this.#tables.push({ uid, rows });
  }
}

/** A row of a block. The caller reuses the object. */
export interface RowSource {
  block: Pick<ScanBlock, 'column'>;
  row: number;
}
