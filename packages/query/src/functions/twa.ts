/**
 * `twa(column)`: the time-weighted average, which is the area under the linear interpolation of the
 * non-NULL values divided by the time between the first and the last. With interval windows that do
 * not overlap, the interpolation extends to the window's first and last tick if the adjacent
 * windows have values.
 *
 * The state is the time and value of the first and last row, and as `extra` the area between them.
 */
import { SqlType, type Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import type { FunctionDefinition, RowRange, SlotBounds, WindowEnds } from './aggregator.ts';
import { interpolate } from './interpolate.ts';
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
      i++;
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

  first(slot: number): Point {
    return { time: this.earlierTimes[slot]!, value: this.earlierValues[slot]! };
  }

  last(slot: number): Point {
    return { time: this.lastTimes[slot]!, value: this.lastValues[slot]! };
  }

  protected areaBetween(a: Point, b: Point): number {
    // An infinity times 0 would be NaN.
    if (a.time === b.time) return 0;
    return ((a.value + b.value) * this.arithmetic.between(a.time, b.time)) / 2;
  }
}

class TimeWeightedAverage extends Area {
  link(slots: readonly number[], bounds: SlotBounds): void {
    const filled = slots.filter((slot) => this.hasResult(slot));
    // Snapshot the original points before any is moved to a window boundary.
    const firsts = filled.map((slot) => this.first(slot));
    const lasts = filled.map((slot) => this.last(slot));
    filled.forEach((slot, i) => {
      const [start, end] = bounds(slot);
      this.extendBack(slot, start, lasts[i - 1]);
      this.extendForward(slot, end, firsts[i + 1]);
    });
  }

  /** Moves the slot's first point to its window's start, if there is a point before that. */
  protected extendBack(slot: number, start: number, before: Point | undefined): void {
    if (before === undefined) return;
    const first = this.first(slot);
    const edge = this.#pointAt(start, before, first);
    this.extras[slot]! += this.areaBetween(edge, first);
    this.setEarlier(slot, edge.time, edge.value);
  }

  /** Moves the slot's last point to its window's last tick, if there is a point after that. */
  protected extendForward(slot: number, end: number, after: Point | undefined): void {
    if (after === undefined) return;
    const last = this.last(slot);
    const edge = this.#pointAt(this.arithmetic.add(end, -1), last, after);
    this.extras[slot]! += this.areaBetween(last, edge);
    this.setLast(slot, edge.time, edge.value);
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
    const passed = this.arithmetic.between(a.time, time);
    const whole = this.arithmetic.between(a.time, b.time);
    // Dividing last gives an exact result for integers, but is possible only if the product is
    // finite.
    const rise = (b.value - a.value) * passed;
    if (Number.isFinite(rise)) return { time, value: a.value + rise / whole };
    return { time, value: interpolate(a.value, b.value, passed / whole) };
  }
}

/**
 * `twa` over windows that overlap. The last point before a window then lies inside an earlier
 * window, not at its end. So each slot also tracks its head and its tail (see `WindowEnds`). The
 * point before a window is the last one of an earlier window's head, and the point after it is the
 * first one of a later window's tail.
 */
class SlidingAverage extends TimeWeightedAverage {
  readonly #heads: Area;
  readonly #tails: Area;

  constructor(call: FunctionCall) {
    super(call, ENDS_AND_SUM);
    this.#heads = new Area(call, ENDS_AND_SUM);
    this.#tails = new Area(call, ENDS_AND_SUM);
  }

  override grow(slots: number): void {
    super.grow(slots);
    this.#heads.grow(slots);
    this.#tails.grow(slots);
  }

  addEnds(slot: number, input: Vector, { ts, from, to }: RowRange, ends: WindowEnds): void {
    this.#heads.add(slot, input, { ts, from, to: ends.headTo });
    this.#tails.add(slot, input, { ts, from: ends.tailFrom, to });
  }

  override partial(slots: number): Vector[] {
    return [...super.partial(slots), ...this.#heads.partial(slots), ...this.#tails.partial(slots)];
  }

  override merge(slot: number, partial: readonly Vector[], row: number): boolean {
    this.#heads.merge(slot, partial.slice(TWO_POINT_COLUMNS), row);
    this.#tails.merge(slot, partial.slice(2 * TWO_POINT_COLUMNS), row);
    return super.merge(slot, partial, row);
  }

  linkOverlapping(slots: readonly number[], bounds: SlotBounds): void {
    const filled = slots.filter((slot) => this.hasResult(slot));
    let before: Point | undefined;
    for (const slot of filled) {
      this.extendBack(slot, bounds(slot)[0], before);
      if (this.#heads.hasResult(slot)) before = this.#heads.last(slot);
    }
    let after: Point | undefined;
    for (const slot of filled.toReversed()) {
      this.extendForward(slot, bounds(slot)[1], after);
      if (this.#tails.hasResult(slot)) after = this.#tails.first(slot);
    }
  }
}

export const twa: FunctionDefinition = {
  name: 'twa',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  onSupertables: 'by-name',
  mixesSeries: true,
  order: 'adjacent',
  seesNull: false,
  ofNoRows: null,
  carries: false,
  splits: 'no',
  needsTime: true,
  stored: STORED_AREA,
  sliding: 'twa sliding',
  doc: {
    usage: 'twa(column)',
    description:
      'Time-weighted average, with linear interpolation between values. With `interval`, interpolation extends to the window boundaries; with `sliding` too, only in dialect 3.3.',
    statistics: 'none',
    example: 'select twa(f) from st group by tbname',
  },
  partialColumns: TWO_POINT_COLUMNS,
  accepts: isNumeric,
  result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
  create: (call) => new TimeWeightedAverage(call, ENDS_AND_SUM),
};

/** `twa` that interpolates at the bounds of overlapping windows. */
export const slidingTwa: FunctionDefinition = {
  ...twa,
  name: 'twa sliding',
  stored: undefined,
  partialColumns: 3 * TWO_POINT_COLUMNS,
  create: (call) => new SlidingAverage(call),
};

/**
 * The area that a rollup stores for `twa`. Unlike `twa`, it depends on no row outside its window.
 */
export const twaArea: FunctionDefinition = {
  ...twa,
  name: 'twa_area',
  sliding: undefined,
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
