import { f64Vector, type Vector } from '@tdnode/common';
import { CHUNK_VALUES, borrowSpareVector, returnVector } from '@tdnode/kernels';
import { MIN_BORROWED_ROWS } from '../tuning/thresholds.ts';

/**
 * Arrays for computed numbers. They are borrowed from the kernels' memory while it has some to
 * spare, so the owner must call `release` on every path.
 */
export class Temporaries {
  readonly #borrowed: Float64Array[] = [];

  /** An array of at least `rows` doubles, with any content. It is valid until `release`. */
  take(rows: number): Float64Array {
    const fits = rows >= MIN_BORROWED_ROWS.value && rows <= CHUNK_VALUES;
    const borrowed = fits ? borrowSpareVector() : undefined;
    if (borrowed === undefined) return new Float64Array(rows);
    this.#borrowed.push(borrowed);
    return borrowed;
  }

  /**
   * Makes the first `rows` of a vector outlive `release`. Borrowed memory is handed over to `keeper`
   * or, without one, copied.
   */
  keep(vector: Vector, rows: number, keeper?: Temporaries): Vector {
    if (vector.kind !== 'f64') return vector;
    const at = this.#borrowed.findIndex((borrowed) => isViewOf(vector.data, borrowed));
    if (at < 0) return vector;
    if (keeper === undefined) return f64Vector(vector.data.slice(0, rows), vector.nullCount);
    keeper.#borrowed.push(...this.#borrowed.splice(at, 1));
    return vector;
  }

  /** Returns all borrowed arrays. The object can then be used again. */
  release(): void {
    while (this.#borrowed.length > 0) returnVector(this.#borrowed.pop()!);
  }
}

function isViewOf(data: Float64Array, whole: Float64Array): boolean {
  const offset = data.byteOffset - whole.byteOffset;
  return offset >= 0 && offset < whole.byteLength && data.buffer === whole.buffer;
}
