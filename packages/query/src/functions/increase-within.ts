/**
 * `increase_within(counter)`: the growth from a group's first reading to its last. A rollup stores
 * it for `increase`, because it depends on no row outside of its window.
 */
import { SqlType, type Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import { grown, type Aggregator, type FunctionDefinition, type RowRange } from './aggregator.ts';
import { Cells, valueOf } from './cells.ts';
import { Counter, type CounterState, type Reading } from './counter.ts';
import { NO_DOUBLES } from './short-arrays.ts';
import { STORED_COUNTER } from './stored-states.ts';
import { isNumeric } from './types.ts';

/** States must be merged in the order of their times, forwards or backwards. */
class IncreaseWithin implements Aggregator {
  readonly #counter: Counter;
  readonly #firsts: Cells;
  readonly #lasts: Cells;
  /** NaN until the slot has a reading. */
  #growths = NO_DOUBLES;
  #firstTimes = NO_DOUBLES;
  #lastTimes = NO_DOUBLES;

  constructor(call: FunctionCall) {
    this.#counter = new Counter(call);
    this.#firsts = new Cells(call.type);
    this.#lasts = new Cells(call.type);
  }

  grow(slots: number): void {
    this.#firsts.grow(slots);
    this.#lasts.grow(slots);
    this.#growths = grown(this.#growths, slots, NaN);
    this.#firstTimes = grown(this.#firstTimes, slots, NaN);
    this.#lastTimes = grown(this.#lastTimes, slots, NaN);
  }

  add(slot: number, input: Vector, { ts, from, to }: RowRange): void {
    let before = this.hasResult(slot) ? this.#lasts.number(slot) : undefined;
    let lastRow = -1;
    for (let row = from; row < to; row++) {
      const value = valueOf(input, row) as Reading | null;
      if (value === null) continue;
      if (before === undefined) {
        this.#growths[slot] = 0;
        this.#setFirst(slot, value, ts[row]!);
      } else this.#addGrowth(slot, this.#counter.step(before, value));
      before = value;
      lastRow = row;
    }
    if (lastRow >= 0) this.#setLast(slot, before!, ts[lastRow]!);
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): CounterState {
    return [
      this.result(slots),
      this.#firsts.toVector(slots),
      { kind: 'f64', data: this.#firstTimes.subarray(0, slots), nullCount: -1 },
      this.#lasts.toVector(slots),
      { kind: 'f64', data: this.#lastTimes.subarray(0, slots), nullCount: -1 },
    ];
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const [growths, firsts, firstTimes, lasts, lastTimes] = partial as CounterState;
    const firstTime = firstTimes.data[row]!;
    if (Number.isNaN(firstTime)) return false;
    const first = valueOf(firsts, row) as Reading;
    const last = valueOf(lasts, row) as Reading;
    if (!this.hasResult(slot)) {
      this.#growths[slot] = 0;
      this.#setFirst(slot, first, firstTime);
      this.#setLast(slot, last, lastTimes.data[row]!);
    } else if (firstTime >= this.#lastTimes[slot]!) {
      this.#addGrowth(slot, this.#counter.step(this.#lasts.number(slot), first));
      this.#setLast(slot, last, lastTimes.data[row]!);
    } else {
      this.#addGrowth(slot, this.#counter.step(last, this.#firsts.number(slot)));
      this.#setFirst(slot, first, firstTime);
    }
    this.#growths[slot]! += growths.data[row]!;
    return false;
  }

  hasResult(slot: number): boolean {
    return !Number.isNaN(this.#firstTimes[slot]);
  }

  result(slots: number): CounterState[0] {
    return { kind: 'f64', data: this.#growths.subarray(0, slots), nullCount: -1 };
  }

  /** The step between two infinite readings is NULL, which `increase` skips too. */
  #addGrowth(slot: number, growth: number): void {
    if (!Number.isNaN(growth)) this.#growths[slot]! += growth;
  }

  #setFirst(slot: number, value: Reading, time: number): void {
    this.#firsts.setNumber(slot, value);
    this.#firstTimes[slot] = time;
  }

  #setLast(slot: number, value: Reading, time: number): void {
    this.#lasts.setNumber(slot, value);
    this.#lastTimes[slot] = time;
  }
}

/** The definition of `increase_within`. */
export const increaseWithin: FunctionDefinition = {
  name: 'increase_within',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  onSupertables: 'by-name',
  mixesSeries: true,
  order: 'time',
  seesNull: false,
  ofNoRows: null,
  carries: false,
  splits: 'no',
  needsTime: true,
  stored: STORED_COUNTER,
  doc: {
    usage: 'increase_within(counter)',
    description:
      'As `increase`, but only from the first value of the group or window to its last, without the step from the value before. Rollups store it.',
    statistics: 'none',
    example: 'select increase_within(a) from t1 interval(10s)',
  },
  partialColumns: 5,
  accepts: isNumeric,
  result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
  create: (call) => new IncreaseWithin(call),
};
