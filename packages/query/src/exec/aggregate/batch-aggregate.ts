/**
 * Aggregates batches that hold the rows of many tables. Adjacent runs of the same group and window
 * are passed to the functions as one range, and a block that falls entirely into one slot is
 * aggregated from its statistics.
 */
import type { Vector } from '@tdnode/common';
import { NO_INPUT, type AggregateFragment, type Condition } from '@tdnode/contracts';
import { grownInts, ignoresOrder, type SlotRanges } from '../../functions/aggregator.ts';
import { NO_INTS } from '../../functions/short-arrays.ts';
import { findFunction } from '../../functions/table.ts';
import { BlockRowsFinder, type SelectedRows } from '../../operators/block-rows.ts';
import { Gatherer } from '../../operators/gather.ts';
import type { WindowCutter } from '../../operators/window-cutter.ts';
import { isIntervalWindow, windowCutter } from '../../operators/window.ts';
import type { BatchRuns, RunBatch, ScanBlock, TableSets } from '../../scan.ts';
import type { AggregateRun } from './aggregate-run.ts';
import { inputOf } from './block-inputs.ts';
import { BlockRange } from '../scan/block-range.ts';
import { BLOCK_UNITS } from '../host/slice.ts';
import { Stretches } from './stretches.ts';
import { keyVectors } from '../scan/table-sets.ts';
import { STEP_TABLES } from '../../tuning/thresholds.ts';

/** The cost of finding a run's slot, and of reading a block, in slice units. */
const RUN_UNITS = 16;
const READ_UNITS = 1000;

/**
 * Whether the fragment's result does not depend on the order of rows, nor on where one table ends
 * and the next begins.
 */
export function takesBatches(fragment: AggregateFragment): boolean {
  const { functions, window } = fragment;
  return (
    fragment.tables.kind === 'children' &&
    fragment.companions.length === 0 &&
    fragment.lookBack === undefined &&
    fragment.windowLimit === undefined &&
    (fragment.ignoresAppearance === true ||
      fragment.groupBy.every(({ kind }) => kind !== 'column')) &&
    (window === undefined || (isIntervalWindow(window) && !windowCutter(window).overlaps)) &&
    functions.every((call) => ignoresOrder(findFunction(call.name)!) && !call.tracksRow)
  );
}

/** Whether two tables have the same residual condition on their columns. */
export function isSameCondition(a: Condition | undefined, b: Condition | undefined): boolean {
  if (a === b) return true;
  if ((a?.kind !== 'and' && a?.kind !== 'or') || b?.kind !== a.kind) return false;
  const { parts } = b;
  return (
    a.parts.length === parts.length && a.parts.every((part, i) => isSameCondition(part, parts[i]))
  );
}

/** A list of ranges that is reused for each block. */
class SlotRangeBuffer implements SlotRanges {
  from = NO_INTS;
  to = NO_INTS;
  slots = NO_INTS;
  count = 0;

  /** Adds a range, or extends the last one. */
  add(from: number, to: number, slot: number): void {
    const last = this.count - 1;
    if (last >= 0 && this.slots[last] === slot && this.to[last] === from) {
      this.to[last] = to;
      return;
    }
    this.append(from, to, slot);
  }

  append(from: number, to: number, slot: number): void {
    this.#reserve(1);
    this.from[this.count] = from;
    this.to[this.count] = to;
    this.slots[this.count++] = slot;
  }

  /** Adds stretches whose rows are counted from `offset`. */
  addAll({ bounds, slots: added, count }: Stretches, offset: number): void {
    this.#reserve(count);
    const { from, to, slots } = this;
    for (let k = 0, at = this.count; k < count; k++, at++) {
      from[at] = offset + bounds[k]!;
      to[at] = offset + bounds[k + 1]!;
      slots[at] = added[k]!;
    }
    this.count += count;
  }

  #reserve(extra: number): void {
    const length = this.count + extra;
    if (length <= this.slots.length) return;
    this.from = grownInts(this.from, length);
    this.to = grownInts(this.to, length);
    this.slots = grownInts(this.slots, length);
  }
}

/** Takes the batches of one list of tables, which all have the same condition. */
export class BatchAggregate {
  readonly #tids: Uint32Array;
  readonly #sets: TableSets;
  /** The group keys of `STEP_TABLES` tables, from position `#keysFrom` on. */
  #keys: readonly Vector[] = [];
  #keysFrom = -Infinity;
  readonly #finder: BlockRowsFinder;
  readonly #windows: WindowCutter | undefined;
  /** Whether tables differ in their groups. */
  readonly #isGrouped: boolean;
  /** The group of each table in `#run`; -1 until the table has had a row. */
  readonly #groups: Int32Array;
  #run: AggregateRun | undefined;
  readonly #range = new BlockRange();
  readonly #stretches = new Stretches();
  readonly #gatherer = new Gatherer();
  /** The window that was looked up last: `[start, end)`. */
  #start = 0;
  #end = 0;
  /**
   * The ranges of the current block, among its selected rows, and their slots. If groups depend on
   * the rows, they have their tables' groups instead.
   */
  readonly #ranges = new SlotRangeBuffer();
  readonly #regular = new BlockRange();

  constructor(
    fragment: AggregateFragment,
    tids: Uint32Array,
    condition: Condition | undefined,
    sets: TableSets,
  ) {
    // The scan has cut the runs to the time range; a block's times are not sorted, so they cannot be searched here.
    const scan = { ...fragment.scan, from: -Infinity, to: Infinity };
    this.#tids = tids;
    this.#sets = sets;
    this.#finder = new BlockRowsFinder(scan, condition);
    this.#windows = isIntervalWindow(fragment.window) ? windowCutter(fragment.window) : undefined;
    this.#isGrouped = fragment.groupBy.some(({ kind }) => kind !== 'column');
    this.#groups = new Int32Array(this.#isGrouped ? tids.length : 1);
  }

