import { BATCH_BYTES, batchRows, decodeBatch, encodeBatch } from '@tdnode/common';
import type { Batch, SqlType } from '@tdnode/common';
import { ColumnBuilder } from '../column-builder.ts';
import { ascending, concatColumn } from '../operators/vectors.ts';
import type { SortColumn } from '../physical/nodes.ts';
import { compareByKey, comparisonOf, inTurn, type Comparison } from './row-order.ts';
import { selectFirst } from './select-first.ts';
import { sortWithPauses, type Ordering } from './sort-with-pauses.ts';
import { numberKeys } from './radix-sort.ts';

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

/** For each buffered row, its batch and its row number there. */
interface RowIndex {
  readonly batches: readonly Batch[];
  readonly batchOf: Uint32Array;
  readonly rowOf: Uint32Array;
}

/**
 * The in-memory part of a sort: buffers batches, and sorts an index over their rows without moving
 * them. Ties go to the earlier row.
 */
export class SortBuffer {
  readonly #shape: RowShape;
  #batches: Batch[] = [];
  #batchBytes = 0;
  rows = 0;

  constructor(shape: RowShape) {
    this.#shape = shape;
  }

  /** The size of the rows, including the memory needed to sort them. */
  get bytes(): number {
    return this.#batchBytes + this.rows * (ORDER_BYTES + this.#shape.keys.length * KEY_BYTES);
  }

  /** Adds a compact copy of the batch, which may be a view of a much larger one. */
  add(batch: Batch): void {
    this.addEncoded(encodeBatch(batch));
  }

  addEncoded(bytes: Uint8Array): void {
    const batch = decodeBatch(bytes);
    this.#batches.push(batch);
    this.#batchBytes += bytes.length;
    this.rows += batch.rows;
  }

  /** Empties the buffer, and returns its rows in the order in which they were added. */
  clear(): readonly Batch[] {
    const batches = this.#batches;
    this.#batches = [];
    this.#batchBytes = 0;
    this.rows = 0;
    return batches;
  }

  /**
   * Keeps the `count` rows that sort first, without sorting them, and returns the last of them.
   * There must be that many. Yields the number of rows handled at each yield point.
   */
  *keepFirst(count: number): Generator<number, Batch> {
    const index = this.#index();
    const order = ascending(this.rows);
    yield* selectFirst(order, count, this.#ordering(index).compare);
    const last = this.#take(index, order.subarray(count - 1, count));
    if (count === this.rows) return last;
    const isKept = new Uint8Array(this.rows);
    for (let i = 0; i < count; i++) isKept[order[i]!] = 1;
    for (let row = 0, at = 0; at < count; row++) if (isKept[row] === 1) order[at++] = row;
    const size = this.#batchRows();
    this.clear();
    for (const batch of this.#taken(index, order.subarray(0, count), size)) {
      this.add(batch);
      yield batch.rows * batch.columns.length;
    }
    return last;
  }

  /** Yields the first `count` rows in sort order, at most `maxRows` per batch. */
  async *sorted(count: number, maxRows: number, pause: () => Promise<void>): AsyncGenerator<Batch> {
    const index = this.#index();
    const order = ascending(this.rows);
    await sortWithPauses(order, this.#ordering(index), pause);
    const size = Math.min(maxRows, this.#batchRows());
    for (const batch of this.#taken(index, order.subarray(0, count), size)) {
      yield batch;
      await pause();
    }
  }

  /** Like `sorted`, for a few thousand rows. */
  sortedAtOnce(count: number): Iterable<Batch> {
    const index = this.#index();
    const order = ascending(this.rows).sort(this.#ordering(index).compare);
    return this.#taken(index, order.subarray(0, count), this.#batchRows());
  }

  #batchRows(): number {
    const fitting = Math.ceil((BATCH_BYTES * this.rows) / this.#batchBytes);
    return Math.min(batchRows(this.#shape.types.length), fitting);
  }

  #index(): RowIndex {
    const batchOf = new Uint32Array(this.rows);
    const rowOf = new Uint32Array(this.rows);
    let at = 0;
    for (const [b, { rows }] of this.#batches.entries())
      for (let row = 0; row < rows; row++, at++) {
        batchOf[at] = b;
        rowOf[at] = row;
      }
    return { batches: this.#batches, batchOf, rowOf };
  }

  *#taken(index: RowIndex, rows: Uint32Array, size: number): Generator<Batch> {
    for (let from = 0; from < rows.length; from += size)
      yield this.#take(index, rows.subarray(from, from + size));
  }

  #take({ batches, batchOf, rowOf }: RowIndex, rows: Uint32Array): Batch {
    const columns = this.#shape.types.map((type, c) => {
      const builder = new ColumnBuilder(rows.length, type);
      for (const row of rows) builder.appendRow(batches[batchOf[row]!]!.columns[c]!, rowOf[row]!);
      return builder.finish();
    });
    return { rows: rows.length, columns };
  }

  #ordering({ batches, batchOf, rowOf }: RowIndex): Ordering {
    const { keys, types } = this.#shape;
    // Numeric keys are extracted into one contiguous array each.
    const extracted = keys.map(({ column }) =>
      batches.every(({ columns }) => columns[column]!.kind === 'f64')
        ? concatColumn(batches, column, types[column]!)
        : undefined,
    );
    const comparisons = keys.map((key, k): Comparison => {
      if (extracted[k] !== undefined) return comparisonOf(key, extracted[k]);
      const vectors = batches.map(({ columns }) => columns[key.column]!);
      return (a, b) =>
        compareByKey(key, vectors[batchOf[a]!]!, rowOf[a]!, vectors[batchOf[b]!]!, rowOf[b]!);
    });
    return { compare: inTurn(comparisons), numbers: numberKeys(keys, extracted) };
  }
}
