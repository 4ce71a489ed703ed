/** Finds the partitions whose rows are all older than the retention period. Pure. */
import type { SegmentEntry } from '../manifest/manifest.ts';

/**
 * The partitions, ascending, that end before `oldest`, the earliest time to keep. `partitionEnd`
 * returns a partition's last timestamp.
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
