/**
 * `rate(column)`: the per-second increase of a counter. A decrease counts as a reset to 0. This is
 * the form for groups of one series; `rate-by-series.ts` has the other.
 *
 * The state is the first and last row, and as `extra` the sum of the values that preceded a reset.
 */
import { SqlType, type Vector } from '@tdnode/common';
import type { FunctionDefinition, RowRange } from './aggregator.ts';
import { asNumbers, remainderAt } from './ranges.ts';
import {
  ENDS_AND_SUM,
  TwoPoints,
  counterStep,
  twoPointColumns,
  type TwoPointState,
} from './two-points.ts';
import { isNumeric } from './types.ts';

class Rate extends TwoPoints {
  add(slot: number, input: Vector, range: RowRange): void {
    const { ts, from, to } = range;
    const data = asNumbers(input, from, to);
    let last = this.lastValues[slot]!;
    let at = -1;
    let resets = 0;
    for (let i = from; i < to; i++) {
      const value = data[i]!;
      if (value !== value) continue;
      if (value < last) resets += last;
      if (at < 0 && !this.hasResult(slot)) this.setEarlier(slot, ts[i]!, value);
      last = value;
      at = i;
    }
    if (at < 0) return;
    this.extras[slot]! += resets;
    this.setLast(slot, ts[at]!, last);
  }

  protected combine(slot: number, other: Readonly<TwoPointState>): void {
    this.extras[slot]! += other.extra;
    if (!this.hasResult(slot)) {
      this.setEarlier(slot, other.earlierTime, other.earlierValue);
      this.setLast(slot, other.lastTime, other.lastValue);
    } else if (other.lastTime < this.earlierTimes[slot]!) {
      if (this.earlierValues[slot]! < other.lastValue) this.extras[slot]! += other.lastValue;
      this.setEarlier(slot, other.earlierTime, other.earlierValue);
    } else {
      const last = this.lastValues[slot]!;
      if (other.earlierValue < last) this.extras[slot]! += last;
      this.setLast(slot, other.lastTime, other.lastValue);
    }
  }

  result(slots: number): Vector {
    const data = new Float64Array(slots);
    for (let slot = 0; slot < slots; slot++) {
      const seconds = this.ticksBetweenPoints(slot) / this.ticksPerSecond;
      const growth = this.growthOf(slot);
      data[slot] = seconds <= 0 || growth <= 0 ? 0 : growth / seconds;
      if (!this.hasResult(slot)) data[slot] = NaN;
    }
    return { kind: 'f64', data, nullCount: -1 };
  }

  protected growthOf(slot: number): number {
    return this.extras[slot]! + this.lastValues[slot]! - this.earlierValues[slot]!;
  }
}

/** For 64-bit integers. A sum of those would swallow small steps, so `extra` is the sum of the steps. */
class WideRate extends Rate {
  override add(slot: number, input: Vector, { ts, from, to }: RowRange): void {
    const data = asNumbers(input, from, to);
    let first = from;
    while (first < to && Number.isNaN(data[first])) first++;
    if (first === to) return;
    let last = to - 1;
    while (Number.isNaN(data[last])) last--;
    let growth =
      input.kind === 'f64' ? growthOf(data, first, last) : wideGrowthOf(input, data, first, last);
    const firstRemainder = remainderAt(input, first);
    if (this.hasResult(slot)) growth += this.#stepFromLast(slot, data[first]!, firstRemainder);
    else this.setEarlier(slot, ts[first]!, data[first]!, firstRemainder);
    this.extras[slot]! += growth;
    this.setLast(slot, ts[last]!, data[last]!, remainderAt(input, last));
  }

  protected override combine(slot: number, other: Readonly<TwoPointState>): void {
    const { earlierTime, earlierValue, earlierRemainder } = other;
    const { lastTime, lastValue, lastRemainder } = other;
    this.extras[slot]! += other.extra;
    if (!this.hasResult(slot)) {
      this.setEarlier(slot, earlierTime, earlierValue, earlierRemainder);
      this.setLast(slot, lastTime, lastValue, lastRemainder);
    } else if (lastTime < this.earlierTimes[slot]!) {
      this.extras[slot]! += this.#stepToEarlier(slot, lastValue, lastRemainder);
      this.setEarlier(slot, earlierTime, earlierValue, earlierRemainder);
    } else {
      this.extras[slot]! += this.#stepFromLast(slot, earlierValue, earlierRemainder);
      this.setLast(slot, lastTime, lastValue, lastRemainder);
    }
  }

  protected override growthOf(slot: number): number {
    return this.extras[slot]!;
  }

  #stepFromLast(slot: number, value: number, remainder: number): number {
    return counterStep(this.lastValues[slot]!, this.lastRemainder(slot), value, remainder);
  }

  #stepToEarlier(slot: number, value: number, remainder: number): number {
    return counterStep(value, remainder, this.earlierValues[slot]!, this.earlierRemainder(slot));
  }
}

/** The growth over rows `[first, last]`, whose ends are not NULL. Subtracting first keeps the sum small. */
function growthOf(data: Float64Array, first: number, last: number): number {
  let before = data[first]!;
  let growth = -before;
  for (let i = first + 1; i <= last; i++) {
    const value = data[i]!;
    if (value !== value) continue;
    if (value < before) growth += before;
    before = value;
  }
  return growth + before;
}

/** The same if `data` has the rounded values of `integers`. */
function wideGrowthOf(integers: Vector, data: Float64Array, first: number, last: number): number {
  let before = data[first]!;
  let beforeRemainder = remainderAt(integers, first);
  let growth = 0;
  for (let i = first + 1; i <= last; i++) {
    const value = data[i]!;
    if (value !== value) continue;
    const remainder = remainderAt(integers, i);
    growth += counterStep(before, beforeRemainder, value, remainder);
    before = value;
    beforeRemainder = remainder;
  }
  return growth;
}

export const rate: FunctionDefinition = {
  name: 'rate',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  onSupertables: 'by-name',
  bySeries: 'rate by series',
  order: 'time',
  seesNull: false,
  ofNoRows: null,
  carries: false,
  splits: 'no',
  needsTime: true,
  doc: {
    usage: 'rate(column)',
    description:
      "Per-second increase of a counter, from its first value in the window to its last. A decrease counts as a reset to 0. The rates of a group's tables are added up, and a table with one value adds 0.",
    statistics: 'none',
    example: 'select rate(f) from t1',
  },
  subtractsValues: true,
  partialColumns: twoPointColumns,
  accepts: isNumeric,
  result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
  create: (call) => new (call.hasWideState === true ? WideRate : Rate)(call, ENDS_AND_SUM),
};
