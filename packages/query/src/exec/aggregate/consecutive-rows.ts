/**
 * Follows the values of one table from row to row, for the calls that need more than the rows of a
 * window: `increase` takes the step from the previous value, functions of spans take each value
 * with how long it held, and carrying calls take the last known value in windows without one. All
 * start from the table's last value before the range.
 */
import {
  precisionOfTicks,
  timeArithmetic,
  type TagValue,
  type TimeArithmetic,
  type Vector,
} from '@tdnode/common';
import type { AggregateFragment, FunctionCall, LookBackRange } from '@tdnode/contracts';
import { isNull, valueOf } from '../../functions/cells.ts';
import { Counter, type CounterState, type Reading } from '../../functions/counter.ts';
import { findFunction } from '../../functions/table.ts';
import { BlockRowsFinder, type SelectedRows } from '../../operators/block-rows.ts';
import { ColumnBuilder } from '../../column-builder.ts';
import type { WindowCutter } from '../../operators/window-cutter.ts';
import { isIntervalWindow, windowCutter } from '../../operators/window.ts';
import { MIN_TIME } from '../../types/all-time.ts';
import type { Scan, ScanBlock } from '../../scan.ts';
import type { AggregateRun } from './aggregate-run.ts';
import { inputOf } from './block-inputs.ts';
import { BLOCK_UNITS, type Slice } from '../host/slice.ts';
import type { FilteredTable } from '../scan/table-list.ts';

/** One call, and the last value that it has seen. */
interface CallState {
  readonly index: number;
  readonly call: FunctionCall;
  readonly kind: 'steps' | 'spans' | 'carries';
  readonly counter: Counter;
  value: TagValue;
  time: number;
  /** The window that held the last row; NaN if none is known. */
  start: number;
  end: number;
}

/** Without a window clause, the range is one window, whose start is 0 to the aggregators. */
const NO_WINDOW = 0;

export class ConsecutiveRows {
  readonly #fragment: AggregateFragment;
  readonly #lookBack: LookBackRange;
  readonly #table: FilteredTable;
  readonly #slice: Slice;
  readonly #windows: WindowCutter | undefined;
  readonly #times: TimeArithmetic;
  readonly #states: readonly CallState[];

