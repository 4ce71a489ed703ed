/** Puts the partitions of a window function on disk if they are too large for memory. */
import { batchBytes, type Batch, type Claim } from '@tdnode/common';
import { upperBound } from '../../functions/ranges.ts';
import { sliceBatch } from '../../operators/vectors.ts';
import type { SortColumn, WindowFunctions } from '../../physical/nodes.ts';
import { RowOrder } from '../../sort/row-order.ts';
import type { Page, PagedPartition } from '../../window/paged-partition.ts';
import { grown } from '../../functions/aggregator.ts';
import { arrange, bytesToArrange, type Partitions } from '../rows/partitions.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { RowStore } from '../rows/row-store.ts';
import { CACHED_PAGES, SHARE_OF_PAGE } from '../../tuning/thresholds.ts';

/** One partition in a scratch file. */
export class StoredPartition implements PagedPartition {
  count = 0;
  readonly order: readonly SortColumn[];
  readonly #store: RowStore;
  readonly #claim: Claim;
  readonly #pageBytes: number;
  /** The first row of each page. */
  #firsts: Float64Array = new Float64Array(0);
  #pages = 0;
  /** The newest first. */
  #cached: readonly Page[] = [];

  constructor(order: readonly SortColumn[], host: RunningHost) {
    this.order = order;
    this.#store = new RowStore(0, host);
    this.#claim = host.memory.claim();
    this.#pageBytes = host.memory.budgetBytes * SHARE_OF_PAGE.value;
  }

  add(batch: Batch): void {
    const size = Math.ceil(
      batch.rows / Math.max(1, Math.ceil(batchBytes(batch) / this.#pageBytes)),
    );
    for (let from = 0; from < batch.rows; from += size) {
      this.#store.add(sliceBatch(batch, from, Math.min(batch.rows, from + size)));
      this.#firsts = grown(this.#firsts, this.#pages + 1, 0);
      this.#firsts[this.#pages++] = this.count + from;
    }
    this.count += batch.rows;
  }

  pageAt(row: number): Page {
    const cached = this.#cached.find(({ first, end }) => first <= row && row < end);
    if (cached !== undefined) return cached;
    const index = upperBound(this.#firsts, row, 0, this.#pages) - 1;
    const first = this.#firsts[index]!;
    const { rows, columns } = this.#store.at(index);
    const page = { first, end: first + rows, rows, columns };
    this.#cached = [page, ...this.#cached.slice(0, CACHED_PAGES.value - 1)];
    // All at once, before the operators that follow have taken the rest.
    this.#claim.set(Math.max(this.#claim.bytes, CACHED_PAGES.value * batchBytes(page)));
    return page;
  }

  close(): void {
    this.#store.close();
    this.#claim.set(0);
  }
}

/**
 * Yields the partitions of rows that are in their order. One that takes more than `maxBytes` is
 * stored, and is valid until the next is read.
 */
export async function* storingLargePartitions(
  sorted: AsyncIterable<Batch> | Iterable<Batch>,
  { input, partitioning }: WindowFunctions,
  maxBytes: number,
  host: RunningHost,
): AsyncGenerator<Partitions | StoredPartition> {
  const claim = host.memory.claim();
  const held: Batch[] = [];
  let stored: StoredPartition | undefined;
  try {
    for await (const part of partsOf(sorted, partitioning.keys)) {
      if (part.kind === 'whole')
        yield await arrange([part.rows], input.columns, partitioning, host);
      else if (part.kind === 'end') {
        yield stored ?? (await arrange(held, input.columns, partitioning, host));
        stored?.close();
        stored = undefined;
        claim.set(0);
      } else {
        held.push(part.rows);
        const bytes = claim.bytes + bytesToArrange(part.rows);
        if (stored === undefined && bytes <= maxBytes && claim.trySet(bytes)) continue;
        stored ??= new StoredPartition(partitioning.order, host);
        for (const batch of held.splice(0)) stored.add(batch);
        claim.set(0);
      }
    }
  } finally {
    stored?.close();
    claim.set(0);
  }
}

/** Whole partitions within a batch, or rows of a partition that may go on, or the end of that one. */
type Part = { readonly kind: 'whole' | 'open'; readonly rows: Batch } | { readonly kind: 'end' };

async function* partsOf(
  sorted: AsyncIterable<Batch> | Iterable<Batch>,
  keys: readonly number[],
): AsyncGenerator<Part> {
  const order = new RowOrder(keys.map((column) => ({ column, descending: false })));
  let previous: Batch | undefined;
  for await (const batch of sorted) {
    let firstStart = 0;
    while (firstStart < batch.rows && !order.startsRun(previous, batch, firstStart)) firstStart++;
    if (firstStart > 0) yield { kind: 'open', rows: sliceBatch(batch, 0, firstStart) };
    if (firstStart < batch.rows) {
      if (previous !== undefined) yield { kind: 'end' };
      let lastStart = batch.rows - 1;
      while (!order.startsRun(previous, batch, lastStart)) lastStart--;
      if (lastStart > firstStart)
        yield { kind: 'whole', rows: sliceBatch(batch, firstStart, lastStart) };
      yield { kind: 'open', rows: sliceBatch(batch, lastStart, batch.rows) };
    }
    previous = batch;
  }
  if (previous !== undefined) yield { kind: 'end' };
}
