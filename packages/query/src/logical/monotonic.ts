/**
 * Solves comparisons such as `date(ts) = '2024-01-01'` for the time. Where the compared expression
 * is monotonic, bisection over the comparison itself finds the bound, so no function needs an
 * inverse, and the bound is exactly where the comparison changes.
 */
import {
  MS_PER_DAY,
  SqlType,
  TaosError,
  ticksOfStored,
  ticksPerSecond,
  timeZone,
  type TagValue,
} from '@tdnode/common';
import type { TimeRange } from '@tdnode/contracts';
import { valueOfTable } from '../scalar/evaluate.ts';
import { findScalar } from '../scalar/table.ts';
import type { Period, Trend } from '../scalar/trend.ts';
import { isNumber, isTime, TIMESTAMP } from '../scalar/value-types.ts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import type { Call, Expr, Exprs } from './expr.ts';
import { ALL_TIME, storedOf } from './ranges.ts';

/** The years 1700 to 2200 in ms, which every precision can represent. */
const SEARCHED_MS = [Date.UTC(1700, 0), Date.UTC(2200, 0)] as const;
const NO_TABLE = { name: '', tag: (): null => null };

/** The times outside of which a condition is not true. */
export interface TimeBounds extends TimeRange {
  /** The condition is true for all times within them. */
  readonly isExact: boolean;
}

/** The time that an expression is a monotonic function of, and the period within which it is. */
interface Chain {
  readonly time: Expr;
  readonly period: Period;
  /** The time zone of the call that reads the time. */
  readonly zone?: string;
}

/** Whether the values of a call repeat, as those of `hour(ts)` do, so that they set no bound. */
export function isPeriodic(call: Call): boolean {
  const trend = trendOf(call);
  return typeof trend === 'object' ? trend.within !== 'always' : trend === 'repeating';
}

/** The position of the first argument that is not constant. */
function variableAt({ args }: Call): number {
  return args.findIndex(({ kind }) => kind !== 'constant');
}

function trendOf(call: Call): Trend {
  const { trend } = findScalar(call.name)!;
  return typeof trend === 'function' ? trend(call.args, variableAt(call), call) : trend;
}

function chainOf(expr: Expr, times: readonly Expr[]): Chain | undefined {
  if (times.includes(expr)) return { time: expr, period: 'always' };
  if (expr.kind !== 'call') return undefined;
  const at = variableAt(expr);
  const inner = expr.args[at];
  if (inner === undefined || expr.args.some((arg, i) => i > at && arg.kind !== 'constant'))
    return undefined;
  const trend = trendOf(expr);
  // These can step back when the zone's offset changes, which is checked for the time itself.
  if (typeof trend === 'object')
    return times.includes(inner)
      ? { time: inner, period: trend.within, zone: expr.zone }
      : undefined;
  const chain =
    trend === 'monotonic' && (isNumber(inner) || isTime(inner)) ? chainOf(inner, times) : undefined;
  return chain && { zone: expr.zone, ...chain };
}

/**
 * The bounds that `operand op constant` sets, for an `op` that is an inequality, among the times
 * `within`. Undefined if the operand is not a monotonic function of one of `times` there.
 */
export function solveInequality(
  comparison: Call,
  times: readonly Expr[],
  within: TimeRange,
  exprs: Exprs,
): TimeBounds | undefined {
  const chain = chainOf(comparison.args[0]!, times);
  if (chain === undefined) return undefined;
  const search = new Search(comparison, chain, exprs);
  try {
    return chain.period === 'always'
      ? search.overAllTime()
      : search.overPeriod(chain.period, within);
  } catch (error) {
    // It overflows at the far ends of time, so it stays a condition on each row.
    if (error instanceof TaosError) return undefined;
    throw error;
  }
}

/** The search for the time at which a comparison changes. Times are ticks. */
class Search {
  readonly #comparison: Call;
  readonly #time: Expr;
  readonly #zone: string;
  readonly #exprs: Exprs;
  readonly #perMs: bigint;

