/**
 * Loads the newest runs of tables whose latest values are not known yet. A query asks for a few
 * hundred tables at a time, which would cost one wait for the disk per page of the index. So if
 * their tids are consecutive, a growing number of the following tables is loaded too.
 */
import type { Prefetcher } from '@tdnode/common';
import type { CursorSpec, LatestSpec } from '../cursor/scan.ts';
import type { FileSet } from '../manifest/file-set.ts';
import { GroupPrefetch } from './group-prefetch.ts';

/** From this many tables in a request on, requests for the following ones are expected. */
const MANY_TABLES = 128;
const MAX_FOLLOWING_TABLES = 16_384;

/** The tids from `first` to `last`, and their loading. */
interface LoadedSpan {
  readonly first: number;
  readonly last: number;
  readonly group: GroupPrefetch;
}

/** A request for latest values. */
export interface LatestRequest {
  readonly tids: Uint32Array;
  readonly spec: LatestSpec;
  readonly isKnown: (tid: number) => boolean;
}

const lastSpans = new WeakMap<Prefetcher, LoadedSpan>();

/** Makes the query wait for what the request reads, at its next yield. */
export function prefetchLatest(
  prefetcher: Prefetcher,
  files: FileSet,
  request: LatestRequest,
): void {
  const { spec, isKnown } = request;
  const unknown = request.tids.filter((tid) => !isKnown(tid)).sort();
  if (unknown.length === 0) return;
  const first = unknown[0]!;
  let last = unknown.at(-1)!;
  const before = lastSpans.get(prefetcher);
  if (before?.group.isComplete === true && first >= before.first && last <= before.last) return;

  const isDense = unknown.length >= MANY_TABLES && last - first < 2 * unknown.length;
  if (isDense && before !== undefined) last += followingTables(before, prefetcher.roundBytes);
  const tids = isDense
    ? Uint32Array.from({ length: last - first + 1 }, (_, at) => first + at).filter(
        (tid) => !isKnown(tid),
      )
    : unknown;
  const group = new GroupPrefetch(prefetcher, files, {
    tids,
    spec: newestOf(spec),
    reach: 'newest',
  });
  if (isDense) lastSpans.set(prefetcher, { first, last, group });
  group.wait();
}

/**
 * The number of further tables to load: twice as many as last time, but only as many as are
 * expected to fill half a round.
 */
function followingTables({ first, last, group }: LoadedSpan, roundBytes: number): number {
  const growth = Math.min(2, roundBytes / 2 / Math.max(1, group.bytes));
  return Math.min(MAX_FOLLOWING_TABLES, Math.floor((last - first + 1) * growth));
}

/**
 * A block's rows are loaded only if a column has NULLs, since the statistics have the last value of
 * any other.
 */
function newestOf({ colIds, types }: LatestSpec): CursorSpec {
  return {
    colIds,
    types,
    from: -Infinity,
    to: Infinity,
    descending: true,
    needsRows: (block) => colIds.some((_, i) => block.stats(i)?.nullCount !== 0),
  };
}
