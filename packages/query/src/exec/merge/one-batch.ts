import { decodeBatch } from '@tdnode/common';
import type { Batch, F64Vector, TagValue, Vector } from '@tdnode/common';
import { valueOf } from '../../functions/cells.ts';
import { sameRowsEnd, takeBatch } from '../../operators/vectors.ts';
import type { AggregateMerge } from '../../physical/nodes.ts';
import { compareKeys } from '../../sort/row-order.ts';
import { resultOfComplete } from './complete-states.ts';
import { MAX_SYNCHRONOUS_GROUPS } from '../../tuning/thresholds.ts';

/** Rows `[from, to)`, which have the same key. */
interface KeyRun {
  readonly key: readonly TagValue[];
  readonly from: number;
  readonly to: number;
}

/**
 * The result of an aggregate whose partial states are all in one batch, as for most queries on one
 * vgroup. The batch has each slot once, so its rows only have to be ordered. Returns undefined if
 * the batch needs the general merge.
 */
export function resultOfOneBatch(
  merge: AggregateMerge,
  bytes: Uint8Array,
): readonly Batch[] | undefined {
  const { shape, order } = merge;
  const { groupBy, window } = shape;
  const batch = decodeBatch(bytes);
  const { rows, columns: states } = batch;
  const columns = rows === 0 ? undefined : resultOfComplete(merge, batch)?.columns;
  if (columns === undefined) return undefined;
  if (order.isFree === true) return [{ rows, columns, memory: bytes }];
  const starts = window === undefined ? undefined : (states[groupBy.length] as F64Vector);
  if (groupBy.length === 0 && !order.windowsDescending && isAscending(starts?.data, 0, rows))
    return [{ rows, columns, memory: bytes }];
  const runs = orderedRuns(states.slice(0, groupBy.length), rows, order.groups);
  return (
    runs && [takeBatch({ columns }, orderedRows(runs, rows, starts?.data, order.windowsDescending))]
  );
}

/**
 * The run of rows of each group, in the requested order. Undefined if a group's rows are not
 * contiguous, or there are too many groups.
 */
function orderedRuns(
  keys: readonly Vector[],
  rows: number,
  order: AggregateMerge['order']['groups'],
): readonly KeyRun[] | undefined {
  const runs: KeyRun[] = [];
  for (let from = 0; from < rows;) {
    const to = keys.length === 0 ? rows : sameRowsEnd(keys, from, rows);
    const key = keys.map((vector) => valueOf(vector, from));
    if (runs.push({ key, from, to }) > MAX_SYNCHRONOUS_GROUPS.value) return undefined;
    from = to;
  }
  const sorted = runs.toSorted(compareRuns);
  for (let i = 1; i < sorted.length; i++)
    if (compareRuns(sorted[i - 1]!, sorted[i]!) === 0) return undefined;
  if (order === 'appearance') return runs;
  return order === 'descending' ? sorted.reverse() : sorted;
}

function compareRuns(a: KeyRun, b: KeyRun): number {
  for (let k = 0; k < a.key.length; k++) {
    const difference = compareKeys(a.key[k] ?? null, b.key[k] ?? null);
    if (difference !== 0) return difference;
  }
  return 0;
}

/** The row numbers, ordered by run and then by window. */
function orderedRows(
  runs: readonly KeyRun[],
  rows: number,
  starts: Float64Array | undefined,
  descending: boolean,
): Uint32Array {
  const order = new Uint32Array(rows);
  let at = 0;
  for (const { from, to } of runs) {
    const first = at;
    for (let row = from; row < to; row++) order[at++] = row;
    if (!isAscending(starts, from, to))
      order.subarray(first, at).sort((a, b) => starts![a]! - starts![b]!);
    if (descending) order.subarray(first, at).reverse();
  }
  return order;
}

function isAscending(starts: Float64Array | undefined, from: number, to: number): boolean {
  if (starts === undefined) return true;
  for (let row = from + 1; row < to; row++) if (starts[row - 1]! > starts[row]!) return false;
  return true;
}
