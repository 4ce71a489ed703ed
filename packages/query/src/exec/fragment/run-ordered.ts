import type { TagValue } from '@tdnode/common';
import type { RowsFragment } from '@tdnode/contracts';
import { BlockRowsFinder } from '../../operators/block-rows.ts';
import { Heap } from '../../operators/heap.ts';
import { Projector, type BlockColumns } from '../../operators/project.ts';
import type { BlockCursor, Scan, ScanBlock, ScanSpec } from '../../scan.ts';
import type { QueryMemory } from '../host/query-memory.ts';
import { runRows } from './run-rows.ts';
import { rowCostOf } from '../scan/short-blocks.ts';
import { BLOCK_UNITS, Slice } from '../host/slice.ts';
import { prefetchedTables } from '../scan/prefetched-tables.ts';
import { tablesOfFragment, type FilteredTable } from '../scan/table-list.ts';
import { unorderedMarker } from '../rows/unordered.ts';
import { FEW_CURSOR_ROWS, FEW_ROWS_PER_TABLE } from '../../tuning/thresholds.ts';

function specOf({ scan: { columns, from, to }, descending }: RowsFragment): ScanSpec {
  return { colIds: columns.map(({ colId }) => colId), columns, from, to, descending };
}

/** Iterates over a table's rows in query order. */
class TableReader {
  readonly filtered: FilteredTable;
  readonly #cursor: BlockCursor;
  readonly #finder: BlockRowsFinder;
  readonly #descending: boolean;
  /** Rows remaining under the limit per table. */
  #left: number;
  block: ScanBlock | undefined;
  /** The selected rows of the block, in order; `[at, count)` remain. */
  selection: Uint32Array = new Uint32Array(0);
  at = 0;
  count = 0;
  /** Times of the block's rows. */
  ts: Float64Array = new Float64Array(0);
  /** The projector's inputs from the block and the table, computed on first use. */
  vectors: BlockColumns | undefined;
  values: readonly TagValue[] | undefined;

  constructor(fragment: RowsFragment, filtered: FilteredTable, scan: Scan) {
    this.filtered = filtered;
    this.#descending = fragment.descending;
    this.#left = fragment.tableLimit ?? Infinity;
    this.#finder = new BlockRowsFinder(fragment.scan, filtered.condition);
    this.#cursor = scan.open(filtered.table, specOf(fragment));
  }

  /** Time of the next row. */
  get time(): number {
    return this.ts[this.selection[this.at]!]!;
  }

