import type { GroupPool } from './group-pool.ts';
import { grownInt32 } from './grow.ts';

/**
 * One table's memtable rows in time order, as runs: row ranges [from, to) of submit groups. If the
 * rows arrived in time order, there is one run per group; otherwise they are sorted first
 * (`sort-runs.ts`).
 *
 * Timestamps ascend strictly over the whole list, except for duplicates that are to be merged
 * (`hasDuplicates`), which are oldest first. No run is empty. The list is append-only, so a reader
 * that captures the arrays and `count` has a snapshot.
 */
export class RunList {
  group: Int32Array<ArrayBuffer>;
  from: Int32Array<ArrayBuffer>;
  to: Int32Array<ArrayBuffer>;
  count = 0;
  /** Whether some rows share a timestamp. */
  hasDuplicates = false;

  constructor(capacity: number) {
    this.group = new Int32Array(capacity);
    this.from = new Int32Array(capacity);
    this.to = new Int32Array(capacity);
  }

  /** Appends a run. */
  push(group: number, from: number, to: number): void {
    const i = this.count++;
    if (i === this.group.length) {
      this.group = grownInt32(this.group, i + 1);
      this.from = grownInt32(this.from, i + 1);
      this.to = grownInt32(this.to, i + 1);
    }
    this.group[i] = group;
    this.from[i] = from;
    this.to[i] = to;
  }

  /**
   * Appends the runs of a range until there are at least `limit` rows. Returns the number of rows
   * added.
   */
  pushRange(range: RunRange, limit: number): number {
    let rows = 0;
    for (let run = range.runBegin; run <= range.runLast && rows < limit; run++) {
      const from = run === range.runBegin ? range.rowBegin : range.from[run]!;
      const to = run === range.runLast ? range.rowEnd : range.to[run]!;
      this.push(range.group[run]!, from, to);
      rows += to - from;
    }
    return rows;
  }

  /**
   * Appends one row of the segment that begins at row `segmentFrom`. It extends the last run if
   * that run ends with the previous row of the same segment. A run never joins two segments,
   * because the times need not ascend from one to the next.
   */
  pushRow(group: number, row: number, segmentFrom: number): void {
    const last = this.count - 1;
    const follows = last >= 0 && this.group[last] === group && this.to[last] === row;
    if (follows && row > segmentFrom) this.to[last] = row + 1;
    else this.push(group, row, row + 1);
  }
}

/**
 * A range of a run list, from row `rowBegin` of run `runBegin` up to, but excluding, row `rowEnd`
 * of run `runLast`.
 */
export interface RunRange {
  readonly group: Int32Array;
  readonly from: Int32Array;
  readonly to: Int32Array;
  readonly runBegin: number;
  readonly rowBegin: number;
  /** The last run with a row in the range; below `runBegin` when the range is empty. */
  readonly runLast: number;
  readonly rowEnd: number;
}

/** The rows of a list whose timestamps are in [from, to], inclusive. */
export function clipRuns(pool: GroupPool, list: RunList, from: number, to: number): RunRange {
  const runBegin = firstRun(list, (i) => pool.ts(list.group[i]!, list.to[i]! - 1) >= from);
  const runLast = firstRun(list, (i) => pool.ts(list.group[i]!, list.from[i]!) > to) - 1;
  const { group, from: fromRow, to: toRow } = list;
  if (runBegin > runLast) {
    return { group, from: fromRow, to: toRow, runBegin: 0, rowBegin: 0, runLast: -1, rowEnd: 0 };
  }
  const rowBegin = firstRow(pool, list, runBegin, from);
  const rowEnd = firstRow(pool, list, runLast, to, true);
  // One run that spans [from, to] without a row inside.
  const isEmpty = runBegin === runLast && rowBegin >= rowEnd;
  return {
    group,
    from: fromRow,
    to: toRow,
    runBegin,
    rowBegin,
    runLast: isEmpty ? runBegin - 1 : runLast,
    rowEnd,
  };
}

function firstRun(list: RunList, predicate: (run: number) => boolean): number {
  let low = 0;
  let high = list.count;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (predicate(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}

/**
 * The first row of a run at or after `ts` (strictly after, if `after` is set), or the run's end.
 */
function firstRow(pool: GroupPool, list: RunList, run: number, ts: number, after = false): number {
  const group = list.group[run]!;
  let low = list.from[run]!;
  let high = list.to[run]!;
  // Each probe of a bisection misses the CPU's cache. So the first two are where the time would lie
  // among evenly spaced rows.
  const first = pool.ts(group, low);
  const share = (ts - first) / (pool.ts(group, high - 1) - first);
  const guess = share > 0 ? low + Math.round(Math.min(1, share) * (high - 1 - low)) : low;
  for (let probe = 0; low < high; probe++) {
    const middle = probe < 2 ? Math.max(low, Math.min(high - 1, guess)) : (low + high) >> 1;
    const value = pool.ts(group, middle);
    if (after ? value > ts : value >= ts) high = middle;
    else low = middle + 1;
  }
  return low;
}
