import { isUnsignedType, type Vector } from '@tdnode/common';
import type { RowOutput, SeriesFragment } from '@tdnode/contracts';
import type { Series } from '../../functions/aggregator.ts';
import { isNull, wideValue } from '../../functions/cells.ts';
import { findFunction } from '../../functions/table.ts';
import { BlockRowsFinder, type SelectedRows } from '../../operators/block-rows.ts';
import { Projector } from '../../operators/project.ts';
import type { Scan, ScanBlock, ScanSpec } from '../../scan.ts';
import { inputOf } from '../aggregate/block-inputs.ts';
import { BLOCK_UNITS, Slice } from '../host/slice.ts';
import { prefetchedTables } from '../scan/prefetched-tables.ts';
import { tablesOfFragment, type FilteredTable } from '../scan/table-list.ts';

interface Run {
  readonly fragment: SeriesFragment;
  readonly scan: Scan;
  readonly spec: ScanSpec;
  readonly projector: Projector;
  readonly slice: Slice;
}

/**
 * Runs series functions such as `diff` table by table, computing each row's values from the
 * preceding rows. A row in which no function has a value is omitted, up to `keepsFrom`. Yields encoded batches, and
 * undefined at the end of each time slice.
 */
export function* runSeries(
  fragment: SeriesFragment,
  scan: Scan,
): Generator<Uint8Array | undefined> {
  const { columns, from, to } = fragment.scan;
  // The series results follow the table's columns.
  const outputs = fragment.outputs.map((output): RowOutput =>
    output.kind === 'series' ? { kind: 'column', index: columns.length + output.index } : output,
  );
  const made = fragment.types.map((type) => ({ colId: 0, type }));
  const projector = new Projector(outputs, [...columns, ...made]);
  const spec = { colIds: columns.map(({ colId }) => colId), columns, from, to, descending: false };
  const run: Run = { fragment, scan, spec, projector, slice: new Slice() };
  const tables = tablesOfFragment(fragment, scan, run.slice);
  const reach = fragment.limit === undefined ? 'all' : 'start';
  for (const filtered of prefetchedTables(tables, scan, () => [{ spec, reach }]))
    if (filtered === undefined) yield undefined;
    else yield* runTable(run, filtered);
  if (projector.rows > 0) yield projector.take();
}

function* runTable(run: Run, filtered: FilteredTable): Generator<Uint8Array | undefined> {
  const { fragment, scan, projector, slice } = run;
  const { functions } = fragment;
  const finder = new BlockRowsFinder(fragment.scan, filtered.condition);
  const series = functions.map((call) => findFunction(call.name)!.start!(call));
  const values = projector.valuesOf(filtered.table);
  const cursor = scan.open(filtered.table, run.spec);
  let left = fragment.limit ?? Infinity;
  let seen = 0;
  try {
    for (let block = cursor.next(); block !== undefined && left > 0; block = cursor.next()) {
      const rows = finder.find(block);
      const made = seriesOfBlock(fragment, series, block, rows);
      const { keepsFrom = Infinity } = fragment;
      const count = withEmptyRows(made, rows, Math.max(0, keepsFrom - seen));
      seen += rows.count;
      const end = Math.min(count, left);
      left -= end;
      const vectors = projector.vectorsOf(made.block);
      for (let at = 0; at < end;) {
        const stop = Math.min(end, at + projector.remainingCapacity);
        projector.append({ selection: made.selection, from: at, to: stop }, vectors, values);
        at = stop;
        if (projector.remainingCapacity === 0) yield projector.take();
      }
      if (slice.spend(rows.units + block.rows * functions.length + BLOCK_UNITS)) yield undefined;
    }
  } finally {
    cursor.close();
  }
}

/**
 * The block with the series results as extra columns, and the rows that have at least one result.
 */
