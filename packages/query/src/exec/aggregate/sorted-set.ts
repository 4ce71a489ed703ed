/** Sorts a set of tables by their names or tags, or finds that order in the vnode's cache. */
import { MAX_BATCH_ROWS, batchBytes, type Batch } from '@tdnode/common';
import type { AggregateFragment } from '@tdnode/contracts';
import { KeyTable } from '../../operators/key-table.ts';
import type { KeyOrder, TableSets } from '../../scan.ts';
import { typeOf } from './partials.ts';
import type { Slice } from '../host/slice.ts';
import { TABLE_UNITS } from '../scan/table-list.ts';
import { keyVectors } from '../scan/table-sets.ts';
import { STEP_TABLES } from '../../tuning/thresholds.ts';

/** The memory that each table takes during the sort, not counting its key. */
const SORT_BYTES = 16;

/** What the work on a set of tables needs. */
export interface SetWork {
  readonly fragment: AggregateFragment;
  readonly sets: TableSets;
  readonly slice: Slice;
  /** Claims this much memory in all. Returns false if that is refused. */
  readonly reserve: (bytes: number) => boolean;
}

/**
 * The tables in the order of the fragment's pieces. Undefined if two have the same group keys, or if
 * memory is short. Yields at the end of each time slice.
 */
export function* keyOrderOf(
  tids: Uint32Array,
  work: SetWork,
): Generator<undefined, KeyOrder | undefined> {
  const { tables, groupBy, pieces, filter } = work.fragment;
  const cache = tables.kind === 'children' ? work.sets.keyOrders(tables.stableUid) : undefined;
  const name = JSON.stringify([groupBy, pieces?.order, filter === undefined]);
  const known = cache?.get(name);
  if (known !== undefined && Buffer.compare(bytesOf(known.tids), bytesOf(tids)) === 0) return known;
  const order = yield* sort(tids, work);
  if (order !== undefined) cache?.set(name, order);
  return order;
}

function bytesOf({ buffer, byteOffset, byteLength }: Uint32Array): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}

function* sort(
  tids: Uint32Array,
  { fragment, sets, slice, reserve }: SetWork,
): Generator<undefined, KeyOrder | undefined> {
  const { groupBy, pieces } = fragment;
  const table = new KeyTable(groupBy.length);
  const groups = new Int32Array(STEP_TABLES.value);
  for (let from = 0; from < tids.length; from += STEP_TABLES.value) {
    const step = tids.subarray(from, from + STEP_TABLES.value);
    table.groupAll(keyVectors(groupBy, step, sets), 0, step.length, groups);
    // Fewer groups than tables means that two have the same keys. Otherwise a table's group is its
    // position.
    if (table.count < from + step.length) return undefined;
    if (!reserve(table.byteSize + table.textBytes + table.count * SORT_BYTES)) return undefined;
    if (slice.spend(step.length * TABLE_UNITS)) yield undefined;
  }
  const positions = yield* table.ordered();
  if (pieces?.order === 'descending') positions.reverse();
  const keys: Batch[] = [];
  let bytes = tids.byteLength + positions.byteLength;
  for (let from = 0; from < tids.length; from += MAX_BATCH_ROWS) {
    const part = new Int32Array(positions.subarray(from, from + MAX_BATCH_ROWS));
    keys.push({
      rows: part.length,
      columns: groupBy.map((key, k) => table.keyVector(part, k, typeOf(key))),
    });
    bytes += batchBytes(keys.at(-1)!);
    yield undefined;
  }
  return { tids, positions, keys, bytes };
}