  /**
   * Advances to the next block, which may have no selected rows. Returns the work done in slice
   * units, or undefined at the end.
   */
  step(): number | undefined {
    const block = this.#left > 0 ? this.#cursor.next() : undefined;
    this.block = block;
    this.at = 0;
    this.count = 0;
    if (block === undefined) return undefined;
    const rows = this.#finder.find(block);
    if (rows.count === 0) return BLOCK_UNITS + rows.units;
    if (this.selection.length < rows.count)
      this.selection = new Uint32Array(Math.max(rows.count, block.rows));
    for (let i = 0; i < rows.count; i++) {
      const row = rows.selection === undefined ? rows.from + i : rows.selection[i]!;
      this.selection[this.#descending ? rows.count - 1 - i : i] = row;
    }
    this.vectors = undefined;
    this.ts = block.ts();
    this.count = Math.min(rows.count, this.#left);
    this.#left -= this.count;
    return rows.units + block.rows;
  }

  /**
   * The end of the run of at most `maxRows` rows, starting at `at`, whose times do not pass
   * `bound`.
   */
  runEnd(bound: number, maxRows: number): number {
    const end = Math.min(this.count, this.at + maxRows);
    let i = this.at + 1;
    if (this.#descending) while (i < end && this.ts[this.selection[i]!]! >= bound) i++;
    else while (i < end && this.ts[this.selection[i]!]! <= bound) i++;
    return i;
  }

  close(): void {
    this.#cursor.close();
  }
}

/**
 * Runs a rows fragment over many tables in time order, as a k-way merge: each table has a cursor, a
 * heap picks the next one, and runs of rows from one table are copied together. If one block per
 * table does not fit in memory, the rows are sent table by table and the coordinator sorts them.
 *
 * Yields encoded batches, and undefined at the end of each time slice.
 */
export function* runOrdered(
  fragment: RowsFragment,
  scan: Scan,
  memory: QueryMemory,
): Generator<Uint8Array | undefined> {
  if ((fragment.tableLimit ?? Infinity) <= FEW_ROWS_PER_TABLE.value)
    return yield* runUnordered(fragment, scan, memory);
  const claim = memory.claim();
  const slice = new Slice();
  const readers: TableReader[] = [];
  let isOrdered = true;
  const sign = fragment.descending ? -1 : 1;
  const heap = new Heap<TableReader>((a, b) => sign * (a.time - b.time));
  const columns = fragment.scan.columns.length + 1;
  const rowBytes = columns * 8 + rowCostOf(fragment).units;
  let heldRows = 0;
  const tables = tablesOfFragment(fragment, scan, slice);
  const reach = (fragment.limit ?? fragment.tableLimit) === undefined ? 'all' : 'start';
  try {
    for (const filtered of prefetchedTables(tables, scan, () => [
      { spec: specOf(fragment), reach },
    ])) {
      if (filtered === undefined) {
        yield undefined;
        continue;
      }
      const reader = new TableReader(fragment, filtered, scan);
      readers.push(reader);
      if (yield* load(reader, slice)) {
        heap.push(reader);
        heldRows += reader.block!.rows;
        isOrdered =
          (heldRows <= FEW_CURSOR_ROWS.value || memory.account.hasSpareMemory) &&
          claim.trySet(heldRows * rowBytes);
        if (!isOrdered) break;
      } else reader.close();
    }
    if (isOrdered) yield* mergeReaders(fragment, heap, slice);
  } finally {
    for (const reader of readers) reader.close();
  }
  if (isOrdered) return;
  claim.set(0);
  yield* runUnordered(fragment, scan, memory);
}

function* runUnordered(
  fragment: RowsFragment,
  scan: Scan,
  memory: QueryMemory,
): Generator<Uint8Array | undefined> {
  yield unorderedMarker();
  yield* runRows({ ...fragment, order: 'none', limit: undefined }, scan, memory);
}

/** Advances to the next block with selected rows. Returns false at the end. */
function* load(reader: TableReader, slice: Slice): Generator<undefined, boolean> {
  for (let units = reader.step(); units !== undefined; units = reader.step()) {
    if (slice.spend(units)) yield undefined;
    if (reader.count > 0) return true;
  }
  return false;
}

function* mergeReaders(
  fragment: RowsFragment,
  heap: Heap<TableReader>,
  slice: Slice,
): Generator<Uint8Array | undefined> {
  const projector = new Projector(fragment.outputs, fragment.scan.columns);
  const far = fragment.descending ? -Infinity : Infinity;
  let left = fragment.limit ?? Infinity;
  while (left > 0) {
    const reader = heap.pop();
    if (reader === undefined) break;
    reader.values ??= projector.valuesOf(reader.filtered.table);
    reader.vectors ??= projector.vectorsOf(reader.block!, reader.count);
    const end = reader.runEnd(
      heap.peek()?.time ?? far,
      Math.min(projector.remainingCapacity, left),
    );
    const rows = { selection: reader.selection, from: reader.at, to: end };
    projector.append(rows, reader.vectors, reader.values);
    left -= end - reader.at;
    if (slice.spend((end - reader.at) * 16 + 64)) yield undefined;
    reader.at = end;
    if (projector.remainingCapacity === 0) yield projector.take();
    if (reader.at < reader.count || (yield* load(reader, slice))) heap.push(reader);
    else reader.close();
  }
  if (projector.rows > 0) yield projector.take();
}
