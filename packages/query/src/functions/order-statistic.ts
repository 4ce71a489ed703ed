/**
 * Selects the k-th smallest of many numbers by quickselect. For large inputs, a sorted sample first
 * brackets the k-th value.
 */
import { MIN_SAMPLED_VALUES } from '../tuning/thresholds.ts';
import { NO_DOUBLES } from './short-arrays.ts';

const SAMPLE = 2048;
/** Sample positions kept on each side of the expected one: seven standard deviations. */
const SAMPLE_MARGIN = 160;
/** Its multiples spread the pivots evenly, whatever the order of the values. */
const GOLDEN_RATIO = 0.618_033_988_75;

type Neighbours = readonly [number, number];

/**
 * The values at ranks `rank` and `rank + 1`, counted from 0. The greatest value is its own
 * neighbour. `counted` has more values, each followed by how often it occurs; none of them is -0.
 * Both arrays may be reordered.
 */
export function neighbours(values: Float64Array, rank: number, counted = NO_DOUBLES): Neighbours {
  const isSampled = counted.length === 0 && values.length >= MIN_SAMPLED_VALUES.value;
  const bracket = isSampled ? bySample(values, rank) : undefined;
  const found =
    bracket === undefined
      ? select(values, counted, rank, NaN)
      : select(bracket.values, counted, rank - bracket.below, bracket.above);
  return found[0] === 0 ? [zeroAt(values, counted, rank), found[1]] : found;
}

/** The number of values that `counted` stands for. */
export function totalCount(counted: Float64Array, from = 0, to = counted.length): number {
  let total = 0;
  for (let at = from; at < to; at += 2) total += counted[at + 1]!;
  return total;
}

/** `next` is the smallest value above all of these, or NaN. */
function select(
  values: Float64Array,
  counted: Float64Array,
  rank: number,
  next: number,
): Neighbours {
  // The candidates are `values[from, to)` and `counted[countedFrom, countedTo)`.
  let from = 0;
  let to = values.length;
  let countedFrom = 0;
  let countedTo = counted.length;
  let wanted = rank;
  let above = next;
  for (let round = 1; ; round++) {
    const place = (round * GOLDEN_RATIO) % 1;
    const pairs = (countedTo - countedFrom) / 2;
    const pivot =
      to - from >= pairs
        ? values[from + Math.floor(place * (to - from))]!
        : counted[countedFrom + 2 * Math.floor(place * pairs)]!;
    const lowerEnd = moveLower(values, from, to, pivot);
    const countedLowerEnd = moveCounted(counted, countedFrom, countedTo, pivot, false);
    const lower = lowerEnd - from + totalCount(counted, countedFrom, countedLowerEnd);
    if (wanted < lower) {
      to = lowerEnd;
      countedTo = countedLowerEnd;
      above = pivot;
      continue;
    }
    from = moveEqual(values, lowerEnd, to, pivot);
    countedFrom = moveCounted(counted, countedLowerEnd, countedTo, pivot, true);
    wanted -= lower + from - lowerEnd + totalCount(counted, countedLowerEnd, countedFrom);
    // Now rank 0 is the first value above the pivot.
    if (wanted < -1) return [pivot, pivot];
    if (from === to && countedFrom === countedTo) return [pivot, above === above ? above : pivot];
    if (wanted === -1)
      return [
        pivot,
        Math.min(least(values, from, to, 1), least(counted, countedFrom, countedTo, 2)),
      ];
  }
}

/** Moves the values below the pivot to the front, without a branch. Returns where they end. */
function moveLower(values: Float64Array, from: number, to: number, pivot: number): number {
  let end = from;
  for (let at = from; at < to; at++) {
    const value = values[at]!;
    values[at] = values[end]!;
    values[end] = value;
    end += +(value < pivot);
  }
  return end;
}

/** Like `moveLower`, for the values that do not exceed the pivot. */
function moveEqual(values: Float64Array, from: number, to: number, pivot: number): number {
  let end = from;
  for (let at = from; at < to; at++) {
    const value = values[at]!;
    if (value > pivot) continue;
    values[at] = values[end]!;
    values[end++] = value;
  }
  return end;
}

/** Like `moveLower`, for pairs of value and count. */
function moveCounted(
  counted: Float64Array,
  from: number,
  to: number,
  pivot: number,
  takesEqual: boolean,
): number {
  let end = from;
  for (let at = from; at < to; at += 2) {
    const value = counted[at]!;
    const count = counted[at + 1]!;
    counted[at] = counted[end]!;
    counted[at + 1] = counted[end + 1]!;
    counted[end] = value;
    counted[end + 1] = count;
    end += 2 * +(takesEqual ? !(value > pivot) : value < pivot);
  }
  return end;
}

function least(values: Float64Array, from: number, to: number, step: number): number {
  let found = Infinity;
  for (let at = from; at < to; at += step) if (values[at]! < found) found = values[at]!;
  return found;
}

/** The zero at a rank. Comparisons do not tell the two apart, but -0 ranks first. */
function zeroAt(values: Float64Array, counted: Float64Array, rank: number): number {
  let negative = 0;
  for (let at = 0; at < values.length; at++)
    if (values[at]! < 0 || Object.is(values[at], -0)) negative++;
  for (let at = 0; at < counted.length; at += 2) if (counted[at]! < 0) negative += counted[at + 1]!;
  return rank < negative ? -0 : 0;
}

interface Bracket {
  readonly values: Float64Array;
  /** The number of lower values. */
  readonly below: number;
  /** The smallest of the higher values; NaN if there is none. */
  readonly above: number;
}

/**
 * The values around a rank, bracketed by a sample. Undefined if the bracket misses the rank or
 * contains too many values.
 */
function bySample(values: Float64Array, rank: number): Bracket | undefined {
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
