import { batchRows } from '@tdnode/common';
import type { Batch } from '@tdnode/common';
import { LimitCut } from './limit-cut.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { claimOrSpill } from './row-store.ts';
import { takeBatch } from '../../operators/vectors.ts';
import { SortBuffer, type RowShape } from '../../sort/sort-buffer.ts';
import { SortedRuns } from '../../sort/sorted-runs.ts';
import { TopFilter } from '../../sort/top-filter.ts';
import { SHARE_OF_SORTED_RUN } from '../../tuning/thresholds.ts';

/** Rows that are compared or copied between two pauses. */
const ROWS_PER_PAUSE = 32_768;

/** The specification of a sort. */
export interface Sorting extends RowShape {
  /** The most rows to output. */
  readonly limit: number | undefined;
  /** The positions of the columns to output. */
  readonly shown: readonly number[];
}

/**
 * Sorts rows by any of their columns, applies the limit, and drops hidden columns. With a limit,
 * rows that can no longer be in the result are discarded on arrival. Rows that do not fit in
 * memory spill to disk as sorted runs, if the host has `newFile`.
 */
export async function* sortRows(
  rows: AsyncIterable<Batch>,
  sorting: Sorting,
  host: Pick<RunningHost, 'pause' | 'memory' | 'newFile' | 'expect'>,
): AsyncGenerator<Batch> {
  const { types, limit } = sorting;
  if (limit === 0) return;
  const { memory, newFile, pause } = host;
  const size = batchRows(types.length);
  const maxRows = limit ?? Infinity;
  const buffer = new SortBuffer(sorting);
  const top = limit === undefined ? undefined : new TopFilter(sorting.keys, limit);
  const claim = memory.claim();
  const memoryBytes = memory.budgetBytes * SHARE_OF_SORTED_RUN.value;
  const runs = newFile && new SortedRuns(sorting, { newFile, pause, memoryBytes });
  try {
    for await (const batch of rows) {
      if (top === undefined) buffer.add(batch);
      else await addFirst(batch, buffer, top, pause);
      if (runs === undefined) claimOrSpill(claim, buffer.bytes, host);
      else if (buffer.bytes > memoryBytes || !claim.trySet(buffer.bytes)) {
        await runs.add(buffer, maxRows);
        claim.set(0);
      }
    }
    if (runs === undefined || runs.isEmpty) {
      for await (const batch of buffer.sorted(maxRows, size, pause)) yield shownOf(batch, sorting);
      return;
    }
    await runs.add(buffer, maxRows);
    claim.set(runs.mergeBytes);
    const cut = new LimitCut({ limit, offset: 0 });
    for await (const batch of runs.merged(size)) {
      const part = cut.apply(batch);
      if (part !== undefined) yield shownOf(part, sorting);
      if (cut.isDone) return;
    }
  } finally {
    claim.set(0);
    runs?.close();
  }
}

async function addFirst(
  batch: Batch,
  buffer: SortBuffer,
  top: TopFilter,
  pause: () => Promise<void>,
): Promise<void> {
  const rows = top.select(
    { selection: undefined, from: 0, to: batch.rows },
    { vectorOf: (column) => batch.columns[column], values: [] },
  );
  if (rows.length > 0) buffer.add(rows.length === batch.rows ? batch : takeBatch(batch, rows));
  if (buffer.rows < top.maxRows) return;
  const steps = buffer.keepFirst(top.count);
  let step = steps.next();
  for (let work = 0; step.done !== true; step = steps.next()) {
    work += step.value;
    if (work < ROWS_PER_PAUSE) continue;
    work = 0;
    await pause();
  }
  top.tighten(step.value);
}

function shownOf({ rows, columns }: Batch, { shown }: Sorting): Batch {
  return { rows, columns: shown.map((i) => columns[i]!) };
}
