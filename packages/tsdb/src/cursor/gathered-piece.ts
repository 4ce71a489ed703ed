import { f64Vector, type Vector } from '@tdnode/common';
import type { ColumnScratch } from '../codec/column-scratch.ts';
import { fillRegular } from '../segment/regular-times.ts';
import { MAX_BLOCK_ROWS } from '../segment/segment-types.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import { DecodedPiece, type Piece } from './piece.ts';
import { RunsOfBatch } from './runs-of-batch.ts';
import type { BatchRuns, CursorSpec } from './scan.ts';
import type { BlockScratch } from './scratch.ts';
import { concatVectors } from './vectors.ts';

/** A quarter of the largest block still fits in a vector after this many rows. */
const FULL_ROWS = 1024;
/** Limits the reads of one step. */
const FULL_BLOCKS = 64;

/** Rows `[from, to)` of a block, which are one table's run. */
interface Run {
  readonly from: number;
  readonly to: number;
  readonly tsFirst: number;
  readonly tsLast: number;
}

/** The selected runs of a block, and rows `[from, to)`, which span them. */
interface Part {
  readonly block: StoredBlock;
  readonly runs: readonly Run[];
  readonly from: number;
  readonly to: number;
}

/**
 * A few runs from each of many shared blocks, concatenated as one piece of numeric columns. Only
 * the part of each block that spans its runs is decoded. The caller adds blocks, reads the piece,
 * and clears it for reuse.
 */
export class GatheredPiece extends DecodedPiece implements Piece {
  rows = 0;
  tsFirst = Infinity;
  tsLast = -Infinity;
  readonly stride = 0;
  /** The runs, as rows of this piece. The caller may clip them. */
  readonly runs = new RunsOfBatch();
  readonly #spec: CursorSpec;
  #parts: Part[] = [];

  constructor(spec: CursorSpec) {
    super();
    this.#spec = spec;
  }

  get isFull(): boolean {
    return this.rows >= FULL_ROWS || this.#parts.length >= FULL_BLOCKS;
  }

  /** Adds at least one run of a block. */
  add(block: StoredBlock, selected: BatchRuns): void {
    const runs: Run[] = [];
    for (let i = 0; i < selected.count; i++) {
      const from = selected.from[i]!;
      const to = selected.to[i]!;
      const tsFirst = selected.tsFirst[i]!;
      const tsLast = selected.tsLast[i]!;
      runs.push({ from, to, tsFirst, tsLast });
      this.runs.add(selected.table[i]!, this.rows, this.rows + to - from, tsFirst, tsLast);
      this.rows += to - from;
      this.tsFirst = Math.min(this.tsFirst, tsFirst);
      this.tsLast = Math.max(this.tsLast, tsLast);
    }
    // The piece is read column by column, so a whole block would be fetched once for each.
    block.expectColumns(1);
    this.#parts.push({ block, runs, from: runs[0]!.from, to: runs[runs.length - 1]!.to });
  }

  clear(): void {
    this.rows = 0;
    this.tsFirst = Infinity;
    this.tsLast = -Infinity;
    this.runs.clear();
    this.#parts = [];
  }

  ts(scratch: BlockScratch): Float64Array {
    const out = scratch.ts.f64(this.rows);
    let at = 0;
    for (const { block, runs, from, to } of this.#parts) {
      if (!block.isRegular) at = copyRuns(block.readTimes(from, to), runs, out, at);
      else
        for (const run of runs) {
          fillRegular(out, at, run.to - run.from, run.tsFirst, run.tsLast);
          at += run.to - run.from;
        }
    }
    return out;
  }

  column(i: number, scratch: BlockScratch): Vector {
    const colId = this.#spec.colIds[i]!;
    const out = scratch.column(i).f64(this.rows);
    let at = 0;
    let nullCount = 0;
    for (const part of this.#parts) {
      const vector = columnOf(part, colId);
      if (vector.kind !== 'f64') return this.#wideColumn(colId, scratch.column(i));
      if (vector.nullCount !== 0) nullCount = -1;
      at = copyRuns(vector.data, part.runs, out, at);
    }
    return f64Vector(out, nullCount);
  }

  /** A column of which some block has integers beyond ±2⁵³. */
  #wideColumn(colId: number, scratch: ColumnScratch): Vector {
    const parts = this.#parts.flatMap(({ block, runs }) => {
      const index = block.columnIndex(colId);
      const vector = index < 0 ? allNull() : block.cachedColumn(index);
      return runs.map(({ from, to }) => ({ vector, from, to }));
    });
    return concatVectors(parts, this.rows, scratch);
  }
}

function columnOf({ block, from, to }: Part, colId: number): Vector {
  const index = block.columnIndex(colId);
  return index < 0 ? allNull() : block.readRows(index, from, to);
}

let nulls: Vector | undefined;

/** Stands in for a column that a block lacks. */
function allNull(): Vector {
  return (nulls ??= f64Vector(new Float64Array(MAX_BLOCK_ROWS).fill(NaN)));
}

/** Copies runs to `out` from index `start` on. Returns the index after them. */
function copyRuns(
  values: Float64Array,
  runs: readonly Run[],
  out: Float64Array,
  start: number,
): number {
  let at = start;
  for (const { from, to } of runs) for (let row = from; row < to; row++) out[at++] = values[row]!;
  return at;
}