function seriesOfBlock(
  { functions, types, scan }: SeriesFragment,
  series: readonly Series[],
  block: ScanBlock,
  rows: SelectedRows,
): { readonly block: ScanBlock; readonly selection: Uint32Array; readonly count: number } {
  const inputs = functions.map((call) => inputOf(call, block));
  const made = types.map((type) => new RowNumbers(block.rows, isUnsignedType(type)));
  const selection = new Uint32Array(rows.count);
  const times = block.ts();
  const only = inputs[0]!;
  const count =
    inputs.length === 1 && only.kind === 'f64'
      ? advanceOne(series[0]!, only.data, made[0]!, { rows, times, selection })
      : advanceAll(series, inputs, made, { rows, times, selection });
  const first = scan.columns.length;
  return {
    block: {
      rows: block.rows,
      tsFirst: block.tsFirst,
      tsLast: block.tsLast,
      ts: () => times,
      column: (i) => (i < first ? block.column(i) : made[i - first]!.vector()),
      stats: () => undefined,
    },
    selection,
    count,
  };
}

/** Selects all rows from the `first`th on, after the earlier ones that have a value. Returns the count. */
function withEmptyRows(
  { selection, count }: { readonly selection: Uint32Array; readonly count: number },
  rows: SelectedRows,
  first: number,
): number {
  if (first >= rows.count) return count;
  let at = 0;
  while (at < count && selection[at]! < rowAt(rows, first)) at++;
  for (let i = first; i < rows.count; i++) selection[at++] = rowAt(rows, i);
  return at;
}

interface Rows {
  readonly rows: SelectedRows;
  readonly times: Float64Array;
  /** Filled with the rows that have a value. */
  readonly selection: Uint32Array;
}

/** The block row of the `i`th selected row. */
function rowAt(rows: SelectedRows, i: number): number {
  return rows.selection === undefined ? rows.from + i : rows.selection[i]!;
}

/** The fast path for a single series over doubles. Returns how many rows have a value. */
function advanceOne(series: Series, data: Float64Array, made: RowNumbers, to: Rows): number {
  const { rows, times, selection } = to;
  let count = 0;
  for (let i = 0; i < rows.count; i++) {
    const row = rowAt(rows, i);
    const input = data[row]!;
    if (input !== input) continue;
    const value = series.next(input, times[row]!);
    if (value !== value) continue;
    made.set(row, value);
    selection[count++] = row;
  }
  return count;
}

function advanceAll(
  series: readonly Series[],
  inputs: readonly Vector[],
  made: readonly RowNumbers[],
  to: Rows,
): number {
  const { rows, times, selection } = to;
  let count = 0;
  for (let i = 0; i < rows.count; i++) {
    const row = rowAt(rows, i);
    let hasValue = false;
    for (let f = 0; f < series.length; f++) {
      const input = inputs[f]!;
      if (isNull(input, row)) continue;
      const value = series[f]!.next(numberAt(input, row), times[row]!);
      if (value !== value) continue;
      made[f]!.set(row, value);
      hasValue = true;
    }
    if (hasValue) selection[count++] = row;
  }
  return count;
}

function numberAt(vector: Vector, row: number): number | bigint {
  if (vector.kind === 'i64') return wideValue(vector.data[row]!, vector.unsigned);
  return vector.kind === 'f64' ? vector.data[row]! : NaN;
}

/**
 * A numeric column that starts as all NULL, and switches to 64-bit integers when a value needs
 * them.
 */
class RowNumbers {
  readonly #numbers: Float64Array;
  readonly #unsigned: boolean;
  #wide: BigInt64Array | undefined;

  constructor(rows: number, unsigned: boolean) {
    this.#numbers = new Float64Array(rows).fill(NaN);
    this.#unsigned = unsigned;
  }

  set(row: number, value: number | bigint): void {
    if (typeof value === 'number' && this.#wide === undefined) {
      this.#numbers[row] = value;
      return;
    }
    if (this.#wide === undefined) {
      const empty = this.#unsigned ? -1n : -(2n ** 63n);
      this.#wide = BigInt64Array.from(this.#numbers, (number) =>
        number === number ? BigInt(number) : empty,
      );
    }
    this.#wide[row] = BigInt(value);
  }

  vector(): Vector {
    if (this.#wide === undefined) return { kind: 'f64', data: this.#numbers, nullCount: -1 };
    return { kind: 'i64', data: this.#wide, unsigned: this.#unsigned, nullCount: -1 };
  }
}
