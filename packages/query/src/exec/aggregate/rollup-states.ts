import {
  SqlType,
  invalidOperation,
  isFloatType,
  ticksPerSecond,
  timeArithmetic,
  type TimeArithmetic,
  type Vector,
} from '@tdnode/common';
import type { AggregateFragment, RollupRead, TimeRange } from '@tdnode/contracts';
import type { StateRecipe } from '../../functions/aggregator.ts';
import { isNull } from '../../functions/cells.ts';
import { asNumbers } from '../../functions/ranges.ts';
import { overflowsOf } from '../../functions/sum.ts';
import { findFunction } from '../../functions/table.ts';
import { isInOneBucket } from '../../operators/bucket-windows.ts';
import type { WindowCutter } from '../../operators/window-cutter.ts';
import { isIntervalWindow, windowCutter } from '../../operators/window.ts';
import { bucketsOfKeys } from '../../rollup/computed-keys.ts';
import { finalBefore } from '../../rollup/final-windows.ts';
import type { Buckets } from '../../types/buckets.ts';
import type { Scan, ScanBlock, ScanSpec, ScanTable } from '../../scan.ts';
import { MAX_KNOWN_WINDOWS } from '../../tuning/thresholds.ts';

/** The window of an aggregate without a window clause. */
const NO_WINDOW: readonly number[] = [0];
const UNUSABLE: readonly number[] = [];

/** One window of a rollup, as a fragment sees it. */
export interface StateWindow {
  readonly start: number;
  /** Its last time, and the first after it. */
  readonly last: number;
  readonly end: number;
  /** The starts of the query's windows that contain it. Empty if its states must not be used. */
  readonly targets: readonly number[];
  /** The positions of the calls whose states it has. */
  readonly calls: readonly number[];
  /** The window that was asked for after this one. */
  successor: StateWindow | undefined;
}

/** The stored states of one rollup in one vnode, for one fragment. */
export class RollupStates {
  readonly times: TimeArithmetic;
  /**
   * Windows before this time have lost their raw rows, so their states are all that is known of
   * them.
   */
  readonly finalBefore: number;
  readonly #fragment: AggregateFragment;
  readonly #rollup: RollupRead;
  readonly #scan: Scan;
  readonly #windows: WindowCutter;
  readonly #queried: WindowCutter | undefined;
  readonly #columns: RollupRead['states'][number];
  readonly #colIds: readonly number[];
  /** The times of the rows that changed after the states were computed; undefined if unknown. */
  readonly #changed: readonly TimeRange[] | undefined;
  /** For each call, the time before which windows lack its states. */
  readonly #callsFrom: readonly number[];
  readonly #allCalls: readonly number[];
  readonly #recipes: readonly StateRecipe[];
  /** Computed keys are constant within these. */
  readonly #keyBuckets: readonly Buckets[];
  readonly #known = new Map<number, StateWindow>();
  #previous: StateWindow | undefined;

