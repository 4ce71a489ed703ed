/**
 * Sorting rows by any of their columns. With a limit only so many are held as could still be among the first. What has no room in
 * memory goes to disk in sorted runs, where the thread has a disk.
 */
import { batchRows, MAX_BATCH_ROWS } from '@tdnode/common';
import type { Batch } from '@tdnode/common';
import { LimitCut } from '../exec/limit-cut.ts';
import type { RunningHost } from '../exec/plan-host.ts';
import { HeldRows, type RowShape } from './held-rows.ts';
import { SortedRuns } from './sorted-runs.ts';

/** Rows beyond the limit that are held before they are sorted out. */
const SPARE_ROWS = 16 * MAX_BATCH_ROWS;

/** Of a query's memory, where there is a disk: more gains little, and others want it. */
const SHARE_OF_RUN = 1 / 4;

/** What is to be done with the rows. */
export interface Sorting extends RowShape {
  /** The most rows that are handed out. */
  readonly limit: number | undefined;
  /** Numbers of the columns that are handed out. */
  readonly shown: readonly number[];
}

/** The rows in order, cut, and without hidden columns. */
export async function* sortRows(
  rows: AsyncIterable<Batch>,
  sorting: Sorting,
  host: Pick<RunningHost, 'pause' | 'memory' | 'newFile'>,
): AsyncGenerator<Batch> {
  const { types, limit } = sorting;
  const { memory, newFile, pause } = host;
  const size = batchRows(types.length);
  const most = limit ?? Infinity;
  const held = new HeldRows(sorting, pause);
  const claim = memory.claim();
  const memoryBytes = memory.budgetBytes * SHARE_OF_RUN;
  const runs = newFile && new SortedRuns(sorting, { newFile, pause, memoryBytes });
  try {
    for await (const batch of rows) {
      held.add(batch);
      if (held.rows > most + SPARE_ROWS) await held.keepFirst(most, size);
      if (runs === undefined) claim.set(held.bytes);
      else if (held.bytes > memoryBytes || !claim.fits(held.bytes)) {
        await runs.add(held, most);
        claim.set(0);
      }
    }
    if (runs === undefined || runs.isEmpty) {
      for await (const batch of held.sorted({ from: 0, to: most, size }))
        yield shownOf(batch, sorting);
      return;
    }
    await runs.add(held, most);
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

function shownOf({ rows, columns }: Batch, { shown }: Sorting): Batch {
  return { rows, columns: shown.map((i) => columns[i]!) };
}
