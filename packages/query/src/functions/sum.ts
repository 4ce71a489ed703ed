/**
 * `sum(column)`: an exact BIGINT for integers (UBIGINT for unsigned ones), with an error on
 * overflow, and a DOUBLE for FLOAT and DOUBLE.
 *
 * Integer sums stay in a double while they are within ±2⁵³ and carry into a BigInt beyond that, so
 * the common path allocates none.
 */
import {
  SqlType,
  f64Vector,
  isFloatType,
  isUnsignedType,
  isWideType,
  sqlTypes,
  type Vector,
} from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import { Reduction, reduceRanges, sumDense } from '@tdnode/kernels';
import type { ColumnStats, BlockSummary } from '../scan.ts';
import {
  grown,
  type Aggregator,
  type FunctionDefinition,
  type RowRange,
  type RowSlots,
  type SlotRanges,
} from './aggregator.ts';
import { isNull, wideValue } from './cells.ts';
import { FloatSum, FLOAT_SUM_COLUMNS } from './float-sum.ts';
import { asNumbers, countValues, sumNumbers } from './ranges.ts';
import { isNumeric } from './types.ts';
import { checkedInteger, type IntegerResultType } from './checked-integer.ts';
import { NO_DOUBLES } from './short-arrays.ts';
import { STORED_SUM } from './stored-states.ts';

/** 2⁵³ itself is excluded, because a sum of 2⁵³ + 1 is rounded to it. */
const MAX_EXACT = Number.MAX_SAFE_INTEGER;

class IntegerSum implements Aggregator {
  readonly #isWide: boolean;
  readonly #unsigned: boolean;
  /** The part within ±2⁵³; NaN until the slot has a value. */
  #sums = NO_DOUBLES;
  /** The part that did not fit in the double, by slot. */
  readonly #carried = new Map<number, bigint>();

  constructor(call: FunctionCall) {
    this.#isWide = isWideType(call.type);
    this.#unsigned = isUnsignedType(call.type);
  }

  grow(slots: number): void {
    this.#sums = grown(this.#sums, slots, NaN);
  }

  add(slot: number, input: Vector, range: RowRange): void {
    const { from, to } = range;
    if (countValues(input, from, to) === 0) return;
    if (input.kind === 'f64' && (!this.#isWide || fitsExactly(input.data, from, to))) {
      const data = input.data;
      this.#plus(
        slot,
        input.nullCount === 0 ? sumDense(data, from, to) : sumNumbers(data, from, to),
      );
    } else {
      this.#plusWide(slot, sumWide(input, from, to));
    }
  }

  addRanges(input: Vector, ranges: SlotRanges): boolean {
    if (input.kind !== 'f64' || input.nullCount !== 0 || this.#isWide) return false;
    const { slots, count } = ranges;
    const added = reduceRanges(input.data, ranges, Reduction.SUM);
    for (let k = 0; k < count; k++) this.#plus(slots[k]!, added[k]!);
    return true;
  }

  addRows(input: Vector, { slots, from, to }: RowSlots): boolean {
    if (input.kind !== 'f64') return false;
    const { data } = input;
    const sums = this.#sums;
    for (let row = from; row < to; row++) {
      const value = data[row]!;
      const slot = slots[row]!;
      const after = sums[slot]! + value;
      // The test also fails for NULL, and for a slot's first value.
      if (Math.abs(after) <= MAX_EXACT) sums[slot] = after;
      else if (value === value) this.#plus(slot, value);
    }
    return true;
  }

  addSum(slot: number, sum: number): void {
    this.#plus(slot, sum);
  }

  addStats(slot: number, stats: ColumnStats | undefined, block: BlockSummary): boolean {
    // Block statistics admit a sum of 2⁵³, which may be rounded.
    if (stats === undefined || Math.abs(stats.sum) > MAX_EXACT) return false;
    if (stats.nullCount < block.rows) this.#plus(slot, stats.sum);
    return true;
  }

  partial(slots: number): Vector[] {
    return [this.result(slots)];
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const [sums] = partial;
    if (sums?.kind === 'f64') {
      const sum = sums.data[row]!;
      if (sum === sum) this.#plus(slot, sum);
    } else if (sums?.kind === 'i64') {
      const bits = wideValue(sums.data[row]!, sums.unsigned);
      if (typeof bits === 'bigint') this.#plusWide(slot, bits);
    }
    return false;
  }

  mergeRows(partial: readonly Vector[], rows: RowSlots): boolean {
    // A second column has the overflows of `IntegerSumOrNull`, which only its `merge` reads.
    return partial.length === 1 && this.addRows(partial[0]!, rows);
  }

  hasResult(slot: number): boolean {
    const sum = this.#sums[slot]!;
    return sum === sum;
  }

  /** Throws TaosError if a sum overflows 64 bits, even if it is only one vnode's partial sum. */
  result(slots: number): Vector {
    if (this.#carried.size === 0) {
      return { kind: 'f64', data: this.#sums.subarray(0, slots), nullCount: -1 };
    }
    const data = new BigInt64Array(slots);
    for (let slot = 0; slot < slots; slot++) {
      const sum = this.#sums[slot]!;
      if (sum !== sum) data[slot] = this.#unsigned ? -1n : -(2n ** 63n);
      else data[slot] = checkedInteger('sum', this.#totalOf(slot), this.#type);
    }
    return { kind: 'i64', data, unsigned: this.#unsigned, nullCount: -1 };
  }

  /** The slots whose sums do not fit the result's type. */
  protected overflowing(): number[] {
    const [min, max] = sqlTypes[this.#type].range!;
    return [...this.#carried.keys()].filter((slot) => {
      const total = this.#totalOf(slot);
      return total < min || total > max;
    });
  }

  /** Leaves a slot without a value. */
  protected clear(slot: number): void {
    this.#sums[slot] = NaN;
    this.#carried.delete(slot);
  }

  get #type(): IntegerResultType {
    return this.#unsigned ? SqlType.UBIGINT : SqlType.BIGINT;
  }

  #totalOf(slot: number): bigint {
    return BigInt(this.#sums[slot]!) + (this.#carried.get(slot) ?? 0n);
  }

  #plus(slot: number, sum: number): void {
    const before = this.#sums[slot]!;
    const after = before === before ? before + sum : sum;
    if (after <= MAX_EXACT && after >= -MAX_EXACT) this.#sums[slot] = after;
    else this.#plusWide(slot, BigInt(sum));
  }

  #plusWide(slot: number, sum: bigint): void {
    const before = this.#sums[slot]!;
    if (before !== before) this.#sums[slot] = 0;
    this.#carried.set(slot, (this.#carried.get(slot) ?? 0n) + sum);
  }
}

/** Gives NULL for a sum that overflows. Its second partial column is 1 for those, and otherwise 0. */
class IntegerSumOrNull extends IntegerSum {
  readonly #overflowed = new Set<number>();

