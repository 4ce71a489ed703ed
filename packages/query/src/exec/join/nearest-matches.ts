/** The search of an asof join for the nearest right rows that meet a further condition on both sides. */
import type { Runs } from './join-candidates.ts';

/** The parameters of `narrowToMatches`. */
export interface NearestSearch {
  /** The matches that a left row needs. */
  readonly limit: number;
  /** The nearest rows are at the end of a run, not at its start. */
  readonly isBackwards: boolean;
  /** The most pairs that are tested at a time. */
  readonly size: number;
  /** The condition's value for each pair. */
  readonly test: (leftRows: Int32Array, rightRows: Int32Array) => Float64Array;
}

/**
 * Truncates each run after its nearest matches. Every round doubles the candidates tested per row,
 * so the work grows with the distance to the match and not with the run's length. Yields the number
 * of pairs after each test.
 */
export function* narrowToMatches(
  { from, to }: Runs,
  { limit, isBackwards, size, test }: NearestSearch,
): Generator<number> {
  const tested = new Int32Array(from.length);
  const missing = new Int32Array(from.length).fill(limit);
  const [leftRows, rightRows] = [new Int32Array(size), new Int32Array(size)];
  const isOpen = (row: number): boolean =>
    missing[row]! > 0 && tested[row]! < to[row]! - from[row]!;
  let open = from.map((_, row) => row).filter(isOpen);
  for (; open.length > 0; open = open.filter(isOpen))
    for (let at = 0; at < open.length;) {
      let pairs = 0;
      for (; at < open.length && pairs < size; at++) {
        const row = open[at]!;
        const end = Math.min(2 * tested[row]! + limit, to[row]! - from[row]!);
        for (let distance = tested[row]!; distance < end && pairs < size; distance++) {
          leftRows[pairs] = row;
          rightRows[pairs++] = isBackwards ? to[row]! - 1 - distance : from[row]! + distance;
        }
      }
      const flags = test(leftRows.subarray(0, pairs), rightRows.subarray(0, pairs));
      for (let i = 0; i < pairs; i++) {
        const row = leftRows[i]!;
        if (missing[row] === 0) continue;
        tested[row]!++;
        if (flags[i] === 1) missing[row]!--;
      }
      yield pairs;
    }
  for (let row = 0; row < from.length; row++) {
    const kept = missing[row] === limit ? 0 : tested[row]!;
    if (isBackwards) from[row] = to[row]! - kept;
    else to[row] = from[row]! + kept;
  }
}
