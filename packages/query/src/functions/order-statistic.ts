/**
 * Selects the k-th smallest of many numbers by quickselect, in place. Among many candidates, a
 * sample gives a pivot close to that value, as in the algorithm of Floyd and Rivest.
 */
import { MIN_SAMPLED_VALUES } from '../tuning/thresholds.ts';
import { NO_DOUBLES } from './short-arrays.ts';

/** Its multiples spread the pivots evenly, whatever the order of the values. */
const GOLDEN_RATIO = 0.618_033_988_75;
const MAX_SAMPLE = 1024;

const samples = new Float64Array(MAX_SAMPLE);

type Neighbours = readonly [number, number];

/**
 * The values at ranks `rank` and `rank + 1`, counted from 0. The greatest value is its own
 * neighbour. `counted` has more values, each followed by how often it occurs; none of them is -0.
 * Both arrays may be reordered.
 */
export function neighbours(values: Float64Array, rank: number, counted = NO_DOUBLES): Neighbours {
  const found = select(values, counted, rank);
  return found[0] === 0 ? [zeroAt(values, counted, rank), found[1]] : found;
}

/** The number of values that `counted` stands for. */
export function totalCount(counted: Float64Array, from = 0, to = counted.length): number {
  let total = 0;
  for (let at = from; at < to; at += 2) total += counted[at + 1]!;
  return total;
}

function select(values: Float64Array, counted: Float64Array, rank: number): Neighbours {
  // The candidates are `values[from, to)` and `counted[countedFrom, countedTo)`.
  let from = 0;
  let to = values.length;
  let countedFrom = 0;
  let countedTo = counted.length;
  let wanted = rank;
  /** The smallest value above the candidates; NaN if there is none. */
  let above = NaN;
  const minSampled = MIN_SAMPLED_VALUES.value;
  for (let round = 1; ; round++) {
    const place = (round * GOLDEN_RATIO) % 1;
    const pairs = (countedTo - countedFrom) / 2;
    let pivot: number;
    if (pairs > to - from) pivot = counted[countedFrom + 2 * Math.floor(place * pairs)]!;
    else if (pairs === 0 && to - from >= minSampled)
      pivot = sampledPivot(values.subarray(from, to), wanted, place);
    else pivot = values[from + Math.floor(place * (to - from))]!;
    const lowerEnd = moveLower(values, from, to, pivot);
    const countedLowerEnd = moveCounted(counted, countedFrom, countedTo, pivot, false);
    const lower = lowerEnd - from + totalCount(counted, countedFrom, countedLowerEnd);
    if (wanted < lower) {
      to = lowerEnd;
      countedTo = countedLowerEnd;
      above = pivot;
      continue;
    }
    if (lower > 0) {
      from = lowerEnd;
      countedFrom = countedLowerEnd;
      wanted -= lower;
      continue;
    }
    // The pivot is the least candidate, so only the removal of its copies makes progress.
    from = moveEqual(values, from, to, pivot);
    countedFrom = moveCounted(counted, countedFrom, countedTo, pivot, true);
    wanted -= from - lowerEnd + totalCount(counted, countedLowerEnd, countedFrom);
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

/**
 * Estimates the value at `rank` from a sample, and errs a little towards the median, so that the
 * wanted rank most likely falls in the smaller side of the partition.
 */
function sampledPivot(values: Float64Array, rank: number, place: number): number {
  const sample = samples.subarray(0, Math.min(MAX_SAMPLE, Math.ceil(Math.sqrt(values.length) / 2)));
  const step = values.length / sample.length;
  for (let i = 0; i < sample.length; i++) sample[i] = values[Math.floor((i + place) * step)]!;
  sample.sort();
  const share = rank / values.length;
  // Two standard deviations of the sample's rank.
  const margin = 2 * Math.sqrt(sample.length * share * (1 - share)) + 1;
  const middle = sample.length / 2;
  const expected = share * sample.length;
  const position =
    share < 1 / 2 ? Math.min(middle, expected + margin) : Math.max(middle, expected - margin);
  return sample[Math.floor(position)]!;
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

/**
 * Returns -0 or 0 for a rank whose value is zero. Comparisons do not tell the two apart, but -0
 * ranks first.
 */
function zeroAt(values: Float64Array, counted: Float64Array, rank: number): number {
  let negative = 0;
  for (let at = 0; at < values.length; at++)
    if (values[at]! < 0 || Object.is(values[at], -0)) negative++;
  for (let at = 0; at < counted.length; at += 2) if (counted[at]! < 0) negative += counted[at + 1]!;
  return rank < negative ? -0 : 0;
}
