import { COUNTERS_PER_VALUE, MAX_COUNTERS } from '../tuning/thresholds.ts';

/** How many values of a list are sampled to guess its decimals and its range. */
const SAMPLE = 64;
const MAX_SCALE = 1e6;
/** The range is widened at each end by this share, since a sample misses the extremes. */
const MARGIN = 1 / 4;
const MAX_COUNT = 2 ** 32 - 1;

/** The numbers `step / scale`, for `length` integers `step` from `first` on. */
interface Grid {
  readonly scale: number;
  /** Whether they are rounded to single precision, as FLOAT values are. */
  readonly isSingle: boolean;
  readonly first: number;
  readonly length: number;
}

/**
 * Counts numbers that have few decimals and lie in a short range, as most measurements do. Each
 * such number has a counter, which is found by arithmetic. A number is counted only if its counter
 * gives it back exactly.
 */
export class DecimalCounts {
  readonly grid: Grid;
  readonly #counts: Uint32Array;
  /** The values that these counters, and those that they replace, have counted. */
  total: number;

  constructor(grid: Grid, total: number) {
    this.grid = grid;
    this.total = total;
    this.#counts = new Uint32Array(grid.length);
  }

  get byteSize(): number {
    return this.#counts.byteLength;
  }

  /** Counts the values that have a counter. Moves the others to the front, and returns their number. */
  take(values: Float64Array): number {
    // A counter could overflow.
    if (this.total + values.length > MAX_COUNT) return values.length;
    const { scale, isSingle, first, length } = this.grid;
    const counts = this.#counts;
    let left = 0;
    for (let i = 0; i < values.length; i++) {
      const value = values[i]!;
      const step = stepOf(value, scale);
      const at = step - first;
      if (at >= 0 && at < length && valueAt(step, scale, isSingle) === value && !isMinusZero(value))
        counts[at | 0]!++;
      else values[left++] = value;
    }
    this.total += values.length - left;
    return left;
  }

  /** The values that occur once, and the others, each followed by its count. */
  contents(): { readonly single: Float64Array; readonly counted: Float64Array } {
    const { scale, isSingle, first } = this.grid;
    const counts = this.#counts;
    let singles = 0;
    let repeated = 0;
    for (let at = 0; at < counts.length; at++) {
      singles += +(counts[at] === 1);
      repeated += +(counts[at]! > 1);
    }
    const single = new Float64Array(singles);
    const counted = new Float64Array(2 * repeated);
    for (let at = 0, singleAt = 0, countedAt = 0; at < counts.length; at++) {
      const count = counts[at]!;
      if (count === 0) continue;
      const value = valueAt(first + at, scale, isSingle);
      if (count === 1) single[singleAt++] = value;
      else {
        counted[countedAt++] = value;
        counted[countedAt++] = count;
      }
    }
    return { single, counted };
  }
}

/**
 * Creates empty counters that cover a sample of `values`, and also the range of `known`, the
 * earlier counters that could not take them. Undefined if the values have too many decimals, or too
 * wide a range for their number.
 */
export function countersFor(
  values: Float64Array,
  isSingle: boolean,
  known: DecimalCounts | undefined,
): DecimalCounts | undefined {
  let scale = known?.grid.scale ?? 1;
  let least = known === undefined ? Infinity : known.grid.first / scale;
  let greatest = known === undefined ? -Infinity : least + (known.grid.length - 1) / scale;
  let isCovered = true;
  for (let i = 0; i < SAMPLE; i++) {
    const value = values[Math.floor((i * values.length) / SAMPLE)]!;
    // These never get a counter.
    if (!Number.isFinite(value) || isMinusZero(value)) continue;
    while (valueAt(stepOf(value, scale), scale, isSingle) !== value) {
      scale *= 10;
      if (scale > MAX_SCALE) return undefined;
    }
    isCovered &&= value >= least && value <= greatest && scale === known?.grid.scale;
    least = Math.min(least, value);
    greatest = Math.max(greatest, value);
  }
  // New counters would take no more of these values than the known ones.
  if (isCovered) return undefined;
  const steps = stepOf(greatest, scale) - stepOf(least, scale) + 1;
  const margin = Math.ceil(steps * MARGIN);
  const grid = {
    scale,
    isSingle,
    first: stepOf(least, scale) - margin,
    length: steps + 2 * margin,
  };
  const total = known?.total ?? 0;
  const maxLength = Math.min(
    MAX_COUNTERS.value,
    COUNTERS_PER_VALUE.value * (total + values.length),
  );
  const isExact = Number.isSafeInteger(Math.abs(grid.first) + grid.length);
  return isExact && grid.length <= maxLength ? new DecimalCounts(grid, total) : undefined;
}

function stepOf(value: number, scale: number): number {
  return Math.floor(value * scale + 0.5);
}

function valueAt(step: number, scale: number, isSingle: boolean): number {
  return isSingle ? Math.fround(step / scale) : step / scale;
}

function isMinusZero(value: number): boolean {
  return value === 0 && 1 / value < 0;
}
