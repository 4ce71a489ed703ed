import { SqlType, batchRows, f64Vector, rowBytes } from '@tdnode/common';
import type { Batch, F64Vector, Vector } from '@tdnode/common';
import { KeyTable } from '../../operators/key-table.ts';
import {
  NO_ROW,
  concatBatches,
  concatColumn,
  isSameRow,
  sameRowsEnd,
  sliceBatch,
  takeRows,
} from '../../operators/vectors.ts';
import { inputsOf, type PhysicalNode, type Pivot, type PivotCell } from '../../physical/nodes.ts';
import type { PlanColumn } from '../../types/metadata.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { bytesToArrange } from '../rows/partitions.ts';
import { claimOrSpill } from '../rows/row-store.ts';
import { sortRows } from '../rows/sort-rows.ts';
import { FEW_PIVOT_CELLS, SHARE_OF_PIVOT_ROWS } from '../../tuning/thresholds.ts';

/**
 * Makes one row of the rows of each group, with columns for each label. Rows that do not fit in
 * memory are sorted on disk, and then pivoted a few groups at a time.
 */
export async function* runPivot(
  node: Pivot,
  input: AsyncIterable<Batch>,
  host: RunningHost,
): AsyncGenerator<Batch> {
  for await (const piece of wholeGroups(node, numbered(node, input), host))
    for (const batch of pivoted(node, piece))
      if (batch !== undefined) yield batch;
      else if (host.isDue()) await host.pause();
}

/**
 * Whether the pivot is narrow and groups only by tags. Its scans then have few states, and can all
 * start at once.
 */
export function isSmallPivot({ cells, input }: Pivot): boolean {
  const isByTags = (node: PhysicalNode): boolean => {
    if (node.kind === 'set' || node.kind === 'project') return inputsOf(node).every(isByTags);
    if (node.kind !== 'gather' || node.merge.kind !== 'aggregate') return false;
    const { window, groupBy } = node.merge.shape;
    return window === undefined && groupBy.every(({ kind }) => kind !== 'column');
  };
  return cells.length <= FEW_PIVOT_CELLS.value && isByTags(input);
}

/** `runPivot` in one go, for a small input. */
export function pivotRows(node: Pivot, input: readonly Batch[]): Batch[] {
  return [...pivoted(node, input.map(numberer(node)))].filter((batch) => batch !== undefined);
}

async function* numbered(node: Pivot, input: AsyncIterable<Batch>): AsyncGenerator<Batch> {
  const withNumbers = numberer(node);
  for await (const batch of input) yield withNumbers(batch);
}

/** A function that replaces each label by its position in the node's list. */
function numberer(node: Pivot): (batch: Batch) => Batch {
  const labels = new KeyTable(1);
  for (const label of node.labels) labels.group([label]);
  return ({ rows, columns }) => {
    const vectors = [columns[node.keyCount]!];
    const positions = new Float64Array(rows);
    for (let from = 0; from < rows;) {
      const to = sameRowsEnd(vectors, from, rows);
      positions.fill(labels.find(vectors, from), from, to);
      from = to;
    }
    return { rows, columns: columns.with(node.keyCount, f64Vector(positions, 0)) };
  };
}

function numberedColumns({ input, keyCount }: Pivot): PlanColumn[] {
  return input.columns.with(keyCount, { name: 'label', type: SqlType.DOUBLE, bytes: 8 });
}

/**
 * Yields the input in pieces that never split a group: all rows at once if they fit in memory, and
 * otherwise pieces in ascending order of their keys.
 */
async function* wholeGroups(
  node: Pivot,
  input: AsyncGenerator<Batch>,
  host: RunningHost,
): AsyncGenerator<readonly Batch[]> {
  const { memory, newFile } = host;
  const maxBytes =
    newFile === undefined ? Infinity : memory.budgetBytes * SHARE_OF_PIVOT_ROWS.value;
  using claim = memory.claim();
  const held: Batch[] = [];
  async function* allRows(): AsyncGenerator<Batch> {
    while (held.length > 0) yield held.shift()!;
    yield* input;
  }
  for await (const batch of input) {
    held.push(batch);
    const bytes = claim.bytes + bytesToArrange(batch);
    // A single group is a single result row, which must fit.
    if (node.keyCount === 0) claim.set(bytes);
    else if (bytes > maxBytes || !claimOrSpill(claim, bytes, host)) {
      claim.set(0);
      return yield* sortedPieces(node, allRows(), host);
    }
  }
  yield held;
}

