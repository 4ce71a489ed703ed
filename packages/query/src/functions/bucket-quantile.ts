/** A quantile of a histogram with cumulative buckets, by the rules of Prometheus. Pure. */

/** A list of buckets has the upper bound and the count of each, in turn. */
export const BUCKET_LENGTH = 2;
const COUNT = 1;

/** Counts that differ by less than this share differ only by the rounding of their sums. */
const ROUNDING = 1e-12;

/** `buckets` have distinct, ascending bounds. Returns NaN where Prometheus does. */
export function bucketQuantile(fraction: number, buckets: Float64Array): number {
  if (fraction < 0) return -Infinity;
  if (fraction > 1) return Infinity;
  const last = buckets.length - BUCKET_LENGTH;
  if (last <= 0 || buckets[last] !== Infinity) return NaN;
  let total = buckets[COUNT]!;
  for (let at = BUCKET_LENGTH; at <= last; at += BUCKET_LENGTH)
    total = cumulative(total, buckets[at + COUNT]!);
  if (total === 0) return NaN;

  const rank = fraction * total;
  let lowerBound = 0;
  let below = 0;
  for (let at = 0; at < last; at += BUCKET_LENGTH) {
    const bound = buckets[at]!;
    const count = at === 0 ? buckets[COUNT]! : cumulative(below, buckets[at + COUNT]!);
    if (count >= rank) {
      // The first bucket is assumed to begin at 0. If it ends at or below 0, its bound is the
      // result.
      if (at === 0 && bound <= 0) return bound;
      return lowerBound + (bound - lowerBound) * ((rank - below) / (count - below));
    }
    lowerBound = bound;
    below = count;
  }
  // The rank is in the last bucket, whose upper bound is infinite, so return its lower bound.
  return lowerBound;
}

/**
 * A bucket's count, corrected to be no less than that of the bucket before it. A scrape may have
 * read the two at different moments.
 */
function cumulative(before: number, count: number): number {
  const isRounding = count - before < ROUNDING * (Math.abs(count) + Math.abs(before));
  return count < before || isRounding ? before : count;
}
