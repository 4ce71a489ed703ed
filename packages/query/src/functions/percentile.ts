/**
 * `percentile(column, p)`: exact, with linear interpolation between adjacent values. All values are
 * retained until the end, within the query's memory budget.
 */
import { SqlType, type StrVector, type Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import type { Aggregator, FunctionDefinition, RowRange, RowSlots } from './aggregator.ts';
import { interpolate } from './interpolate.ts';
import { NumberBags, type Ranked } from './number-bags.ts';
import { asNumbers } from './ranges.ts';
import { newDoubles } from './short-arrays.ts';
import { isNumeric } from './types.ts';
import { bytesOf, numbersOf } from './value-lists.ts';

/** Keeps all values, and computes one number from them at the end. */
export class Percentile implements Aggregator {
  readonly #percentile: (values: Ranked) => number;
  readonly #isWhole: boolean;
  readonly #bags: NumberBags;

  constructor(call: FunctionCall, percentileOf: (values: Ranked) => number) {
    this.#percentile = percentileOf;
    this.#isWhole = call.isWhole;
    this.#bags = new NumberBags(call);
  }

  grow(slots: number): void {
    this.#bags.grow(slots);
  }

  add(slot: number, input: Vector, range: RowRange): void {
    const { from, to } = range;
    this.#bags.add(slot, asNumbers(input, from, to), from, to, input.nullCount === 0);
  }

  addRows(input: Vector, rows: RowSlots): boolean {
    this.#bags.addRows(asNumbers(input, rows.from, rows.to), rows);
    return true;
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number, isPiece = false): Vector[] {
    const isResult = this.#isWhole && !isPiece;
    return [isResult ? this.#resultsAsStates(slots) : this.#bags.toVector(slots)];
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const { bytes, offsets } = partial[0] as StrVector;
    const numbers = numbersOf(bytes, offsets[row], offsets[row + 1]);
    this.#bags.merge(slot, numbers, 0, numbers.length);
    return false;
  }

  mergeRows(partial: readonly Vector[], { slots, from, to }: RowSlots): boolean {
    const { bytes, offsets } = partial[0] as StrVector;
    const first = offsets[from]!;
    const numbers = numbersOf(bytes, first, offsets[to]);
    for (let row = from; row < to; row++) {
      const start = (offsets[row]! - first) / 8;
      const end = (offsets[row + 1]! - first) / 8;
      this.#bags.merge(slots[row]!, numbers, start, end);
    }
    return true;
  }

  hasResult(slot: number): boolean {
    return this.#bags.hasValues(slot);
  }

  result(slots: number): Vector {
    const data = newDoubles(slots);
    for (let slot = 0; slot < slots; slot++)
      data[slot] = this.hasResult(slot) ? this.#percentile(this.#bags.ranked(slot)) : NaN;
    return { kind: 'f64', data, nullCount: -1 };
  }

  heldBytes(): number {
    return this.#bags.heldBytes;
  }

  free(): void {
    this.#bags.free();
  }

  /** States whose only value is the percentile of their slot. */
  #resultsAsStates(slots: number): StrVector {
    const offsets = new Uint32Array(slots + 1);
    const results = newDoubles(slots);
    let count = 0;
    for (let slot = 0; slot < slots; slot++) {
      if (this.hasResult(slot)) results[count++] = this.#percentile(this.#bags.ranked(slot));
      offsets[slot + 1] = 8 * count;
    }
    return { kind: 'str', offsets, bytes: bytesOf(results), nulls: undefined, nullCount: 0 };
  }
}

function nearest(values: Ranked, percent: number): number {
  const position = Math.floor((values.count * percent) / 100 + 0.5);
  return position === 0 ? NaN : values.neighbours(position - 1)[0];
}

function interpolated(values: Ranked, percent: number): number {
  const place = (percent / 100) * (values.count - 1);
  const rank = Math.floor(place);
  const [low, high] = values.neighbours(rank);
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
      'Exact p-th percentile, 0 ≤ p ≤ 100, interpolated between neighbouring values. Holds 8 bytes per value in memory, or only counts if the values have few decimals and a short range.',
    statistics: 'none',
    example: 'select percentile(a, 50), percentile(a, 75) from t1',
  },
  partialColumns: 1,
  accepts: isNumeric,
  result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
  create: (call) => new Percentile(call, (values) => interpolated(values, call.parameters[0]!)),
};

export const percentileNearest: FunctionDefinition = {
  ...percentile,
  name: 'percentile_nearest',
  carries: false,
  ranked: undefined,
  doc: {
    usage: 'percentile_nearest(column, p)',
    description:
      'Of n values in ascending order, the one at position n × p / 100, rounded, as DOUBLE; NULL if that is 0. Holds 8 bytes per value in memory, or only counts if the values have few decimals and a short range.',
    statistics: 'none',
    example: 'select percentile_nearest(a, 50), percentile_nearest(a, 10) from t1',
  },
  // The result cannot be sent in place of a slot's values: the rank of a single value can round to
  // 0.
  create: (call) =>
    new Percentile({ ...call, isWhole: false }, (values) => nearest(values, call.parameters[0]!)),
};
