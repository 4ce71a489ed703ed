/**
 * `percentile(column, p)`: exact, with linear interpolation between adjacent values. All values are
 * retained until the end, within the query's memory budget.
 */
import { SqlType, type Vector } from '@tdnode/common';
import type { Aggregator, FunctionDefinition, RowRange } from './aggregator.ts';
import { stringVector } from './cells.ts';
import { interpolate } from './interpolate.ts';
import { neighbours } from './order-statistic.ts';
import { asNumbers } from './ranges.ts';
import { isNumeric } from './types.ts';
import { ValueLists, bytesOf, numbersOf } from './value-lists.ts';

/** Keeps all values, and computes one number from them at the end. */
export class Percentile implements Aggregator {
  readonly #percentile: (values: Float64Array) => number;
  readonly #isWhole: boolean;
  readonly #lists = new ValueLists();

  constructor(isWhole: boolean, percentileOf: (values: Float64Array) => number) {
    this.#percentile = percentileOf;
    this.#isWhole = isWhole;
  }

  grow(slots: number): void {
    this.#lists.grow(slots);
  }

  add(slot: number, input: Vector, range: RowRange): void {
    const { from, to } = range;
    this.#lists.append(slot, asNumbers(input, from, to), from, to, input.nullCount === 0);
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number, isPiece = false): Vector[] {
    const isResult = this.#isWhole && !isPiece;
    const states: Uint8Array[] = [];
    for (let slot = 0; slot < slots; slot++) states.push(this.#state(slot, isResult));
    return [stringVector(states, slots)];
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const [states] = partial;
    if (states?.kind === 'str') {
      const { bytes, offsets } = states;
      const values = numbersOf(bytes.subarray(offsets[row], offsets[row + 1]));
      this.#lists.append(slot, values, 0, values.length, true);
    }
    return false;
  }

  hasResult(slot: number): boolean {
    return this.#lists.length(slot) > 0;
  }

  result(slots: number): Vector {
    const data = new Float64Array(slots).fill(NaN);
    for (let slot = 0; slot < slots; slot++) {
      if (this.hasResult(slot)) data[slot] = this.#percentile(this.#lists.values(slot));
    }
    return { kind: 'f64', data, nullCount: -1 };
  }

  heldBytes(): number {
    return this.#lists.heldBytes;
  }

  /** Encodes all values or, with `isResult`, only their percentile. */
  #state(slot: number, isResult: boolean): Uint8Array {
    const values = this.#lists.values(slot);
    if (!isResult || values.length === 0) return bytesOf(values);
    return bytesOf(new Float64Array([this.#percentile(values)]));
  }
}

function nearest(values: Float64Array, percent: number): number {
  const position = Math.floor((values.length * percent) / 100 + 0.5);
  return position === 0 ? NaN : neighbours(values, position - 1)[0];
}

function interpolated(values: Float64Array, percent: number): number {
  const place = (percent / 100) * (values.length - 1);
  const rank = Math.floor(place);
  const [low, high] = neighbours(values, rank);
  return interpolate(low, high, place - rank);
}

export const percentile: FunctionDefinition = {
  name: 'percentile',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: ['percent'],
  onSupertables: 'yes',
  order: 'any',
  seesNull: false,
  ofNoRows: null,
  carries: true,
  splits: 'no',
  ranked: 'percentile',
  doc: {
    usage: 'percentile(column, p)',
    description:
      'Exact p-th percentile, 0 ≤ p ≤ 100, interpolated between neighbouring values. Holds 8 bytes per value in memory.',
    statistics: 'none',
    example: 'select percentile(a, 50), percentile(a, 75) from t1',
  },
  partialColumns: 1,
  accepts: isNumeric,
  result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
  create: (call) =>
    new Percentile(call.isWhole, (values) => interpolated(values, call.parameters[0]!)),
};

export const percentileNearest: FunctionDefinition = {
  ...percentile,
  name: 'percentile_nearest',
  carries: false,
  ranked: undefined,
  doc: {
    usage: 'percentile_nearest(column, p)',
    description:
      'Of n values in ascending order, the one at position n × p / 100, rounded, as DOUBLE; NULL if that is 0. Holds 8 bytes per value in memory.',
    statistics: 'none',
    example: 'select percentile_nearest(a, 50), percentile_nearest(a, 10) from t1',
  },
  // The result cannot be sent in place of a slot's values: the rank of a single value can round to
  // 0.
  create: (call) => new Percentile(false, (values) => nearest(values, call.parameters[0]!)),
};