  /** Returns the work done, in slice units. */
  add(run: AggregateRun, batch: RunBatch): number {
    const { block } = batch;
    if (run !== this.#run) this.#groups.fill(-1);
    this.#run = run;
    const rows = this.#finder.find(block);
    const { units } = rows;
    if (rows.count === 0) return units + BLOCK_UNITS;
    // With groups by a column, windows are cut by searching the rows' times. Those ascend only
    // within a run, so the runs are needed.
    const needsRuns = this.#isGrouped || (run.groupsByColumn && this.#windows !== undefined);
    if (batch.isWhole && !needsRuns && this.#isInOneWindow(block.tsFirst, block.tsLast))
      return units + run.addBlock(block, rows, this.#groupOf(run, 0), 0);
    const runs = batch.runs();
    if (batch.isWhole && runs.count === 1)
      return units + run.addBlock(block, rows, this.#groupOf(run, runs.table[0]!), 0);
    this.#range.open(block, rows);
    this.#findRanges(run, runs, rows);
    if (run.groupsByColumn)
      return units + READ_UNITS + run.addRangesByColumn(block, rows, this.#ranges);
    this.#addRanges(run, block, rows);
    return units + READ_UNITS + runs.count * RUN_UNITS + block.rows * run.calls.length;
  }

  #findRanges(run: AggregateRun, runs: BatchRuns, { selection, count }: SelectedRows): void {
    const { tsFirst, tsLast, stride } = runs;
    const ranges = this.#ranges;
    ranges.count = 0;
    let selected = 0;
    /** The regular run that `#stretches` holds, and its group; -1 if there is none. */
    let known = -1;
    let knownGroup = -1;
    for (let i = 0; i < runs.count; i++) {
      let from = runs.from[i]!;
      let to = runs.to[i]!;
      if (selection !== undefined) {
        while (selected < count && selection[selected]! < from) selected++;
        from = selected;
        while (selected < count && selection[selected]! < to) selected++;
        to = selected;
        if (from === to) continue;
      }
      const group = this.#groupOf(run, runs.table[i]!);
      if (run.groupsByColumn) {
        // Windows can be cut only where times ascend.
        if (this.#windows === undefined) ranges.add(from, to, group);
        else ranges.append(from, to, group);
        continue;
      }
      // Tables that report at the same times are cut only once.
      const isKnown =
        group === knownGroup &&
        tsFirst[i] === tsFirst[known] &&
        tsLast[i] === tsLast[known] &&
        stride[i] === stride[known];
      if (isKnown) ranges.addAll(this.#stretches, from);
      else if (this.#isInOneWindow(tsFirst[i]!, tsLast[i]!))
        ranges.add(from, to, run.slot(group, this.#start));
      else if (selection === undefined && stride[i]! > 0) {
        this.#regular.openRegular(tsFirst[i]!, stride[i]!, to - from);
        this.#cut(run, group, this.#regular, from);
        known = i;
        knownGroup = group;
      } else {
        this.#range.from = from;
        this.#range.to = to;
        this.#cut(run, group, this.#range, 0);
        knownGroup = -1;
      }
    }
  }

  /** Adds the windows of a range whose rows are counted from `offset`. */
  #cut(run: AggregateRun, group: number, range: BlockRange, offset: number): void {
    this.#stretches.cut(range, this.#windows!, run, group);
    this.#ranges.addAll(this.#stretches, offset);
  }

  #addRanges(run: AggregateRun, block: ScanBlock, { selection, count }: SelectedRows): void {
    const range = this.#range;
    const ranges = this.#ranges;
    if (ranges.count === 0) return;
    for (let i = 0; i < run.calls.length; i++) {
      const call = run.calls[i]!;
      const aggregator = run.aggregators[i]!;
      let input: Vector = inputOf(call, block);
      if (selection !== undefined && call.input !== NO_INPUT)
        input = this.#gatherer.vector(input, selection, count);
      if (aggregator.addRanges?.(input, ranges) === true) continue;
      for (let k = 0; k < ranges.count; k++) {
        range.from = ranges.from[k]!;
        range.to = ranges.to[k]!;
        aggregator.add(ranges.slots[k]!, input, range, 0);
      }
    }
  }

  /** If so, `#start` is that window's start, or 0 where there are no windows. */
  #isInOneWindow(first: number, last: number): boolean {
    const windows = this.#windows;
    if (windows === undefined) return true;
    if (first < this.#start || first >= this.#end) {
      this.#start = windows.first(first);
      this.#end = windows.end(this.#start);
    }
    return last < this.#end;
  }

  #groupOf(run: AggregateRun, table: number): number {
    const at = this.#isGrouped ? table : 0;
    const known = this.#groups[at]!;
    return known >= 0 ? known : (this.#groups[at] = this.#lookUpGroup(run, at));
  }

  #lookUpGroup(run: AggregateRun, table: number): number {
    // Tables mostly come in order, so keys are read for many at once. For a table out of order,
    // only its own key is read.
    if (table < this.#keysFrom) return run.groupOf(this.#sets.tableAt(this.#tids[table]!));
    if (table >= this.#keysFrom + STEP_TABLES.value) {
      this.#keysFrom = table;
      this.#keys = keyVectors(
        run.fragment.groupBy,
        this.#tids.subarray(table, table + STEP_TABLES.value),
        this.#sets,
      );
    }
    return run.groups.groupAt(this.#keys, table - this.#keysFrom);
  }
}
