import {
  MS_PER_DAY,
  addMonths,
  isFloatType,
  localToUtcMs,
  precisionOfTicks,
  timeArithmetic,
  timeZone,
  type TagValue,
  type TimeArithmetic,
  type Vector,
} from '@tdnode/common';
import {
  TIME_INPUT,
  type AggregateFragment,
  type FunctionCall,
  type Interpolation,
  type TimeRange,
} from '@tdnode/contracts';
import { valueOf } from '../../functions/cells.ts';
import { isOnNumberLine } from '../../functions/types.ts';
import { BlockRowsFinder } from '../../operators/block-rows.ts';
import { ColumnBuilder } from '../../column-builder.ts';
import type { WindowCutter } from '../../operators/window-cutter.ts';
import { isIntervalWindow, windowCutter } from '../../operators/window.ts';
import type { Scan, ScanBlock } from '../../scan.ts';
import { AggregateRun } from '../aggregate/aggregate-run.ts';
import { inputOf } from '../aggregate/block-inputs.ts';
import { emitPartials } from '../aggregate/partials.ts';
import type { QueryMemory } from '../host/query-memory.ts';
import { BLOCK_UNITS, Slice } from '../host/slice.ts';
import { prefetchedTables, type TableRead } from '../scan/prefetched-tables.ts';
import { tablesOfFragment, type FilteredTable } from '../scan/table-list.ts';

/** One row of a table: its time and the functions' inputs. */
interface Sample {
  readonly time: number;
  readonly values: readonly TagValue[];
}

/** A table, with the scan and the slice used to read it. */
interface TableContext {
  readonly scan: Scan;
  readonly filtered: FilteredTable;
  readonly slice: Slice;
}

/**
 * Runs `interp`: for each table and point in time, takes the row at that time or fills from its
 * neighbours. The points are a grid, or the start of each window from the first row to the last.
 * Yields undefined at the end of each time slice, and finally the encoded partial states.
 */
export function* runInterp(
  fragment: AggregateFragment,
  interpolation: Interpolation,
  { scan, memory }: { readonly scan: Scan; readonly memory: QueryMemory },
): Generator<Uint8Array | undefined> {
  const run = new AggregateRun(fragment, memory.claim());
  const slice = new Slice();
  const grid = gridOf(interpolation, arithmeticOf(run.calls[0]!));
  const tables = tablesOfFragment(fragment, scan, slice);
  for (const filtered of prefetchedTables(tables, scan, () => readsOf(run, grid))) {
    if (filtered === undefined) {
      yield undefined;
      continue;
    }
    const origin = run.originOf(filtered.table);
    const points = new Points(run, interpolation, { filtered, origin });
    if (grid === undefined) yield* atWindows(run, points, { scan, slice, filtered });
    else yield* atGrid(run, points, grid, { scan, slice, filtered });
  }
  yield* emitPartials(run);
}

/** What `atGrid` or `atWindows` reads of each table. */
function readsOf({ colIds, fragment }: AggregateRun, grid: Grid | undefined): TableRead[] {
  const { columns, from, to } = fragment.scan;
  const whole = { colIds, columns, from, to, descending: false };
  if (grid === undefined) return [{ spec: whole, reach: 'all' }];
  const points = { from: Math.max(from, grid.from), to: Math.min(to, grid.to) };
  return [
    { spec: { ...whole, to: points.from, descending: true }, reach: 'start' },
    { spec: { ...whole, ...points }, reach: 'all' },
    { spec: { ...whole, from: points.to }, reach: 'start' },
  ];
}

/** The points of a range. `next` returns point `number`, given the one before it. */
interface Grid extends TimeRange {
  readonly next: (previous: number, number: number) => number;
}

function gridOf({ points, clock }: Interpolation, times: TimeArithmetic): Grid | undefined {
  if (points === undefined) return undefined;
  const { from, to, step } = points;
  if (clock === undefined) return { from, to, next: (previous) => times.add(previous, step) };
  // Each point is counted from the first, so that a short month or a skipped hour moves no later one.
  const zone = timeZone(clock.zone);
  const ms = times.toMs(from);
  const rest = times.between(times.fromMs(ms), from);
  const local = ms + zone.offsetMs(ms);
  const msOf = (number: number): number =>
    clock.months > 0
      ? addMonths(ms, number * clock.months, 'ms', zone)
      : localToUtcMs(zone, local + number * clock.days * MS_PER_DAY);
  // Such a long step leaves only the first point, and adding it could overflow the calendar.
  if (step > 2 * times.between(from, to)) return { from, to, next: () => Infinity };
  return { from, to, next: (_, number) => times.fromMs(msOf(number), rest) };
}

