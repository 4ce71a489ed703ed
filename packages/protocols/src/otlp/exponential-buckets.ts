/**
 * The buckets of an exponential histogram as Prometheus' cumulative ones. In OTLP, bucket `i` has the
 * magnitudes above baseⁱ and up to baseⁱ⁺¹, where base = 2^(2^-scale). Pure.
 *
 * Each bound is a series, and senders change their scale and range as values arrive. So all bounds lie
 * on one grid: a *step* n stands for 2^(n/8), and finer buckets are merged, which OTLP makes exact.
 */
import { numberIn } from '../body-text.ts';
import { arrayOf, membersOf, type Members } from './json-values.ts';

/** An upper bound, and the number of values up to it. */
export type Bucket = readonly [bound: number, count: bigint];

/** Neighbouring bounds differ by 9 %. */
const MAX_SCALE = 3;
const STEPS_PER_DOUBLING = 2 ** MAX_SCALE;
/** Far beyond the scales at which a double's range has one bucket, or a bucket has one double. */
const SCALE_LIMIT = 100;
/** No double has a greater step. */
const STEP_LIMIT = 1075 * STEPS_PER_DOUBLING;

/**
 * Queries add up the buckets of several series or times by their bounds, and a point that lacks a bound
 * is missing in that sum. So empty buckets follow the last one: all of them for `FINE_DOUBLINGS`, and
 * then those at powers of two.
 */
const FINE_DOUBLINGS = 4;
const PADDED_DOUBLINGS = 16;
/** The exponents of the empty buckets of a point whose values are all zero or negative. */
const USUAL_EXPONENTS = { from: -12, to: 24 };

/** The buckets of one sign. */
interface Side {
  /** The step of the first bucket's lower magnitude. */
  readonly first: number;
  /** The steps in a bucket. */
  readonly width: number;
  readonly counts: readonly bigint[];
}

/** Returns the buckets by ascending bounds, or the reason why the point is invalid. */
export function exponentialBuckets(dataPoint: Members): Bucket[] | string {
  const scale = integerOf(dataPoint['scale']);
  if (scale === undefined || Math.abs(scale) > SCALE_LIMIT) return 'the scale is invalid';
  const negative = sideOf(membersOf(dataPoint['negative']), scale);
  const positive = sideOf(membersOf(dataPoint['positive']), scale);
  const zeros = countOf(dataPoint['zeroCount']);
  const threshold = Number(numberIn(dataPoint['zeroThreshold'] ?? 0));
  if (negative === undefined || positive === undefined || zeros === undefined)
    return 'an offset or a count of the buckets is invalid';
  if (!(threshold >= 0 && threshold < Infinity)) return 'zeroThreshold is invalid';

  const buckets: Bucket[] = [];
  let below = 0n;
  // A bound within the zero bucket, or beyond the doubles, leaves its values to the next one.
  const add = (bound: number): void => {
    if (Math.abs(bound) > threshold && Number.isFinite(bound)) buckets.push([bound, below]);
  };
  if (negative.counts.length > 0) {
    const { first, width, counts } = negative;
    for (let i = counts.length; i >= 0; i--) {
      below += counts[i] ?? 0n;
      add(-magnitudeAt(first + i * width));
    }
    for (const step of paddingAfter(-first, width)) add(-magnitudeAt(-step));
    if (threshold > 0) buckets.push([-threshold, below]);
  }
  below += zeros;
  buckets.push([threshold, below]);
  if (positive.counts.length > 0) {
    const { first, width, counts } = positive;
    for (let i = 0; i <= counts.length; i++) {
      below += counts[i - 1] ?? 0n;
      add(magnitudeAt(first + i * width));
    }
    for (const step of paddingAfter(first + counts.length * width, width)) add(magnitudeAt(step));
  } else if (below > 0n) {
    for (let exponent = USUAL_EXPONENTS.from; exponent <= USUAL_EXPONENTS.to; exponent++)
      add(2 ** exponent);
  }
  const count = countOf(dataPoint['count']) ?? 0n;
  buckets.push([Infinity, count > below ? count : below]);
  return buckets;
}

/** Merges the buckets to at most `MAX_SCALE`. Undefined if they are invalid. */
function sideOf({ offset: givenOffset, bucketCounts }: Members, scale: number): Side | undefined {
  const offset = integerOf(givenOffset);
  if (offset === undefined) return undefined;
  const merged = 2 ** Math.max(0, scale - MAX_SCALE);
  const firstIndex = Math.floor(offset / merged);
  const counts: bigint[] = [];
  for (const [i, given] of arrayOf(bucketCounts).entries()) {
    const count = countOf(given);
    if (count === undefined) return undefined;
    const at = Math.floor((offset + i) / merged) - firstIndex;
    counts[at] = (counts[at] ?? 0n) + count;
  }
  const width = 2 ** Math.max(0, MAX_SCALE - scale);
  return { first: firstIndex * width, width, counts };
}

/** The steps of the empty buckets after the step `last`. */
function* paddingAfter(last: number, width: number): Generator<number> {
  if (Math.abs(last) > STEP_LIMIT) return;
  const stride = Math.min(width, STEPS_PER_DOUBLING);
  for (let ahead = stride; ahead <= PADDED_DOUBLINGS * STEPS_PER_DOUBLING; ahead += stride) {
    const isPowerOfTwo = (last + ahead) % STEPS_PER_DOUBLING === 0;
    if (isPowerOfTwo || ahead <= FINE_DOUBLINGS * STEPS_PER_DOUBLING) yield last + ahead;
  }
}

function magnitudeAt(step: number): number {
  const exponent = Math.floor(step / STEPS_PER_DOUBLING);
  return 2 ** exponent * 2 ** (step / STEPS_PER_DOUBLING - exponent);
}

/** A signed 32-bit integer. Senders omit a field that is 0. */
function integerOf(given: unknown): number | undefined {
  const number = numberIn(given ?? 0);
  return typeof number === 'number' && number === (number | 0) ? number : undefined;
}

function countOf(given: unknown): bigint | undefined {
  const number = numberIn(given ?? 0);
  if (typeof number !== 'bigint' && !Number.isInteger(number)) return undefined;
  return number! < 0 ? undefined : BigInt(number!);
}
