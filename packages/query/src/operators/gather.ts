import type { CodedColumn, Vector } from '@tdnode/common';
import { takeRows } from './vectors.ts';
import { MIN_COPIED_ROWS } from '../tuning/thresholds.ts';

/** Shared and empty, since most gatherers never copy anything and a query may have thousands. */
const NO_NUMBERS: Float64Array = new Float64Array(0);
const NO_CODES: Int32Array = new Int32Array(0);

/**
 * Copies selected rows into contiguous memory, so that functions see plain ranges. The memory is
 * reused from block to block.
 */
export class Gatherer {
  #numbers = NO_NUMBERS;
  #codes = NO_CODES;

  /** Numbers of the listed rows, which ascend; valid until the next call. */
  numbers(data: Float64Array, selection: Uint32Array, count: number): Float64Array {
    const packed = this.#reserve(count);
    const runRows = MIN_COPIED_ROWS.value;
    for (let i = 0; i < count;) {
      // Rows that pass a filter tend to be consecutive, so copy long runs at once.
      const first = selection[i]!;
      let end = i;
      while (
        end + runRows <= count &&
        selection[end + runRows - 1] === first + end - i + runRows - 1
      )
        end += runRows;
      if (end > i) packed.set(data.subarray(first, first + end - i), i);
      for (i = end, end = Math.min(count, i + runRows); i < end; i++)
        packed[i] = data[selection[i]!]!;
    }
    return packed;
  }

  /** Like `numbers` for rows in any order. */
  arranged(data: Float64Array, rows: Uint32Array, count: number): Float64Array {
    const packed = this.#reserve(count);
    for (let i = 0; i < count; i++) packed[i] = data[rows[i]!]!;
    return packed;
  }

  #reserve(count: number): Float64Array {
    if (this.#numbers.length < count)
      this.#numbers = new Float64Array(Math.max(count, this.#numbers.length * 2));
    return this.#numbers;
  }

  /** A vector's listed rows; valid until the next call. */
  vector(vector: Vector, selection: Uint32Array, count: number): Vector {
    if (vector.kind === 'f64') {
      const data = this.numbers(vector.data, selection, count);
      return { kind: 'f64', data, nullCount: vector.nullCount === 0 ? 0 : -1 };
    }
    return takeRows(vector, selection.subarray(0, count));
  }

  /** The listed rows of a coded column; valid until the next call. */
  coded(
    { values, size, codes: all }: CodedColumn,
    selection: Uint32Array,
    count: number,
  ): CodedColumn {
    if (this.#codes.length < count)
      this.#codes = new Int32Array(Math.max(count, this.#codes.length * 2));
    const codes = this.#codes;
    for (let i = 0; i < count; i++) codes[i] = all[selection[i]!]!;
    return { kind: 'coded', values, size, codes };
  }
}
