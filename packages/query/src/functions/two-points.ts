import { precisionOfTicks, timeArithmetic, type TimeArithmetic, type Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import { grown, type Aggregator, type RowRange } from './aggregator.ts';
import { MostlyZeros } from './mostly-zeros.ts';

/** The state of one slot. A time is NaN where there is no such row. */
export interface TwoPointState {
  earlierTime: number;
  earlierValue: number;
  lastTime: number;
  lastValue: number;
  /** What the values lack of 64-bit integers; see `remainderAt`. */
  earlierRemainder: number;
  lastRemainder: number;
  /** A number whose meaning the function chooses. */
  extra: number;
}

/** How a function keeps its state. */
export interface TwoPointLayout {
  /**
   * The column of each field in a partial state. Dnodes of different releases exchange these, so
   * the order must not change. Column 0 is NaN if the state has no rows.
   */
  readonly columns: Readonly<Record<Exclude<keyof TwoPointState, `${string}Remainder`>, number>>;
  /** `extra` of a slot without rows. */
  readonly emptyExtra: number;
}

/** For a function whose earlier point is the first row, and whose `extra` is a sum. */
export const ENDS_AND_SUM: TwoPointLayout = {
  columns: { earlierTime: 0, earlierValue: 1, lastTime: 2, lastValue: 3, extra: 4 },
  emptyExtra: 0,
};

/** The number of columns in a partial state without remainders. */
export const TWO_POINT_COLUMNS = 5;
const EARLIER_REMAINDER_COLUMN = 5;
const LAST_REMAINDER_COLUMN = 6;
/** The same with remainders. */
export const WIDE_TWO_POINT_COLUMNS = 7;

/** The number of columns in the partial state of a call. */
export function twoPointColumns({ hasWideState }: FunctionCall): number {
  return hasWideState === true ? WIDE_TWO_POINT_COLUMNS : TWO_POINT_COLUMNS;
}

/** Reused for every merged row, since merging never suspends. */
const merged: TwoPointState = {
  earlierTime: NaN,
  earlierValue: NaN,
  lastTime: NaN,
  lastValue: NaN,
  earlierRemainder: 0,
  lastRemainder: 0,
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
  readonly #hasWideState: boolean;
  readonly #earlierRemainders = new MostlyZeros();
  readonly #lastRemainders = new MostlyZeros();

  constructor(call: FunctionCall, layout: TwoPointLayout) {
    this.arithmetic = timeArithmetic(precisionOfTicks(call.ticksPerSecond));
    this.ticksPerSecond = call.ticksPerSecond;
    this.#layout = layout;
    this.#hasWideState = call.hasWideState === true;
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
    if (this.#hasWideState) {
      arrays[EARLIER_REMAINDER_COLUMN] = this.#earlierRemainders.toArray(slots);
      arrays[LAST_REMAINDER_COLUMN] = this.#lastRemainders.toArray(slots);
    }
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
    const isWide = this.#hasWideState;
    merged.earlierRemainder = isWide ? numberAt(partial[EARLIER_REMAINDER_COLUMN], row) : 0;
    merged.lastRemainder = isWide ? numberAt(partial[LAST_REMAINDER_COLUMN], row) : 0;
    this.combine(slot, merged);
    return false;
  }

  hasResult(slot: number): boolean {
    const time = this.lastTimes[slot]!;
    return time === time;
  }

  protected setEarlier(slot: number, time: number, value: number, remainder = 0): void {
    this.earlierTimes[slot] = time;
    this.earlierValues[slot] = value;
    this.#earlierRemainders.set(slot, remainder);
  }

  protected setLast(slot: number, time: number, value: number, remainder = 0): void {
    this.lastTimes[slot] = time;
    this.lastValues[slot] = value;
    this.#lastRemainders.set(slot, remainder);
  }

  protected earlierRemainder(slot: number): number {
    return this.#earlierRemainders.at(slot);
  }

  protected lastRemainder(slot: number): number {
    return this.#lastRemainders.at(slot);
  }

  /** The ticks from a slot's earlier point to its last. */
  protected ticksBetweenPoints(slot: number): number {
    return this.arithmetic.between(this.earlierTimes[slot]!, this.lastTimes[slot]!);
  }
}

/** The growth of a counter from one value to the next. A decrease counts as a reset to 0. */
export function counterStep(
  before: number,
  beforeRemainder: number,
  value: number,
  remainder: number,
): number {
  const change = value - before + (remainder - beforeRemainder);
  return change < 0 ? value : change;
}

function numberAt(vector: Vector | undefined, row: number): number {
  return vector?.kind === 'f64' ? vector.data[row]! : 0;
}