/** Reads the rows from the first point to the last, and one more on each side. */
function* atGrid(
  run: AggregateRun,
  points: Points,
  grid: Grid,
  context: TableContext,
): Generator<undefined> {
  const { scan, window } = run.fragment;
  const times = arithmeticOf(run.calls[0]!);
  let at = grid.from;
  let number = 0;
  let before = yield* firstSample(run, context, {
    from: scan.from,
    to: Math.min(scan.to, times.add(at, -1)),
    descending: true,
  });
  const takeUpTo = function* (after: Sample | undefined): Generator<undefined> {
    const last = Math.min(grid.to, after?.time ?? Infinity);
    for (; at <= last; at = grid.next(at, ++number)) {
      points.take(window === undefined ? 0 : at, at, before, after);
      if (context.slice.spend(BLOCK_UNITS)) yield undefined;
    }
  };
  const range = { from: Math.max(scan.from, at), to: Math.min(scan.to, grid.to) };
  const finder = new BlockRowsFinder(
    { columns: scan.columns, ...range },
    context.filtered.condition,
  );
  const cursor = context.scan.open(context.filtered.table, {
    colIds: run.colIds,
    columns: run.fragment.scan.columns,
    descending: false,
    ...range,
  });
  try {
    for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
      const { count, selection, from, units } = finder.find(block);
      const rowAt = (i: number): number => (selection === undefined ? from + i : selection[i]!);
      const ts = block.ts();
      // Only the rows adjacent to a point are sampled.
      for (let i = 0; i < count && at <= grid.to; i++) {
        if (ts[rowAt(i)]! < at) continue;
        if (i > 0) before = sampleOf(run, block, rowAt(i - 1));
        yield* takeUpTo(sampleOf(run, block, rowAt(i)));
      }
      if (count > 0) before = sampleOf(run, block, rowAt(count - 1));
      if (context.slice.spend(units + block.rows + BLOCK_UNITS)) yield undefined;
    }
  } finally {
    cursor.close();
  }
  if (at > grid.to) return;
  const after = yield* firstSample(run, context, {
    from: Math.max(scan.from, times.add(grid.to, 1)),
    to: scan.to,
    descending: false,
  });
  if ((before ?? after) !== undefined) yield* takeUpTo(after);
}

function* firstSample(
  run: AggregateRun,
  context: TableContext,
  range: { readonly from: number; readonly to: number; readonly descending: boolean },
): Generator<undefined, Sample | undefined> {
  const { table, condition } = context.filtered;
  const { columns } = run.fragment.scan;
  const finder = new BlockRowsFinder({ columns, from: range.from, to: range.to }, condition);
  const cursor = context.scan.open(table, {
    colIds: run.colIds,
    columns: run.fragment.scan.columns,
    ...range,
  });
  try {
    for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
      const { count, selection, from, units } = finder.find(block);
      if (count > 0) {
        const at = range.descending ? count - 1 : 0;
        return sampleOf(run, block, selection === undefined ? from + at : selection[at]!);
      }
      if (context.slice.spend(units + BLOCK_UNITS)) yield undefined;
    }
    return undefined;
  } finally {
    cursor.close();
  }
}

function* atWindows(
  run: AggregateRun,
  points: Points,
  context: TableContext,
): Generator<undefined> {
  const { table, condition } = context.filtered;
  const { fragment } = run;
  const { window } = fragment;
  if (!isIntervalWindow(window)) return;
  const windows = windowCutter(window);
  const finder = new BlockRowsFinder(fragment.scan, condition);
  const { from, to } = fragment.scan;
  const cursor = context.scan.open(table, {
    colIds: run.colIds,
    columns: run.fragment.scan.columns,
    from,
    to,
    descending: false,
  });
  let before: Sample | undefined;
  let start = NaN;
  try {
    for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
      const { count, selection, from: first, units } = finder.find(block);
      for (let i = 0; i < count; i++) {
        const sample = sampleOf(run, block, selection === undefined ? first + i : selection[i]!);
        const windowStart = windows.first(sample.time);
        if (windowStart !== start)
          yield* points.takeUpTo(windowStart, { windows, start, before, after: sample });
        start = windowStart;
        before = sample;
      }
      if (context.slice.spend(units + block.rows * 8 + BLOCK_UNITS)) yield undefined;
    }
  } finally {
    cursor.close();
  }
}

function sampleOf(run: AggregateRun, block: ScanBlock, row: number): Sample {
  const values = run.calls.map((call) => {
    const value = valueOf(inputOf(call, block), row);
    return value instanceof Uint8Array ? value.slice() : value;
  });
  return { time: block.ts()[row]!, values };
}

