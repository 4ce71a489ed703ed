/**
 * Reads one table's rows in a memtable as a lane: an input of a cursor's merge, which returns the
 * rows in pieces of up to a block's worth. The rows are given as runs, each consecutive rows of one
 * submit group.
 */
import type { Vector, ValueRange } from '@tdnode/common';
import type { ColumnStats, CursorSpec } from '../cursor/scan.ts';
import type { BlockScratch } from '../cursor/scratch.ts';
import { gatherColumn, gatherTs } from './gather.ts';
import type { GroupPool } from './group-pool.ts';
import type { MemoryLane, MemoryPiece, MemoryRows } from './memory-piece.ts';
import { MergingLane } from './merging-lane.ts';
import { clipRuns, type RunList, type RunRange } from './run-list.ts';
import { rangeStats } from './run-stats.ts';
import { testRuns } from './range-filter.ts';
import type { TableBatch } from './table-batch.ts';

/** Up to a block's worth of rows of a memtable. */
class MemPiece implements MemoryPiece {
  readonly rows: number;
  tsFirst: number;
  tsLast: number;
  readonly stride = 0;
  readonly range: RunRange;
  readonly #source: MemoryRows;
  /**
   * Cached by column; null if the column has no statistics. Undefined if statistics are disabled
   * for this piece.
   */
  readonly #stats: (ColumnStats | null)[] | undefined;

  /** `hasStats` enables statistics. */
  constructor(source: MemoryRows, range: RunRange, rows: number, hasStats: boolean) {
    const { pool } = source;
    this.rows = rows;
    this.range = range;
    this.#stats = hasStats ? [] : undefined;
    this.#source = source;
    this.tsFirst = pool.ts(range.group[range.runBegin]!, range.rowBegin);
    this.tsLast = pool.ts(range.group[range.runLast]!, range.rowEnd - 1);
  }

