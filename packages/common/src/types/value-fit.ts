/**
 * Whether a type holds a value without changing it. The server's writes, the client's writer and
 * taosdump's restore share these rules, and each words its own refusals.
 */
import { ticksPerSecond } from '../time/duration.ts';
import type { Precision } from './schema.ts';
import { SqlType, sqlTypes } from './sql-type.ts';

/**
 * What counts as the same number.
 * - `identical`: only the number itself. This suits values that were already stored.
 * - `as-written`: also 0 for -0, the nearest FLOAT, and a DOUBLE that is printed as the given
 *   integer. This suits values that were sent as decimal text.
 */
export type Exactness = 'identical' | 'as-written';

/** The values of an integer, BOOL or TIMESTAMP type. */
export class IntegerRange {
  readonly #min: bigint;
  readonly #max: bigint;
  /**
   * The integers just outside the range, as doubles, because comparing a number with a bigint is
   * slow. Exclusive bounds stay correct when they are rounded to doubles. Inclusive ones would not:
   * 2⁶³ - 1 rounds up to 2⁶³, which is out of range.
   */
  readonly #below: number;
  readonly #above: number;

  constructor([min, max]: readonly [bigint, bigint]) {
    this.#min = min;
    this.#max = max;
    this.#below = Number(min - 1n);
    this.#above = Number(max + 1n);
  }

  /** `integer` must have no fraction. */
  includes(integer: number): boolean {
    return integer > this.#below && integer < this.#above;
  }

  includesBigInt(integer: bigint): boolean {
    return integer >= this.#min && integer <= this.#max;
  }
}

/** Indexed by type. */
const INTEGER_RANGES: (IntegerRange | undefined)[] = [];
for (const type of Object.values(SqlType)) {
  const { range } = sqlTypes[type];
  INTEGER_RANGES[type] = range && new IntegerRange(range);
}

/** Undefined for the floating point and string types. */
export function integerRangeOf(type: SqlType): IntegerRange | undefined {
  return INTEGER_RANGES[type];
}

/** Whether a number type, BOOL or TIMESTAMP holds the value. */
export function holdsNumber(type: SqlType, value: number | bigint, exactness: Exactness): boolean {
  const range = INTEGER_RANGES[type];
  if (typeof value === 'bigint')
    return range?.includesBigInt(value) ?? floatHoldsBigInt(type, value, exactness);
  if (range === undefined) return floatHoldsDouble(type, value, exactness);
  if (Object.is(value, -0)) return exactness === 'as-written';
  return Number.isInteger(value) && range.includes(value);
}

function floatHoldsDouble(type: SqlType, value: number, exactness: Exactness): boolean {
  const stored = type === SqlType.FLOAT ? Math.fround(value) : value;
  if (exactness === 'identical') return stored === value;
  return Number.isFinite(stored) || !Number.isFinite(value);
}

function floatHoldsBigInt(type: SqlType, value: bigint, exactness: Exactness): boolean {
  const double = Number(value);
  if (type === SqlType.FLOAT && exactness === 'as-written')
    return floatHoldsDouble(type, double, exactness);
  const stored = type === SqlType.FLOAT ? Math.fround(double) : double;
  if (Number.isFinite(stored) && BigInt(stored) === value) return true;
  return exactness === 'as-written' && String(stored) === String(value);
}

/** Returns the same time in another precision, or undefined if it lies between two of its ticks. */
export type TickScaler = (ticks: bigint) => bigint | undefined;

/** The exact conversion between two precisions. It does not check the range of TIMESTAMP. */
export function tickScaler(from: Precision, to: Precision): TickScaler {
  if (ticksPerSecond(to) >= ticksPerSecond(from)) {
    const factor = BigInt(ticksPerSecond(to) / ticksPerSecond(from));
    return (ticks) => ticks * factor;
  }
  const divisor = BigInt(ticksPerSecond(from) / ticksPerSecond(to));
  return (ticks) => (ticks % divisor === 0n ? ticks / divisor : undefined);
}

/** The length of `bytes[from, to)` as a column counts it: UTF-8 characters for NCHAR, else bytes. */
export function lengthAs(type: SqlType, bytes: Uint8Array, from = 0, to = bytes.length): number {
  if (type !== SqlType.NCHAR) return to - from;
  let characters = 0;
  for (let i = from; i < to; i++) if ((bytes[i]! & 0xc0) !== 0x80) characters++;
  return characters;
}
