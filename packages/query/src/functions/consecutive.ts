/**
 * Aggregates of consecutive rows. `exec/aggregate/consecutive-rows.ts` follows each table, starting before
 * the queried range, and passes them steps or spans. Their state is a sum, so they merge across
 * tables and vnodes like any other.
 */
import { SqlType, invalidOperation } from '@tdnode/common';
import type { TaosError, Vector } from '@tdnode/common';
import { grown } from './aggregator.ts';
import type { Aggregator, FunctionDefinition } from './aggregator.ts';
import { parseCounter } from './counter.ts';
import { FloatSum, FLOAT_SUM_COLUMNS } from './float-sum.ts';
import { STORED_COUNTER } from './stored-states.ts';
import { isNumeric } from './types.ts';

/** The error for a group that a window or another function needs as one series, and that is not one. */
export function needsWholeSeries(): TaosError {
  return invalidOperation(
    'function not support for super table query',
    'here, functions that continue from the previous row need partition by tbname, and no other keys than tags',
  );
}

/** The sum of each held value times its duration, and the sum of the durations. */
class Spans implements Aggregator {
  readonly #resultOf: (area: number, ticks: number) => number;
  #areas: Float64Array = new Float64Array(0);
  /** NaN: no value was known. */
  #ticks: Float64Array = new Float64Array(0);

  constructor(resultOf: (area: number, ticks: number) => number) {
    this.#resultOf = resultOf;
  }

  grow(slots: number): void {
    this.#areas = grown(this.#areas, slots, 0);
    this.#ticks = grown(this.#ticks, slots, NaN);
  }

  /** A row by itself has no duration. */
  add(): void {}

  addStats(): boolean {
    return true;
  }

  addSpan(slot: number, value: number, ticks: number): void {
    // An infinity times 0 would be NaN.
    this.#plus(slot, ticks === 0 ? 0 : value * ticks, ticks);
  }

  partial(slots: number): Vector[] {
    return [this.#areas, this.#ticks].map((data) => ({
      kind: 'f64',
      data: data.subarray(0, slots),
      nullCount: -1,
    }));
  }

  merge(slot: number, [areas, ticks]: readonly Vector[], row: number): boolean {
    if (areas?.kind === 'f64' && ticks?.kind === 'f64' && !Number.isNaN(ticks.data[row]))
      this.#plus(slot, areas.data[row]!, ticks.data[row]!);
    return false;
  }

  hasResult(slot: number): boolean {
    return !Number.isNaN(this.#ticks[slot]);
  }

  result(slots: number): Vector {
    const data = this.#ticks
      .subarray(0, slots)
      .map((ticks, slot) =>
        Number.isNaN(ticks) ? NaN : this.#resultOf(this.#areas[slot]!, ticks),
      );
    return { kind: 'f64', data, nullCount: -1 };
  }

  #plus(slot: number, area: number, ticks: number): void {
    this.#areas[slot]! += area;
    this.#ticks[slot] = (this.#ticks[slot] || 0) + ticks;
  }
}

const shared = {
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  needsTime: true,
  onSupertables: 'yes',
  order: 'time',
  seesNull: false,
  ofNoRows: null,
  carries: false,
  splits: 'no',
  result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
} as const;

export const increase: FunctionDefinition = {
  ...shared,
  name: 'increase',
  consecutive: 'steps',
  parameters: ['number', 'number'],
  optional: 2,
  parse: parseCounter,
  stored: STORED_COUNTER,
  doc: {
    usage: 'increase(counter), increase(counter, tolerance), increase(counter, tolerance, limit)',
    description:
      "How much a counter has grown, as DOUBLE. Each row adds its difference from the table's previous value, even if that lies in an earlier window or before the range. A smaller value is a reset, and adds itself. A step back of at most `tolerance` is subtracted instead, so one window's result can be slightly negative. `limit` is the value at which the counter shows 0 again, such as 65536: a fall by more than half of it is a wrap, and a step larger than it is an error. Tables of a group are added up.",
    statistics: 'none',
    example: 'select increase(a) from t1 interval(10s)',
  },
  partialColumns: FLOAT_SUM_COLUMNS,
  accepts: isNumeric,
  create: () => new FloatSum(),
};

/** Calls with parameters have a name of their own in fragments. */
export const tolerantIncrease: FunctionDefinition = {
  ...increase,
  name: 'increase with tolerance',
  // Rollups cannot serve this form: their stored growth counts every decrease as a reset.
  stored: undefined,
};

export const timeInState: FunctionDefinition = {
  ...shared,
  name: 'time_in_state',
  consecutive: 'spans',
  parameters: ['duration'],
  optional: 1,
  doc: {
    usage: 'time_in_state(condition), time_in_state(condition, unit)',
    description:
      'How long the condition held, as DOUBLE, in ticks or a unit such as `1h`. A row holds until the next one that is not NULL, across windows and from before the range. The last row holds to the end of the range, if that has one, but not beyond now. Tables of a group are added up.',
    statistics: 'none',
    example: 'select time_in_state(a > 1, 1s) from t1 interval(10s)',
  },
  partialColumns: 2,
  accepts: (type) => type === SqlType.BOOL,
  create: ({ parameters: [unit = 1] }) => new Spans((area) => area / unit),
};

export const twaStep: FunctionDefinition = {
  ...shared,
  name: 'twa_step',
  consecutive: 'spans',
  doc: {
    usage: 'twa_step(column)',
    description:
      'Time-weighted average of a value that is reported on change: rows hold as for `time_in_state`, while `twa` draws lines between them.',
    statistics: 'none',
    example: 'select twa_step(a) from t1 interval(10s)',
  },
  partialColumns: 2,
  accepts: (type) => isNumeric(type) || type === SqlType.BOOL,
  create: () => new Spans((area, ticks) => area / ticks),
};
