/**
 * The start of a bucket of `time_bucket` with a zone. The binder computes that start as a local
 * time, and this function converts it to an instant: the latest one that is not after the row's
 * time.
 *
 * Where clocks go back, a local start that occurs twice begins two buckets, so an hourly total has
 * both hours. With a width of a day or more, only the later occurrence begins one, as in
 * TimescaleDB.
 */
import { MS_PER_DAY, localToLaterUtcMs, type TimeZone } from '@tdnode/common';
import { bucketWidth, NS_PER_DAY, type BucketWidth } from '../bucket-width.ts';
import { instantsOf, ticksPerMs, timestampsOf, type Instants } from '../instants.ts';
import { literalOf } from '../literals.ts';
import type { Evaluation, ScalarFunction } from '../scalar-function.ts';
import { fixedBuckets } from '../time-buckets.ts';
import { UTC, isInTicks, type ShapeRule } from '../time-shape.ts';
import { INTERNAL } from './internal.ts';

/** Whether a width is a day or more, so that a repeated hour does not split a bucket in two. */
export function isLongWidth({ months, nanoseconds }: BucketWidth): boolean {
  return months > 0 || nanoseconds >= NS_PER_DAY;
}

/**
 * For widths below a day: overwrites each time with the start of its bucket. The buckets lie on a
 * fixed grid, which is aligned by one of the zone's offsets.
 */
function shortBuckets(width: bigint, times: Instants, starts: Instants, rows: Evaluation): void {
  const { from, to, zone } = rows;
  const lastTick = ticksPerMs(rows) - 1;
  for (let row = from; row < to; row++) {
    const time = times.ms[row]!;
    const localStart = starts.ms[row]!;
    if (Number.isNaN(time + localStart)) continue;
    const ownOffset = zone.offsetMs(time);
    // This differs from `ownOffset` if the clocks have changed since the bucket began. The grid of
    // the start's offset then applies.
    const startOffset = zone.offsetMs(localStart - ownOffset);
    starts.ms[row] = localStart - startOffset;
    if (startOffset <= ownOffset) continue;
    // The clocks have gone back, and no bucket has begun since. But some may have begun during the
    // first pass of the repeated hour, so take the bucket of the last instant before the change.
    times.ms[row] = lastMsAt(zone, startOffset, localStart - ownOffset, time);
    times.ticks[row] = lastTick;
  }
  fixedBuckets(width, times, starts, rows);
}

/** The last millisecond with an offset that the zone has at `from`, and no longer at `to`. */
function lastMsAt(zone: TimeZone, offsetMs: number, from: number, to: number): number {
  let [low, high] = [from, to];
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (zone.offsetMs(middle) === offsetMs) low = middle;
    else high = middle;
  }
  return low;
}

/**
 * For widths of a day or more: overwrites each time with the start of its bucket. If that start is
 * still in the future, as it can be in a repeated hour, the previous bucket's start is used.
 */
function longBuckets(
  times: Instants,
  starts: Instants,
  previous: Instants,
  rows: Evaluation,
): void {
  const { from, to, zone } = rows;
  const { ms, ticks } = times;
  for (let row = from; row < to; row++) {
    if (Number.isNaN(ms[row]! + starts.ms[row]!)) {
      ms[row] = NaN;
      continue;
    }
    const start = localToLaterUtcMs(zone, starts.ms[row]!);
    const hasBegun = start === ms[row] ? starts.ticks[row]! <= ticks[row]! : start < ms[row]!;
    ms[row] = hasBegun ? start : localToLaterUtcMs(zone, previous.ms[row]!);
    ticks[row] = (hasBegun ? starts : previous).ticks[row]!;
  }
}

const zonedShape: ShapeRule = (call) => {
  const { args, zone } = call;
  const [, , start] = args;
  if (!isInTicks(start, call)) return undefined;
  if (zone === UTC) return start;
  if (start.kind !== 'rising' || start.start !== 'local' || start.shiftMs !== 0) return undefined;
  const { buckets } = start;
  if (buckets.zone !== zone) return undefined;
  const isLong = buckets.grid.months > 0 || buckets.grid.widthMs >= MS_PER_DAY;
  const reading = isLong ? 'later pass' : 'each pass';
  return { ...start, buckets: { ...buckets, reading }, start: 'neither' };
};

/** Takes the width, the time, its bucket's local start and, for a long width, that of the previous bucket. */
export const zonedBucket: ScalarFunction = {
  ...INTERNAL,
  name: 'pg zoned bucket',
  arity: [3, 4],
  trend: 'none',
  overTime: zonedShape,
  neverFails: true,
  evaluate([literal, time, start, previous], evaluation) {
    const tickNs = BigInt(1e6 / ticksPerMs(evaluation));
    const { nanoseconds } = evaluation.compiled(() =>
      bucketWidth(literalOf(literal!, 'the width of time_bucket'), tickNs),
    );
    const times = instantsOf(time!, evaluation);
    const starts = instantsOf(start!, evaluation);
    if (previous === undefined) shortBuckets(nanoseconds / tickNs, times, starts, evaluation);
    else longBuckets(times, starts, instantsOf(previous, evaluation), evaluation);
    return timestampsOf('time_bucket', times, evaluation);
  },
};
