/**
 * The fill operator: emits a row for every window of each group, and fills in missing values.
 *
 * Values come from windows of the same group; if there are none, the result stays NULL. The NULLs of
 * windows that have a row are filled too, except by `linear between rows`.
 */
import {
  SqlType,
  batchRows,
  invalidOperation,
  isFloatType,
  isStringType,
  timeArithmetic,
  type Batch,
  type TagValue,
  type TimeArithmetic,
  type Vector,
} from '@tdnode/common';
import { WINDOWS_MAX } from '../../bind/fill.ts';
import { isNull, valueOf } from '../../functions/cells.ts';
import { lowerBound, upperBound } from '../../functions/ranges.ts';
import { isOnNumberLine } from '../../functions/types.ts';
import { ColumnBuilder } from '../../column-builder.ts';
import { NO_ROW, concatBatches, sameRowsEnd, takeRows } from '../../operators/vectors.ts';
import { windowCutter } from '../../operators/window.ts';
import type { Fill, FillRole } from '../../physical/nodes.ts';
import { MAX_TIME, MIN_TIME } from '../../types/all-time.ts';
import type { QueryMemory } from '../host/query-memory.ts';
import { ticksOf } from '../rows/result-ticks.ts';
import { timesOf } from '../rows/time-order.ts';

/** Windows enumerated between two memory checks. */
const WINDOWS_PER_STEP = 4096;

/**
 * The filled rows of all input batches. `expect` is called with the number of result rows, and may
 * throw.
 */
export function* fillRows(
  node: Fill,
  input: readonly Batch[],
  memory: QueryMemory,
  expect?: (rows: number) => void,
): Generator<Batch> {
  const { roles, window, range, columns, isForced } = node;
  const all = concatBatches(input, columns);
  const keys = all.columns.filter((_, i) => roles[i]!.kind === 'key');
  const times = timesOf(
    all.columns[roles.findIndex(({ kind }) => kind === 'start')]!,
    all.rows,
    window.precision,
  );
  const bounds = [0];
  for (let row = 0; row < all.rows;) bounds.push((row = sameRowsEnd(keys, row, all.rows)));
  if (all.rows === 0 && isForced && keys.length === 0) bounds.push(0);
  if (bounds.length === 1) return;
  const hasOpenStart = range.from === MIN_TIME;
  if (hasOpenStart && all.rows === 0) return;
  const first = hasOpenStart ? times.reduce((a, b) => Math.min(a, b)) : range.from;
  const hasOpenEnd = range.to === MAX_TIME;
  const last =
    hasOpenEnd || range.isOpen
      ? times.reduce((a, b) => Math.max(a, b), hasOpenEnd ? MIN_TIME : range.to)
      : range.to;
  const claim = memory.claim();
  const listed: number[] = [];
  const counted = (): void => {
    if (hasOpenStart && listed.length > WINDOWS_MAX)
      throw invalidOperation(
        'start(end) time of query range required or time range too large',
        `more than ${WINDOWS_MAX} windows follow the first row: narrow the time range, or use fill(none)`,
      );
    if (!hasOpenStart) expect?.(listed.length * (bounds.length - 1));
    claim.set(listed.length * (columns.length + 2) * 8);
  };
  const windows = windowCutter(window);
  for (let start = windows.first(first); start <= last; start = windows.next(start))
    if (listed.push(start) % WINDOWS_PER_STEP === 0) counted();
  counted();
  const starts = Float64Array.from(listed);
  const startsOf = (group: number): Float64Array =>
    starts.subarray(
      hasOpenStart ? lowerBound(starts, times[bounds[group - 1]!]!, 0, starts.length) : 0,
      hasOpenEnd ? upperBound(starts, times[bounds[group]! - 1]!, 0, starts.length) : undefined,
    );
  if (hasOpenStart)
    expect?.(bounds.slice(1).reduce((sum, _, i) => sum + startsOf(i + 1).length, 0));
  const filler = new Filler(node, all, times);
  for (let group = 1; group < bounds.length; group++)
    yield* filler.add(bounds[group - 1]!, bounds[group]!, startsOf(group));
  yield* filler.finish();
  claim.set(0);
}

/** The start of each window of a group, and its input row or `NO_ROW`. */
interface GroupWindows {
  readonly starts: Float64Array;
  readonly own: Int32Array;
}

/** Produces rows group by group, and combines those of short groups into one batch. */
class Filler {
  readonly #node: Fill;
  readonly #input: Batch;
  readonly #times: Float64Array;
  readonly #size: number;
  #waiting: Batch[] = [];
  #waitingRows = 0;

  constructor(node: Fill, input: Batch, times: Float64Array) {
    this.#node = node;
    this.#input = input;
    this.#times = times;
    const textBytes = node.columns.reduce(
      (sum, { type, bytes }) => sum + (isStringType(type) ? bytes : 0),
      0,
    );
    this.#size = batchRows(node.columns.length, textBytes);
  }

