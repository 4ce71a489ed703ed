/**
 * `apercentile(column, p)`: like `percentile`, over any number of rows and over supertables, within
 * 1 % of the rank.
 */
import { SqlType, type Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import type { Aggregator, FunctionDefinition, RowRange, RowSlots } from './aggregator.ts';
import { QuantileSketches } from './quantile-sketches.ts';
import { asNumbers } from './ranges.ts';
import { isNumeric } from './types.ts';

class ApproximatePercentile implements Aggregator {
  readonly #share: number;
  readonly #sketches: QuantileSketches;

  constructor(call: FunctionCall) {
    this.#share = call.parameters[0]! / 100;
    // The extremes are tracked only if the minimum or the maximum is requested.
    this.#sketches = new QuantileSketches(this.#share === 0 || this.#share === 1);
  }

  grow(slots: number): void {
    this.#sketches.grow(slots);
  }

  add(slot: number, input: Vector, range: RowRange): void {
    const { from, to } = range;
    this.#sketches.add(slot, asNumbers(input, from, to), from, to, input.nullCount === 0);
  }

  addRows(input: Vector, rows: RowSlots): boolean {
    return this.#sketches.tryAddRows(asNumbers(input, rows.from, rows.to), rows);
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    return [this.#sketches.toVector(slots)];
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const [states] = partial;
    if (states?.kind === 'str') {
      const { bytes, offsets } = states;
      this.#sketches.merge(slot, bytes.subarray(offsets[row], offsets[row + 1]));
    }
    return false;
  }

  hasResult(slot: number): boolean {
    return this.#sketches.count(slot) > 0;
  }

  result(slots: number): Vector {
    const data = new Float64Array(slots).fill(NaN);
    for (let slot = 0; slot < slots; slot++)
      if (this.hasResult(slot)) data[slot] = this.#sketches.at(slot, this.#share);
    return { kind: 'f64', data, nullCount: -1 };
  }

  heldBytes(): number {
    return this.#sketches.heldBytes;
  }

  free(): void {
    this.#sketches.free();
  }
}

export const apercentile: FunctionDefinition = {
  name: 'apercentile',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: ['percent', 'algorithm'],
  optional: 1,
  onSupertables: 'yes',
  order: 'any',
  seesNull: false,
  ofNoRows: null,
  carries: true,
  splits: 'no',
  doc: {
    usage: "apercentile(column, p), apercentile(column, p, 't-digest')",
    description:
      'Approximate percentile, also on supertables. Exact up to 65,536 values per group; above that the rank is within 1 %. Deterministic. The algorithm name is ignored.',
    statistics: 'none',
    example: 'select apercentile(a, 50) from st',
  },
  partialColumns: 1,
  accepts: isNumeric,
  result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
  create: (call) => new ApproximatePercentile(call),
};