  constructor(fragment: AggregateFragment, rollup: RollupRead, scan: Scan) {
    const { sourceUid, window, states, computed } = rollup;
    this.times = timeArithmetic(window.precision);
    this.#fragment = fragment;
    this.#rollup = rollup;
    this.#scan = scan;
    this.#windows = windowCutter(window);
    this.#queried = isIntervalWindow(fragment.window) ? windowCutter(fragment.window) : undefined;
    const counts = states
      .flat()
      .flatMap(({ countColId: colId }) =>
        colId === undefined ? [] : [{ colId, type: SqlType.BIGINT }],
      );
    const columns = [...counts, ...states.flat()];
    this.#columns = [...new Map(columns.map((column) => [column.colId, column])).values()];
    this.#colIds = this.#columns.map(({ colId }) => colId);
    this.#changed = scan.changedSince?.(sourceUid, computed);
    this.#recipes = states.map(([first], i) => {
      const recipe = findFunction(fragment.functions[i]!.name)!.stored!;
      return first!.isSubstitute === true ? recipe.substitute! : recipe;
    });
    this.#keyBuckets = bucketsOfKeys(fragment)!;
    this.finalBefore = finalBefore(
      rollup,
      (uid) => scan.retention?.(uid).removedBefore ?? -Infinity,
    );
    this.#callsFrom = states.map((own) => Math.max(...own.map(({ from }) => from ?? -Infinity)));
    this.#allCalls = [...states.keys()];
  }

  /** Finds the tables that hold the states of these tables, by the uid of the latter. */
  tablesOf(sources: readonly ScanTable[]): ReadonlyMap<number, ScanTable> {
    const { uid, sourceTagId: colId } = this.#rollup;
    const uids = new Set(sources.map((source) => source.uid));
    const tables = this.#scan.childTables(uid, [
      { colId, equal: [...uids], passes: (value) => uids.has(Number(value)) },
    ]);
    return new Map(Array.from(tables, (table) => [Number(table.tag(colId)), table]));
  }

  /** What to read of such a table. Expired states stand in for a recursive rollup's open window. */
  get spec(): Pick<ScanSpec, 'colIds' | 'columns' | 'readsExpired'> {
    return { colIds: this.#colIds, columns: this.#columns, readsExpired: true };
  }

  /** For each call of the fragment, the partial states in a block. */
  partialsOf(block: ScanBlock): Vector[][] {
    return this.#fragment.functions.map((call, i) =>
      this.#recipes[i]!.partialOf(this.#storedOf(block, i), block.rows, call),
    );
  }

  /** For each state of a block, 1 if its window has a value for some call. */
  withValues(block: ScanBlock): Uint8Array {
    const marks = new Uint8Array(block.rows);
    for (const [i, { needs }] of this.#recipes.entries()) {
      // Every stored result is checked, since one that is computed from infinities may be NULL
      // although the window has values.
      for (const [at, column] of this.#storedOf(block, i).entries()) {
        const isCount = at >= needs.length || needs[at] === 'count';
        const counts = isCount ? asNumbers(column, 0, block.rows) : undefined;
        if (!isCount && column.nullCount === 0) return marks.fill(1);
        for (let row = 0; row < block.rows; row++)
          if (counts === undefined ? !isNull(column, row) : counts[row]! > 0) marks[row] = 1;
      }
    }
    return marks;
  }

  /** For each state of a block, 1 if a sum that a call needs has overflowed. Undefined if none has. */
  overflowsIn(block: ScanBlock): Uint8Array | undefined {
    const columnOf = (colId: number): Vector => block.column(this.#colIds.indexOf(colId));
    let marks: Uint8Array | undefined;
    for (const [call, columns] of this.#rollup.states.entries()) {
      for (const { colId, type, countColId } of columns) {
        if (countColId === undefined || isFloatType(type) || columnOf(colId).nullCount === 0)
          continue;
        const flags = overflowsOf(columnOf(colId), columnOf(countColId), block.rows);
        const starts = block.ts();
        for (let row = 0; row < block.rows; row++) {
          if (flags[row] === 0 || starts[row]! < this.#callsFrom[call]!) continue;
          marks ??= new Uint8Array(block.rows);
          marks[row] = 1;
        }
      }
    }
    return marks;
  }

  /** Throws TaosError unless something finer can answer for a window whose sum has overflowed. */
  requireFinerData({ start }: StateWindow): void {
    if (start >= this.finalBefore) return;
    const time = new Date(this.times.toMs(start)).toISOString();
    throw invalidOperation(
      'sum out of range',
      `sum() overflowed 64 bits in the window of rollup ${this.#rollup.name} at ${time}, whose rows have expired: leave that window out`,
    );
  }

  /**
   * For each state of a block, 1 if it should be skipped because raw rows or a finer rollup can
   * give a more exact result. Undefined if no call can be inexact.
   */
  inexactIn(block: ScanBlock): Uint8Array | undefined {
    let marks: Uint8Array | undefined;
    for (const [i, { isExact }] of this.#recipes.entries()) {
      if (isExact === undefined) continue;
      const call = this.#fragment.functions[i]!;
      const stored = this.#storedOf(block, i);
      const starts = block.ts();
      marks ??= new Uint8Array(block.rows);
      for (let row = 0; row < block.rows; row++)
        if (starts[row]! >= this.finalBefore && !isExact(stored, row, call)) marks[row] = 1;
    }
    return marks;
  }

  /** The stored results that call `i` needs, and then the count of a sum that has NULLs. */
  #storedOf(block: ScanBlock, i: number): Vector[] {
    const { needs, inTicks } = this.#recipes[i]!;
    const { rescaling } = this.#fragment;
    const columns = this.#rollup.states[i]!;
    const results = columns.map(({ colId }, at): Vector => {
      const column = block.column(this.#colIds.indexOf(colId));
      if (rescaling === undefined || needs[at] !== inTicks) return column;
      const factor = ticksPerSecond(rescaling.wanted) / ticksPerSecond(rescaling.stored);
      const data = asNumbers(column, 0, block.rows).map((value) => value * factor);
      return { kind: 'f64', data, nullCount: column.nullCount };
    });
    const { countColId } = columns[0]!;
    if (countColId !== undefined && results[0]!.nullCount !== 0)
      results.push(block.column(this.#colIds.indexOf(countColId)));
    return results;
  }

  /** The window that begins at `start`. Most tables have the same windows, in the same order. */
  windowAt(start: number): StateWindow {
    const previous = this.#previous;
    if (previous?.start === start) return previous;
    let window = previous?.successor;
    if (window?.start !== start) window = this.#known.get(start) ?? this.#newWindow(start);
    if (previous !== undefined) previous.successor = window;
    this.#previous = window;
    return window;
  }

  #newWindow(start: number): StateWindow {
    const end = this.#windows.end(start);
    const hasAllCalls = this.#callsFrom.every((from) => from <= start);
    // The state of a final window is all that is known of it, even if it lacks a function.
    const isUsable = start < this.finalBefore || (hasAllCalls && this.#isCurrent(start, end));
    const targets = isUsable ? this.#targetsOf(start, end) : UNUSABLE;
    const calls = hasAllCalls
      ? this.#allCalls
      : this.#allCalls.filter((call) => this.#callsFrom[call]! <= start);
    const last = this.times.add(end, -1);
    const window = { start, last, end, targets, calls, successor: undefined };
    if (this.#known.size === MAX_KNOWN_WINDOWS.value) this.#known.clear();
    this.#known.set(start, window);
    return window;
  }

  #isCurrent(start: number, end: number): boolean {
    const { computed } = this.#rollup;
    if (computed === undefined || this.#changed === undefined) return false;
    return (
      start < computed.before && !this.#changed.some(({ from, to }) => from < end && to >= start)
    );
  }

  #targetsOf(start: number, end: number): readonly number[] {
    const { precision } = this.#rollup.window;
    if (!this.#keyBuckets.every((one) => isInOneBucket(one, start, end, precision)))
      return UNUSABLE;
    const queried = this.#queried;
    if (queried === undefined) return NO_WINDOW;
    const targets: number[] = [];
    for (let target = queried.first(start); target < end; target = queried.next(target)) {
      if (target > start || queried.end(target) < end) return UNUSABLE;
      targets.push(target);
    }
    return targets;
  }
}