  constructor(comparison: Call, { time, zone }: Chain, exprs: Exprs) {
    this.#comparison = comparison;
    this.#time = time;
    this.#zone = zone ?? exprs.zone;
    this.#exprs = exprs;
    this.#perMs = BigInt(ticksPerSecond(exprs.precision) / 1000);
  }

  overAllTime(): TimeBounds | undefined {
    const [first, last] = SEARCHED_MS.map((ms) => BigInt(ms) * this.#perMs) as [bigint, bigint];
    const isSame = this.#holds(first) === this.#holds(last);
    return isSame ? { ...ALL_TIME, isExact: false } : this.#bound(first, last);
  }

  overPeriod(period: Period, { from, to }: TimeRange): TimeBounds | undefined {
    if (from === MIN_TIME || to === MAX_TIME || from > to) return undefined;
    const exprs = this.#exprs;
    const [first, last] = [from, to].map((time) =>
      exprs.precision === 'ns' ? ticksOfStored(time) : BigInt(time),
    ) as [bigint, bigint];
    const unit = exprs.constant(Buffer.from(period), { type: SqlType.BINARY, bytes: 8 });
    const start = exprs.call('date_trunc', [unit, this.#time], undefined, this.#zone);
    if (this.#valueAt(start, first) !== this.#valueAt(start, last)) return undefined;
    const holds = this.#holds(first);
    if (holds !== this.#holds(last)) return this.#bound(first, last);
    return holds ? { from, to, isExact: true } : { from: MAX_TIME, to: MIN_TIME, isExact: true };
  }

  /** The comparison differs at `first` and `last`. Undefined if it changes more than once. */
  #bound(first: bigint, last: bigint): TimeBounds | undefined {
    const isLower = this.#holds(last);
    const isAfter = (ticks: bigint): boolean => this.#holds(ticks) === isLower;
    const change = firstWhere(first, last, isAfter);
    const shift = this.#offsetChangeNear(change);
    if (shift !== undefined && shift > first && shift <= last)
      if (isAfter(shift - 1n) && !isAfter(shift)) return undefined;
    const stored = (ticks: bigint): number => storedOf(ticks, this.#exprs.precision);
    return isLower
      ? { from: stored(change), to: MAX_TIME, isExact: true }
      : { from: MIN_TIME, to: stored(change - 1n), isExact: true };
  }

  /** The time within two days at which the zone's offset changes. */
  #offsetChangeNear(ticks: bigint): bigint | undefined {
    const zone = timeZone(this.#zone);
    const ms = ticks / this.#perMs;
    const margin = BigInt(2 * MS_PER_DAY);
    const later = zone.offsetMs(Number(ms + margin));
    const isLater = (at: bigint): boolean => zone.offsetMs(Number(at)) === later;
    if (isLater(ms - margin)) return undefined;
    return firstWhere(ms - margin, ms + margin, isLater) * this.#perMs;
  }

  #holds(ticks: bigint): boolean {
    return this.#valueAt(this.#comparison, ticks) === 1;
  }

  #valueAt(expr: Expr, ticks: bigint): TagValue {
    const value = this.#exprs.precision === 'ns' ? ticks : Number(ticks);
    const program = this.#exprs.program(expr, (part) =>
      part === this.#time ? { kind: 'constant', type: TIMESTAMP.type, value } : undefined,
    );
    return valueOfTable(program, NO_TABLE);
  }
}

/** The first integer that passes a test which `failing` fails and `passing` passes. */
function firstWhere(failing: bigint, passing: bigint, test: (at: bigint) => boolean): bigint {
  let [low, high] = [failing, passing];
  while (high - low > 1n) {
    const middle = (low + high) >> 1n;
    if (test(middle)) high = middle;
    else low = middle;
  }
  return high;
}
