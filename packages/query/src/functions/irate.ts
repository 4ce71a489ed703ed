/**
 * `irate(column)`: the per-second increase of a counter between its last two rows. A decrease
 * counts as a reset to 0.
 *
 * The state is the last two rows and the time of the first. States that are disjoint in time merge
 * into the last two rows of both. States that overlap come from different tables, which only dialect 3.3 merges: as in TDengine,
 * the last row is the newest overall, and the earlier one is the newest among the other tables'
 * last rows and the second-last row of the later table.
 */
import { SqlType, type Vector } from '@tdnode/common';
import type { FunctionDefinition, RowRange } from './aggregator.ts';
import { asNumbers, remainderAt } from './ranges.ts';
import {
  TwoPoints,
  counterStep,
  twoPointColumns,
  type TwoPointLayout,
  type TwoPointState,
} from './two-points.ts';
import { isNumeric } from './types.ts';

/** `extra` is the time of the first row. */
const LAYOUT: TwoPointLayout = {
  columns: { extra: 0, lastTime: 1, lastValue: 2, earlierTime: 3, earlierValue: 4 },
  emptyExtra: NaN,
};

class InstantRate extends TwoPoints {
  add(slot: number, input: Vector, range: RowRange): void {
    const { ts, from, to } = range;
    const data = asNumbers(input, from, to);
    const last = lastNumber(data, from, to);
    if (last < from) return;
    const earlier = lastNumber(data, from, last);
    let first = from;
    while (data[first] !== data[first]) first++;
    this.combine(slot, {
      earlierTime: earlier < from ? NaN : ts[earlier]!,
      earlierValue: earlier < from ? NaN : data[earlier]!,
      lastTime: ts[last]!,
      lastValue: data[last]!,
      earlierRemainder: earlier < from ? 0 : remainderAt(input, earlier),
      lastRemainder: remainderAt(input, last),
      extra: ts[first]!,
    });
  }

  protected combine(slot: number, other: Readonly<TwoPointState>): void {
    const since = other.extra;
    if (!this.hasResult(slot)) {
      this.extras[slot] = since;
      this.setLast(slot, other.lastTime, other.lastValue, other.lastRemainder);
      this.setEarlier(slot, other.earlierTime, other.earlierValue, other.earlierRemainder);
      return;
    }
    const hasEarlier = other.earlierTime === other.earlierTime;
    if (since > this.lastTimes[slot]!) {
      if (hasEarlier)
        this.setEarlier(slot, other.earlierTime, other.earlierValue, other.earlierRemainder);
      else
        this.setEarlier(
          slot,
          this.lastTimes[slot]!,
          this.lastValues[slot]!,
          this.lastRemainder(slot),
        );
      this.setLast(slot, other.lastTime, other.lastValue, other.lastRemainder);
    } else if (other.lastTime > this.lastTimes[slot]!) {
      this.setLast(slot, other.lastTime, other.lastValue, other.lastRemainder);
      if (hasEarlier)
        this.#offerEarlier(slot, other.earlierTime, other.earlierValue, other.earlierRemainder);
    } else this.#offerEarlier(slot, other.lastTime, other.lastValue, other.lastRemainder);
    this.extras[slot] = Math.min(this.extras[slot]!, since);
  }

  result(slots: number): Vector {
    const data = new Float64Array(slots);
    for (let slot = 0; slot < slots; slot++) {
      const seconds = this.ticksBetweenPoints(slot) / this.ticksPerSecond;
      const last = this.lastValues[slot]!;
      const earlier = this.earlierValues[slot]!;
      const step = counterStep(
        earlier,
        this.earlierRemainder(slot),
        last,
        this.lastRemainder(slot),
      );
      data[slot] = seconds > 0 ? step / seconds : 0;
      if (!this.hasResult(slot)) data[slot] = NaN;
    }
    return { kind: 'f64', data, nullCount: -1 };
  }

  #offerEarlier(slot: number, time: number, value: number, remainder: number): void {
    // The negation also accepts NaN, which means that there is no row yet.
    if (!(time <= this.earlierTimes[slot]!)) this.setEarlier(slot, time, value, remainder);
  }
}

/** The last row in `[from, to)` that is not NULL; less than `from` if none. */
function lastNumber(data: Float64Array, from: number, to: number): number {
  let i = to - 1;
  while (i >= from && data[i] !== data[i]) i--;
  return i;
}

export const irate: FunctionDefinition = {
  name: 'irate',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  onSupertables: 'by-name',
  bySeries: 'irate by series',
  mixesSeries: true,
  order: 'time',
  seesNull: false,
  ofNoRows: null,
  carries: false,
  splits: 'no',
  needsTime: true,
  doc: {
    usage: 'irate(column)',
    description:
      "Per-second increase of a counter between its last two values. A decrease counts as a reset to 0. The rates of a group's tables are added up.",
    statistics: 'none',
    example: 'select irate(f) from t1',
  },
  subtractsValues: true,
  partialColumns: twoPointColumns,
  accepts: isNumeric,
  result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
  create: (call) => new InstantRate(call, LAYOUT),
};
