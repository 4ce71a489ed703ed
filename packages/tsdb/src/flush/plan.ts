/** Plans a flush: one new segment for each partition that has rows in the memtable. Pure. */
import type { PartitionSpan } from '../partition.ts';

/** One file to be written. */
export interface FlushStep {
  readonly partition: number;
  readonly seq: number;
  /** The partition's time range, inclusive. */
  readonly from: number;
  readonly to: number;
}

/** Returns one step per partition, numbered from `nextSeq`. `partitions` must ascend. */
export function planFlush(
  partitions: readonly number[],
  nextSeq: number,
  span: PartitionSpan,
): FlushStep[] {
  return partitions.map((partition, i) => ({
    partition,
    seq: nextSeq + i,
    from: span.from(partition),
    to: span.last(partition),
  }));
}
