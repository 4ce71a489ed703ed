/**
 * Arranges rows in memory so that each partition is contiguous and sorted, as window functions,
 * hash joins and order-dependent aggregates require. Input whose partitions are already contiguous
 * is processed in pieces. Other input that does not fit is sorted on disk first. Each partition
 * must fit in the query's memory, unless the caller can split it.
 */
import { batchBytes, type Batch, type Vector } from '@tdnode/common';
import { grownInts } from '../../functions/aggregator.ts';
import {
  ascending,
  concatColumn,
  isSameRow,
  sameRowsEnd,
  sliceBatch,
  takeRows,
} from '../../operators/vectors.ts';
import type { Partitioning } from '../../physical/nodes.ts';
import type { PlanColumn } from '../../types/metadata.ts';
import { RowOrder, comparisonOf, inTurn } from '../../sort/row-order.ts';
import { sortWithPauses } from '../../sort/sort-with-pauses.ts';
import { claimOrSpill } from './row-store.ts';
import { sortRows } from './sort-rows.ts';
import { Groups } from './groups.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { numberKeys } from '../../sort/radix-sort.ts';
import { PIECE_ROWS, SHARE_OF_ARRANGED_ROWS } from '../../tuning/thresholds.ts';

/** Whole partitions. `rows` is not limited to the length of a batch. */
export interface Partitions {
  readonly rows: Batch;
  /** Partition `p` is the rows `[bounds[p], bounds[p + 1])`. */
  readonly bounds: Uint32Array;
  /** Finds the number of a partition by its keys. */
  readonly groups: Groups;
  /**
   * Set if this is only a piece of a partition: the rows whose window frames lie wholly within the
   * piece, and whose results are therefore computed from it.
   */
  readonly complete?: readonly [from: number, to: number];
}

/**
 * Arranging needs two copies of the rows and a few numbers per row, as do the operators that
 * follow.
 */
export function bytesToArrange(batch: Batch): number {
  return 2 * batchBytes(batch) + 24 * batch.rows;
}

/**
 * Yields the partitions of the input, several at a time. If memory is short, or more than `maxRows`
 * rows are buffered, the remaining rows are sorted and passed to `split`, if there is one.
 */
export async function* partitionsOf<Piece = never>(
  input: AsyncIterable<Batch>,
  columns: readonly PlanColumn[],
  partitioning: Partitioning,
  host: RunningHost,
  splitter?: {
    readonly split: (sorted: AsyncIterable<Batch>) => AsyncIterable<Piece>;
    readonly maxRows: number;
  },
): AsyncGenerator<Partitions | Piece> {
  const { keys, order, contiguous, isArranged } = partitioning;
  const { split, maxRows = Infinity } = splitter ?? {};
  const source = input[Symbol.asyncIterator]();
  const claim = host.memory.claim();
  const canSpill = split !== undefined || (keys.length > 0 && contiguous.length === 0);
  const maxBytes =
    host.newFile === undefined ? Infinity : host.memory.budgetBytes * SHARE_OF_ARRANGED_ROWS.value;
  let held: Batch[] = [];
  let [rows, bytes] = [0, 0];
  try {
    for (let step = await source.next(); step.done !== true; step = await source.next()) {
      let batch = step.value;
      const cut = rows < PIECE_ROWS.value / 2 ? 0 : lastRunStart(batch, contiguous);
      if (cut > 0) {
        held.push(sliceBatch(batch, 0, cut));
        yield await arrange(held, columns, partitioning, host);
        [held, rows, bytes, batch] = [[], 0, 0, sliceBatch(batch, cut, batch.rows)];
      }
      held.push(batch);
      rows += batch.rows;
      bytes += bytesToArrange(batch);
      if (!canSpill) claim.set(bytes);
      else if (bytes > maxBytes || rows > maxRows || !claimOrSpill(claim, bytes, host)) {
        claim.set(0);
        const rest = followedBy(held, source);
        const sorting = byKeys(keys, split ? order : [], columns);
        const sorted =
          isArranged || sorting.keys.length === 0 ? rest : sortRows(rest, sorting, host);
        yield* (
          split?.(sorted) ??
          partitionsOf(sorted, columns, { ...partitioning, contiguous: keys }, host)
        );
        return;
      }
    }
    if (rows > 0) yield await arrange(held, columns, partitioning, host);
  } finally {
    claim.set(0);
    await source.return?.();
  }
}

/** Where the last run of equal values in these columns starts; 0 if there are no columns, or only one run. */
function lastRunStart({ rows, columns }: Batch, keys: readonly number[]): number {
  if (keys.length === 0) return 0;
  const vectors = keys.map((at) => columns[at]!);
  if (isSameRow(vectors, 0, rows - 1)) return 0;
  // Equal values are contiguous, so the start can be found by bisection.
  let start = rows - 1;
  for (let before = 0; before + 1 < start;) {
    const middle = (before + start) >>> 1;
    if (isSameRow(vectors, middle, start)) start = middle;
    else before = middle;
  }
  return start;
}

function byKeys(
  keys: readonly number[],
  order: Partitioning['order'],
  columns: readonly PlanColumn[],
): Parameters<typeof sortRows>[1] {
  const types = columns.map(({ type }) => type);
  return {
    keys: [...keys.map((column) => ({ column, descending: false })), ...order],
    types,
    shown: types.map((_, i) => i),
    limit: undefined,
  };
}

/** Yields and removes the batches of a list, and then those of an iterator. */
export async function* followedBy(
  first: Batch[],
  rest: AsyncIterator<Batch>,
): AsyncGenerator<Batch> {
  for (let batch = first.shift(); batch !== undefined; batch = first.shift()) yield batch;
  for (let step = await rest.next(); step.done !== true; step = await rest.next()) yield step.value;
}

