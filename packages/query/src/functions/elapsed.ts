/**
 * `elapsed(ts)`: the time from the first row to the last. With interval windows the time continues
 * across their boundaries, so a window with rows before and after it counts in full.
 */
import {
  SqlType,
  precisionOfTicks,
  timeArithmetic,
  type TimeArithmetic,
  type Vector,
} from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import type { ColumnStats, BlockSummary } from '../scan.ts';
import { grown } from './aggregator.ts';
import type { Aggregator, FunctionDefinition, RowRange, SlotBounds } from './aggregator.ts';

class Elapsed implements Aggregator {
  /** Infinity until the slot has a row. */
  #firsts: Float64Array = new Float64Array(0);
  #lasts: Float64Array = new Float64Array(0);
  readonly #times: TimeArithmetic;
  readonly #unit: number;

  constructor(call: FunctionCall) {
    this.#times = timeArithmetic(precisionOfTicks(call.ticksPerSecond));
    this.#unit = call.parameters[0] ?? 1;
  }

  grow(slots: number): void {
    this.#firsts = grown(this.#firsts, slots, Infinity);
    this.#lasts = grown(this.#lasts, slots, -Infinity);
  }

  add(slot: number, _input: Vector, { ts, from, to }: RowRange): void {
    this.#widen(slot, ts[from]!, ts[to - 1]!);
  }

  addStats(slot: number, _stats: ColumnStats | undefined, block: BlockSummary): boolean {
    this.#widen(slot, block.tsFirst, block.tsLast);
    return true;
  }

  partial(slots: number): Vector[] {
    return [this.#firsts, this.#lasts].map((data) => ({
      kind: 'f64',
      data: data.subarray(0, slots),
      nullCount: 0,
    }));
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const [firsts, lasts] = partial;
    if (firsts?.kind === 'f64' && lasts?.kind === 'f64')
      this.#widen(slot, firsts.data[row]!, lasts.data[row]!);
    return false;
  }

  hasResult(slot: number): boolean {
    return this.#firsts[slot]! !== Infinity;
  }

  link(slots: readonly number[], bounds: SlotBounds): void {
    const filled = slots.filter((slot) => this.hasResult(slot));
    if (filled.length === 0) return;
    const first = this.#firsts[filled[0]!]!;
    const last = this.#lasts[filled.at(-1)!]!;
    for (const slot of filled) {
      const [start, end] = bounds(slot);
      if (first < start) this.#firsts[slot] = start;
      if (last >= end) this.#lasts[slot] = end;
    }
  }

  result(slots: number): Vector {
    const data = new Float64Array(slots).fill(NaN);
    for (let slot = 0; slot < slots; slot++) {
      if (this.hasResult(slot))
        data[slot] = this.#times.between(this.#firsts[slot]!, this.#lasts[slot]!) / this.#unit;
    }
    return { kind: 'f64', data, nullCount: -1 };
  }

  #widen(slot: number, first: number, last: number): void {
    if (first < this.#firsts[slot]!) this.#firsts[slot] = first;
    if (last > this.#lasts[slot]!) this.#lasts[slot] = last;
  }
}

class SlidingElapsed extends Elapsed {
  linkOverlapping(slots: readonly number[], bounds: SlotBounds): void {
    this.link(slots, bounds);
  }
}

export const elapsed: FunctionDefinition = {
  name: 'elapsed',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: ['duration'],
  optional: 1,
  onSupertables: 'by-name',
  order: 'adjacent',
  seesNull: true,
  ofNoRows: null,
  carries: false,
  splits: 'no',
  sliding: 'elapsed sliding',
  doc: {
    usage: 'elapsed(ts), elapsed(ts, unit)',
    description:
      'Time from the first row to the last, as DOUBLE, in ticks or a unit such as `1s`. An `interval` window with rows before and after it counts in full.',
    statistics: 'first and last times',
    example: 'select elapsed(ts, 1s) from t1',
  },
  partialColumns: 2,
  accepts: (_, isTime) => isTime,
  result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
  create: (call) => new Elapsed(call),
};

/** `elapsed` whose time also continues across the bounds of overlapping windows. */
export const slidingElapsed: FunctionDefinition = {
  ...elapsed,
  name: 'elapsed sliding',
  create: (call) => new SlidingElapsed(call),
};
