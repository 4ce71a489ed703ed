/** What a continuous query tells its user when its results may differ from its select. */
import { WHOLE_SOURCE, type TimeSpan } from '@tdnode/contracts';
import { spanOfStarts, type Skipped } from './result-table.ts';
import type { SourcePartitions } from './source-partitions.ts';
import type { Gap } from './stream-feed.ts';

const GAP_CAUSES: Readonly<Record<Gap, string>> = {
  removed: 'it fell behind the retained WAL (feedKeep, feedMaxSize)',
  abandoned:
    'its position is from a history that was abandoned by a repair, a takeover or a restored data folder',
  replaced: 'a lost vgroup of its source was restored',
};

/** For changes that the feed no longer has. */
export function describeGap(gap: Gap): string {
  return `${GAP_CAUSES[gap]}, so all its windows are computed again`;
}

/** For windows that keep their results because of a loss. */
export function describeSkipped(skipped: readonly Skipped[], source: SourcePartitions): string {
  const { from, to } = spanOfStarts(skipped);
  const times = `${source.printTime(from)} to ${source.printTime(source.parts.plan.windows.end(to))}`;
  const [first, ...others] = new Set(skipped.map(({ partition }) => partition));
  const more = others.length === 0 ? '' : ` and ${others.length} more`;
  const tables = first === WHOLE_SOURCE ? '' : ` for table ${first!}${more}`;
  return `late rows and corrections from ${times} are skipped${tables}, because the stored results may include rows that were deleted, dropped or have expired; recalculate stream computes them from the rows that are left`;
}

/** For windows that are not computed because of expiry. */
export function describeExpired({ from, to }: TimeSpan, source: SourcePartitions): string {
  return `rows from ${source.printTime(from)} to ${source.printTime(to)} are skipped, because other rows of their windows have expired`;
}

/** For intervals that were computed before a tag was set. */
export function describeMoved(at: number, source: SourcePartitions): string {
  return `a tag was set at ${source.printTime(at)}, and earlier results count its table under the former value; recalculate stream moves them`;
}
