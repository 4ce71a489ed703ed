/**
 * Aggregates batches that hold the rows of many tables. Adjacent runs of the same group and window
 * are passed to the functions as one range, and a block that falls entirely into one slot is
 * aggregated from its statistics.
 */
import type { Vector } from '@tdnode/common';
import { NO_INPUT, type AggregateFragment, type Condition } from '@tdnode/contracts';
import { findFunction } from '../functions/table.ts';
import { BlockRowsFinder, type SelectedRows } from '../operators/block-rows.ts';
import { Gatherer } from '../operators/gather.ts';
import type { WindowCutter } from '../operators/window-cutter.ts';
import { isIntervalWindow, windowCutter } from '../operators/window.ts';
import type { BatchRuns, RunBatch, ScanBlock } from '../scan.ts';
import { inputOf, type AggregateRun } from './aggregate-run.ts';
import { BlockRange } from './block-range.ts';
import { BLOCK_UNITS } from './slice.ts';
import { Stretches } from './stretches.ts';
import type { FilteredTable } from './table-list.ts';

/** The cost of finding a run's slot, and of reading a block, in slice units. */
const RUN_UNITS = 16;
const READ_UNITS = 1000;

/** Whether the fragment's result does not depend on the order of rows, nor on where one table ends and the next begins. */
export function takesBatches(fragment: AggregateFragment): boolean {
  const { functions, window } = fragment;
  return (
    fragment.tables.kind === 'children' &&
    fragment.companions.length === 0 &&
    fragment.lookBack === undefined &&
    fragment.windowLimit === undefined &&
    fragment.groupBy.every(({ kind }) => kind !== 'column') &&
    (window === undefined || (isIntervalWindow(window) && !windowCutter(window).overlaps)) &&
    functions.every((call) => findFunction(call.name)!.order === 'mixed' && !call.tracksRow)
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

/** Takes the batches of one list of tables, which all have the same condition. */
export class BatchAggregate {
  readonly #tables: readonly FilteredTable[];
  readonly #finder: BlockRowsFinder;
  readonly #windows: WindowCutter | undefined;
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
  /** The ranges of the current block, among its selected rows, and their slots. */
  readonly #from: number[] = [];
  readonly #to: number[] = [];
  readonly #slots: number[] = [];
  #count = 0;

  constructor(fragment: AggregateFragment, tables: readonly FilteredTable[]) {
    // The scan has cut the runs to the time range; a block's times are not sorted, so they cannot be searched here.
    const scan = { ...fragment.scan, from: -Infinity, to: Infinity };
    this.#tables = tables;
    this.#finder = new BlockRowsFinder(scan, tables[0]!.condition);
    this.#windows = isIntervalWindow(fragment.window) ? windowCutter(fragment.window) : undefined;
    this.#isGrouped = fragment.groupBy.length > 0;
    this.#groups = new Int32Array(tables.length);
  }

  /** Returns the work done, in slice units. */
  add(run: AggregateRun, batch: RunBatch): number {
    const { block } = batch;
    if (run !== this.#run) this.#groups.fill(-1);
    this.#run = run;
    const rows = this.#finder.find(block);
    const { units } = rows;
    if (rows.count === 0) return units + BLOCK_UNITS;
    if (batch.isWhole && !this.#isGrouped && this.#isInOneWindow(block.tsFirst, block.tsLast))
      return units + run.addBlock(block, rows, this.#groupOf(run, 0), 0);
    const runs = batch.runs();
    if (batch.isWhole && runs.count === 1)
      return units + run.addBlock(block, rows, this.#groupOf(run, runs.table[0]!), 0);
    this.#range.open(block, rows);
    this.#findRanges(run, runs, rows);
    this.#addRanges(run, block, rows);
    return units + READ_UNITS + runs.count * RUN_UNITS + block.rows * run.calls.length;
  }

  #findRanges(run: AggregateRun, runs: BatchRuns, { selection, count }: SelectedRows): void {
    this.#count = 0;
    let selected = 0;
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
      if (this.#isInOneWindow(runs.tsFirst[i]!, runs.tsLast[i]!))
        this.#push(from, to, run.slot(group, this.#start));
      else this.#cut(run, group, from, to);
    }
  }

  #cut(run: AggregateRun, group: number, from: number, to: number): void {
    const stretches = this.#stretches;
    this.#range.from = from;
    this.#range.to = to;
    stretches.cut(this.#range, this.#windows!, run, group);
    const { bounds, slots, count } = stretches;
    for (let k = 0; k < count; k++) this.#push(bounds[k]!, bounds[k + 1]!, slots[k]!);
  }

  #push(from: number, to: number, slot: number): void {
    const last = this.#count - 1;
    if (last >= 0 && this.#slots[last] === slot && this.#to[last] === from) {
      this.#to[last] = to;
      return;
    }
    this.#from[this.#count] = from;
    this.#to[this.#count] = to;
    this.#slots[this.#count++] = slot;
  }

  #addRanges(run: AggregateRun, block: ScanBlock, { selection, count }: SelectedRows): void {
    const range = this.#range;
    if (this.#count === 0) return;
    for (let i = 0; i < run.calls.length; i++) {
      const call = run.calls[i]!;
      const aggregator = run.aggregators[i]!;
      let input: Vector = inputOf(call, block);
      if (selection !== undefined && call.input !== NO_INPUT)
        input = this.#gatherer.vector(input, selection, count);
      for (let k = 0; k < this.#count; k++) {
        range.from = this.#from[k]!;
        range.to = this.#to[k]!;
        aggregator.add(this.#slots[k]!, input, range, 0);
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
    return known >= 0 ? known : (this.#groups[at] = run.groupOf(this.#tables[at]!.table));
  }
}
