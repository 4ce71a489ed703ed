/** Which partitions hold only rows that are older than the database keeps. Pure. */
import type { SegmentEntry } from '../manifest/manifest.ts';

/**
 * The partitions, ascending, that end before `oldest`, the first time that is kept. `partitionEnd` gives a partition's
 * last time.
 */
export function planRetention(
  segments: readonly Pick<SegmentEntry, 'partition'>[],
  partitionEnd: (partition: number) => number,
  oldest: number,
): number[] {
  const partitions = new Set(segments.map(({ partition }) => partition));
  return [...partitions]
    .filter((partition) => partitionEnd(partition) < oldest)
    .toSorted((a, b) => a - b);
}
