import type { Batch } from '@tdnode/common';
import { asNumbers } from '../../functions/ranges.ts';
import type { Period } from '../../logical/join-periods.ts';
import type { Partitions } from '../rows/partitions.ts';

/** The ticks of a column, with NaN for NULL. Rounding nanoseconds can make times equal, but never reverses them. */
export function roundedTimes({ rows, columns }: Batch, column: number): Float64Array {
  return asNumbers(columns[column]!, 0, rows).subarray(0, rows);
}

/** The periods of a join's right rows, whose partitions are sorted by their starts. NULL is -Infinity here. */
export class PeriodIndex {
  readonly starts: Float64Array;
  /** The latest end among each row and those before it in its partition, which therefore ascends too. */
  readonly reach: Float64Array;
  readonly #ends: Float64Array;
  /** A Fenwick tree: at `i`, the latest end of the rows `[i, i + lowestBit(i))`. */
  #latest: Float64Array | undefined;

  constructor({ rows, bounds }: Partitions, { start, end }: Period<number>) {
    this.starts = withoutNulls(roundedTimes(rows, start));
    this.#ends = start === end ? this.starts : withoutNulls(roundedTimes(rows, end));
    this.reach = start === end ? this.starts : runningMaxima(this.#ends, bounds);
  }

  /**
   * The first row after `row` that ends at or after `time`; `to` or more if there is none before
   * `to`. Without this, one long period would make all later ones candidates.
   */
  nextReaching(row: number, to: number, time: number): number {
    const ends = this.#ends;
    let next = row + 1;
    while (next < to && ends[next]! < time) {
      const latest = (this.#latest ??= treeOfMaxima(ends));
      next += latest[next]! < time ? lowestBit(next) : 1;
    }
    return next;
  }
}

function withoutNulls(times: Float64Array): Float64Array {
  return times.includes(NaN) ? times.map((time) => (time === time ? time : -Infinity)) : times;
}

function runningMaxima(times: Float64Array, bounds: Uint32Array): Float64Array {
  const maxima = times.slice();
  for (let p = 0; p + 1 < bounds.length; p++)
    for (let row = bounds[p]! + 1; row < bounds[p + 1]!; row++)
      maxima[row] = Math.max(maxima[row]!, maxima[row - 1]!);
  return maxima;
}

function treeOfMaxima(times: Float64Array): Float64Array {
  const tree = times.slice();
  for (let row = tree.length - 1; row > 0; row--) {
    const parent = row - lowestBit(row);
    tree[parent] = Math.max(tree[parent]!, tree[row]!);
  }
  return tree;
}

function lowestBit(n: number): number {
  return n & -n;
}
