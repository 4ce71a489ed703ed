import { BATCH_BYTES, decodeBatch, encodeBatch } from '@tdnode/common';
import type { Batch, SqlType } from '@tdnode/common';
import { ColumnBuilder } from '../column-builder.ts';
import type { SortColumn } from '../physical/nodes.ts';
import { compareCells, compareDoubles } from './row-order.ts';
import { sortWithPauses } from './sort-with-pauses.ts';

/**
 * Sort overhead per row (its batch, its row number there, and two index entries), and per row and
 * key for the extracted key.
 */
const ORDER_BYTES = 16;
const KEY_BYTES = 8;

/** The sort keys and column types of the rows. */
export interface RowShape {
  readonly keys: readonly SortColumn[];
  readonly types: readonly SqlType[];
}

/** A range of the sorted rows, and the most rows per batch. */
export interface SortedRange {
  readonly from: number;
  readonly to: number;
  readonly size: number;
}

/**
 * The in-memory part of a sort: buffers batches, and sorts an index over their rows without moving
 * them.
 */
export class SortBuffer {
  readonly #shape: RowShape;
  readonly #pause: () => Promise<void>;
  #batches: Batch[] = [];
  #batchBytes = 0;
  rows = 0;

  constructor(shape: RowShape, pause: () => Promise<void>) {
    this.#shape = shape;
    this.#pause = pause;
  }

  /** The size of the rows, including the memory needed to sort them. */
  get bytes(): number {
    return this.#batchBytes + this.rows * (ORDER_BYTES + this.#shape.keys.length * KEY_BYTES);
  }

  /** Adds a compact copy of the batch, which may be a view of a much larger one. */
  add(batch: Batch): void {
    const bytes = encodeBatch(batch);
    this.#batches.push(decodeBatch(bytes));
    this.#batchBytes += bytes.length;
    this.rows += batch.rows;
  }

  clear(): void {
    this.#batches = [];
    this.#batchBytes = 0;
    this.rows = 0;
  }

  /** Discards all but the first `count` rows in sort order. */
  async keepFirst(count: number, size: number): Promise<void> {
    const first: Batch[] = [];
    for await (const batch of this.sorted({ from: 0, to: count, size })) first.push(batch);
    this.clear();
    for (const batch of first) this.add(batch);
  }

  /** Yields a range of the rows in sort order. The sort is stable. */
  async *sorted({ from, to, size: maxRows }: SortedRange): AsyncGenerator<Batch> {
    const size = Math.min(maxRows, Math.ceil((BATCH_BYTES * this.rows) / this.#batchBytes));
    const batches = this.#batches;
    const batchOf = new Uint32Array(this.rows);
    const rowOf = new Uint32Array(this.rows);
    let at = 0;
    for (const [b, { rows }] of batches.entries())
      for (let row = 0; row < rows; row++, at++) {
        batchOf[at] = b;
        rowOf[at] = row;
      }
    const order = await sortWithPauses(this.rows, this.#comparison(batchOf, rowOf), this.#pause);
    const end = Math.min(to, order.length);
    for (let first = from; first < end; first += size) {
      const rows = order.subarray(first, Math.min(end, first + size));
      const columns = this.#shape.types.map((type, c) => {
        const builder = new ColumnBuilder(rows.length, type);
        for (const row of rows) builder.appendRow(batches[batchOf[row]!]!.columns[c]!, rowOf[row]!);
        return builder.finish();
      });
      yield { rows: rows.length, columns };
      await this.#pause();
    }
  }

  #comparison(batchOf: Uint32Array, rowOf: Uint32Array): (a: number, b: number) => number {
    const batches = this.#batches;
    const comparisons = this.#shape.keys.map(({ column, descending }) => {
      const vectors = batches.map(({ columns }) => columns[column]!);
      // Numeric keys are extracted into one contiguous array.
      const compare = vectors.every((vector) => vector.kind === 'f64')
        ? compareNumbers(
            Float64Array.from(batchOf, (b, i) => vectors[b]!.data[rowOf[i]!] as number),
          )
        : (a: number, b: number) =>
            compareCells(vectors[batchOf[a]!]!, rowOf[a]!, vectors[batchOf[b]!]!, rowOf[b]!);
      return descending ? (a: number, b: number) => compare(b, a) : compare;
    });
    return (a, b) => {
      for (const compare of comparisons) {
        const difference = compare(a, b);
        if (difference !== 0) return difference;
      }
      return a - b;
    };
  }
}

/** NULL, which is NaN, comes first. */
function compareNumbers(numbers: Float64Array): (a: number, b: number) => number {
  return (a, b) => compareDoubles(numbers[a]!, numbers[b]!);
}
