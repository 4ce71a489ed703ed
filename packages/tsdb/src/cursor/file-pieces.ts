/**
 * Rows of a file as pieces, the units that a cursor merges: a whole block, or one table's rows (a
 * run) in a block that several tables share.
 */
import {
  f64Vector,
  isStringType,
  type CodedColumn,
  type Vector,
  type ValueRange,
} from '@tdnode/common';
import type { ColumnScratch } from '../codec/column-scratch.ts';
import type { RowRanges } from '../codec/column-sums.ts';
import type { RunPart } from '../codec/run-reader.ts';
import { fillRegular, strideOf } from '../segment/regular-times.ts';
import type { BlockStats } from '../segment/segment-types.ts';
import { TIMES, type StoredBlock } from '../segment/stored-block.ts';
import { lonePart, type StoredRun } from '../segment/table-runs.ts';
import { DecodedPiece, type Piece } from './piece.ts';
import type { ColumnStats, CursorSpec } from './scan.ts';
import type { BlockScratch } from './scratch.ts';
import { concatVectors, inType, nullVector, sliceCoded } from './vectors.ts';

/**
 * All rows of a block, with its statistics. Columns are decoded into the caller's scratch memory
 * or, with `isCached`, into the page cache.
 */
export class BlockPiece implements Piece {
  readonly rows: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  readonly stride: number;
  readonly #block: StoredBlock;
  readonly #spec: CursorSpec;
  readonly #isCached: boolean;

  constructor(block: StoredBlock, spec: CursorSpec, isCached = false) {
    this.rows = block.rows;
    this.tsFirst = block.tsFirst;
    this.tsLast = block.tsLast;
    this.stride = block.stride;
    this.#block = block;
    this.#isCached = isCached;
    this.#spec = spec;
    block.expectColumns(spec.colIds.length);
  }

  ts(scratch: BlockScratch): Float64Array {
    return this.#isCached ? this.#block.cachedTs() : this.#block.readTs(scratch.ts);
  }

  column(i: number, scratch: BlockScratch, from?: number, to?: number): Vector {
    const index = this.#indexOf(i);
    if (index < 0) return nullVector(this.#spec.types[i]!, this.rows, scratch.column(i));
    if (this.#spec.nullsOnly?.[i] === true) return this.#block.readNulls(index, scratch.column(i));
    const stored = this.#isCached
      ? this.#block.cachedColumn(index)
      : this.#block.readColumn(index, scratch.column(i), from, to);
    return inType(stored, this.rows, this.#spec.types[i]!);
  }

  coded(i: number, scratch: BlockScratch): CodedColumn | undefined {
    const index = this.#indexOf(i);
    if (index < 0) return undefined;
    return this.#isCached
      ? this.#block.cachedCoded(index)
      : this.#block.readCoded(index, scratch.column(i));
  }

  test(i: number, range: ValueRange, bits: Int32Array): boolean {
    const index = this.#indexOf(i);
    return index >= 0 && this.#block.testColumn(index, range, bits);
  }

  sums(i: number, ranges: RowRanges, into: Float64Array): boolean {
    const index = this.#indexOf(i);
    return index >= 0 && this.#block.sumColumn(index, ranges, into);
  }

  stats(i: number): ColumnStats | undefined {
    const index = this.#indexOf(i);
    const stats: BlockStats = {
      nullCount: this.rows,
      sum: NaN,
      min: NaN,
      max: NaN,
      first: NaN,
      last: NaN,
    };
    if (index < 0) return stats;
    const hasStats = this.#block.stats(index, stats);
    return hasStats || this.#spec.nullsOnly?.[i] === true ? stats : undefined;
  }

  #indexOf(i: number): number {
    return this.#block.columnIndex(this.#spec.colIds[i]!);
  }
}

/** Decoding a run of this many rows by itself costs less than caching its block. */
const UNCACHED_ROWS = 256;
/** A run with fewer rows is not returned as dictionary codes, because it would gain too little. */
const MIN_CODED_ROWS = 32;

/**
 * One table's rows in a shared block. A few rows are decoded by themselves, or copied from the
 * cached columns if the block's other tables are read too.
 */
export class SharedRunPiece extends DecodedPiece implements Piece {
  readonly rows: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  readonly stride: number;
  readonly #run: StoredRun;
  readonly #lonePart: RunPart | undefined;
  readonly #spec: CursorSpec;

  constructor(run: StoredRun, spec: CursorSpec) {
    super();
    this.rows = run.rows;
    this.tsFirst = run.tsFirst;
    this.tsLast = run.tsLast;
    this.stride = run.block.isRegular ? strideOf(run.tsFirst, run.tsLast, run.rows) : 0;
    this.#run = run;
    this.#lonePart = run.rows < UNCACHED_ROWS ? lonePart(run, 0) : undefined;
    this.#spec = spec;
    run.block.expectColumns(spec.colIds.length);
  }

  ts(scratch: BlockScratch): Float64Array {
    const { block, begin, rows } = this.#run;
    const out = scratch.ts.f64(rows);
    if (block.isRegular) return fillRegular(out, 0, rows, this.tsFirst, this.tsLast);
    if (this.#readAlone(TIMES, scratch.ts) !== undefined) return out;
    const times = block.cachedTs();
    for (let i = 0; i < rows; i++) out[i] = times[begin + i]!;
    return out;
  }

  column(i: number, scratch: BlockScratch): Vector {
    const { block, begin, rows } = this.#run;
    const index = block.columnIndex(this.#spec.colIds[i]!);
    if (index < 0) return nullVector(this.#spec.types[i]!, rows, scratch.column(i));
    const values = this.#readAlone(index, scratch.column(i));
    if (values !== undefined) return values;
    const to = begin + rows;
    // A run at the edge of the time range is cached too, since dashboards read their newest rows again.
    const isCached =
      rows < UNCACHED_ROWS || this.tsFirst < this.#spec.from || this.tsLast > this.#spec.to;
    const vector = isCached ? block.cachedColumn(index) : block.readRun(index, begin, to);
    const stored = concatVectors([{ vector, from: begin, to }], rows, scratch.column(i));
    return inType(stored, rows, this.#spec.types[i]!);
  }

  coded(i: number): CodedColumn | undefined {
    const { block, begin, rows } = this.#run;
    const index = block.columnIndex(this.#spec.colIds[i]!);
    if (index < 0 || rows < MIN_CODED_ROWS) return undefined;
    // Codes would need the whole block, while `column` decodes only this run's numbers.
    if (this.#lonePart !== undefined && !isStringType(this.#spec.types[i]!)) return undefined;
    const whole = block.cachedCoded(index);
    return whole && sliceCoded(whole, begin, begin + rows);
  }

  /** Decodes only this run into `scratch`, if that is possible and faster. */
  #readAlone(column: number, scratch: ColumnScratch): Vector | undefined {
    if (this.#lonePart === undefined) return undefined;
    const reader = this.#run.block.runReader(column);
    if (reader === undefined) return undefined;
    const out = scratch.f64(this.rows);
    reader.read(this.#lonePart, out, 0);
    return f64Vector(out, reader.hasNulls ? -1 : 0);
  }
}
