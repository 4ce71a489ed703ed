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
import { isNumber, isTime, TIMESTAMP } from '../scalar/value-types.ts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import type { Call, Expr, Exprs } from './expr.ts';
import { ALL_TIME, storedOf } from './ranges.ts';

/** Functions that are monotonic in any one argument, while the others are constant. */
const MONOTONIC: ReadonlySet<string> = new Set([
  ...['+', '-', '*', 'negative'].flatMap((name) => [name, `integer ${name}`]),
  'date',
  'timediff',
]);
/** Functions that are monotonic in the argument at this position. */
const MONOTONIC_AT: ReadonlyMap<string, number> = new Map(
  Object.entries({ '/': 0, floor: 0, ceil: 0, round: 0, date_trunc: 1, time_bucket: 1 }),
);
/** A cast to another type can wrap around. */
const WIDE_TYPES: ReadonlySet<SqlType> = new Set([
  SqlType.BIGINT,
  SqlType.DOUBLE,
  SqlType.TIMESTAMP,
]);
/** The parts of the local time, with the period within which each only grows. */
const PERIODS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    year: 'always',
    isoyear: 'always',
    epoch: 'always',
    quarter: 'year',
    month: 'year',
    dayofyear: 'year',
    doy: 'year',
    day: 'month',
    hour: 'day',
    minute: 'hour',
  }),
);
const WEEKLY_OR_SHORTER = /^(?:week|weekofyear|weekday|dayofweek|second|date_part)$/u;
/** The formats of `to_char` whose texts sort as their times do. */
const SORTED_FORMATS: ReadonlySet<string> = new Set(
  ['yyyy', 'yyyy-mm', 'yyyy-mm-dd', 'yyyymm', 'yyyymmdd', 'yyyy/mm/dd'].concat(
    ['hh24', 'hh24:mi', 'hh24:mi:ss'].map((clock) => `yyyy-mm-dd ${clock}`),
  ),
);

/** The years 1700 to 2200 in ms, which every precision can represent. */
const SEARCHED_MS = [Date.UTC(1700, 0), Date.UTC(2200, 0)] as const;
const NO_TABLE = { name: '', tag: (): null => null };
const decoder = new TextDecoder();

/** The times outside of which a condition is not true. */
export interface TimeBounds extends TimeRange {
  /** The condition is true for all times within them. */
  readonly isExact: boolean;
}

/** The time that an expression is a monotonic function of, and the period within which it is. */
interface Chain {
  readonly time: Expr;
  readonly period: string;
  /** The time zone of the call that reads the time. */
  readonly zone?: string;
}

/** Whether the values of a call repeat, as those of `hour(ts)` do, so that they set no bound. */
export function isPeriodic(call: Call): boolean {
  if (call.name === 'to_char') return !textOf(call.args[1]).includes('yy');
  if (call.name.endsWith('%')) return true;
  const period = periodOf(call);
  return period === undefined ? WEEKLY_OR_SHORTER.test(call.name) : period !== 'always';
}

function periodOf({ name, args }: Call): string | undefined {
  if (name === 'timetruncate') return 'always';
  if (name === 'to_char') return SORTED_FORMATS.has(textOf(args[1])) ? 'always' : undefined;
  return PERIODS.get(name === 'date_part' ? textOf(args[0]).replace(/s$/u, '') : name);
}

function textOf(expr: Expr | undefined): string {
  const value = expr?.kind === 'constant' ? expr.value : null;
  return value instanceof Uint8Array ? decoder.decode(value).trim().toLowerCase() : '';
}

function chainOf(expr: Expr, times: readonly Expr[]): Chain | undefined {
  if (times.includes(expr)) return { time: expr, period: 'always' };
  if (expr.kind !== 'call') return undefined;
  const at = expr.args.findIndex(({ kind }) => kind !== 'constant');
  const inner = expr.args[at];
  if (inner === undefined || expr.args.some((arg, i) => i > at && arg.kind !== 'constant'))
    return undefined;
  // These can step back when the zone's offset changes, which is checked for the time itself.
  const period = periodOf(expr);
  if (period !== undefined)
    return times.includes(inner) ? { time: inner, period, zone: expr.zone } : undefined;
  const isMonotonic =
    MONOTONIC.has(expr.name) ||
    MONOTONIC_AT.get(expr.name) === at ||
    (expr.name === 'cast' && WIDE_TYPES.has(expr.type));
  const chain =
    isMonotonic && (isNumber(inner) || isTime(inner)) ? chainOf(inner, times) : undefined;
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

  overPeriod(period: string, { from, to }: TimeRange): TimeBounds | undefined {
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