  ts(scratch: BlockScratch): Float64Array {
    return gatherTs(this.#source.pool, this.range, scratch.ts.f64(this.rows));
  }

  column(i: number, scratch: BlockScratch): Vector {
    const { pool, columns } = this.#source;
    const vector = gatherColumn(pool, this.range, columns[i]!, this.rows, scratch.column(i));
    // Loops that skip the NULL check are twice as fast.
    return vector.kind === 'f64' && this.stats(i)?.nullCount === 0
      ? { ...vector, nullCount: 0 }
      : vector;
  }

  test(i: number, values: ValueRange, bits: Int32Array): boolean {
    const { pool, columns } = this.#source;
    return testRuns(pool, this.range, columns[i]!, values, bits);
  }

  sums(): boolean {
    return false;
  }

  stats(i: number): ColumnStats | undefined {
    if (this.#stats === undefined) return undefined;
    const known = this.#stats[i];
    if (known !== undefined) return known ?? undefined;
    const { pool, columns } = this.#source;
    const stats = rangeStats(pool, this.range, columns[i]!);
    this.#stats[i] = stats ?? null;
    return stats;
  }
}

/** How rows are cut into pieces. */
export interface PieceSize {
  /** The maximum number of rows per piece. */
  readonly rows: number;
  /**
   * Ends a piece that is at least half full instead of splitting a run, because whole runs have
   * statistics.
   */
  readonly keepsRuns: boolean;
}

/** Returns a lane over a run list, merging any duplicate timestamps in it. */
export function memLane(
  pool: GroupPool,
  list: RunList,
  spec: CursorSpec,
  size: PieceSize,
): MemoryLane {
  const source = memoryRows(pool, clipRuns(pool, list, spec.from, spec.to), spec);
  return list.hasDuplicates
    ? new MergingLane(source, spec.descending, size.rows)
    : new MemLane(source, spec.descending, size);
}

/**
 * Returns all rows of a batch as one piece, valid until the batch changes. `tsFirst` and `tsLast`
 * are the minimum and maximum.
 */
export function batchPiece(pool: GroupPool, batch: TableBatch, spec: CursorSpec): MemoryPiece {
  const { range } = batch;
  const piece = new MemPiece(memoryRows(pool, range, spec), range, batch.rows, false);
  piece.tsFirst = Math.min(...batch.tsFirst);
  piece.tsLast = Math.max(...batch.tsLast);
  return piece;
}

function memoryRows(pool: GroupPool, range: RunRange, spec: CursorSpec): MemoryRows {
  const columns = spec.colIds.map((colId, i) => ({
    type: spec.types[i]!,
    indexOf: pool.locate(colId),
    nullsOnly: spec.nullsOnly?.[i] === true,
  }));
  return { pool, range, columns };
}

/**
 * Cuts a table's run list into pieces of up to a block's worth of rows. Later writes are not
 * visible.
 */
class MemLane implements MemoryLane {
  readonly #source: MemoryRows;
  readonly #descending: boolean;
  readonly #size: PieceSize;
  /** The scan position. Rows from here on remain, or rows before here when descending. */
  #run: number;
  #row: number;

  constructor(source: MemoryRows, descending: boolean, size: PieceSize) {
    const { range } = source;
    this.#source = source;
    this.#descending = descending;
    this.#size = size;
    this.#run = descending ? range.runLast : range.runBegin;
    this.#row = descending ? range.rowEnd : range.rowBegin;
  }

  next(): MemPiece | undefined {
    return this.#descending ? this.#before() : this.#after();
  }

  #after(): MemPiece | undefined {
    const { group, from, to, runLast, rowEnd } = this.#source.range;
    const runBegin = this.#run;
    const rowBegin = this.#row;
    if (runBegin > runLast) return undefined;
    let rows = 0;
    let run = runBegin;
    let end = rowBegin;
    while (true) {
      const begin = run === runBegin ? rowBegin : from[run]!;
      const stop = run === runLast ? rowEnd : to[run]!;
      if (this.#endsBefore(rows, stop - begin)) {
        this.#run = run;
        this.#row = begin;
        run--;
        break;
      }
      end = Math.min(stop, begin + this.#size.rows - rows);
      rows += end - begin;
      const isRunDone = end === stop;
      if (rows === this.#size.rows || run === runLast) {
        this.#run = isRunDone ? run + 1 : run;
        this.#row = isRunDone ? (from[run + 1] ?? 0) : end;
        break;
      }
      run++;
    }
    return new MemPiece(
      this.#source,
      { group, from, to, runBegin, rowBegin, runLast: run, rowEnd: end },
      rows,
      this.#size.keepsRuns,
    );
  }

  /** Whether a piece of `rows` rows should end before a run of `more` rows. */
  #endsBefore(rows: number, more: number): boolean {
    const { rows: limit, keepsRuns } = this.#size;
    return keepsRuns && rows * 2 >= limit && rows + more > limit;
  }

  #before(): MemPiece | undefined {
    const { group, from, to, runBegin, rowBegin } = this.#source.range;
    const runLast = this.#run;
    const rowEnd = this.#row;
    if (runLast < runBegin) return undefined;
    let rows = 0;
    let run = runLast;
    let begin = rowEnd;
    while (true) {
      const end = run === runLast ? rowEnd : to[run]!;
      const start = run === runBegin ? rowBegin : from[run]!;
      if (this.#endsBefore(rows, end - start)) {
        this.#run = run;
        this.#row = end;
        run++;
        break;
      }
      begin = Math.max(start, end - (this.#size.rows - rows));
      rows += end - begin;
      const isRunDone = begin === start;
      if (rows === this.#size.rows || run === runBegin) {
        this.#run = isRunDone ? run - 1 : run;
        this.#row = isRunDone ? (to[run - 1] ?? 0) : begin;
        break;
      }
      run--;
    }
    return new MemPiece(
      this.#source,
      { group, from, to, runBegin: run, rowBegin: begin, runLast, rowEnd },
      rows,
      this.#size.keepsRuns,
    );
  }
}
