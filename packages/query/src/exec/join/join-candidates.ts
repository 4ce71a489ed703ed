/** For each left row of a hash join, the run of right rows that have its keys and are near it in time. */
import { timeArithmetic } from '@tdnode/common';
import type { Batch, Precision, Vector } from '@tdnode/common';
import { isNull } from '../../functions/cells.ts';
import { sameRowsEnd } from '../../operators/vectors.ts';
import type { HashJoin } from '../../physical/nodes.ts';
import { offsetsOf } from '../../types/time-match.ts';
import type { Partitions } from '../rows/partitions.ts';
import { PeriodIndex, roundedTimes } from './period-index.ts';
import { NULL_TIME, timesOf } from '../rows/time-order.ts';

/** The candidates of row `i` are the right rows `[from[i], to[i])`. */
export interface Runs {
  readonly from: Int32Array;
  readonly to: Int32Array;
  /**
   * Set if not all rows of a run are candidates. Returns the left row's next candidate after
   * `candidate`, or at least `to[row]` if there is none.
   */
  readonly after?: (row: number, candidate: number) => number;
}

export class JoinCandidates {
  readonly #node: HashJoin;
  readonly #right: Partitions;
  readonly #precision: Precision;
  readonly #times: Float64Array;
  readonly #periods: PeriodIndex | undefined;
  readonly #hasNullKey: boolean;

  constructor(node: HashJoin, right: Partitions, precision: Precision) {
    const { rows, columns } = right.rows;
    this.#node = node;
    this.#right = right;
    this.#precision = precision;
    this.#times =
      node.near === undefined
        ? new Float64Array(0)
        : timesOf(columns[node.near.right]!, rows, precision);
    this.#periods = node.periods && new PeriodIndex(right, node.periods.right);
    this.#hasNullKey =
      node.isNullAware &&
      right.bounds.some((row) => row < rows && isNull(columns[node.rightKeys[0]!]!, row));
  }