/** Two consecutive rows, the first of which lies in the window that begins at `start`. */
interface Gap {
  readonly windows: WindowCutter;
  readonly start: number;
  readonly before: Sample | undefined;
  readonly after: Sample;
}

/** Passes one table's points to the aggregators. */
class Points {
  readonly #run: AggregateRun;
  readonly #interpolation: Interpolation;
  readonly #filtered: FilteredTable;
  readonly #origin: number;

  constructor(
    run: AggregateRun,
    interpolation: Interpolation,
    table: { readonly filtered: FilteredTable; readonly origin: number },
  ) {
    this.#run = run;
    this.#interpolation = interpolation;
    this.#filtered = table.filtered;
    this.#origin = table.origin;
  }

  /**
   * Adds the point at window start `last` and, if filling, those of the empty windows since the
   * previous row.
   */
  *takeUpTo(last: number, { windows, start, before, after }: Gap): Generator<undefined> {
    const isFilled = before !== undefined && this.#interpolation.mode !== 'none';
    const slice = new Slice();
    for (let at = isFilled ? windows.next(start) : last; at < last; at = windows.next(at)) {
      this.take(at, at, before, after);
      if (slice.spend(BLOCK_UNITS)) yield undefined;
    }
    this.take(last, last, before, after);
  }

  /** Adds the point at time `at`, given the last row before it and the first row at or after it. */
  take(window: number, at: number, before: Sample | undefined, after: Sample | undefined): void {
    const isRow = after?.time === at;
    if (!isRow && !this.#canFill(before !== undefined, after !== undefined)) return;
    const run = this.#run;
    const slot = run.slot(run.groupOf(this.#filtered.table), window);
    const range = { ts: new Float64Array([at]), from: 0, to: 1 };
    run.calls.forEach((call, i) => {
      const value = isRow ? after.values[i]! : this.#filled(i, at, before, after);
      run.aggregators[i]!.add(slot, single(call.type, value), range, this.#origin);
    });
  }

  #canFill(hasBefore: boolean, hasAfter: boolean): boolean {
    const { mode, extends: isExtended, takesNearer } = this.#interpolation;
    if (mode === 'none') return false;
    if (takesNearer === true) return hasBefore || hasAfter;
    if (!isExtended || mode === 'linear') return hasBefore && hasAfter;
    return mode === 'prev' ? hasBefore : mode !== 'next' || hasAfter;
  }

  #filled(
    index: number,
    at: number,
    before: Sample | undefined,
    after: Sample | undefined,
  ): TagValue {
    const { mode, values, takesNearer, within = Infinity } = this.#interpolation;
    const call = this.#run.calls[index]!;
    // Among these calls, only `_isfilled` has a parameter.
    if (call.parameters.length > 0) return 1;
    if (call.input === TIME_INPUT) return at;
    if (mode === 'prev' || mode === 'next') {
      const times = arithmeticOf(call);
      const beside = mode === 'prev' ? before : after;
      const source = takesNearer === true ? nearer(at, before, after, times) : beside!;
      const isNear = Math.abs(times.between(source.time, at)) <= within;
      return (isNear ? source.values : values)[index] ?? null;
    }
    if (mode !== 'linear') return values[index] ?? null;
    const value = isOnNumberLine(call.type)
      ? linear(at, before!, after!, { index, times: arithmeticOf(call) })
      : null;
    return value !== null && !isFloatType(call.type) ? Math.trunc(value) : value;
  }
}

function arithmeticOf(call: FunctionCall): TimeArithmetic {
  return timeArithmetic(precisionOfTicks(call.ticksPerSecond));
}

/** The row that is nearer to `at`, or the earlier one in a tie. At least one must exist. */
function nearer(
  at: number,
  before: Sample | undefined,
  after: Sample | undefined,
  times: TimeArithmetic,
): Sample {
  if (before === undefined || after === undefined) return (before ?? after)!;
  return times.between(before.time, at) <= times.between(at, after.time) ? before : after;
}

function linear(
  at: number,
  before: Sample,
  after: Sample,
  { index, times }: { readonly index: number; readonly times: TimeArithmetic },
): number | null {
  const a = before.values[index]!;
  const b = after.values[index]!;
  if (a === null || b === null) return null;
  const share = times.between(before.time, at) / times.between(before.time, after.time);
  return Number(a) + (Number(b) - Number(a)) * share;
}

function single(type: AggregateRun['calls'][number]['type'], value: TagValue): Vector {
  const builder = new ColumnBuilder(1, type);
  builder.appendValue(value, 1);
  return builder.finish();
}
