/**
 * `count(*)`, `count(column)`: the number of rows, or of non-NULL values. 0 counts as no result, so
 * the row may be dropped.
 */
import { SqlType, type Vector } from '@tdnode/common';
import { NO_INPUT, type FunctionCall } from '@tdnode/contracts';
import type { ColumnStats, BlockSummary } from '../scan.ts';
import {
  grown,
  type Aggregator,
  type FunctionDefinition,
  type RowRange,
  type RowSlots,
  type SlotRanges,
} from './aggregator.ts';
import { isNull } from './cells.ts';
import { countValues } from './ranges.ts';
import { NO_DOUBLES } from './short-arrays.ts';
import { addToSlots } from './slot-loops.ts';
import { STORED_COUNT } from './stored-states.ts';

class Count implements Aggregator {
  readonly #allRows: boolean;
  #counts = NO_DOUBLES;

  constructor(call: FunctionCall) {
    this.#allRows = call.input === NO_INPUT;
  }

  grow(slots: number): void {
    this.#counts = grown(this.#counts, slots, 0);
  }

  add(slot: number, input: Vector, range: RowRange): void {
    const { from, to } = range;
    this.#counts[slot]! += this.#allRows ? to - from : countValues(input, from, to);
  }

  addRanges(input: Vector, { from, to, slots, count }: SlotRanges): boolean {
    if (!this.#allRows && input.nullCount !== 0) return false;
    const counts = this.#counts;
    for (let k = 0; k < count; k++) counts[slots[k]!]! += to[k]! - from[k]!;
    return true;
  }

  addRows(input: Vector, { slots, from, to }: RowSlots): boolean {
    const counts = this.#counts;
    if (this.#allRows || input.nullCount === 0)
      for (let row = from; row < to; row++) counts[slots[row]!]!++;
    else if (input.kind === 'f64') {
      const { data } = input;
      for (let row = from; row < to; row++) counts[slots[row]!]! += +(data[row] === data[row]);
    } else for (let row = from; row < to; row++) if (!isNull(input, row)) counts[slots[row]!]!++;
    return true;
  }

  addStats(slot: number, stats: ColumnStats | undefined, block: BlockSummary): boolean {
    if (this.#allRows) this.#counts[slot]! += block.rows;
    else if (stats === undefined) return false;
    else this.#counts[slot]! += block.rows - stats.nullCount;
    return true;
  }

  partial(slots: number): Vector[] {
    return [this.result(slots)];
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const [counts] = partial;
    if (counts?.kind === 'f64') this.#counts[slot]! += counts.data[row]!;
    return false;
  }

  mergeRows([counts]: readonly Vector[], rows: RowSlots): boolean {
    if (counts?.kind !== 'f64') return false;
    addToSlots(counts.data, rows, this.#counts);
    return true;
  }

  hasResult(slot: number): boolean {
    return this.#counts[slot]! > 0;
  }

  result(slots: number): Vector {
    return { kind: 'f64', data: this.#counts.subarray(0, slots), nullCount: 0 };
  }
}

export const count: FunctionDefinition = {
  name: 'count',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  onSupertables: 'yes',
  order: 'any',
  seesNull: false,
  ofNoRows: 0,
  carries: false,
  splits: 'count',
  stored: STORED_COUNT,
  doc: {
    usage: 'count(*), count(column)',
    description:
      'Number of rows, or of non-NULL values. In dialect 2, `count` of `tbname` or of a tag counts tables.',
    statistics: 'row counts',
    example: 'select count(*), count(a) from st',
  },
  partialColumns: 1,
  accepts: () => true,
  result: () => ({ type: SqlType.BIGINT, bytes: 8 }),
  create: (call) => new Count(call),
  resultOf: ([counts], rows) =>
    counts?.kind === 'f64' && counts.data.indexOf(0) === -1 && counts.data.length === rows
      ? counts
      : undefined,
};
