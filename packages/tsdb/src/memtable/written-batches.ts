/**
 * Gathers the written rows of many tables into batches. A cursor takes a step for each table, which
 * costs far more than the one or two rows that a table often has in a write.
 */
import {
  BATCH_BYTES,
  batchRows,
  f64Vector,
  isStringType,
  type Batch,
  type Schema,
  type Vector,
} from '@tdnode/common';
import { ColumnScratch } from '../codec/column-scratch.ts';
import {
  gatherColumn,
  gatherTs,
  rowFrom,
  rowTo,
  stringBytes,
  type GatherColumn,
} from './gather.ts';
import type { GroupPool } from './group-pool.ts';
import { grownInt32 } from './grow.ts';
import type { RunRange } from './run-list.ts';
import { NO_RUN, type WrittenRows } from './written-rows.ts';

/** A batch with the tables of its rows. It is valid until the next one is read. */
export interface WrittenBatch extends Batch {
  /** Calls `visit` for each stretch of rows, with the position of their table in `WrittenRows.uids`. */
  forEachRun(visit: (table: number, rows: number) => void): void;
}

/** Serves one `WrittenRows` after another with the same memory, because a write may have hundreds of schemas. */
export class WrittenBatches {
  readonly #runs = new Runs();
  /** By column. */
  readonly #scratch: ColumnScratch[] = [];

  /**
   * Yields the rows of `tables`, which are positions in `source.uids`: table after table, and each in
   * write order. `columns` begin with the time, and one that a group lacks is NULL there. Batches
   * leave room for `addedBytes` in each row.
   */
  *read(
    source: WrittenRows,
    tables: readonly number[],
    columns: Schema['columns'],
    addedBytes: number,
  ): Generator<WrittenBatch> {
    const { pool } = source;
    const runs = this.#runs;
    const values = columns
      .slice(1)
      .map(({ colId, type }) => ({ type, indexOf: pool.locate(colId) }));
    const maxRows = batchRows(columns.length, addedBytes);
    runs.list(source, tables);
    while (runs.hasMore) {
      let rows = runs.select(maxRows);
      while (rows > 1 && textBytes(pool, runs, values) > BATCH_BYTES) rows = runs.select(rows >> 1);
      const vectors: Vector[] = [f64Vector(gatherTs(pool, runs, this.#scratchOf(0).f64(rows)))];
      for (const column of values)
        vectors.push(gatherColumn(pool, runs, column, rows, this.#scratchOf(vectors.length)));
      yield { rows, columns: vectors, forEachRun: (visit) => runs.forEachSelected(visit) };
      runs.skipSelected();
    }
  }

  #scratchOf(column: number): ColumnScratch {
    return (this.#scratch[column] ??= ColumnScratch.forRows(0));
  }
}

function textBytes(pool: GroupPool, range: RunRange, columns: readonly GatherColumn[]): number {
  let bytes = 0;
  for (const column of columns)
    if (isStringType(column.type)) bytes += stringBytes(pool, range, column);
  return bytes;
}

/** The runs of some tables in the order of reading. Its range is the rows that are selected for the next batch. */
class Runs implements RunRange {
  group = new Int32Array(0);
  from = new Int32Array(0);
  to = new Int32Array(0);
  runBegin = 0;
  rowBegin = 0;
  runLast = 0;
  rowEnd = 0;
  #table = new Int32Array(0);
  #count = 0;

  get hasMore(): boolean {
    return this.runBegin < this.#count;
  }

  /** Replaces the runs by those of these tables. */
  list(source: WrittenRows, tables: readonly number[]): void {
    this.#count = 0;
    for (const table of tables)
      for (let run = source.firstRun[table]!; run !== NO_RUN; run = source.nextRun[run]!) {
        const at = this.#count++;
        if (at === this.group.length) this.#grow();
        this.group[at] = source.group[run]!;
        this.from[at] = source.from[run]!;
        this.to[at] = source.to[run]!;
        this.#table[at] = table;
      }
    this.#beginAt(0);
  }

  /** Selects the next `maxRows` rows, or all that are left, and returns their number. */
  select(maxRows: number): number {
    let rows = 0;
    for (let run = this.runBegin; run < this.#count && rows < maxRows; run++) {
      const first = rowFrom(this, run);
      this.runLast = run;
      this.rowEnd = Math.min(this.to[run]!, first + maxRows - rows);
      rows += this.rowEnd - first;
    }
    return rows;
  }

  forEachSelected(visit: (table: number, rows: number) => void): void {
    for (let run = this.runBegin; run <= this.runLast; run++)
      visit(this.#table[run]!, rowTo(this, run) - rowFrom(this, run));
  }

  skipSelected(): void {
    if (this.rowEnd === this.to[this.runLast]) return this.#beginAt(this.runLast + 1);
    this.runBegin = this.runLast;
    this.rowBegin = this.rowEnd;
  }

  #beginAt(run: number): void {
    this.runBegin = run;
    if (this.hasMore) this.rowBegin = this.from[run]!;
  }

  #grow(): void {
    this.group = grownInt32(this.group, this.#count);
    this.from = grownInt32(this.from, this.#count);
    this.to = grownInt32(this.to, this.#count);
    this.#table = grownInt32(this.#table, this.#count);
  }
}
