/**
 * Aggregates rows `[from, to)` of doubles. Values in a vector from `borrowVector` go to a
 * WebAssembly kernel, and others to a plain loop. Both add in the same order, so a result does not
 * depend on which of them computed it.
 */
import { instanceHolding, type Instance } from './instance.ts';

/** For fewer rows, a plain loop is as fast as the call of a kernel. */
const MIN_KERNEL_ROWS = 64;

/** The k-th range is `[from[k], to[k])`. None is empty, and they do not overlap. */
export interface Ranges {
  readonly from: Int32Array;
  readonly to: Int32Array;
  readonly count: number;
}

/** What is computed for each range. The numbers are those of the kernel. */
export const Reduction = { SUM: 0, MAX: 1, MIN: -1 } as const;
/** One of the values of `Reduction`. */
export type Reduction = (typeof Reduction)[keyof typeof Reduction];

let results = new Float64Array(0);

function instanceFor(data: Float64Array, rows: number): Instance | undefined {
  return rows < MIN_KERNEL_ROWS ? undefined : instanceHolding(data);
}

/** The sum of values without NaN. */
export function sumDense(data: Float64Array, from: number, to: number): number {
  const own = instanceFor(data, to - from);
  if (own === undefined) return plainSum(data, from, to);
  return own.kernels.sum(data.byteOffset + 8 * from, data.byteOffset + 8 * to);
}

/** The least value that is not NaN, or Infinity. */
export function minNumber(data: Float64Array, from: number, to: number): number {
  return extreme(data, from, to, Reduction.MIN);
}

/** The greatest value that is not NaN, or -Infinity. */
export function maxNumber(data: Float64Array, from: number, to: number): number {
  return extreme(data, from, to, Reduction.MAX);
}

function extreme(data: Float64Array, from: number, to: number, sign: number): number {
  const own = instanceFor(data, to - from);
  if (own === undefined) return plainExtreme(data, from, to, sign);
  return own.kernels.extreme(data.byteOffset + 8 * from, data.byteOffset + 8 * to, sign);
}

/** `sumDense`, `maxNumber` or `minNumber` of each range. The result is valid until the next call of any kernel. */
export function reduceRanges(
  data: Float64Array,
  ranges: Ranges,
  reduction: Reduction,
): Float64Array {
  const { from, to, count } = ranges;
  const own = count === 0 ? undefined : instanceFor(data, to[count - 1]! - from[0]!);
  if (own === undefined) return plainRanges(data, ranges, reduction);
  own.from.set(from.subarray(0, count));
  own.to.set(to.subarray(0, count));
  const first = own.from.byteOffset;
  const out = own.results.byteOffset;
  own.kernels.reduceRanges(
    data.byteOffset,
    first,
    first + 4 * count,
    own.to.byteOffset,
    out,
    reduction,
  );
  return own.results;
}

/**
 * Writes two numbers to `into`: the sum of the distances of values without NaN from the first of
 * them, and the sum of the squares of those distances.
 */
export function sumDeviations(
  data: Float64Array,
  from: number,
  to: number,
  into: Float64Array,
): void {
  const base = data[from]!;
  const fours = to - ((to - from) % 4);
  const own = instanceFor(data, to - from);
  if (own === undefined) plainDeviations(data, from, fours, into);
  else {
    const at = data.byteOffset;
    own.kernels.deviations(at + 8 * from, at + 8 * fours, own.results.byteOffset, base);
    into[0] = own.results[0]!;
    into[1] = own.results[1]!;
  }
  for (let i = fours; i < to; i++) {
    const distance = data[i]! - base;
    into[0]! += distance;
    into[1]! += distance * distance;
  }
}

function plainRanges(
  data: Float64Array,
  { from, to, count }: Ranges,
  reduction: Reduction,
): Float64Array {
  if (results.length < count) results = new Float64Array(2 * count);
  const out = results;
  if (reduction === Reduction.SUM)
    for (let k = 0; k < count; k++) out[k] = plainSum(data, from[k]!, to[k]!);
  else for (let k = 0; k < count; k++) out[k] = plainExtreme(data, from[k]!, to[k]!, reduction);
  return out;
}

/** Keeps four independent partial sums, so that the processor can overlap the additions. */
function plainSum(data: Float64Array, from: number, to: number): number {
  let a = 0;
  let b = 0;
  let c = 0;
  let d = 0;
  let i = from;
  for (; i + 4 <= to; i += 4) {
    a += data[i]!;
    b += data[i + 1]!;
    c += data[i + 2]!;
    d += data[i + 3]!;
  }
  for (; i < to; i++) a += data[i]!;
  return a + b + (c + d);
}

/** NaN compares false, and so is skipped. */
function plainExtreme(data: Float64Array, from: number, to: number, sign: number): number {
  let best = -Infinity;
  let other = best;
  let i = from;
  for (; i + 2 <= to; i += 2) {
    const value = data[i]! * sign;
    const next = data[i + 1]! * sign;
    best = value > best ? value : best;
    other = next > other ? next : other;
  }
  if (i < to && data[i]! * sign > best) best = data[i]! * sign;
  return (other > best ? other : best) * sign;
}

/** For a multiple of four rows. */
function plainDeviations(data: Float64Array, from: number, to: number, into: Float64Array): void {
  const base = data[from]!;
  let a = 0;
  let b = 0;
  let c = 0;
  let d = 0;
  let aSquares = 0;
  let bSquares = 0;
  let cSquares = 0;
  let dSquares = 0;
  for (let i = from; i < to; i += 4) {
    const w = data[i]! - base;
    const x = data[i + 1]! - base;
    const y = data[i + 2]! - base;
    const z = data[i + 3]! - base;
    a += w;
    b += x;
    c += y;
    d += z;
    aSquares += w * w;
    bSquares += x * x;
    cSquares += y * y;
    dSquares += z * z;
  }
  into[0] = a + c + (b + d);
  into[1] = aSquares + cSquares + (bSquares + dSquares);
}
