import { CorruptionError, isSystemError } from '@tdnode/common';
import { findRows } from '../cursor/find-rows.ts';
import type { BlockCursor, CursorSpec } from '../cursor/scan.ts';
import type { TimeRange } from '../manifest/manifest.ts';

/**
 * Returns ranges that contain a table's rows with the ascending `times`, and none of its other rows.
 * Consecutive rows share a range, so correcting all rows of a day takes few tombstones.
 */
export function coveringRanges(
  times: Float64Array,
  open: (spec: CursorSpec) => BlockCursor,
): readonly TimeRange[] {
  const spec = { colIds: [], types: [], from: times[0]!, to: times.at(-1)!, descending: false };
  const ranges: { from: number; to: number }[] = [];
  let adjacent = -1;
  try {
    findRows(open(spec), times, (at, _block, _row, position) => {
      if (position === adjacent) ranges.at(-1)!.to = times[at]!;
      else ranges.push({ from: times[at]!, to: times[at]! });
      adjacent = position + 1;
    });
    return ranges;
  } catch (error) {
    if (!(error instanceof CorruptionError) && !isSystemError(error)) throw error;
    // A logged write must be applied. Unreadable rows may lie anywhere, so each time gets a range.
    return Array.from(times, (time) => ({ from: time, to: time }));
  }
}
