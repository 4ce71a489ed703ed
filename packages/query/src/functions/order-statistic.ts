/**
 * Selects the k-th smallest of many numbers without a full sort. For large inputs, a sorted sample
 * first brackets the k-th value. The remaining candidates are counted in equal-width buckets
 * between their minimum and maximum, and the search repeats in the bucket that contains it.
 */
import { maxNumber, minNumber } from '@tdnode/kernels';
import { MAX_SORTED_VALUES, MIN_SAMPLED_VALUES } from '../tuning/thresholds.ts';

const BUCKETS = 4096;
const SAMPLE = 2048;
/** Sample positions kept on each side of the expected one: seven standard deviations. */
const SAMPLE_MARGIN = 160;

/**
 * The values at ranks `rank` and `rank + 1`, counted from 0. A rank past the end gives the greatest
 * value.
 */
export function neighbours(values: Float64Array, rank: number): readonly [number, number] {
  let rest = values;
  let wanted = rank;
  /** The smallest value above the current candidates; NaN if there is none. */
  let above = NaN;
  const sampled = values.length < MIN_SAMPLED_VALUES.value ? undefined : bySample(values, rank);
  if (sampled !== undefined) {
    rest = sampled.values;
    wanted -= sampled.below;
    above = sampled.above;
  }
  while (rest.length > MAX_SORTED_VALUES.value) {
    const least = minNumber(rest, 0, rest.length);
    const greatest = maxNumber(rest, 0, rest.length);
    if (least === greatest)
      return [least, wanted + 1 < rest.length || above !== above ? least : above];
    const scale = BUCKETS / (greatest - least);
    if (!(scale > 0 && scale < Infinity)) break;
    const found = bucketOf(rest, least, scale, wanted);
    if (found.values.length > rest.length * 0.9) break; // outliers keep the buckets from splitting the values
    if (found.above === found.above) above = found.above;
    rest = found.values;
    wanted -= found.below;
  }
  const sorted = rest.slice().sort();
  const next = sorted[wanted + 1];
  return [sorted[wanted]!, next ?? (above === above ? above : sorted[wanted]!)];
}

interface Bucket {
  readonly values: Float64Array;
  /** The number of values in lower buckets. */
  readonly below: number;
  /** The smallest value in higher buckets; NaN if there is none. */
  readonly above: number;
}

/**
 * The values around a rank, bracketed by a sample. Undefined if the bracket misses the rank or
 * contains too many values.
 */
function bySample(values: Float64Array, rank: number): Bucket | undefined {
  const step = Math.floor(values.length / SAMPLE);
  const sample = new Float64Array(SAMPLE);
  for (let i = 0; i < SAMPLE; i++) sample[i] = values[i * step]!;
  sample.sort();
  const position = Math.floor((rank / values.length) * SAMPLE);
  const from = position < SAMPLE_MARGIN ? -Infinity : sample[position - SAMPLE_MARGIN]!;
  const to = position + SAMPLE_MARGIN >= SAMPLE ? Infinity : sample[position + SAMPLE_MARGIN]!;
  const inside = new Float64Array(values.length >> 1);
  let count = 0;
  let below = 0;
  let above = Infinity;
  for (let i = 0; i < values.length; i++) {
    const value = values[i]!;
    if (value < from) below++;
    else if (value > to) {
      if (value < above) above = value;
    } else inside[count++] = value; // writes past the end are dropped; checked below
  }
  if (count > inside.length || rank < below || rank >= below + count) return undefined;
  return {
    values: inside.subarray(0, count),
    below,
    above: below + count < values.length ? above : NaN,
  };
}

/** The bucket that holds a rank. */
function bucketOf(values: Float64Array, least: number, scale: number, rank: number): Bucket {
  const counts = new Uint32Array(BUCKETS + 1);
  for (let i = 0; i < values.length; i++) counts[((values[i]! - least) * scale) | 0]!++;
  let bucket = 0;
  let below = 0;
  while (below + counts[bucket]! <= rank) below += counts[bucket++]!;
  const inside = new Float64Array(counts[bucket]!);
  let at = 0;
  let above = Infinity;
  for (let i = 0; i < values.length; i++) {
    const value = values[i]!;
    const valueBucket = ((value - least) * scale) | 0;
    if (valueBucket < bucket) continue;
    if (valueBucket === bucket) inside[at++] = value;
    else if (value < above) above = value;
  }
  return { values: inside, below, above: below + at < values.length ? above : NaN };
}
