import { ErrorCode, TaosError } from '@tdnode/common';
import { BUILD_LEVEL, Level } from '@tdnode/contracts';
import { statedFormat, type SegmentFormat } from '@tdnode/tsdb';

interface Cluster {
  readonly featureLevel?: () => number;
}

/** The level from which every dnode reads each format. */
const LEVELS: Readonly<Record<SegmentFormat, number>> = {
  1: Level.base,
  2: Level.base,
  3: Level.segmentTicks,
  4: Level.sortedStrings,
};

/** The newest format of segment files that every dnode can read, since replicas send each other theirs. */
export function segmentFormatOf({ featureLevel }: Cluster): SegmentFormat {
  const level = featureLevel?.() ?? BUILD_LEVEL;
  if (level >= LEVELS[4]) return 4;
  return level >= LEVELS[3] ? 3 : 2;
}

/** Throws if the file that begins with these bytes, such as one of a backup, is a segment that some dnode cannot read. */
export function requireReadable(name: string, start: Uint8Array, cluster: Cluster): void {
  const format = statedFormat(start);
  if (format === undefined || format <= segmentFormatOf(cluster)) return;
  throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, {
    detail: `${name} has segment format ${format}, which needs feature level ${LEVELS[format]}; upgrade all dnodes first`,
  });
}
