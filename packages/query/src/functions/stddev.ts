/**
 * Standard deviation and variance, of a population or a sample. The state is the count, the mean
 * and the sum of squared deviations. States merge by the formula of Chan, Golub and LeVeque, which
 * stays accurate for large means. An infinity has no deviation, so it makes the result NULL.
 *
 * A double lacks the last digits of a 64-bit integer. So those are measured from an *origin*, which is
 * near the first of them, and which is a fourth column of their state. Other values have the origin 0.
 */
import { SqlType } from '@tdnode/common';
import type { Vector } from '@tdnode/common';
import { grown } from './aggregator.ts';
import type { FunctionCall } from '@tdnode/contracts';
import { sumDeviations } from '@tdnode/kernels';
import type { Aggregator, FunctionDefinition, RowRange } from './aggregator.ts';
import { interpolate } from './interpolate.ts';
import { MostlyZeros } from './mostly-zeros.ts';
import { asNumbers, countValues, remainderAt, sumNumbers } from './ranges.ts';
import { isNumeric } from './types.ts';
import { STORED_DISPERSION } from './stored-states.ts';

/** Scratch space for the sums of deviations and of their squares. */
const deviations = new Float64Array(2);

class Dispersion implements Aggregator {
  readonly #isSample: boolean;
  readonly #takesRoot: boolean;
  readonly #hasWideState: boolean;
  readonly #origins = new MostlyZeros();
  #counts: Float64Array = new Float64Array(0);
  #means: Float64Array = new Float64Array(0);
  #squares: Float64Array = new Float64Array(0);

  constructor({ hasWideState }: FunctionCall, isSample: boolean, takesRoot: boolean) {
    this.#hasWideState = hasWideState === true;
    this.#isSample = isSample;
    this.#takesRoot = takesRoot;
  }

  grow(slots: number): void {
    this.#counts = grown(this.#counts, slots, 0);
    this.#means = grown(this.#means, slots, 0);
    this.#squares = grown(this.#squares, slots, 0);
  }

  add(slot: number, input: Vector, range: RowRange): void {
    const { from, to } = range;
    const data = asNumbers(input, from, to);
    const dense = input.nullCount === 0;
    const count = dense ? to - from : countValues(input, from, to);
    if (count === 0) return;
    const isWide = this.#hasWideState && input.kind === 'i64';
    const origin = isWide ? subtractOrigin(data, input, from, to) : 0;
    if (dense) return this.#addDense(slot, data, from, to, origin);
    const mean = sumNumbers(data, from, to) / count;
    const squares = squaresOf(data, from, to, mean);
    if (Number.isFinite(mean + squares)) this.#combine(slot, count, mean, squares, origin);
    else this.#addEach(slot, data, from, to);
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    const part = (data: Float64Array): Vector => ({
      kind: 'f64',
      data: data.subarray(0, slots),
      nullCount: 0,
    });
    const state = [part(this.#counts), part(this.#means), part(this.#squares)];
    if (this.#hasWideState) state.push(part(this.#origins.toArray(slots)));
    return state;
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const [counts, means, squares, origins] = partial;
    const origin = this.#hasWideState && origins?.kind === 'f64' ? origins.data[row]! : 0;
    if (counts?.kind === 'f64' && means?.kind === 'f64' && squares?.kind === 'f64') {
      this.#combine(slot, counts.data[row]!, means.data[row]!, squares.data[row]!, origin);
    }
    return false;
  }

  hasResult(slot: number): boolean {
    return this.#counts[slot]! > 0;
  }

  result(slots: number): Vector {
    const data = new Float64Array(slots);
    for (let slot = 0; slot < slots; slot++) {
      const divisor = this.#counts[slot]! - (this.#isSample ? 1 : 0);
      const variance = divisor > 0 ? this.#squares[slot]! / divisor : NaN;
      data[slot] = this.#takesRoot ? Math.sqrt(variance) : variance;
    }
    return { kind: 'f64', data, nullCount: -1 };
  }

  /**
   * The one-pass shifted-data algorithm, with the first value as the shift. Since the shift is one
   * of the values, its own squared deviation is part of the result, so the final subtraction loses
   * at most about log₂(count) bits.
   */
  #addDense(slot: number, data: Float64Array, from: number, to: number, origin: number): void {
    const base = data[from]!;
    sumDeviations(data, from, to, deviations);
    const sum = deviations[0]!;
    const count = to - from;
    const mean = sum / count;
    if (!Number.isFinite(deviations[1])) return this.#addEach(slot, data, from, to);
    const squares = deviations[1]! - mean * sum;
    this.#combine(slot, count, base + mean, squares > 0 ? squares : 0, origin);
  }

  /** For infinities, and for values so large that their sums overflow. Integers are neither. */
  #addEach(slot: number, data: Float64Array, from: number, to: number): void {
    for (let i = from; i < to; i++) if (data[i] === data[i]) this.#combine(slot, 1, data[i]!, 0, 0);
  }

  #combine(slot: number, count: number, fromOrigin: number, squares: number, origin: number): void {
    if (count === 0) return;
    const before = this.#counts[slot]!;
    if (before === 0) this.#origins.set(slot, origin);
    const mean = origin - this.#origins.at(slot) + fromOrigin;
    const total = before + count;
    const delta = mean - this.#means[slot]!;
    const between = (delta * delta * before * count) / total;
    if (between < Infinity) {
      this.#means[slot]! += (delta * count) / total;
      this.#squares[slot]! += squares + between;
    } else this.#combineDistant(slot, count / total, mean, squares);
    this.#counts[slot] = total;
  }

