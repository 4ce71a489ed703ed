/**
 * The two kinds of block that a cursor returns: a whole piece, or row ranges assembled from pieces.
 * A piece is a range of rows from one file or memtable (`piece.ts`).
 */
import {
  f64Vector,
  type CodedColumn,
  type SqlType,
  type Vector,
  type ValueRange,
} from '@tdnode/common';
import type { ColumnKind } from '../segment/layouts.ts';
import type { OpenPiece } from './lane-head.ts';
import { timestampGroupEnds, foldTimes, foldValues } from './duplicates.ts';
import type { ColumnStats, ScanBlock } from './scan.ts';
import type { BlockScratch } from './scratch.ts';
import { concatVectors, sliceCoded, sliceVector } from './vectors.ts';

/** The time column's colId, in every schema. */
export const TIME_COL_ID = 1;

/** A table's columns other than the time, in the forms that cursors and writers take. */
export interface ValueColumns {
  readonly kinds: readonly ColumnKind[];
  readonly colIds: readonly number[];
  readonly types: readonly SqlType[];
}

const knownColumns = new WeakMap<readonly ColumnKind[], ValueColumns>();

/** Returns the same object for all tables that share an array of columns, as those of a supertable do. */
export function valueColumns(columns: readonly ColumnKind[]): ValueColumns {
  let found = knownColumns.get(columns);
  if (found === undefined) {
    const kinds = columns.filter(({ colId }) => colId !== TIME_COL_ID);
    found = {
      kinds,
      colIds: kinds.map(({ colId }) => colId),
      types: kinds.map(({ type }) => type),
    };
    knownColumns.set(columns, found);
  }
  return found;
}

/** A whole piece as a block. It has the piece's statistics and decodes columns on demand. */
export class PieceBlock implements ScanBlock {
  readonly rows: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  readonly stride: number;
  readonly #open: OpenPiece;
  readonly #colIds: readonly number[];

  constructor(open: OpenPiece, colIds: readonly number[]) {
    this.rows = open.piece.rows;
    this.tsFirst = open.piece.tsFirst;
    this.tsLast = open.piece.tsLast;
    this.stride = open.piece.stride;
    this.#open = open;
    this.#colIds = colIds;
  }

  ts(): Float64Array {
    return this.#open.ts();
  }

  column(i: number): Vector {
    if (this.#colIds[i] === TIME_COL_ID) return f64Vector(this.#open.ts(), 0);
    return this.#open.column(i);
  }

  coded(i: number): CodedColumn | undefined {
    return this.#colIds[i] === TIME_COL_ID ? undefined : this.#open.coded(i);
  }

  test(i: number, range: ValueRange, bits: Int32Array): boolean {
    return this.#colIds[i] !== TIME_COL_ID && this.#open.test(i, range, bits);
  }

  sums(i: number, bounds: Int32Array, count: number, into: Float64Array): boolean {
    if (this.#colIds[i] === TIME_COL_ID) return false;
    return this.#open.sums(i, { bounds, count, offset: 0 }, into);
  }

  stats(i: number): ColumnStats | undefined {
    return this.#colIds[i] === TIME_COL_ID ? undefined : this.#open.piece.stats(i);
  }
}

/** Rows [from, to) of a piece. In this file, "run" means such a range. */
export interface Run {
  readonly open: OpenPiece;
  readonly from: number;
  readonly to: number;
}

/** What the blocks of one cursor share. */
export interface BlockSpec {
  readonly colIds: readonly number[];
  readonly types: readonly SqlType[];
  /** Memory for assembled vectors, valid until the cursor's next step. */
  readonly scratch: () => BlockScratch;
}

/**
 * A block assembled from row ranges of pieces, in time order. Rows with the same timestamp arrive
 * oldest first and are merged.
 */
export class RunsBlock implements ScanBlock {
  readonly rows: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  readonly stride: number;
  readonly #runs: readonly Run[];
  /** The total rows of the runs, before duplicates are merged. */
  readonly #runRows: number;
  readonly #spec: BlockSpec;
  #ts: Float64Array | undefined;
  /**
   * For each distinct timestamp, the index after its last row. Undefined if there are no
   * duplicates.
   */
  #ends: Int32Array | undefined;
  readonly #columns: Vector[] = [];
  readonly #coded: (CodedColumn | undefined)[] = [];

  /** `duplicateRows` is the number of rows that are merged into other rows. */
  constructor(
    runs: readonly Run[],
    { rows, duplicateRows }: { readonly rows: number; readonly duplicateRows: number },
    spec: BlockSpec,
  ) {
    this.rows = rows - duplicateRows;
    this.#runRows = rows;
    this.#runs = runs;
    this.#spec = spec;
    const first = runs[0]!;
    const last = runs[runs.length - 1]!;
    this.tsFirst = first.from === 0 ? first.open.piece.tsFirst : first.open.timeAt(first.from);
    this.tsLast =
      last.to === last.open.piece.rows ? last.open.piece.tsLast : last.open.timeAt(last.to - 1);
    this.stride = runs.length === 1 ? first.open.piece.stride : 0;
  }

  ts(): Float64Array {
    return (this.#ts ??= this.#buildTs());
  }

  column(i: number): Vector {
    return (this.#columns[i] ??= this.#buildColumn(i));
  }

  coded(i: number): CodedColumn | undefined {
    // Rows from several pieces have no common codes, since each piece has a dictionary of its own.
    if (this.#runs.length > 1 || this.#spec.colIds[i] === TIME_COL_ID) return undefined;
    const { open, from, to } = this.#runs[0]!;
    const whole = open.coded(i);
    return whole && (this.#coded[i] ??= sliceCoded(whole, from, to));
  }

  test(): boolean {
    return false;
  }

  sums(i: number, bounds: Int32Array, count: number, into: Float64Array): boolean {
    const [only, ...others] = this.#runs;
    if (others.length > 0 || this.#spec.colIds[i] === TIME_COL_ID) return false;
    return only!.open.sums(i, { bounds, count, offset: only!.from }, into);
  }

  stats(): undefined {
    return undefined;
  }

  #buildTs(): Float64Array {
    const runs = this.#runs;
    if (runs.length === 1 && this.stride === 0)
      return runs[0]!.open.ts().subarray(runs[0]!.from, runs[0]!.to);
    const target = this.#spec.scratch().ts.f64(this.#runRows);
    let at = 0;
    for (const { open, from, to } of runs) {
      open.copyTimes(from, to, target, at);
      at += to - from;
    }
    if (this.rows === this.#runRows) return target;
    this.#ends = timestampGroupEnds(target, this.#runRows, this.rows);
    return foldTimes(target, this.#ends);
  }

  #buildColumn(i: number): Vector {
    if (this.#spec.colIds[i] === TIME_COL_ID) return f64Vector(this.ts(), 0);
    const runs = this.#runs;
    const scratch = this.#spec.scratch().column(i);
    if (runs.length === 1) {
      const { open, from, to } = runs[0]!;
      return sliceVector(open.column(i, from, to), from, to, scratch);
    }
    const parts = runs.map(({ open, from, to }) => ({
      vector: open.column(i, from, to),
      from,
      to,
    }));
    const whole = concatVectors(parts, this.#runRows, scratch);
    if (this.rows === this.#runRows) return whole;
    this.ts(); // computes #ends
    return foldValues(whole, this.#ends!);
  }
}