  override partial(slots: number): Vector[] {
    const sums = this.result(slots);
    const flags = new Float64Array(slots);
    for (const slot of this.#overflowed) flags[slot] = 1;
    return [sums, f64Vector(flags, 0)];
  }

  override merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const [, flags] = partial;
    if (flags?.kind === 'f64' && flags.data[row] === 1) this.#overflowed.add(slot);
    return super.merge(slot, partial, row);
  }

  override result(slots: number): Vector {
    for (const slot of this.overflowing()) this.#overflowed.add(slot);
    for (const slot of this.#overflowed) this.clear(slot);
    return super.result(slots);
  }
}

/** For each stored window, 1 if its sum has overflowed: it has values, but no sum. */
export function overflowsOf(sums: Vector, countVector: Vector, rows: number): Float64Array {
  const counts = asNumbers(countVector, 0, rows);
  const flags = new Float64Array(rows);
  for (let row = 0; row < rows; row++) if (counts[row]! > 0 && isNull(sums, row)) flags[row] = 1;
  return flags;
}

/** Whether no partial sum of these integers can leave ±2⁵³. */
function fitsExactly(data: Float64Array, from: number, to: number): boolean {
  let sum = 0;
  for (let i = from; i < to; i++) {
    const value = data[i]!;
    if (value === value) sum += Math.abs(value);
  }
  return sum <= MAX_EXACT;
}

function sumWide(input: Vector, from: number, to: number): bigint {
  let sum = 0n;
  for (let i = from; i < to; i++) {
    if (input.kind === 'i64') {
      const value = wideValue(input.data[i]!, input.unsigned);
      if (typeof value === 'bigint') sum += value;
    } else if (input.kind === 'f64') {
      const value = input.data[i]!;
      if (value === value) sum += BigInt(value);
    }
  }
  return sum;
}

export const sum: FunctionDefinition = {
  name: 'sum',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  onSupertables: 'yes',
  order: 'any',
  seesNull: false,
  ofNoRows: null,
  carries: false,
  splits: 'sum',
  stored: STORED_SUM,
  doc: {
    usage: 'sum([distinct] column)',
    description:
      'Sum: BIGINT for integers (overflow is an error), DOUBLE for floating-point values.',
    statistics: 'block sums',
    example: 'select sum(a) from st group by g',
  },
  partialColumns: (call) => (isFloatType(call.type) ? FLOAT_SUM_COLUMNS : 1),
  accepts: isNumeric,
  result(type) {
    if (isFloatType(type)) return { type: SqlType.DOUBLE, bytes: 8 };
    return { type: isUnsignedType(type) ? SqlType.UBIGINT : SqlType.BIGINT, bytes: 8 };
  },
  create: (call) => (isFloatType(call.type) ? new FloatSum() : new IntegerSum(call)),
  resultOf: ([sums]) => sums,
};

/**
 * The form of `sum` with which a rollup computes its states of integers. It gives NULL for an
 * overflow, so that no sum can make the rollup fail.
 */
export const sumOrNull: FunctionDefinition = {
  ...sum,
  name: 'sum or null',
  splits: 'no',
  stored: {
    needs: ['sum', 'count'],
    partialOf: ([sums, counts], rows) => [sums!, f64Vector(overflowsOf(sums!, counts!, rows), 0)],
  },
  partialColumns: 2,
  accepts: (type, isTime) => sum.accepts(type, isTime) && !isFloatType(type),
  create: (call) => new IntegerSumOrNull(call),
};
