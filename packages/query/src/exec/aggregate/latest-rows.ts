/**
 * The fast path of `last` and `last_row` without a condition on rows, a window or grouping by column:
 * the vnode knows the latest values of its tables, so none has to be read.
 */
import { f64Vector, type Vector } from '@tdnode/common';
import { TIME_INPUT, type ScanColumn } from '@tdnode/contracts';
import type { Aggregator, RowRange } from '../../functions/aggregator.ts';
import { isNull } from '../../functions/cells.ts';
import { findFunction } from '../../functions/table.ts';
import type { LatestRows, LatestSpec, ScanBlock, TableSets } from '../../scan.ts';
import { STEP_UNITS, type Slice } from '../host/slice.ts';
import { keyVectors } from '../scan/table-sets.ts';
import type { AggregateRun } from './aggregate-run.ts';
import { inputOf } from './block-inputs.ts';
import { STEP_TABLES } from '../../tuning/thresholds.ts';

/** Scratch arrays for `LatestInput`, indexed by a table's position. */
const slots = new Int32Array(STEP_TABLES.greatest);
const origins = new Int32Array(STEP_TABLES.greatest);

/**
 * The request for the latest values that a run needs: one column for each call that reads one.
 * Undefined if the fast path does not apply, and the tables must be read.
 */
export function latestSpecOf({
  edge,
  origins,
  calls,
  fragment,
}: AggregateRun): LatestSpec | undefined {
  if (edge !== 'newest' || origins.keepsRows) return undefined;
  const { from, to } = fragment.scan;
  const colIds: number[] = [];
  const columns: ScanColumn[] = [];
  const skipsNulls: boolean[] = [];
  for (const { input, name } of calls) {
    if (input === TIME_INPUT) continue;
    const column = fragment.scan.columns[input]!;
    colIds.push(column.colId);
    columns.push(column);
    skipsNulls.push(!findFunction(name)!.seesNull);
  }
  return { colIds, columns, from, to, skipsNulls };
}

/** `TableSets.latest`, which yields only at the end of a time slice. */
export function* readLatest(
  tids: Uint32Array,
  spec: LatestSpec,
  sets: TableSets,
  slice: Slice,
): Generator<undefined, LatestRows | undefined> {
  const steps: Iterator<undefined, LatestRows> | undefined = sets.latest(tids, spec);
  if (steps === undefined) return undefined;
  try {
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      if (slice.spend(STEP_UNITS)) yield undefined;
    }
  } finally {
    // Closes its cursors if the fragment is cancelled.
    steps.return?.();
  }
}

/** Passes the latest values of up to `STEP_TABLES` tables to the aggregators. */
export class LatestInput {
  readonly #tids: Uint32Array;
  readonly #sets: TableSets;
  readonly #rowTimes: Float64Array;
  readonly #keys: readonly Vector[];
  /** By call. The range has the times of the values, NaN where a table has none. */
  readonly #inputs: { readonly values: Vector; readonly range: RowRange }[] = [];

  /** `rows` must have been read with `latestSpecOf(run)`. */
  constructor(
    { calls, fragment }: AggregateRun,
    rows: LatestRows,
    tids: Uint32Array,
    sets: TableSets,
  ) {
    this.#tids = tids;
    this.#sets = sets;
    this.#rowTimes = rows.times;
    this.#keys = keyVectors(fragment.groupBy, tids, sets);
    let at = 0;
    for (const { input, name } of calls) {
      const column = input === TIME_INPUT ? undefined : rows.columns[at++]!;
      const ts = column === undefined || findFunction(name)!.seesNull ? rows.times : column.times;
      const values = column?.values ?? f64Vector(rows.times, 0);
      this.#inputs.push({ values, range: { ts, from: 0, to: 0 } });
    }
  }

  /**
   * Adds the tables at positions `[from, to)`, but stops at the first whose latest values are
   * unknown, and which must therefore be read. Returns that table's position, or `to`.
   */
  add(run: AggregateRun, from: number, to: number): number {
    const times = this.#rowTimes;
    let row = from;
    while (row < to && !Number.isNaN(times[row])) {
      const first = row;
      while (row < to && Number.isFinite(times[row])) row++;
      if (row > first) this.#addTables(run, first, row);
      else row++; // the table has no rows
    }
    return row;
  }

  #addTables(run: AggregateRun, from: number, to: number): void {
    run.groups.groupAll(this.#keys, from, to, slots);
    for (let row = from; row < to; row++) slots[row] = run.onlySlot(slots[row]!);
    if (run.fragment.companions.length === 0) origins.fill(0, from, to);
    else
      for (let row = from; row < to; row++)
        origins[row] = run.originOf(this.#sets.tableAt(this.#tids[row]!));
    for (let i = 0; i < this.#inputs.length; i++) {
      const { values, range } = this.#inputs[i]!;
      addEach(run.aggregators[i]!, values, range, from, to);
    }
  }

  /** Whether every call has a value in the table at this position. */
  isComplete(row: number): boolean {
    return (
      Number.isFinite(this.#rowTimes[row]) &&
      this.#inputs.every(({ range }) => !Number.isNaN(range.ts[row]))
    );
  }
}

function addEach(
  aggregator: Aggregator,
  values: Vector,
  range: RowRange,
  from: number,
  to: number,
): void {
  for (let row = from; row < to; row++) {
    if (Number.isNaN(range.ts[row])) continue;
    range.from = row;
    range.to = row + 1;
    aggregator.add(slots[row]!, values, range, origins[row]!);
  }
}

/** Whether every call has found its row of this table in the block just read. */
export function hasFoundAllRows(run: AggregateRun, block: ScanBlock): boolean {
  for (const call of run.calls) {
    if (call.input === TIME_INPUT || findFunction(call.name)!.seesNull) continue;
    const stats = block.stats(call.input);
    if (
      stats !== undefined
        ? stats.nullCount >= block.rows
        : !hasValue(inputOf(call, block), block.rows)
    ) {
      return false;
    }
  }
  return true;
}

function hasValue(vector: Vector, rows: number): boolean {
  for (let i = 0; i < rows; i++) if (!isNull(vector, i)) return true;
  return false;
}
