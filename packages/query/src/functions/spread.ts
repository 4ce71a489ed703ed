/** `spread(column)`: the maximum minus the minimum, in doubles. Also accepts timestamps. */
import {
  SqlType,
  precisionOfTicks,
  timeArithmetic,
  type TimeArithmetic,
  type Vector,
} from '@tdnode/common';
import { TIME_INPUT, type FunctionCall } from '@tdnode/contracts';
import { maxNumber, minNumber } from '@tdnode/kernels';
import type { ColumnStats, ScanBlock } from '../scan.ts';
import { grown, type Aggregator, type FunctionDefinition, type RowRange } from './aggregator.ts';
import { valueOf } from './cells.ts';
import { Extreme } from './extreme.ts';
import { asNumbers } from './ranges.ts';
import { isOnNumberLine } from './types.ts';
import { STORED_SPREAD } from './stored-states.ts';

class Spread implements Aggregator {
  /** Infinity until the slot has a value. */
  #least: Float64Array = new Float64Array(0);
  #greatest: Float64Array = new Float64Array(0);
  /** Undefined unless the input is the primary timestamp. */
  readonly #times: TimeArithmetic | undefined;

  constructor(call: FunctionCall) {
    if (call.input === TIME_INPUT)
      this.#times = timeArithmetic(precisionOfTicks(call.ticksPerSecond));
  }

  grow(slots: number): void {
    this.#least = grown(this.#least, slots, Infinity);
    this.#greatest = grown(this.#greatest, slots, -Infinity);
  }

  add(slot: number, input: Vector, range: RowRange): void {
    const { from, to } = range;
    const data = asNumbers(input, from, to);
    this.#widen(slot, minNumber(data, from, to), maxNumber(data, from, to));
  }

  addStats(slot: number, stats: ColumnStats | undefined, block: ScanBlock): boolean {
    if (stats === undefined) return false;
    if (stats.nullCount < block.rows) this.#widen(slot, stats.min, stats.max);
    return true;
  }

  partial(slots: number): Vector[] {
    return [
      { kind: 'f64', data: this.#least.subarray(0, slots), nullCount: 0 },
      { kind: 'f64', data: this.#greatest.subarray(0, slots), nullCount: 0 },
    ];
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const [least, greatest] = partial;
    if (least?.kind === 'f64' && greatest?.kind === 'f64') {
      this.#widen(slot, least.data[row]!, greatest.data[row]!);
    }
    return false;
  }

  hasResult(slot: number): boolean {
    return this.#least[slot]! !== Infinity;
  }

  result(slots: number): Vector {
    const data = new Float64Array(slots);
    for (let slot = 0; slot < slots; slot++) {
      data[slot] = this.hasResult(slot) ? this.#distance(slot) : NaN;
    }
    return { kind: 'f64', data, nullCount: -1 };
  }

  #distance(slot: number): number {
    const [least, greatest] = [this.#least[slot]!, this.#greatest[slot]!];
    return this.#times?.between(least, greatest) ?? greatest - least;
  }

  #widen(slot: number, least: number, greatest: number): void {
    if (least < this.#least[slot]!) this.#least[slot] = least;
    if (greatest > this.#greatest[slot]!) this.#greatest[slot] = greatest;
  }
}

/** Nanosecond timestamps other than a table's key are 64-bit integers, which doubles would round. */
class TickSpread implements Aggregator {
  readonly #ends: readonly [least: Extreme, greatest: Extreme];

  constructor(call: FunctionCall) {
    this.#ends = [new Extreme(call, false), new Extreme(call, true)];
  }

  grow(slots: number): void {
    for (const end of this.#ends) end.grow(slots);
  }

  add(slot: number, input: Vector, range: RowRange): void {
    for (const end of this.#ends) end.add(slot, input, range, 0);
  }

  /** Block statistics are doubles, so they would be rounded too. */
  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    return this.#ends.map((end) => end.result(slots));
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    this.#ends.forEach((end, i) => end.merge(slot, [partial[i]!], row, 0));
    return false;
  }

  hasResult(slot: number): boolean {
    return this.#ends[0].hasResult(slot);
  }

  result(slots: number): Vector {
    const [least, greatest] = this.partial(slots) as [Vector, Vector];
    const ticks = (vector: Vector, slot: number): bigint =>
      BigInt(valueOf(vector, slot) as number | bigint);
    const data = new Float64Array(slots).map((_, slot) =>
      this.hasResult(slot) ? Number(ticks(greatest, slot) - ticks(least, slot)) : NaN,
    );
    return { kind: 'f64', data, nullCount: -1 };
  }
}

function hasNanosecondTicks({ type, input, ticksPerSecond }: FunctionCall): boolean {
  return (
    type === SqlType.TIMESTAMP && input !== TIME_INPUT && precisionOfTicks(ticksPerSecond) === 'ns'
  );
}

export const spread: FunctionDefinition = {
  name: 'spread',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  onSupertables: 'yes',
  order: 'mixed',
  seesNull: false,
  ofNoRows: null,
  carries: true,
  splits: 'no',
  stored: STORED_SPREAD,
  doc: {
    usage: 'spread(column)',
    description: 'Largest minus smallest value or timestamp, as DOUBLE.',
    statistics: 'block minima and maxima',
    example: 'select spread(a), spread(ts) from t1',
  },
  partialColumns: 2,
  accepts: isOnNumberLine,
  result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
  create: (call) => (hasNanosecondTicks(call) ? new TickSpread(call) : new Spread(call)),
};