  of(left: Batch): Runs {
    const { bounds, groups } = this.#right;
    const keys = this.#node.leftKeys.map((at) => left.columns[at]!);
    const runs = { from: new Int32Array(left.rows), to: new Int32Array(left.rows) };
    const { from, to } = runs;
    if (keys.length === 0) to.fill(this.#right.rows.rows);
    for (let row = 0; keys.length > 0 && row < left.rows;) {
      const group = hasNull(keys, row) ? -1 : groups.find(keys, row);
      const first = group < 0 ? 0 : bounds[group]!;
      const end = group < 0 ? 0 : bounds[group + 1]!;
      for (const next = sameRowsEnd(keys, row, left.rows); row < next; row++) {
        from[row] = first;
        to[row] = end;
      }
    }
    if (this.#periods !== undefined) return this.#overlapping(left, this.#periods, runs);
    this.#narrow(left, runs);
    return runs;
  }

  /** Whether comparing this left row with all right rows involves a NULL. */
  meetsNull(left: Batch, row: number): boolean {
    return (
      this.#hasNullKey ||
      (this.#right.rows.rows > 0 && isNull(left.columns[this.#node.leftKeys[0]!]!, row))
    );
  }

  #overlapping(left: Batch, periods: PeriodIndex, runs: Runs): Runs {
    const { from, to } = runs;
    const { start, end } = this.#node.periods!.left;
    const first = roundedTimes(left, start);
    const last = start === end ? first : roundedTimes(left, end);
    for (let row = 0; row < left.rows; row++)
      if (Number.isNaN(first[row]! + last[row]!)) to[row] = from[row]!;
    keepBetween(periods, first, last, runs);
    const after = (row: number, candidate: number): number =>
      periods.nextReaching(candidate, to[row]!, first[row]!);
    return { from, to, after };
  }

  #narrow(left: Batch, runs: Runs): void {
    const { near, condition, limit = Infinity } = this.#node;
    if (near === undefined) return;
    const { match } = near;
    const times = this.#times;
    const own = timesOf(left.columns[near.left]!, left.rows, this.#precision);
    // With a further condition the limit cannot apply yet, since that may reject the nearest rows.
    const most = (condition === undefined ? Math.min(limit, times.length) : times.length) | 0;
    if (most === 0) runs.to.set(runs.from);
    for (let row = own.indexOf(NULL_TIME); row >= 0; row = own.indexOf(NULL_TIME, row + 1))
      runs.to[row] = runs.from[row]!;
    const { from, to } = offsetsOf(match);
    const arithmetic = timeArithmetic(this.#precision);
    const shifted = (ticks: number): Float64Array =>
      ticks === 0
        ? own
        : own.map((time) => (time === NULL_TIME ? time : arithmetic.add(time, ticks)));
    if (Number.isFinite(to - from))
      keepBetween({ starts: times, reach: times }, shifted(from), shifted(to), runs);
    const op = match.kind === 'asof' ? match.op : undefined;
    if (op === '>=' || op === '>') keepLatest(times, own, op === '>=', most, runs);
    else if (op === '<=' || op === '<') keepEarliest(times, own, op === '<', most, runs);
  }
}

/** Narrows each run to its last `limit` rows before the left row's time. */
function keepLatest(
  times: Float64Array,
  own: Float64Array,
  takesEqual: boolean,
  limit: number,
  { from, to }: Runs,
): void {
  for (let row = 0, hint = 0; row < own.length;) {
    const first = from[row]!;
    const end = to[row]!;
    const time = own[row]!;
    hint = search(times, time, takesEqual, first, end, hint);
    const start = Math.max(first, hint - limit);
    const nextTime = hint < end ? times[hint]! : Infinity;
    // The following rows of the same key have the same matches, up to the next right row.
    do {
      from[row] = start;
      to[row++] = hint;
    } while (
      row < own.length &&
      own[row]! < nextTime &&
      own[row]! >= time &&
      from[row] === first &&
      to[row] === end
    );
  }
}

/** Narrows each run to its first `limit` rows from the left row's time on. */
function keepEarliest(
  times: Float64Array,
  own: Float64Array,
  skipsEqual: boolean,
  limit: number,
  { from, to }: Runs,
): void {
  for (let row = 0, hint = 0; row < own.length; row++) {
    from[row] = hint = search(times, own[row]!, skipsEqual, from[row]!, to[row]!, hint);
    if (hint + limit < to[row]!) to[row] = hint + limit;
  }
}

/**
 * Narrows each run to the right rows whose `reach` is at or after the left row's `first`, and whose
 * start is at or before its `last`.
 */
function keepBetween(
  { starts, reach }: Pick<PeriodIndex, 'starts' | 'reach'>,
  first: Float64Array,
  last: Float64Array,
  { from, to }: Runs,
): void {
  for (let row = 0, hint = 0, endHint = 0; row < first.length; row++) {
    from[row] = hint = search(reach, first[row]!, false, from[row]!, to[row]!, hint);
    to[row] = endHint = search(starts, last[row]!, true, hint, to[row]!, endHint);
  }
}

function hasNull(vectors: readonly Vector[], row: number): boolean {
  for (let i = 0; i < vectors.length; i++) if (isNull(vectors[i]!, row)) return true;
  return false;
}

/**
 * The first row in `[from, to)` whose time is at or after `time`, or strictly after it with
 * `skipsEqual`. Left rows mostly ascend in time, so the search gallops from `hint`, the result for
 * the previous row.
 */
function search(
  times: Float64Array,
  time: number,
  skipsEqual: boolean,
  from: number,
  to: number,
  hint: number,
): number {
  let low = from;
  let high = to;
  const isAtOrAfterHint =
    hint === from ||
    (hint > from &&
      hint <= to &&
      (times[hint - 1]! < time || (skipsEqual && times[hint - 1] === time)));
  if (isAtOrAfterHint) {
    if (hint === to || times[hint]! > time) return hint;
    let step = 1;
    for (low = hint; low + step <= to && times[low + step - 1]! < time; step *= 2) low += step;
    if (low + step <= to && times[low + step - 1]! > time) high = low + step - 1;
  }
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (times[middle]! < time || (skipsEqual && times[middle] === time)) low = middle + 1;
    else high = middle;
  }
  return low;
}
