/** `avg(column)`: sum in doubles and count. */
import { SqlType } from '@tdnode/common';
import type { Vector } from '@tdnode/common';
import { Reduction, reduceRanges, sumDense, sumKnown } from '@tdnode/kernels';
import type { ColumnStats, BlockSummary } from '../scan.ts';
import { grown } from './aggregator.ts';
import type {
  Aggregator,
  FunctionDefinition,
  RowRange,
  RowSlots,
  SlotRanges,
} from './aggregator.ts';
import { asNumbers } from './ranges.ts';
import { NO_DOUBLES, newDoubles } from './short-arrays.ts';
import { isNumeric } from './types.ts';
import { addToSlots } from './slot-loops.ts';
import { STORED_AVERAGE } from './stored-states.ts';

class Average implements Aggregator {
  #sums = NO_DOUBLES;
  #counts = NO_DOUBLES;

  grow(slots: number): void {
    this.#sums = grown(this.#sums, slots, 0);
    this.#counts = grown(this.#counts, slots, 0);
  }

  add(slot: number, input: Vector, range: RowRange): void {
    const { from, to } = range;
    const data = asNumbers(input, from, to);
    if (input.nullCount === 0) return this.addSum(slot, sumDense(data, from, to), to - from);
    const { sum, count } = sumKnown(data, from, to);
    this.addSum(slot, sum, count);
  }

  addRanges(input: Vector, ranges: SlotRanges): boolean {
    if (input.kind !== 'f64' || input.nullCount !== 0) return false;
    const sums = this.#sums;
    const counts = this.#counts;
    const { from, to, slots, count } = ranges;
    const added = reduceRanges(input.data, ranges, Reduction.SUM);
    for (let k = 0; k < count; k++) {
      const slot = slots[k]!;
      sums[slot]! += added[k]!;
      counts[slot]! += to[k]! - from[k]!;
    }
    return true;
  }

  addRows(input: Vector, { slots, from, to }: RowSlots): boolean {
    const data = asNumbers(input, from, to);
    const sums = this.#sums;
    const counts = this.#counts;
    for (let row = from; row < to; row++) {
      const value = data[row]!;
      if (value !== value) continue;
      const slot = slots[row]!;
      sums[slot]! += value;
      counts[slot]!++;
    }
    return true;
  }

  addSum(slot: number, sum: number, rows: number): void {
    this.#sums[slot]! += sum;
    this.#counts[slot]! += rows;
  }

  addStats(slot: number, stats: ColumnStats | undefined, block: BlockSummary): boolean {
    if (stats === undefined) return false;
    if (stats.nullCount < block.rows) {
      this.#sums[slot]! += stats.sum;
      this.#counts[slot]! += block.rows - stats.nullCount;
    }
    return true;
  }

  partial(slots: number): Vector[] {
    return [
      { kind: 'f64', data: this.#sums.subarray(0, slots), nullCount: 0 },
      { kind: 'f64', data: this.#counts.subarray(0, slots), nullCount: 0 },
    ];
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const [sums, counts] = partial;
    if (sums?.kind === 'f64' && counts?.kind === 'f64') {
      this.#sums[slot]! += sums.data[row]!;
      this.#counts[slot]! += counts.data[row]!;
    }
    return false;
  }

  mergeRows([sums, counts]: readonly Vector[], rows: RowSlots): boolean {
    if (sums?.kind !== 'f64' || counts?.kind !== 'f64') return false;
    addToSlots(sums.data, rows, this.#sums);
    addToSlots(counts.data, rows, this.#counts);
    return true;
  }

  hasResult(slot: number): boolean {
    return this.#counts[slot]! > 0;
  }

  result(slots: number): Vector {
    return means(this.#sums, this.#counts, slots);
  }
}

/** An empty slot gives NaN, which is NULL. */
function means(sums: Float64Array, counts: Float64Array, slots: number): Vector {
  const data = newDoubles(slots);
  for (let slot = 0; slot < slots; slot++) data[slot] = sums[slot]! / counts[slot]!;
  return { kind: 'f64', data, nullCount: -1 };
}

export const avg: FunctionDefinition = {
  name: 'avg',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  onSupertables: 'yes',
  order: 'any',
  seesNull: false,
  ofNoRows: null,
  carries: true,
  splits: 'mean',
  stored: STORED_AVERAGE,
  doc: {
    usage: 'avg([distinct] column)',
    description: 'Arithmetic mean, as DOUBLE.',
    statistics: 'block sums',
    example: 'select avg(a) from t1',
  },
  partialColumns: 2,
  accepts: isNumeric,
  result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
  create: () => new Average(),
  resultOf: ([sums, counts], rows) =>
    sums?.kind === 'f64' && counts?.kind === 'f64'
      ? means(sums.data, counts.data, rows)
      : undefined,
};
