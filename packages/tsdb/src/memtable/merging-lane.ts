import type { Vector } from '@tdnode/common';
import { foldTimes, foldValues } from '../cursor/duplicates.ts';
import type { BlockScratch } from '../cursor/scratch.ts';
import { gatherColumn, gatherTs } from './gather.ts';
import type { MemoryLane, MemoryPiece, MemoryRows } from './memory-piece.ts';
import type { RunRange } from './run-list.ts';

/**
 * A range of memtable rows that contains all duplicates of its timestamps, and merges them when
 * read.
 */
class MergingPiece implements MemoryPiece {
  readonly rows: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  readonly stride = 0;
  readonly range: RunRange;
  readonly #source: MemoryRows;
  /** For each distinct timestamp, the index after its last row. */
  readonly #ends: Int32Array;

  constructor(source: MemoryRows, range: RunRange, ends: Int32Array) {
    const { pool } = source;
    this.rows = ends.length;
    this.range = range;
    this.#source = source;
    this.#ends = ends;
    this.tsFirst = pool.ts(range.group[range.runBegin]!, range.rowBegin);
    this.tsLast = pool.ts(range.group[range.runLast]!, range.rowEnd - 1);
  }

  ts(scratch: BlockScratch): Float64Array {
    const target = scratch.ts.f64(this.#unmergedRows);
    return foldTimes(gatherTs(this.#source.pool, this.range, target), this.#ends);
  }

  column(i: number, scratch: BlockScratch): Vector {
    const { pool, columns } = this.#source;
    const memory = scratch.column(i);
    const whole = gatherColumn(pool, this.range, columns[i]!, this.#unmergedRows, memory);
    return foldValues(whole, this.#ends);
  }

  test(): boolean {
    return false;
  }

  sums(): boolean {
    return false;
  }

  stats(): undefined {
    return undefined;
  }

  get #unmergedRows(): number {
    return this.#ends[this.#ends.length - 1]!;
  }
}

/**
 * A lane (an input of a cursor's merge) over memtable rows whose duplicates must be merged
 * (`update 2`). Each piece that it returns has up to a block's worth of distinct timestamps, with
 * all their rows.
 */
export class MergingLane implements MemoryLane {
  readonly #source: MemoryRows;
  readonly #descending: boolean;
  readonly #maxTimestamps: number;
  /** The scan position. Rows from here on remain, or rows before here when descending. */
  #run: number;
  #row: number;

  constructor(source: MemoryRows, descending: boolean, maxTimestamps: number) {
    const { range } = source;
    this.#source = source;
    this.#descending = descending;
    this.#maxTimestamps = maxTimestamps;
    this.#run = descending ? range.runLast : range.runBegin;
    this.#row = descending ? range.rowEnd : range.rowBegin;
  }

  next(): MemoryPiece | undefined {
    return this.#descending ? this.#before() : this.#after();
  }

  #after(): MemoryPiece | undefined {
    const { pool, range } = this.#source;
    const { group, from, to, runLast, rowEnd } = range;
    const begin = { runBegin: this.#run, rowBegin: this.#row };
    if (begin.runBegin > runLast) return undefined;
    const end = { runLast: begin.runBegin, rowEnd: begin.rowBegin };
    const sizes: number[] = [];
    let time = NaN;
    for (; this.#run <= runLast; this.#row = from[++this.#run] ?? 0) {
      const stop = this.#run === runLast ? rowEnd : to[this.#run]!;
      for (; this.#row < stop; this.#row++) {
        const ts = pool.ts(group[this.#run]!, this.#row);
        if (ts === time) sizes[sizes.length - 1]!++;
        else if (sizes.length === this.#maxTimestamps) return this.#piece(begin, end, sizes);
        else sizes.push(1);
        time = ts;
        end.runLast = this.#run;
        end.rowEnd = this.#row + 1;
      }
    }
    return this.#piece(begin, end, sizes);
  }

  #before(): MemoryPiece | undefined {
    const { pool, range } = this.#source;
    const { group, from, to, runBegin, rowBegin } = range;
    const end = { runLast: this.#run, rowEnd: this.#row };
    if (end.runLast < runBegin) return undefined;
    const begin = { runBegin: end.runLast, rowBegin: end.rowEnd };
    const sizes: number[] = [];
    let time = NaN;
    for (; this.#run >= runBegin; this.#row = to[--this.#run] ?? 0) {
      const start = this.#run === runBegin ? rowBegin : from[this.#run]!;
      for (; this.#row > start; this.#row--) {
        const ts = pool.ts(group[this.#run]!, this.#row - 1);
        if (ts === time) sizes[sizes.length - 1]!++;
        else if (sizes.length === this.#maxTimestamps)
          return this.#piece(begin, end, sizes.reverse());
        else sizes.push(1);
        time = ts;
        begin.runBegin = this.#run;
        begin.rowBegin = this.#row - 1;
      }
    }
    return this.#piece(begin, end, sizes.reverse());
  }

  /** `sizes` is the row count of each timestamp, in time order. */
  #piece(
    begin: Pick<RunRange, 'runBegin' | 'rowBegin'>,
    end: Pick<RunRange, 'runLast' | 'rowEnd'>,
    sizes: readonly number[],
  ): MemoryPiece {
    let rows = 0;
    const ends = Int32Array.from(sizes, (size) => (rows += size));
    const { group, from, to } = this.#source.range;
    const { runBegin, rowBegin } = begin;
    const { runLast, rowEnd } = end;
    const range = { group, from, to, runBegin, rowBegin, runLast, rowEnd };
    return new MergingPiece(this.#source, range, ends);
  }
}