  /** Adds the group that consists of the input rows `[from, to)`, for the windows at `starts`. */
  *add(from: number, to: number, starts: Float64Array): Generator<Batch> {
    const own = new Int32Array(starts.length).fill(NO_ROW);
    for (let at = 0, row = from; at < starts.length; at++) {
      while (row < to && this.#times[row]! < starts[at]!) row++;
      if (row < to && this.#times[row] === starts[at]) own[at] = row;
    }
    const makers = this.#node.roles.map((role, i) => this.#maker(role, i, { starts, own }, from));
    for (let first = 0; first < starts.length;) {
      const end = Math.min(starts.length, first + this.#size - this.#waitingRows);
      const start = first;
      this.#waiting.push({ rows: end - start, columns: makers.map((make) => make(start, end)) });
      this.#waitingRows += end - start;
      first = end;
      if (this.#waitingRows === this.#size) yield* this.finish();
    }
  }

  *finish(): Generator<Batch> {
    if (this.#waitingRows > 0) yield concatBatches(this.#waiting, this.#node.columns);
    this.#waiting = [];
    this.#waitingRows = 0;
  }

  /**
   * Returns a function that builds a column for the windows `[from, to)` of a group. `first` is the
   * group's first row.
   */
  #maker(
    role: FillRole,
    column: number,
    { starts, own }: GroupWindows,
    first: number,
  ): (from: number, to: number) => Vector {
    const { window, columns } = this.#node;
    const vector = this.#input.columns[column]!;
    if (role.kind === 'key')
      return (from, to) => takeRows(vector, new Int32Array(to - from).fill(first));
    if (role.kind !== 'filled') {
      const windows = windowCutter(window);
      return (from, to) => {
        const part = starts.subarray(from, to);
        const times: Vector = {
          kind: 'f64',
          data: role.kind === 'start' ? part : part.map((start) => windows.end(start)),
          nullCount: 0,
        };
        return window.precision === 'ns' ? ticksOf(times, to - from) : times;
      };
    }
    const { mode, value } = role;
    const { type } = columns[column]!;
    if (mode === 'value')
      return (from, to) =>
        built(type, from, to, (at) =>
          own[at]! < 0 || isNull(vector, own[at]!) ? value : valueOf(vector, own[at]!),
        );
    const hasValue = (row: number): boolean =>
      mode === 'linear between rows' || !isNull(vector, row);
    const times = timeArithmetic(window.precision);
    const sides = (): Sides => ({
      befores: nearest(own, 1, hasValue),
      afters: nearest(own, -1, hasValue),
      starts,
      times,
    });
    if ((mode === 'linear' || mode === 'linear between rows') && isOnNumberLine(type)) {
      const both = sides();
      return (from, to) => built(type, from, to, (at) => interpolated(vector, type, own, both, at));
    }
    const sources =
      mode === 'prev' || mode === 'next'
        ? nearest(own, mode === 'prev' ? 1 : -1, hasValue)
        : mode === 'near'
          ? nearer(sides())
          : undefined;
    const rows = sources?.map((at) => (at === NO_ROW ? NO_ROW : own[at]!)) ?? own;
    return (from, to) => takeRows(vector, rows.subarray(from, to));
  }
}

/** For each window, the nearest earlier and later windows with a value, itself included. */
interface Sides {
  readonly befores: Int32Array;
  readonly afters: Int32Array;
  readonly starts: Float64Array;
  readonly times: TimeArithmetic;
}

/**
 * For each window, the nearest window (itself included) whose row has a value, or `NO_ROW`. `step` 1
 * searches earlier windows, -1 later ones.
 */
function nearest(own: Int32Array, step: 1 | -1, hasValue: (row: number) => boolean): Int32Array {
  const found = new Int32Array(own.length);
  let last = NO_ROW;
  for (let at = step === 1 ? 0 : own.length - 1; at >= 0 && at < own.length; at += step) {
    if (own[at] !== NO_ROW && hasValue(own[at]!)) last = at;
    found[at] = last;
  }
  return found;
}

/** For each window, the nearer of its two sides; the earlier one in a tie. */
function nearer({ befores, afters, starts, times }: Sides): Int32Array {
  return befores.map((before, at) => {
    const after = afters[at]!;
    if (before === NO_ROW || after === NO_ROW) return before === NO_ROW ? after : before;
    const since = times.between(starts[before]!, starts[at]!);
    return since <= times.between(starts[at]!, starts[after]!) ? before : after;
  });
}

function interpolated(
  vector: Vector,
  type: SqlType,
  own: Int32Array,
  { befores, afters, starts, times }: Sides,
  at: number,
): TagValue {
  const before = befores[at]!;
  const after = afters[at]!;
  if (before === NO_ROW || after === NO_ROW) return null;
  const first = valueOf(vector, own[before]!);
  if (before === after) return first;
  const share =
    times.between(starts[before]!, starts[at]!) / times.between(starts[before]!, starts[after]!);
  return onLine(first, valueOf(vector, own[after]!), share, type);
}

function built(type: SqlType, from: number, to: number, valueAt: (at: number) => TagValue): Vector {
  const builder = new ColumnBuilder(to - from, type);
  for (let at = from; at < to; at++) builder.appendValue(valueAt(at), 1);
  return builder.finish();
}

function onLine(first: TagValue, last: TagValue, share: number, type: SqlType): TagValue {
  if (first === null || last === null || first instanceof Uint8Array || last instanceof Uint8Array)
    return null;
  if (typeof first === 'bigint' || typeof last === 'bigint')
    return BigInt(first) + BigInt(Math.trunc(Number(BigInt(last) - BigInt(first)) * share));
  const value = first + (last - first) * share;
  if (type === SqlType.FLOAT) return Math.fround(value);
  return isFloatType(type) ? value : Math.trunc(value);
}
