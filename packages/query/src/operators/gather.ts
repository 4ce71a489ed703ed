import type { Vector } from '@tdnode/common';
import { takeRows } from './vectors.ts';

/** Shared and empty, since most gatherers never copy anything and a query may have thousands. */
const NO_NUMBERS: Float64Array = new Float64Array(0);

/**
 * Copies selected rows into contiguous memory, so that functions see plain ranges. The memory is
 * reused from block to block.
 */
export class Gatherer {
  #numbers = NO_NUMBERS;

  /** Numbers of the listed rows; valid until the next call. */
  numbers(data: Float64Array, selection: Uint32Array, count: number): Float64Array {
    if (this.#numbers.length < count)
      this.#numbers = new Float64Array(Math.max(count, this.#numbers.length * 2));
    const packed = this.#numbers;
    for (let i = 0; i < count; i++) packed[i] = data[selection[i]!]!;
    return packed;
  }

  /** A vector's listed rows; valid until the next call. */
  vector(vector: Vector, selection: Uint32Array, count: number): Vector {
    if (vector.kind === 'f64') {
      const data = this.numbers(vector.data, selection, count);
      return { kind: 'f64', data, nullCount: vector.nullCount === 0 ? 0 : -1 };
    }
    return takeRows(vector, selection.subarray(0, count));
  }
}
