/**
 * Loads a column's short runs into the CPU's cache. A writer that sends a few rows of many tables at
 * a time leaves each table's runs far apart, and a copy would wait for one cache miss after another.
 * The loop here is short enough for the CPU to overlap the misses.
 */
import { typeWidth } from '@tdnode/common';
import { arrayType, type GroupPool } from './group-pool.ts';
import type { RunRange } from './run-list.ts';

const MIN_RUNS = 8;
/**
 * The average size of the runs that gain. Shorter ones share a cache line with those of the table
 * before, and longer ones are prefetched by the CPU itself.
 */
const RUN_BYTES = { min: 32, max: 512 };

/** Receives what is read, so that the compiler keeps the reads. */
const sink = new Float64Array(2);

/**
 * Reads both ends of each run of a numeric column. `indexOf` is the column's index by layout, and
 * `rows` the size of the range. Only runs with the layout of the last one are read.
 */
export function prefetchRuns(
  pool: GroupPool,
  range: RunRange,
  indexOf: Int32Array,
  rows: number,
): void {
  const { group: groups, from, to, runBegin, runLast } = range;
  const runs = runLast - runBegin + 1;
  if (runs < MIN_RUNS) return;
  const layout = pool.layoutId(groups[runLast]!);
  const index = indexOf[layout]!;
  if (index < 0) return;
  const width = typeWidth(arrayType(pool.layout(layout), index));
  const bytes = rows * width;
  if (bytes < runs * RUN_BYTES.min || bytes > runs * RUN_BYTES.max) return;
  for (let run = runBegin; run <= runLast; run++) {
    const group = groups[run]!;
    if (pool.layoutId(group) !== layout) continue;
    const at = pool.columnAt(group, index);
    // Every buffer has this view already, for its timestamps.
    const words = pool.views(group).f64;
    sink[0] = words[(at + from[run]! * width) >>> 3]!;
    sink[1] = words[(at + to[run]! * width - 1) >>> 3]!;
  }
}
