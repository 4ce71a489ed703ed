/**
 * The state of `min` and `max`: the value and, if `tracksRow` is set, the time and origin of its
 * row.
 */
import type { Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import { Reduction, reduceRanges } from '@tdnode/kernels';
import type { ColumnStats, BlockSummary } from '../scan.ts';
import {
  grown,
  grownInts,
  type Aggregator,
  type RowRange,
  type RowSlots,
  type SlotRanges,
} from './aggregator.ts';
import { Cells, wideValue } from './cells.ts';
import { extremeOf, extremeRow, hasWorst, worstOf } from './ranges.ts';
import { NO_DOUBLES, NO_INTS } from './short-arrays.ts';
import { lowerSlots, raiseSlots } from './slot-loops.ts';

export class Extreme implements Aggregator {
  readonly #isMax: boolean;
  readonly #tracksRow: boolean;
  readonly #values: Cells;
  #times = NO_DOUBLES;
  #origins = NO_INTS;

  constructor(call: FunctionCall, isMax: boolean) {
    this.#isMax = isMax;
    this.#tracksRow = call.tracksRow;
    this.#values = new Cells(call.type);
  }

  grow(slots: number): void {
    this.#values.grow(slots);
    this.#times = grown(this.#times, slots, NaN);
    this.#origins = grownInts(this.#origins, slots);
  }

  add(slot: number, input: Vector, range: RowRange, origin: number): void {
    const { from, to } = range;
    if (input.kind === 'f64' && !this.#tracksRow) {
      this.#addNumbers(slot, input.data, from, to);
      return;
    }
    const row = extremeRow(input, from, to, this.#isMax);
    if (row < 0 || !this.#take(slot, valueAt(input, row), range.ts[row]!)) return;
    this.#times[slot] = range.ts[row]!;
    this.#origins[slot] = origin;
  }

  addRanges(input: Vector, ranges: SlotRanges): boolean {
    const values = this.#values.exactNumbers;
    if (input.kind !== 'f64' || this.#tracksRow || values === undefined) return false;
    const { from, to, slots, count } = ranges;
    const isMax = this.#isMax;
    const extremes = reduceRanges(input.data, ranges, isMax ? Reduction.MAX : Reduction.MIN);
    const worst = worstOf(isMax);
    let hasSkipped = false;
    for (let k = 0; k < count; k++) {
      const best = extremes[k]!;
      const before = values[slots[k]!]!;
      if (best === worst) hasSkipped = true;
      else if (!(isMax ? before >= best : before <= best)) values[slots[k]!] = best;
    }
    // A range whose result is `worst` nearly always has only NULLs. If the data really has that
    // infinity, add the ranges again the slow way.
    if (hasSkipped && hasWorst(input.data, from[0]!, to[count - 1]!, isMax))
      for (let k = 0; k < count; k++) this.#addNumbers(slots[k]!, input.data, from[k]!, to[k]!);
    return true;
  }

  addRows(input: Vector, rows: RowSlots): boolean {
    const values = this.#values.exactNumbers;
    if (input.kind !== 'f64' || this.#tracksRow || values === undefined) return false;
    if (this.#isMax) raiseSlots(input.data, rows, values);
    else lowerSlots(input.data, rows, values);
    return true;
  }

  addStats(slot: number, stats: ColumnStats | undefined, block: BlockSummary): boolean {
    if (stats === undefined) return false;
    if (stats.nullCount >= block.rows) return true;
    const best = this.#isMax ? stats.max : stats.min;
    if (!this.#tracksRow) this.#take(slot, best);
    else if (this.#improves(slot, best, block.tsFirst)) return false;
    return true;
  }

  partial(slots: number): Vector[] {
    return [this.result(slots), { kind: 'f64', data: this.times(slots), nullCount: -1 }];
  }

  merge(slot: number, partial: readonly Vector[], row: number, origin: number): boolean {
    const [values, times] = partial;
    const value = valueAt(values!, row);
    const time = times?.kind === 'f64' ? times.data[row]! : NaN;
    if (value !== value || !this.#take(slot, value, time)) return false;
    this.#times[slot] = time;
    this.#origins[slot] = origin;
    return true;
  }

  mergeRows([values]: readonly Vector[], rows: RowSlots): boolean {
    return this.addRows(values!, rows);
  }

  hasResult(slot: number): boolean {
    const value = this.#values.number(slot);
    return value === value;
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

  #addNumbers(slot: number, data: Float64Array, from: number, to: number): void {
    const best = extremeOf(data, from, to, this.#isMax);
    if (best === best) this.#take(slot, best);
  }

  /** Among equal values the earliest row wins, whatever the order of the tables. */
  #improves(slot: number, value: number | bigint, time: number): boolean {
    const before = this.#values.number(slot);
    if (before !== before) return true;
    if (value > before) return this.#isMax;
    return value < before ? !this.#isMax : this.#tracksRow && time < this.#times[slot]!;
  }

  #take(slot: number, value: number | bigint, time = NaN): boolean {
    if (!this.#improves(slot, value, time)) return false;
    this.#values.setNumber(slot, value);
    return true;
  }
}

/** A numeric vector's value, NaN for NULL. */
export function valueAt(vector: Vector, row: number): number | bigint {
  if (vector.kind === 'f64') return vector.data[row]!;
  if (vector.kind === 'i64') return wideValue(vector.data[row]!, vector.unsigned);
  return NaN;
}
