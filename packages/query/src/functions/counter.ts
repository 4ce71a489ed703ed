/** The rules by which `increase` reads a counter. */
import { SqlType, invalidOperation, type F64Vector, type Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import { difference } from './cells.ts';

/** A value of a counter. */
export type Reading = number | bigint;

/**
 * The state of a counter over a stretch of time: its growth, and its first and last reading with
 * their times. All are NULL for a stretch without readings.
 */
export type CounterState = [
  growths: F64Vector,
  firsts: Vector,
  firstTimes: F64Vector,
  lasts: Vector,
  lastTimes: F64Vector,
];

/** The relative distance between adjacent FLOAT values. */
const FLOAT_EPSILON = 2 ** -23;

/** Checks the tolerance and the limit of a call. Throws TaosError. */
export function parseCounter(constants: readonly (string | number)[]): readonly number[] {
  const [tolerance = 0, limit] = constants;
  if (typeof tolerance !== 'number' || !Number.isFinite(tolerance) || tolerance < 0)
    throw invalidOperation(
      'invalid parameters',
      `the tolerance of increase is a number from 0 up, not '${tolerance}'`,
    );
  if (limit === undefined) return constants.map(Number);
  if (typeof limit !== 'number' || !Number.isFinite(limit) || limit <= 2 * tolerance)
    throw invalidOperation(
      'invalid parameters',
      `in increase(counter, tolerance, limit), the limit is a number above twice the tolerance of ${tolerance}, not '${limit}'`,
    );
  return [tolerance, limit];
}

/**
 * A step depends on two readings only, so windows add up to the same total however they are cut.
 * That is why a tolerated step back is negative: the next step makes up for it.
 */
export class Counter {
  readonly #tolerance: number;
  /** The value at which the counter shows 0 again; Infinity if it never wraps. */
  readonly #limit: number;
  /** The relative rounding error of a reading. With it, a step back of exactly the tolerance passes. */
  readonly #epsilon: number;

  constructor({ type, parameters: [tolerance = 0, limit = Infinity] }: FunctionCall) {
    this.#tolerance = tolerance;
    this.#limit = limit;
    this.#epsilon = tolerance === 0 ? 0 : epsilonOf(type);
  }

  /** The growth from one reading to the next. Throws TaosError if they contradict the limit. */
  step(before: Reading, value: Reading): number {
    const change = difference(value, before);
    if (Math.abs(change) > this.#limit / 2) return this.#longStep(before, value, change);
    if (change >= 0 || this.#isTolerated(-change, before)) return change;
    // A reset: the counter has restarted from 0.
    return Number(value);
  }

  /** Between these readings, the way across the limit is the shorter one. */
  #longStep(before: Reading, value: Reading, change: number): number {
    const limit = this.#limit;
    const [low, high] = change < 0 ? [value, before] : [before, value];
    const across = difference(limit, high) + Number(low);
    if (across < 0)
      throw invalidOperation(
        'invalid parameters',
        `increase: a counter that wraps at ${limit} cannot go from ${before} to ${value}; raise the limit, or exclude the reading with where`,
      );
    if (change < 0) return across;
    return this.#isTolerated(across, high) ? -across : change;
  }

  #isTolerated(distance: number, reading: Reading): boolean {
    // The allowance for rounding grows with the reading, so an infinite one would tolerate any
    // step.
    if (distance === Infinity) return false;
    return distance <= this.#tolerance + Math.abs(Number(reading)) * this.#epsilon;
  }
}

function epsilonOf(type: SqlType): number {
  if (type === SqlType.FLOAT) return FLOAT_EPSILON;
  return type === SqlType.DOUBLE ? Number.EPSILON : 0;
}
