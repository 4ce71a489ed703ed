/** Lets work that reads table after table load the rows of many tables at once. */
import { coldPrefetcher } from './prefetcher.ts';

/**
 * A group is at most this many times as large as the one before. That bounds the wasted loads if a
 * `limit` ends the query early.
 */
const GROWTH = 4;
const MAX_GROUP_TABLES = 16_384;
/** A group aims at this share of a round, so that it is loaded whole even if its tables are larger. */
const ROUND_SHARE = 1 / 2;

/** Whether tables will be read to their ends, or probably only their first blocks. */
export type Reach = 'all' | 'start';

/** The loading of some tables' rows. It stops after one `Prefetcher.roundBytes`. */
export interface TablePrefetch {
  /** What it has asked for so far, cached or not. */
  readonly bytes: number;
  /** Makes the running work wait for it at its next yield. */
  wait(): void;
}

interface Group<Table> {
  readonly tables: readonly Table[];
  readonly prefetches: readonly TablePrefetch[];
}

/**
 * Yields the same tables, and undefined where the work must yield. Once the work is cold, they
 * come in groups for which `prefetch` was called. Each group is loaded while the one before is read.
 */
export function* prefetchedInGroups<Table>(
  tables: Iterable<Table | undefined>,
  prefetch: (group: readonly Table[]) => readonly TablePrefetch[],
): Generator<Table | undefined> {
  let loading: Group<Table> | undefined;
  let listed: Table[] = [];
  let size = 1;
  for (const table of tables) {
    const prefetcher = coldPrefetcher();
    if (table === undefined || prefetcher === undefined) yield table;
    else if (listed.push(table) >= size) {
      const arrived = loading;
      loading = { tables: listed, prefetches: prefetch(listed) };
      listed = [];
      yield* arrived?.tables ?? [];
      yield* waitFor(loading);
      size = nextSize(loading, prefetcher.roundBytes);
    }
  }
  if (loading === undefined) return;
  const last = { tables: listed, prefetches: listed.length > 0 ? prefetch(listed) : [] };
  yield* loading.tables;
  yield* waitFor(last);
  yield* last.tables;
}

function* waitFor({ prefetches }: Group<unknown>): Generator<undefined> {
  for (const prefetch of prefetches) prefetch.wait();
  yield undefined;
}

function nextSize({ tables, prefetches }: Group<unknown>, roundBytes: number): number {
  const bytes = Math.max(1, ...prefetches.map((prefetch) => prefetch.bytes));
  const growth = Math.min(GROWTH, (roundBytes * ROUND_SHARE) / bytes);
  return Math.min(MAX_GROUP_TABLES, Math.ceil(tables.length * growth));
}
