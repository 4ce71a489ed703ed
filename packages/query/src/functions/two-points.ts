import { precisionOfTicks, timeArithmetic, type TimeArithmetic, type Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import { grown, type Aggregator, type RowRange } from './aggregator.ts';

/** The state of one slot. A time is NaN where there is no such row. */
export interface TwoPointState {
  earlierTime: number;
  earlierValue: number;
  lastTime: number;
  lastValue: number;
  /** A number whose meaning the function chooses. */
  extra: number;
}

/** How a function keeps its state. */
export interface TwoPointLayout {
  /**
   * The column of each field in a partial state. Dnodes of different releases exchange these, so
   * the order must not change. Column 0 is NaN if the state has no rows.
   */
  readonly columns: Readonly<Record<keyof TwoPointState, number>>;
  /** `extra` of a slot without rows. */
  readonly emptyExtra: number;
}

/** For a function whose earlier point is the first row, and whose `extra` is a sum. */
export const ENDS_AND_SUM: TwoPointLayout = {
  columns: { earlierTime: 0, earlierValue: 1, lastTime: 2, lastValue: 3, extra: 4 },
  emptyExtra: 0,
};

/** The number of columns in a partial state. */
export const TWO_POINT_COLUMNS = 5;

/** Reused for every merged row, since merging never suspends. */
const merged: TwoPointState = {
  earlierTime: NaN,
  earlierValue: NaN,
  lastTime: NaN,
  lastValue: NaN,
  extra: NaN,
};

/**
 * The state of `rate`, `irate` and `twa`: for each slot its last point, an earlier point, and one
 * more number. A point is the time and value of a row that is not NULL.
 */
export abstract class TwoPoints implements Aggregator {
  protected earlierTimes: Float64Array = new Float64Array(0);
  protected earlierValues: Float64Array = new Float64Array(0);
  protected lastTimes: Float64Array = new Float64Array(0);
  protected lastValues: Float64Array = new Float64Array(0);
  protected extras: Float64Array = new Float64Array(0);
  protected readonly arithmetic: TimeArithmetic;
  protected readonly ticksPerSecond: number;
  readonly #layout: TwoPointLayout;

  constructor(call: FunctionCall, layout: TwoPointLayout) {
    this.arithmetic = timeArithmetic(precisionOfTicks(call.ticksPerSecond));
    this.ticksPerSecond = call.ticksPerSecond;
    this.#layout = layout;
  }

  abstract add(slot: number, input: Vector, range: RowRange): void;

  abstract result(slots: number): Vector;

  /** Adds a state that has rows. `other` is valid only during the call. */
  protected abstract combine(slot: number, other: Readonly<TwoPointState>): void;

  grow(slots: number): void {
    this.earlierTimes = grown(this.earlierTimes, slots, NaN);
    this.earlierValues = grown(this.earlierValues, slots, NaN);
    this.lastTimes = grown(this.lastTimes, slots, NaN);
    this.lastValues = grown(this.lastValues, slots, NaN);
    this.extras = grown(this.extras, slots, this.#layout.emptyExtra);
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    const { columns } = this.#layout;
    const arrays: Float64Array[] = [];
    arrays[columns.earlierTime] = this.earlierTimes;
    arrays[columns.earlierValue] = this.earlierValues;
    arrays[columns.lastTime] = this.lastTimes;
    arrays[columns.lastValue] = this.lastValues;
    arrays[columns.extra] = this.extras;
    return arrays.map((data) => ({ kind: 'f64', data: data.subarray(0, slots), nullCount: -1 }));
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    if (Number.isNaN(numberAt(partial[0], row))) return false;
    const { columns } = this.#layout;
    merged.earlierTime = numberAt(partial[columns.earlierTime], row);
    merged.earlierValue = numberAt(partial[columns.earlierValue], row);
    merged.lastTime = numberAt(partial[columns.lastTime], row);
    merged.lastValue = numberAt(partial[columns.lastValue], row);
    merged.extra = numberAt(partial[columns.extra], row);
    this.combine(slot, merged);
    return false;
  }

  hasResult(slot: number): boolean {
    const time = this.lastTimes[slot]!;
    return time === time;
  }

  protected setEarlier(slot: number, time: number, value: number): void {
    this.earlierTimes[slot] = time;
    this.earlierValues[slot] = value;
  }

  protected setLast(slot: number, time: number, value: number): void {
    this.lastTimes[slot] = time;
    this.lastValues[slot] = value;
  }

  /** The ticks from a slot's earlier point to its last. */
  protected ticksBetweenPoints(slot: number): number {
    return this.arithmetic.between(this.earlierTimes[slot]!, this.lastTimes[slot]!);
  }
}

function numberAt(vector: Vector | undefined, row: number): number {
  return vector?.kind === 'f64' ? vector.data[row]! : 0;
}
