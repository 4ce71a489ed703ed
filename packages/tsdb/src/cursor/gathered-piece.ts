import { f64Vector, type Vector } from '@tdnode/common';
import type { ColumnScratch } from '../codec/column-scratch.ts';
import type { RunPart } from '../codec/run-reader.ts';
import { copyFloat64 } from '../memtable/widen.ts';
import type { Layout } from '../segment/layouts.ts';
import { fillRegular } from '../segment/regular-times.ts';
import { MAX_BLOCK_ROWS } from '../segment/segment-types.ts';
import { TIMES, type StoredBlock } from '../segment/stored-block.ts';
import type { ClippedRun } from './clipped-run.ts';
import { DecodedPiece, type Piece } from './piece.ts';
import { RunsOfBatch } from './runs-of-batch.ts';
import type { CursorSpec } from './scan.ts';
import type { BlockScratch } from './scratch.ts';
import { concatVectors, inType } from './vectors.ts';

/** A quarter of the largest block still fits in a vector after this many rows. */
const FULL_ROWS = 1024;
/** Limits the reads of one step. */
const FULL_BLOCKS = 64;

/** The selected rows of one run. */
interface Part extends RunPart {
  readonly block: StoredBlock;
  /** Their first row in the piece. */
  readonly at: number;
  readonly tsFirst: number;
  readonly tsLast: number;
}

/**
 * A few runs from each of many shared blocks, concatenated as one piece of numeric columns. Only
 * those runs are decoded, if the encoding allows it. The caller adds runs, reads the piece,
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
  readonly #parts: Part[] = [];
  #blocks = 0;
  #lastBlock: StoredBlock | undefined;

  constructor(spec: CursorSpec) {
    super();
    this.#spec = spec;
  }

  get isFull(): boolean {
    return this.rows >= FULL_ROWS || this.#blocks >= FULL_BLOCKS;
  }

  /** Adds what is left of the block's run number `run`, which begins at its row `runBegin`. */
  add(table: number, block: StoredBlock, run: number, runBegin: number, clipped: ClippedRun): void {
    const { from, to, tsFirst, tsLast, stride } = clipped;
    const at = this.rows;
    this.rows = at + to - from;
    this.#parts.push({
      run,
      runBegin,
      from: runBegin + from,
      to: runBegin + to,
      block,
      at,
      tsFirst,
      tsLast,
    });
    this.runs.add(table, at, this.rows, tsFirst, tsLast, stride);
    if (tsFirst < this.tsFirst) this.tsFirst = tsFirst;
    if (tsLast > this.tsLast) this.tsLast = tsLast;
    if (block === this.#lastBlock) return;
    this.#lastBlock = block;
    this.#blocks++;
    // The piece is read column by column, so a whole block would be fetched once for each.
    block.expectColumns(1);
  }

  clear(): void {
    this.rows = 0;
    this.tsFirst = Infinity;
    this.tsLast = -Infinity;
    this.runs.clear();
    this.#parts.length = 0;
    this.#blocks = 0;
    this.#lastBlock = undefined;
  }

  ts(scratch: BlockScratch): Float64Array {
    const out = scratch.ts.f64(this.rows);
    for (let k = 0; k < this.#parts.length; k++) {
      const part = this.#parts[k]!;
      const { block, from, to, at } = part;
      const reader = block.isRegular ? undefined : block.runReader(TIMES);
      if (block.isRegular) fillRegular(out, at, to - from, part.tsFirst, part.tsLast);
      else if (reader === undefined) k = this.#copyParts(block.readTimes(from, block.rows), k, out);
      else reader.read(part, out, at);
    }
    return out;
  }

  column(i: number, scratch: BlockScratch): Vector {
    const colId = this.#spec.colIds[i]!;
    const out = scratch.column(i).f64(this.rows);
    let nullCount = 0;
    const parts = this.#parts;
    let layout: Layout | undefined;
    let index = -1;
    for (let k = 0; k < parts.length; k++) {
      const part = parts[k]!;
      const { block } = part;
      if (block.layout !== layout) index = block.columnIndex(colId);
      layout = block.layout;
      const reader = index < 0 ? undefined : block.runReader(index);
      if (reader !== undefined) {
        reader.read(part, out, part.at);
        if (reader.hasNulls) nullCount = -1;
        continue;
      }
      const vector = index < 0 ? allNull() : block.readRows(index, part.from, block.rows);
      if (vector.kind !== 'f64') return this.#wideColumn(i, scratch.column(i));
      if (vector.nullCount !== 0) nullCount = -1;
      k = this.#copyParts(vector.data, k, out);
    }
    return f64Vector(out, nullCount);
  }

  /** Copies part `first`, and its block's later parts, from a decoded column. Returns the last one. */
  #copyParts(values: Float64Array, first: number, out: Float64Array): number {
    const parts = this.#parts;
    for (let k = first; ; k++) {
      const { block, from, to, at } = parts[k]!;
      copyFloat64(values, from, to - from, out, at);
      if (parts[k + 1]?.block !== block) return k;
    }
  }

  /** A column of which some block has integers beyond ±2⁵³. */
  #wideColumn(i: number, scratch: ColumnScratch): Vector {
    const { colIds, types } = this.#spec;
    const slices = this.#parts.map(({ block, from, to }) => {
      const index = block.columnIndex(colIds[i]!);
      const stored = index < 0 ? allNull() : block.cachedColumn(index);
      return { vector: inType(stored, block.rows, types[i]!), from, to };
    });
    return concatVectors(slices, this.rows, scratch);
  }
}

let nulls: Vector | undefined;

/** Stands in for a column that a block lacks. */
function allNull(): Vector {
  return (nulls ??= f64Vector(new Float64Array(MAX_BLOCK_ROWS).fill(NaN)));
}
