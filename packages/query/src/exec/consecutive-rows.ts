/**
 * Follows the values of one table from row to row, for the calls that need more than the rows of a window: `increase` takes the step
 * from the previous value, functions of spans take each value with how long it held, and carrying calls take the last known value in
 * windows without one. All start from the table's last value before the range.
 */
import {
  precisionOfTicks,
  timeArithmetic,
  type TagValue,
  type TimeArithmetic,
  type Vector,
} from '@tdnode/common';
import type { AggregateFragment, FunctionCall, LookBackRange } from '@tdnode/contracts';
import { isNull, valueOf } from '../functions/cells.ts';
import { findFunction } from '../functions/table.ts';
import { BlockRowsFinder, type WantedRows } from '../operators/block-rows.ts';
import { ColumnBuilder } from '../column-builder.ts';
import type { WindowCutter } from '../operators/window-cutter.ts';
import { hasFixedPlaces, windowCutter } from '../operators/window.ts';
import { MIN_TIME } from '../types/all-time.ts';
import type { Scan, ScanBlock } from '../scan.ts';
import { inputOf, type AggregateRun } from './aggregate-run.ts';
import { BLOCK_UNITS, type Slice } from './slice.ts';
import type { FilteredTable } from './table-list.ts';

/** One call, and the last value that it has seen. */
interface Follower {
  readonly index: number;
  readonly call: FunctionCall;
  readonly kind: 'steps' | 'spans' | 'carries';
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
  readonly #followers: readonly Follower[];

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
    this.#windows = hasFixedPlaces(window) ? windowCutter(window) : undefined;
    this.#times = timeArithmetic(precisionOfTicks(functions[0]!.ticksPerSecond));
    this.#followers = functions.flatMap((call, index) => {
      const kind = call.carries ? 'carries' : findFunction(call.name)!.consecutive;
      return kind === undefined
        ? []
        : [{ index, call, kind, value: null, time: NaN, start: NaN, end: NaN }];
    });
  }

  /** Reads backwards from the start of the range until each call has a value. */
  *begin(scan: Scan): Generator<undefined> {
    const { columns, from: start, to: end } = this.#fragment.scan;
    if (start === MIN_TIME || start > end) return;
    const range = { from: this.#lookBack.from, to: this.#times.add(start, -1) };
    const finder = new BlockRowsFinder({ columns, ...range }, this.#table.condition);
    const cursor = scan.open(this.#table.table, {
      colIds: columns.map(({ colId }) => colId),
      descending: true,
      ...range,
    });
    try {
      for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
        const rows = finder.find(block);
        for (const follower of this.#followers)
          if (follower.value === null && rows.count > 0) takeLast(follower, block, rows);
        if (this.#followers.every(({ value }) => value !== null)) return;
        if (this.#slice.spend(rows.units + block.rows + BLOCK_UNITS)) yield undefined;
      }
    } finally {
      cursor.close();
    }
  }

  /**
   * Adds the selected rows of a block, and returns the block with the steps of call `i` as column
   * `scan.columns.length + i`.
   */
  *add(run: AggregateRun, block: ScanBlock, rows: WantedRows): Generator<undefined, ScanBlock> {
    const steps: Vector[] = [];
    const ts = block.ts();
    for (const follower of this.#followers) {
      const input = inputOf(follower.call, block);
      if (follower.kind === 'steps')
        steps[follower.index] = stepsOf(follower, input, block.rows, rows);
      else {
        for (
          let i = this.#advance(run, follower, input, ts, rows, 0);
          i < rows.count;
          i = this.#advance(run, follower, input, ts, rows, i + 1)
        ) {
          const row = rowAt(rows, i);
          yield* this.#hold(run, follower, ts[row]!, true);
          this.#take(run, follower, valueOf(input, row), ts[row]!);
        }
      }
      if (follower.value instanceof Uint8Array) follower.value = follower.value.slice();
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
    for (const follower of this.#followers)
      if (follower.kind !== 'steps')
        yield* this.#hold(run, follower, this.#times.add(heldTo, 1), false);
  }

  /**
   * Consumes selected rows from index `from` while they lie in the previous row's window. Returns
   * the index of the first that does not.
   */
  #advance(
    run: AggregateRun,
    follower: Follower,
    input: Vector,
    ts: Float64Array,
    rows: WantedRows,
    from: number,
  ): number {
    let slot: number | undefined;
    let last = -1;
    let i = from;
    for (; i < rows.count; i++) {
      const row = rowAt(rows, i);
      if (isNull(input, row)) continue;
      if (!(ts[row]! < follower.end)) break;
      if (follower.kind === 'spans') {
        slot ??= this.#slot(run, follower.start);
        const value = last < 0 ? follower.value : valueOf(input, last);
        run.aggregators[follower.index]!.addSpan!(
          slot,
          Number(value),
          this.#times.between(follower.time, ts[row]!),
        );
      }
      follower.time = ts[row]!;
      last = row;
    }
    if (last >= 0) follower.value = valueOf(input, last);
    return i;
  }

  #take(run: AggregateRun, follower: Follower, value: TagValue, time: number): void {
    const windows = this.#windows;
    follower.value = value;
    follower.time = time;
    if (windows?.overlaps === true) return;
    follower.start = windows?.first(time) ?? NO_WINDOW;
    follower.end = windows?.end(follower.start) ?? Infinity;
    // The window has a result even if this row is the last.
    if (follower.kind === 'spans')
      run.aggregators[follower.index]!.addSpan!(this.#slot(run, follower.start), 0, 0);
  }

  /**
   * Extends the last value over the windows up to `until`: the time of the next value, or just
   * after the range.
   */
  *#hold(
    run: AggregateRun,
    follower: Follower,
    until: number,
    isRow: boolean,
  ): Generator<undefined> {
    const { value, time, kind, index, call } = follower;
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

function rowAt(rows: WantedRows, i: number): number {
  return rows.selection === undefined ? rows.from + i : rows.selection[i]!;
}

function takeLast(follower: Follower, block: ScanBlock, rows: WantedRows): void {
  const input = inputOf(follower.call, block);
  for (let i = rows.count - 1; i >= 0; i--) {
    const value = valueOf(input, rowAt(rows, i));
    if (value === null) continue;
    follower.value = value instanceof Uint8Array ? value.slice() : value;
    follower.time = block.ts()[rowAt(rows, i)]!;
    return;
  }
}

/**
 * The increase of a counter at each selected row. After a reset, it is assumed to have restarted
 * from 0.
 */
function stepsOf(follower: Follower, input: Vector, length: number, rows: WantedRows): Vector {
  const data = new Float64Array(length).fill(NaN);
  let before = follower.value as number | bigint | null;
  for (let i = 0; i < rows.count; i++) {
    const row = rowAt(rows, i);
    const value = valueOf(input, row) as number | bigint | null;
    if (value === null) continue;
    if (before === null) data[row] = 0;
    else if (value < before) data[row] = Number(value);
    else
      data[row] =
        typeof value === 'number' && typeof before === 'number'
          ? value - before
          : Number(BigInt(value) - BigInt(before));
    before = value;
  }
  follower.value = before;
  return { kind: 'f64', data, nullCount: -1 };
}

function single({ type }: FunctionCall, value: TagValue): Vector {
  const builder = new ColumnBuilder(1, type);
  builder.appendValue(value, 1);
  return builder.finish();
}