async function* sortedPieces(
  node: Pivot,
  input: AsyncIterable<Batch>,
  host: RunningHost,
): AsyncGenerator<readonly Batch[]> {
  const columns = numberedColumns(node);
  const types = columns.map(({ type }) => type);
  const shown = columns.map((_, at) => at);
  const keys = shown.slice(0, node.keyCount).map((column) => ({ column, descending: false }));
  // The last group of a batch may go on in the next.
  let open: Batch[] = [];
  for await (const batch of sortRows(input, { keys, types, shown, limit: undefined }, host)) {
    const piece = concatBatches([...open, batch], columns);
    const vectors = piece.columns.slice(0, node.keyCount);
    let cut = piece.rows - 1;
    while (cut > 0 && isSameRow(vectors, cut - 1, cut)) cut--;
    if (cut > 0) yield [sliceBatch(piece, 0, cut)];
    open = [sliceBatch(piece, cut, piece.rows)];
  }
  yield open;
}

/** The rows of each group as a linked list, which ends with `NO_ROW`. Rows are counted across batches. */
class GroupRows {
  readonly groups: KeyTable;
  readonly #keyCount: number;
  /** By group. */
  readonly #heads: Int32Array;
  /** By row. */
  readonly #next: Int32Array;
  readonly #labels: Int32Array;
  #rows = 0;

  constructor({ keyCount, hasOneGroup }: Pivot, capacity: number) {
    this.groups = new KeyTable(keyCount);
    this.#keyCount = keyCount;
    this.#heads = new Int32Array(capacity + 1).fill(NO_ROW);
    this.#next = new Int32Array(capacity);
    this.#labels = new Int32Array(capacity);
    if (hasOneGroup || (keyCount === 0 && capacity > 0)) this.groups.group([]);
  }

  add({ rows, columns }: Batch): void {
    const first = this.#rows;
    const groups = new Int32Array(rows);
    if (this.#keyCount > 0) this.groups.groupAll(columns.slice(0, this.#keyCount), 0, rows, groups);
    const labels = (columns[this.#keyCount] as F64Vector).data;
    for (let row = 0; row < rows; row++) {
      this.#labels[first + row] = labels[row]!;
      this.#next[first + row] = this.#heads[groups[row]!]!;
      this.#heads[groups[row]!] = first + row;
    }
    this.#rows += rows;
  }

  /**
   * The row of each of these groups for the first label, then for the second label, and so on.
   * `NO_ROW` where a group has no row with that label.
   */
  byLabel(groups: Int32Array, labelCount: number): Int32Array {
    const rows = new Int32Array(labelCount * groups.length).fill(NO_ROW);
    for (let at = 0; at < groups.length; at++)
      for (let row = this.#heads[groups[at]!]!; row !== NO_ROW; row = this.#next[row]!)
        rows[this.#labels[row]! * groups.length + at] = row;
    return rows;
  }
}

/** Yields the results of whole groups in the order of their keys, and undefined where it may pause. */
function* pivoted(node: Pivot, batches: readonly Batch[]): Generator<Batch | undefined> {
  const { input, keyCount, labels, cells, columns } = node;
  const lists = new GroupRows(
    node,
    batches.reduce((sum, { rows }) => sum + rows, 0),
  );
  for (const batch of batches) {
    lists.add(batch);
    yield undefined;
  }
  const values = new Map<number, Vector>();
  for (let at = keyCount + 1; at < input.columns.length; at++) {
    values.set(at, concatColumn(batches, at, input.columns[at]!.type));
    yield undefined;
  }
  const order = yield* lists.groups.ordered();
  const size = batchRows(columns.length, rowBytes(columns));
  for (let from = 0; from < order.length; from += size) {
    const groups = new Int32Array(order.subarray(from, from + size));
    const rows = lists.byLabel(groups, labels.length);
    const keys = columns
      .slice(0, keyCount)
      .map(({ type }, k) => lists.groups.keyVector(groups, k, type));
    const results = cells.map((cell) => {
      const start = cell.label * groups.length;
      return cellValues(
        cell,
        values.get(cell.column)!,
        rows.subarray(start, start + groups.length),
      );
    });
    yield { rows: groups.length, columns: [...keys, ...results] };
  }
}

function cellValues({ ofNoRows }: PivotCell, values: Vector, rows: Int32Array): Vector {
  const taken = takeRows(values, rows);
  if (ofNoRows === null || taken.kind === 'str') return taken;
  const zero = taken.kind === 'i64' ? 0n : 0;
  for (let at = 0; at < rows.length; at++) if (rows[at] === NO_ROW) taken.data[at] = zero;
  return taken;
}
