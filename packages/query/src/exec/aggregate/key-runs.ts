import type { KeyVector } from '../../operators/key-table.ts';
import { sameRowsEnd } from '../../operators/vectors.ts';
import { MIN_KEY_RUN_ROWS } from '../../tuning/thresholds.ts';

/**
 * This many short runs are tolerated at the start of a block, before the runs' average length
 * decides whether to go on.
 */
const SPARE_RUNS = 8;

/** Where the current run of each key column ends. */
const ends: number[] = [];

/**
 * Cuts rows into runs of equal keys, and lists the first row of each in `firsts`. The rows are
 * `[bounds[0], bounds[windows])`, and no run crosses one of those bounds. Returns the number of runs,
 * or 0 if they are too short to be worth it.
 */
export function listKeyRuns(
  keys: readonly KeyVector[],
  bounds: Int32Array,
  windows: number,
  firsts: Int32Array,
): number {
  const from = bounds[0]!;
  const to = bounds[windows]!;
  const minRows = MIN_KEY_RUN_ROWS.value;
  for (let k = 0; k < keys.length; k++) ends[k] = from;
  let count = 0;
  for (let row = from, window = 0; row < to;) {
    if ((count - SPARE_RUNS) * minRows > row - from) return 0;
    firsts[count++] = row;
    if (row === bounds[window + 1]) window++;
    let end = bounds[window + 1]!;
    for (let k = 0; k < keys.length; k++) {
      if (ends[k] === row) ends[k] = runEnd(keys[k], row, to);
      end = Math.min(end, ends[k]!);
    }
    row = end;
  }
  return count;
}

/** The first row after `row` whose key may differ, or `to`. */
function runEnd(key: KeyVector, row: number, to: number): number {
  if (key === undefined) return to;
  if (key.kind !== 'coded') return sameRowsEnd([key], row, to);
  const { codes } = key;
  const code = codes[row]!;
  let end = row + 1;
  while (end < to && codes[end] === code) end++;
  return end;
}
