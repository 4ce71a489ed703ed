/**
 * `rate(column)`: the per-second increase of a counter. A decrease counts as a reset to 0. This is
 * the form for groups of one series; `rate-by-series.ts` has the other.
 *
 * The state is the first and last row, and as `extra` the sum of the values that preceded a reset.
 */
import { SqlType, type Vector } from '@tdnode/common';
import type { FunctionDefinition, RowRange } from './aggregator.ts';
import { asNumbers } from './ranges.ts';
import { ENDS_AND_SUM, TWO_POINT_COLUMNS, TwoPoints, type TwoPointState } from './two-points.ts';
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
      const growth = this.extras[slot]! + this.lastValues[slot]! - this.earlierValues[slot]!;
      data[slot] = seconds <= 0 || growth <= 0 ? 0 : growth / seconds;
      if (!this.hasResult(slot)) data[slot] = NaN;
    }
    return { kind: 'f64', data, nullCount: -1 };
  }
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
  partialColumns: TWO_POINT_COLUMNS,
  accepts: isNumeric,
  result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
  create: (call) => new Rate(call, ENDS_AND_SUM),
};
