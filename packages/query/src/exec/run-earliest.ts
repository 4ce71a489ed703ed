/**
 * A top-N in time order over many tables. The tables are read one by one, at most `limit` rows of
 * each, and a pool keeps the earliest (or latest) rows overall. Memory is bounded by the pool,
 * whatever the number of tables.
 */
import { MAX_BATCH_ROWS } from '@tdnode/common';
import type { RowsFragment } from '@tdnode/contracts';
import { BlockRowsFinder, type SelectedRows } from '../operators/block-rows.ts';
import { Projector, constantBytes } from '../operators/project.ts';
import type { Scan, ScanBlock } from '../scan.ts';
import type { QueryMemory } from './query-memory.ts';
import { Slice } from './slice.ts';
import { tablesOfFragment, type FilteredTable } from './table-list.ts';

/** The pool's capacity beyond twice the limit. It is pruned when it is full. */
const POOL_SLACK = 16;

/** The largest result, in bytes, for which a pool is used. The pool holds twice as much. */
const MAX_POOL_BYTES = 8 << 20;

/** Whether the fragment's limit is small enough for `runEarliest`. */
export function hasSmallLimit({ limit, outputs }: RowsFragment): boolean {
  if (limit === undefined || limit > MAX_BATCH_ROWS) return false;
  return limit * (outputs.length * 8 + constantBytes(outputs)) <= MAX_POOL_BYTES;
}

/**
 * Yields undefined at the end of each time slice, and finally the encoded batches in time order.
 */
export function* runEarliest(
  fragment: RowsFragment,
  scan: Scan,
  memory: QueryMemory,
): Generator<Uint8Array | undefined> {
  memory.claim().set(Pool.bytesFor(fragment));
  const pool = new Pool(fragment);
  const slice = new Slice();
  for (const filtered of tablesOfFragment(fragment, scan, slice)) {
    if (pool.limit === 0) return;
    if (filtered === undefined) yield undefined;
    else yield* readTable(pool, filtered, { fragment, scan, slice });
  }
  yield* pool.finish();
}

interface Context {
  readonly fragment: RowsFragment;
  readonly scan: Scan;
  readonly slice: Slice;
}

function* readTable(pool: Pool, filtered: FilteredTable, context: Context): Generator<undefined> {
  const { fragment, scan, slice } = context;
  const { columns, from, to } = fragment.scan;
  const colIds = columns.map((column) => column.colId);
  const { descending } = fragment;
  const finder = new BlockRowsFinder(fragment.scan, filtered.condition);
  const cursor = scan.open(filtered.table, { colIds, from, to, descending });
  let left = pool.limit;
  try {
    for (let block = cursor.next(); block !== undefined && left > 0; block = cursor.next()) {
      if (pool.isBeyond(descending ? block.tsLast : block.tsFirst)) break;
      const rows = finder.find(block);
      if (rows.count > 0) left -= pool.add(filtered, block, rows, left);
      if (slice.spend(rows.units + block.rows * (columns.length + 1))) yield undefined;
    }
  } finally {
    cursor.close();
  }
}

/** The best rows so far, plus candidates that have not been pruned yet. */
class Pool {
  readonly limit: number;
  readonly #fragment: RowsFragment;
  #projector: Projector;
  /** The time of the last row within the limit, as of the last pruning. */
  #cutoff: number;

  /** The memory of a pool. Two copies exist during pruning. */
  static bytesFor({ limit = MAX_BATCH_ROWS, outputs }: RowsFragment): number {
    return 2 * (limit * 2 + POOL_SLACK) * outputs.length * 8;
  }

  constructor(fragment: RowsFragment) {
    this.limit = fragment.limit ?? MAX_BATCH_ROWS;
    this.#fragment = fragment;
    this.#projector = this.#newProjector();
    this.#cutoff = fragment.descending ? -Infinity : Infinity;
  }

  #newProjector(): Projector {
    const { outputs, scan } = this.#fragment;
    return new Projector(outputs, scan.columns, this.limit * 2 + POOL_SLACK);
  }

  /** Whether a row with this time can no longer be in the result. */
  isBeyond(time: number): boolean {
    return this.#fragment.descending ? time <= this.#cutoff : time >= this.#cutoff;
  }

  /** Adds up to `maxRows` rows of a block, in query order. Returns how many were added. */
  add(filtered: FilteredTable, block: ScanBlock, rows: SelectedRows, maxRows: number): number {
    const { descending } = this.#fragment;
    const count = Math.min(rows.count, maxRows);
    const selection = new Uint32Array(count);
    for (let i = 0; i < count; i++) {
      const at = descending ? rows.count - 1 - i : i;
      selection[i] = rows.selection === undefined ? rows.from + at : rows.selection[at]!;
    }
    if (this.#projector.remainingCapacity < count) this.#prune();
    const vectors = this.#projector.vectorsOf(block);
    const values = this.#projector.valuesOf(filtered.table);
    this.#projector.append({ selection, from: 0, to: count }, vectors, values);
    return count;
  }

  /** The first `limit` row numbers of the pool, in time order. */
  #order(times: Float64Array): Uint32Array {
    const sign = this.#fragment.descending ? -1 : 1;
    const order = Uint32Array.from({ length: this.#projector.rows }, (_, i) => i);
    order.sort((a, b) => sign * (times[a]! - times[b]!) || a - b);
    return order.subarray(0, this.limit);
  }

  #prune(): void {
    const vectors = this.#projector.vectors();
    const times = timesOf(this.#projector);
    const order = this.#order(times);
    const next = this.#newProjector();
    next.append({ selection: order, from: 0, to: order.length }, vectors, []);
    if (order.length === this.limit) this.#cutoff = times[order.at(-1)!]!;
    this.#projector = next;
  }

  *finish(): Generator<Uint8Array> {
    if (this.#projector.rows === 0) return;
    const order = this.#order(timesOf(this.#projector));
    const vectors = this.#projector.vectors();
    const { outputs, scan } = this.#fragment;
    const batch = new Projector(outputs, scan.columns);
    const size = batch.remainingCapacity;
    for (let from = 0; from < order.length; from += size) {
      const to = Math.min(order.length, from + size);
      batch.append({ selection: order, from, to }, vectors, []);
      yield batch.take();
    }
  }
}

/** Times of the pool's rows: its last column. */
function timesOf(projector: Projector): Float64Array {
  const keys = projector.vectors().at(-1);
  return keys?.kind === 'f64' ? keys.data : new Float64Array(0);
}
