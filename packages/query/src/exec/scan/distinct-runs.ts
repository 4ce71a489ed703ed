import type { CodedColumn, Vector } from '@tdnode/common';
import { sameRowsEnd, takeRows } from '../../operators/vectors.ts';
import { MIN_MERGED_VALUES, MIN_RUN_VALUES } from '../../tuning/thresholds.ts';

/**
 * A dictionary of strings in which each run of equal values is merged into one value. Stored
 * dictionaries are sorted, so a function such as a prefix turns thousands of strings into a few
 * long runs. A group then has to be looked up only once for each run.
 */
export class DistinctRuns {
  readonly #values: Vector;
  readonly #size: number;
  /** The new code for each old one. */
  readonly #codes: Int32Array;

  private constructor(values: Vector, size: number, codes: Int32Array) {
    this.#values = values;
    this.#size = size;
    this.#codes = codes;
  }

  /** Undefined if the dictionary is short, or would not become far shorter. */
  static of(values: Vector, size: number): DistinctRuns | undefined {
    // Merging numbers would gain nothing: looking one up is as fast as comparing it.
    if (values.kind !== 'str' || size < MIN_MERGED_VALUES.value) return undefined;
    const vectors = [values];
    const firsts: number[] = [];
    const codes = new Int32Array(size);
    for (let from = 0; from < size;) {
      if (firsts.length * MIN_RUN_VALUES.value > size) return undefined;
      const to = sameRowsEnd(vectors, from, size);
      codes.fill(firsts.length, from, to);
      firsts.push(from);
      from = to;
    }
    return new DistinctRuns(takeRows(values, Int32Array.from(firsts)), firsts.length, codes);
  }

  /** The column of the rows that have these codes in the original dictionary. */
  column(original: Int32Array, rows: number): CodedColumn {
    const translation = this.#codes;
    const codes = new Int32Array(rows);
    for (let row = 0; row < rows; row++) codes[row] = translation[original[row]!]!;
    return { kind: 'coded', values: this.#values, size: this.#size, codes };
  }
}