/**
 * Arranges the rows into sorted partitions, and empties `batches`. Partitions come in order of
 * first appearance, and the sort within each is stable.
 */
export async function arrange(
  batches: Batch[],
  inputColumns: readonly PlanColumn[],
  { keys, order }: Pick<Partitioning, 'keys' | 'order'>,
  { pause }: Pick<RunningHost, 'pause'>,
): Promise<Partitions> {
  const count = batches.reduce((sum, { rows }) => sum + rows, 0);
  const pauseIfLarge = async (): Promise<void> => (count > PIECE_ROWS.value ? pause() : undefined);
  const columns: Vector[] = [];
  for (const [at, { type }] of inputColumns.entries()) {
    columns.push(concatColumn(batches, at, type));
    await pauseIfLarge();
  }
  batches.length = 0;
  const rows = { rows: count, columns };
  const groups = new Groups(keys.length);
  const vectors = keys.map((at) => columns[at]!);
  const asGiven = await boundsAsGiven(rows, vectors, groups, new RowOrder(order), pauseIfLarge);
  if (asGiven?.isSorted === true) return { rows, bounds: asGiven.bounds, groups };
  const { bounds, selection } =
    asGiven === undefined
      ? byGroup(await groupsOfRows(vectors, count, groups, pauseIfLarge), groups.count)
      : { bounds: asGiven.bounds, selection: ascending(count) };
  await pauseIfLarge();
  if (order.length > 0) await sortPartitions(rows, order, bounds, selection, pause);
  for (const [at, vector] of columns.entries()) {
    // If rows move only within their partitions, a string key needs no reordering. A numeric key
    // does, since 0 and -0 are in one partition.
    if (asGiven !== undefined && keys.includes(at) && vector.kind === 'str') continue;
    columns[at] = takeRows(vector, selection);
    await pauseIfLarge();
  }
  return { rows, bounds, groups };
}

/**
 * The bounds of the partitions if each is already contiguous, as the tables of a scan
 * are. Otherwise undefined, and `groups` has the keys of the rows before the first one that is out
 * of place.
 */
async function boundsAsGiven(
  rows: Batch,
  keys: readonly Vector[],
  groups: Groups,
  order: RowOrder,
  pauseIfLarge: () => Promise<void>,
): Promise<{ bounds: Uint32Array; isSorted: boolean } | undefined> {
  let isSorted = true;
  let starts: Int32Array = new Int32Array(0);
  for (let row = 0, last = -1; row < rows.rows;) {
    for (const to = Math.min(rows.rows, row + PIECE_ROWS.value); row < to;) {
      const group = groups.groupAt(keys, row);
      const end = sameRowsEnd(keys, row, to);
      if (group < last) return undefined;
      isSorted &&= order.isSorted(rows, group === last ? row - 1 : row, end);
      if (group > last) (starts = grownInts(starts, group + 1))[group] = row;
      last = group;
      row = end;
    }
    await pauseIfLarge();
  }
  const bounds = new Uint32Array(groups.count + 1);
  bounds.set(starts.subarray(0, groups.count));
  bounds[groups.count] = rows.rows;
  return { bounds, isSorted };
}

async function groupsOfRows(
  keys: readonly Vector[],
  count: number,
  groups: Groups,
  pauseIfLarge: () => Promise<void>,
): Promise<Uint32Array> {
  const groupOf = new Uint32Array(count);
  for (let from = 0; from < count; from += PIECE_ROWS.value) {
    numberGroups(keys, groups, groupOf, from, Math.min(count, from + PIECE_ROWS.value));
    await pauseIfLarge();
  }
  return groupOf;
}

function numberGroups(
  vectors: readonly Vector[],
  groups: Groups,
  groupOf: Uint32Array,
  from: number,
  to: number,
): void {
  for (let row = from; row < to; row++)
    groupOf[row] =
      row > 0 && isSameRow(vectors, row - 1, row)
        ? groupOf[row - 1]!
        : groups.groupAt(vectors, row);
}

/** A counting sort of the rows by their group. */
function byGroup(
  groupOf: Uint32Array,
  groups: number,
): { bounds: Uint32Array; selection: Uint32Array } {
  const bounds = new Uint32Array(groups + 1);
  for (let row = 0; row < groupOf.length; row++) bounds[groupOf[row]! + 1]!++;
  for (let group = 0; group < groups; group++) bounds[group + 1]! += bounds[group]!;
  const ends = bounds.slice(0, groups);
  const selection = new Uint32Array(groupOf.length);
  for (let row = 0; row < groupOf.length; row++) selection[ends[groupOf[row]!]!++] = row;
  return { bounds, selection };
}

async function sortPartitions(
  rows: Batch,
  order: Partitioning['order'],
  bounds: Uint32Array,
  selection: Uint32Array,
  pause: () => Promise<void>,
): Promise<void> {
  const compare = inTurn(order.map((key) => comparisonOf(key, rows.columns[key.column]!)));
  const ordering = {
    compare,
    numbers: numberKeys(
      order,
      order.map(({ column }) => rows.columns[column]),
    ),
  };
  for (let p = 0, paused = 0; p + 1 < bounds.length; p++) {
    const part = selection.subarray(bounds[p], bounds[p + 1]);
    if (!isInOrder(part, compare)) await sortWithPauses(part, ordering, pause);
    if (bounds[p + 1]! - paused < PIECE_ROWS.value) continue;
    paused = bounds[p + 1]!;
    await pause();
  }
}

function isInOrder(rows: Uint32Array, compare: (a: number, b: number) => number): boolean {
  for (let i = 1; i < rows.length; i++) if (compare(rows[i - 1]!, rows[i]!) > 0) return false;
  return true;
}
