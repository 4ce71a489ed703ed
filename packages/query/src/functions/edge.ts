import { isStringType, type Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import type { ColumnStats, BlockSummary } from '../scan.ts';
import { grown, grownInts, type Aggregator, type RowRange } from './aggregator.ts';
import { Cells, isNull } from './cells.ts';
import { NO_DOUBLES, NO_INTS } from './short-arrays.ts';

/** Which row an `Edge` keeps. */
export type EdgeRule = 'first' | 'last' | 'last_row';

/**
 * The state of `first`, `last`, `last_row`, `first_max` and `last_max`: per slot, a value with the
 * time and origin of its row.
 */
export class Edge implements Aggregator {
  /** Numbers have a fixed state. */
  readonly heldBytes?: () => number;
  readonly #rule: EdgeRule;
  /** Among rows with the same time, keep the largest value instead of the first one seen. */
  readonly #prefersMax: boolean;
  readonly #values: Cells;
  /** NaN until the slot has a row. */
  #times = NO_DOUBLES;
  #origins = NO_INTS;

  constructor(call: FunctionCall, rule: EdgeRule, prefersMax = false) {
    this.#rule = rule;
    this.#prefersMax = prefersMax;
    this.#values = new Cells(call.type);
    if (isStringType(call.type)) this.heldBytes = () => this.#values.heldBytes;
  }

  grow(slots: number): void {
    this.#values.grow(slots);
    this.#times = grown(this.#times, slots, NaN);
    this.#origins = grownInts(this.#origins, slots);
  }

  add(slot: number, input: Vector, range: RowRange, origin: number): void {
    const { ts, from, to } = range;
    const step = this.#rule === 'first' ? 1 : -1;
    for (let row = step > 0 ? from : to - 1; row >= from && row < to; row += step) {
      if (!this.#mayImprove(slot, ts[row]!)) return;
      if (this.#rule === 'last_row' || !isNull(input, row))
        this.#offer(slot, input, row, ts[row]!, origin);
    }
  }

  addStats(
    slot: number,
    stats: ColumnStats | undefined,
    block: BlockSummary,
    origin: number,
  ): boolean {
    const time = this.#rule === 'first' ? block.tsFirst : block.tsLast;
    if (!this.#mayImprove(slot, time)) return true;
    if (stats === undefined) return false;
    if (stats.nullCount > 0) return stats.nullCount >= block.rows && this.#rule !== 'last_row';
    const value = this.#rule === 'first' ? stats.first : stats.last;
    if (time === this.#times[slot] && value <= this.#values.number(slot)) return true;
    this.#values.setNumber(slot, value);
    this.#times[slot] = time;
    this.#origins[slot] = origin;
    return true;
  }

  partial(slots: number): Vector[] {
    return [this.#values.toVector(slots), { kind: 'f64', data: this.times(slots), nullCount: -1 }];
  }

  merge(slot: number, partial: readonly Vector[], row: number, origin: number): boolean {
    const [values, times] = partial;
    if (times?.kind !== 'f64') return false;
    const time = times.data[row]!;
    if (time !== time || !this.#mayImprove(slot, time)) return false;
    return this.#offer(slot, values!, row, time, origin);
  }

  hasResult(slot: number): boolean {
    const time = this.#times[slot]!;
    return time === time;
  }

  result(slots: number): Vector {
    return this.#values.toVector(slots);
  }

  times(slots: number): Float64Array {
    return this.#times.subarray(0, slots);
  }

  origins(slots: number): Int32Array {
    return this.#origins.subarray(0, slots);
  }

  #mayImprove(slot: number, time: number): boolean {
    const before = this.#times[slot]!;
    if (before !== before) return true;
    if (time === before) return this.#prefersMax;
    return this.#rule === 'first' ? time < before : time > before;
  }

  /** Keeps a row that passed `#mayImprove`, unless it has the same time and no larger value. */
  #offer(slot: number, vector: Vector, row: number, time: number, origin: number): boolean {
    if (time === this.#times[slot] && !this.#values.isBelow(slot, vector, row)) return false;
    this.#values.set(slot, vector, row);
    this.#times[slot] = time;
    this.#origins[slot] = origin;
    return true;
  }
}
