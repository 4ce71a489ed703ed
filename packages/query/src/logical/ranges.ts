/** Converts between comparisons with constants and closed ranges. */
import { isFloatType, storedNanoseconds, ticksOfStored, type Precision } from '@tdnode/common';
import type { TimeRange } from '@tdnode/contracts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import { TIMESTAMP } from '../scalar/value-types.ts';
import { notNullOperand, type Expr, type Exprs } from './expr.ts';

type Numeric = number | bigint;

/** `operand` lies within `[low, high]`; negated: outside of it. */
export interface Range {
  readonly operand: Expr;
  readonly low: Numeric;
  readonly high: Numeric;
  readonly negated: boolean;
}

/** Each comparison with its operands exchanged. */
export const MIRRORED: ReadonlyMap<string, string> = new Map(
  Object.entries({ '=': '=', '<>': '<>', '<': '>', '<=': '>=', '>': '<', '>=': '<=' }),
);

/** Each comparison, and the one that is true where it is false. */
export const OPPOSITE: ReadonlyMap<string, string> = new Map(
  Object.entries({ '=': '<>', '<>': '=', '<': '>=', '<=': '>', '>': '<=', '>=': '<' }),
);

/** The range of a comparison with a number or time, or of its negation; undefined for any other condition. */
export function rangeOf(condition: Expr, isNegated = false): Range | undefined {
  if (condition.kind !== 'call') return undefined;
  const { args } = condition;
  if (condition.name === 'not') return rangeOf(args[0]!, !isNegated);
  if (!MIRRORED.has(condition.name)) return undefined;
  const name = isNegated ? OPPOSITE.get(condition.name)! : condition.name;
  const isMirrored = args[0]!.kind === 'constant';
  const operand = args[isMirrored ? 1 : 0]!;
  const constant = args[isMirrored ? 0 : 1]!;
  const op = isMirrored ? MIRRORED.get(name)! : name;
  if (
    constant.kind !== 'constant' ||
    constant.value === null ||
    constant.value instanceof Uint8Array
  )
    return undefined;
  return comparisonRange(operand, op, constant.value);
}

/** The range of `operand op value`. */
export function comparisonRange(operand: Expr, op: string, value: Numeric): Range {
  const { below, floor, ceiling, above } = isFloatType(operand.type)
    ? doublesAround(Number(value))
    : integersAround(value);
  if (op === '=' || op === '<>')
    return { operand, low: ceiling, high: floor, negated: op === '<>' };
  // No value lies beyond an infinity.
  if ((op === '>' && value === Infinity) || (op === '<' && value === -Infinity))
    return { operand, low: 1, high: 0, negated: false };
  const low = op === '>' ? above : op === '>=' ? ceiling : -Infinity;
  const high = op === '<' ? below : op === '<=' ? floor : Infinity;
  return { operand, low, high, negated: false };
}

/** The nearest values of a type: less than a constant, at most, at least, and greater. */
type Neighbours = Readonly<Record<'below' | 'floor' | 'ceiling' | 'above', Numeric>>;

function integersAround(value: Numeric): Neighbours {
  if (typeof value === 'number' && !Number.isFinite(value))
    return { below: value, floor: value, ceiling: value, above: value };
  if (typeof value === 'number' && Math.abs(value) < Number.MAX_SAFE_INTEGER) {
    const floor = Math.floor(value) + 0;
    const ceiling = Math.ceil(value) + 0;
    return { below: ceiling - 1, floor, ceiling, above: floor + 1 };
  }
  const whole = BigInt(value);
  const same = asBound(whole);
  return { below: asBound(whole - 1n), floor: same, ceiling: same, above: asBound(whole + 1n) };
}

/** No integer type reaches beyond 64 bits, and neither does a bound in a fragment. */
function asBound(value: bigint): Numeric {
  if (value < -(2n ** 63n)) return -Infinity;
  return value >= 2n ** 64n ? Infinity : narrowed(value);
}

/** An integer as a number if that is exact. */
export function narrowed(value: bigint): Numeric {
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

function doublesAround(value: number): Neighbours {
  return {
    below: nextDouble(value, -1),
    floor: value,
    ceiling: value,
    above: nextDouble(value, 1),
  };
}

const scratch = new Float64Array(1);
const scratchBits = new BigInt64Array(scratch.buffer);

function nextDouble(value: number, direction: 1 | -1): number {
  if (value === 0) return direction * Number.MIN_VALUE;
  if (Number.isNaN(value) || value === direction * Infinity) return value;
  scratch[0] = value;
  scratchBits[0]! += BigInt(value > 0 ? direction : -direction);
  return scratch[0];
}

export const ALL_TIME: TimeRange = { from: MIN_TIME, to: MAX_TIME };

/** The stored time of ticks, within the range that rows can have. */
export function storedOf(ticks: Numeric, precision: Precision): number {
  const isWide = precision === 'ns' && Number.isFinite(Number(ticks));
  return Math.min(
    MAX_TIME,
    Math.max(MIN_TIME, isWide ? storedNanoseconds(BigInt(ticks)) : Number(ticks)),
  );
}

/** A stored time as a constant. */
export function timeConstant(time: number, exprs: Exprs): Expr {
  return exprs.constant(exprs.precision === 'ns' ? ticksOfStored(time) : time, TIMESTAMP);
}

/** The conditions that keep a time within a range. */
export function withinRange(time: Expr, { from, to }: TimeRange, exprs: Exprs): Expr[] {
  return [
    ...(from > MIN_TIME ? [exprs.call('>=', [time, timeConstant(from, exprs)])] : []),
    ...(to < MAX_TIME ? [exprs.call('<=', [time, timeConstant(to, exprs)])] : []),
  ];
}

/** Whether the condition only says that one of these is not NULL. */
export function isNotNullOf(condition: Expr, operands: readonly Expr[]): boolean {
  const operand = notNullOperand(condition);
  return operand !== undefined && operands.includes(operand);
}