  /**
   * `#combine` for the case that one of the means is infinite, or the square of their distance is.
   */
  #combineDistant(slot: number, share: number, mean: number, squares: number): void {
    this.#means[slot] = interpolate(this.#means[slot]!, mean, share);
    if (!Number.isFinite(mean)) this.#squares[slot] = NaN;
    else this.#squares[slot]! += this.hasResult(slot) ? squares + Infinity : squares;
  }
}

/** Replaces the rounded values of `integers` in `data` with their distances from the origin, and returns that. */
function subtractOrigin(data: Float64Array, integers: Vector, from: number, to: number): number {
  let first = from;
  while (Number.isNaN(data[first])) first++;
  const origin = data[first]!;
  for (let i = first; i < to; i++) data[i] = data[i]! - origin + remainderAt(integers, i);
  return origin;
}

function squaresOf(data: Float64Array, from: number, to: number, mean: number): number {
  let squares = 0;
  for (let i = from; i < to; i++) {
    const distance = data[i]! - mean;
    if (distance === distance) squares += distance * distance;
  }
  return squares;
}

function define(
  [name, ...aliases]: readonly [string, ...string[]],
  of: 'Population' | 'Sample',
  measure: 'standard deviation' | 'variance',
): FunctionDefinition {
  return {
    name,
    aliases,
    isSelector: false,
    family: 'aggregate',
    isExpandable: false,
    parameters: [],
    onSupertables: 'yes',
    order: 'any',
    seesNull: false,
    ofNoRows: null,
    carries: of === 'Population',
    splits: 'no',
    stored: STORED_DISPERSION,
    doc: {
      usage: `${name}(column)`,
      description: `${of} ${measure}, as DOUBLE${of === 'Sample' ? '; NULL for a single value' : ''}.`,
      statistics: 'none',
      example: `select ${name}(a) from t1`,
    },
    subtractsValues: true,
    partialColumns: ({ hasWideState }) => (hasWideState === true ? 4 : 3),
    accepts: isNumeric,
    result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
    create: (call) => new Dispersion(call, of === 'Sample', measure === 'standard deviation'),
  };
}

export const stddev = define(['stddev', 'stddev_pop', 'std'], 'Population', 'standard deviation');
export const stddevSamp = define(['stddev_samp'], 'Sample', 'standard deviation');
export const varPop = define(['var_pop', 'variance'], 'Population', 'variance');
export const varSamp = define(['var_samp'], 'Sample', 'variance');
