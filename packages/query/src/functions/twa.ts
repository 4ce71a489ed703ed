/**
 * `twa(column)`: the time-weighted average, which is the area under the linear interpolation of the
 * non-NULL values divided by the time between the first and the last. With interval windows that do
 * not overlap, the interpolation extends to the window's first and last tick if the adjacent
 * windows have values.
 *
 * The state is the time and value of the first and last row, and as `extra` the area between them.
 */
import { SqlType, type Vector } from '@tdnode/common';
import type { FunctionDefinition, RowRange } from './aggregator.ts';
import { asNumbers } from './ranges.ts';
import { STORED_AREA } from './stored-states.ts';
import { ENDS_AND_SUM, TWO_POINT_COLUMNS, TwoPoints, type TwoPointState } from './two-points.ts';
import { isNumeric } from './types.ts';

interface Point {
  readonly time: number;
  readonly value: number;
}

/** The area between a slot's first and last point. */
class Area extends TwoPoints {
  add(slot: number, input: Vector, range: RowRange): void {
    const { ts, from, to } = range;
    const data = asNumbers(input, from, to);
    let i = from;
    while (i < to && data[i] !== data[i]) i++;
    if (i === to) return;
    if (!this.hasResult(slot)) {
      this.setEarlier(slot, ts[i]!, data[i]!);
      this.setLast(slot, ts[i]!, data[i]!);
    }
    let lastTime = this.lastTimes[slot]!;
    let lastValue = this.lastValues[slot]!;
    let doubled = 0;
    const { arithmetic } = this;
    for (; i < to; i++) {
      const value = data[i]!;
      if (value !== value) continue;
      const time = ts[i]!;
      doubled += (value + lastValue) * arithmetic.between(lastTime, time);
      lastTime = time;
      lastValue = value;
    }
    this.extras[slot]! += doubled / 2;
    this.setLast(slot, lastTime, lastValue);
  }

  protected combine(slot: number, other: Readonly<TwoPointState>): void {
    const first = { time: other.earlierTime, value: other.earlierValue };
    const last = { time: other.lastTime, value: other.lastValue };
    this.extras[slot]! += other.extra;
    if (!this.hasResult(slot)) {
      this.setEarlier(slot, first.time, first.value);
      this.setLast(slot, last.time, last.value);
    } else if (first.time >= this.lastTimes[slot]!) {
      this.extras[slot]! += this.areaBetween(this.last(slot), first);
      this.setLast(slot, last.time, last.value);
    } else {
      this.extras[slot]! += this.areaBetween(last, this.first(slot));
      this.setEarlier(slot, first.time, first.value);
    }
  }

  result(slots: number): Vector {
    const data = this.extras.slice(0, slots);
    for (let slot = 0; slot < slots; slot++) if (!this.hasResult(slot)) data[slot] = NaN;
    return { kind: 'f64', data, nullCount: -1 };
  }

  protected first(slot: number): Point {
    return { time: this.earlierTimes[slot]!, value: this.earlierValues[slot]! };
  }

  protected last(slot: number): Point {
    return { time: this.lastTimes[slot]!, value: this.lastValues[slot]! };
  }

  protected areaBetween(a: Point, b: Point): number {
    return ((a.value + b.value) * this.arithmetic.between(a.time, b.time)) / 2;
  }
}

class TimeWeightedAverage extends Area {
  link(slots: readonly number[], bounds: (slot: number) => readonly [number, number]): void {
    const filled = slots.filter((slot) => this.hasResult(slot));
    // Snapshot the original points before any is moved to a window boundary.
    const firsts = filled.map((slot) => this.first(slot));
    const lasts = filled.map((slot) => this.last(slot));
    filled.forEach((slot, i) => {
      const [start, end] = bounds(slot);
      const before = lasts[i - 1];
      const after = firsts[i + 1];
      if (before !== undefined) {
        const edge = this.#pointAt(start, before, firsts[i]!);
        this.extras[slot]! += this.areaBetween(edge, firsts[i]!);
        this.setEarlier(slot, edge.time, edge.value);
      }
      if (after !== undefined) {
        const edge = this.#pointAt(this.arithmetic.add(end, -1), lasts[i]!, after);
        this.extras[slot]! += this.areaBetween(lasts[i]!, edge);
        this.setLast(slot, edge.time, edge.value);
      }
    });
  }

  override result(slots: number): Vector {
    const data = new Float64Array(slots);
    for (let slot = 0; slot < slots; slot++) {
      const time = this.ticksBetweenPoints(slot);
      data[slot] = time === 0 ? this.earlierValues[slot]! : this.extras[slot]! / time;
    }
    return { kind: 'f64', data, nullCount: -1 };
  }

  /** The point at a time on the line through two others. */
  #pointAt(time: number, a: Point, b: Point): Point {
    const rise = (b.value - a.value) * this.arithmetic.between(a.time, time);
    return { time, value: a.value + rise / this.arithmetic.between(a.time, b.time) };
  }
}

export const twa: FunctionDefinition = {
  name: 'twa',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  onSupertables: 'by-name',
  order: 'adjacent',
  seesNull: false,
  ofNoRows: null,
  carries: false,
  splits: 'no',
  needsTime: true,
  stored: STORED_AREA,
  doc: {
    usage: 'twa(column)',
    description:
      'Time-weighted average, with linear interpolation between values. With `interval` but no `sliding`, interpolation extends to the window boundaries.',
    statistics: 'none',
    example: 'select twa(f) from st group by tbname',
  },
  partialColumns: TWO_POINT_COLUMNS,
  accepts: isNumeric,
  result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
  create: (call) => new TimeWeightedAverage(call, ENDS_AND_SUM),
};

/** What a rollup stores for `twa`, because it depends on no row outside of its window. */
export const twaArea: FunctionDefinition = {
  ...twa,
  name: 'twa_area',
  order: 'time',
  doc: {
    usage: 'twa_area(column)',
    description:
      'The area under the lines from the first value of the group or window to its last, in values times ticks. Rollups store it.',
    statistics: 'none',
    example: 'select twa_area(f) from t1',
  },
  create: (call) => new Area(call, ENDS_AND_SUM),
};