  constructor(
    fragment: AggregateFragment,
    lookBack: LookBackRange,
    table: FilteredTable,
    slice: Slice,
  ) {
    const { functions, window } = fragment;
    this.#fragment = fragment;
    this.#lookBack = lookBack;
    this.#table = table;
    this.#slice = slice;
    this.#windows = isIntervalWindow(window) ? windowCutter(window) : undefined;
    this.#times = timeArithmetic(precisionOfTicks(functions[0]!.ticksPerSecond));
    this.#states = functions.flatMap((call, index) => {
      const kind = call.carries ? 'carries' : findFunction(call.name)!.consecutive;
      return kind === undefined
        ? []
        : [
            {
              index,
              call,
              kind,
              counter: new Counter(call),
              value: null,
              time: NaN,
              start: NaN,
              end: NaN,
            },
          ];
    });
  }

  /** Reads backwards from the start of the range until each call has a value. */
  *begin(scan: Scan, readsExpired = false): Generator<undefined> {
    const { columns, from: start, to: end } = this.#fragment.scan;
    if (start === MIN_TIME || start > end) return;
    const range = { from: this.#lookBack.from, to: this.#times.add(start, -1) };
    if (range.from > range.to) return;
    const finder = new BlockRowsFinder({ columns, ...range }, this.#table.condition);
    const cursor = scan.open(this.#table.table, {
      colIds: columns.map(({ colId }) => colId),
      columns,
      descending: true,
      readsExpired,
      ...range,
    });
    try {
      for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
        const rows = finder.find(block);
        for (const state of this.#states)
          if (state.value === null && rows.count > 0) takeLast(state, block, rows);
        if (this.#states.every(({ value }) => value !== null)) return;
        if (this.#slice.spend(rows.units + block.rows + BLOCK_UNITS)) yield undefined;
      }
    } finally {
      cursor.close();
    }
  }

  /** The time from which a value before the range would be newer than one that a call begins with. */
  get wantedFrom(): number {
    const { from } = this.#lookBack;
    return Math.min(...this.#states.map(({ time }) => (Number.isNaN(time) ? from : time)));
  }

  /**
   * Lets each call begin with the last value of a stored state that starts before the range, unless
   * it has a newer one. `partials` has a `CounterState` for each such call.
   */
  beginAfterState(partials: readonly Vector[][], row: number): void {
    const { from } = this.#fragment.scan;
    for (const state of this.#states) {
      const [, , firstTimes, lasts, lastTimes] = partials[state.index] as CounterState;
      // If the range begins within the state's values, the last value before the range is unknown.
      const isCut = lastTimes.data[row]! >= from;
      const time = (isCut ? firstTimes : lastTimes).data[row]!;
      const isBefore = time >= this.#lookBack.from && time < from;
      if (!isBefore || time < state.time || (isCut && time === state.time)) continue;
      state.value = isCut ? null : valueOf(lasts, row);
      state.time = time;
    }
  }

  /** Adds the step from the previous value to the growth in a stored state, and goes on from its last value. */
  stepIntoState(partials: readonly Vector[][], row: number): void {
    for (const state of this.#states) {
      const [growths, firsts, , lasts] = partials[state.index] as CounterState;
      const first = valueOf(firsts, row) as Reading | null;
      if (first === null) continue;
      const step = state.value === null ? 0 : state.counter.step(state.value as Reading, first);
      // The step between two infinite readings is NULL.
      if (!Number.isNaN(step)) growths.data[row]! += step;
      state.value = valueOf(lasts, row);
    }
  }

  /**
   * Adds the selected rows of a block, and returns the block with the steps of call `i` as column
   * `scan.columns.length + i`.
   */
  *add(run: AggregateRun, block: ScanBlock, rows: SelectedRows): Generator<undefined, ScanBlock> {
    const steps: Vector[] = [];
    const ts = block.ts();
    for (const state of this.#states) {
      const input = inputOf(state.call, block);
      if (state.kind === 'steps') steps[state.index] = stepsOf(state, input, block.rows, rows);
      else {
        for (
          let i = this.#advance(run, state, input, ts, rows, 0);
          i < rows.count;
          i = this.#advance(run, state, input, ts, rows, i + 1)
        ) {
          const row = rowAt(rows, i);
          yield* this.#hold(run, state, ts[row]!, true);
          this.#take(run, state, valueOf(input, row), ts[row]!);
        }
      }
      if (state.value instanceof Uint8Array) state.value = state.value.slice();
    }
    const first = this.#fragment.scan.columns.length;
    const { tsFirst, tsLast } = block;
    return {
      rows: block.rows,
      tsFirst,
      tsLast,
      ts: () => ts,
      column: (i) => (i < first ? block.column(i) : steps[i - first]!),
      stats: (i) => (i < first ? block.stats(i) : undefined),
    };
  }

  /** Extends the last values to the end of the range. */
  *end(run: AggregateRun): Generator<undefined> {
    const { heldTo } = this.#lookBack;
    if (heldTo === undefined || heldTo < this.#fragment.scan.from) return;
    for (const state of this.#states)
      if (state.kind !== 'steps') yield* this.#hold(run, state, this.#times.add(heldTo, 1), false);
  }

  /**
   * Consumes selected rows from index `from` while they lie in the previous row's window. Returns
   * the index of the first that does not.
   */
  #advance(
    run: AggregateRun,
    state: CallState,
    input: Vector,
    ts: Float64Array,
    rows: SelectedRows,
    from: number,
  ): number {
    let slot: number | undefined;
    let last = -1;
    let i = from;
    for (; i < rows.count; i++) {
      const row = rowAt(rows, i);
      if (isNull(input, row)) continue;
      if (!(ts[row]! < state.end)) break;
      if (state.kind === 'spans') {
        slot ??= this.#slot(run, state.start);
        const value = last < 0 ? state.value : valueOf(input, last);
        run.aggregators[state.index]!.addSpan!(
          slot,
          Number(value),
          this.#times.between(state.time, ts[row]!),
        );
      }
      state.time = ts[row]!;
      last = row;
    }
    if (last >= 0) state.value = valueOf(input, last);
    return i;
  }

  #take(run: AggregateRun, state: CallState, value: TagValue, time: number): void {
    const windows = this.#windows;
    state.value = value;
    state.time = time;
    if (windows?.overlaps === true) return;
    state.start = windows?.first(time) ?? NO_WINDOW;
    state.end = windows?.end(state.start) ?? Infinity;
    // The window has a result even if this row is the last.
    if (state.kind === 'spans')
      run.aggregators[state.index]!.addSpan!(this.#slot(run, state.start), 0, 0);
  }

  /**
   * Extends the last value over the windows up to `until`: the time of the next value, or just
   * after the range.
   */
  *#hold(run: AggregateRun, state: CallState, until: number, isRow: boolean): Generator<undefined> {
    const { value, time, kind, index, call } = state;
    if (value === null) return;
    const from = Math.max(time, this.#fragment.scan.from);
    if (from >= until) return;
    const isInRange = from === time;
    const windows = this.#windows;
    const aggregator = run.aggregators[index]!;
    let carried: Vector | undefined;
    for (
      let start = windows?.first(from) ?? -Infinity;
      start < until;
      start = windows?.next(start) ?? Infinity
    ) {
      const end = windows?.end(start) ?? Infinity;
      const key = windows === undefined ? NO_WINDOW : start;
      const first = Math.max(start, from);
      if (kind === 'spans')
        aggregator.addSpan!(
          this.#slot(run, key),
          Number(value),
          this.#times.between(first, Math.min(end, until)),
        );
      else if (!(isInRange && start <= time) && !(isRow && end > until)) {
        carried ??= single(call, value);
        aggregator.add(
          this.#slot(run, key),
          carried,
          { ts: Float64Array.of(time), from: 0, to: 1 },
          run.originOf(this.#table.table),
        );
      }
      if (this.#slice.spend(BLOCK_UNITS)) yield undefined;
    }
  }

  #slot(run: AggregateRun, window: number): number {
    return run.slot(run.groupOf(this.#table.table), window);
  }
}

function rowAt(rows: SelectedRows, i: number): number {
  return rows.selection === undefined ? rows.from + i : rows.selection[i]!;
}

function takeLast(state: CallState, block: ScanBlock, rows: SelectedRows): void {
  const input = inputOf(state.call, block);
  for (let i = rows.count - 1; i >= 0; i--) {
    const value = valueOf(input, rowAt(rows, i));
    if (value === null) continue;
    state.value = value instanceof Uint8Array ? value.slice() : value;
    state.time = block.ts()[rowAt(rows, i)]!;
    return;
  }
}

/** The increase of a counter at each selected row. */
function stepsOf(state: CallState, input: Vector, length: number, rows: SelectedRows): Vector {
  const data = new Float64Array(length).fill(NaN);
  const { counter } = state;
  let before = state.value as number | bigint | null;
  for (let i = 0; i < rows.count; i++) {
    const row = rowAt(rows, i);
    const value = valueOf(input, row) as number | bigint | null;
    if (value === null) continue;
    data[row] = before === null ? 0 : counter.step(before, value);
    before = value;
  }
  state.value = before;
  return { kind: 'f64', data, nullCount: -1 };
}

function single({ type }: FunctionCall, value: TagValue): Vector {
  const builder = new ColumnBuilder(1, type);
  builder.appendValue(value, 1);
  return builder.finish();
}
