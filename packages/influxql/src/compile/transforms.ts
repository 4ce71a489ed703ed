/**
 * Functions of consecutive values, as window functions over each series. They skip NULL, and follow
 * the order of the result. Pure.
 */
import { countArgument, familyOf, operandsOf, unitArgument } from '../functions.ts';
import type { Call, Expression } from '../syntax.ts';
import { intersection, type TimeRange } from '../time-range.ts';
import { accepted } from './aggregates.ts';
import { hasAny } from './condition.ts';
import { filtered, over, type Rows, type Scope } from './rows.ts';
import { durationSql, SECOND } from './timeline.ts';
import { isNull, NULL, type Value } from './values.ts';

/** The most values that SQL's `mavg` takes. */
const MAX_MAVG = 1000;

/** A range with more windows before it, in the order of the result. */
function extended({ from, to }: TimeRange, by: bigint, isDescending: boolean): TimeRange {
  return isDescending
    ? { from, to: to === undefined ? to : to + by }
    : { from: from === undefined ? from : from - by, to };
}

/** The times that a statement reads. As in InfluxDB, only the transformations of its outermost select add windows. */
export function readableRange(
  columns: readonly Expression[],
  range: TimeRange,
  every: bigint,
  isDescending: boolean,
): TimeRange {
  const windowsOf = (expressions: readonly Expression[]): number =>
    operandsOf(expressions).reduce((most, one) => {
      if (one.kind !== 'call' || familyOf(one) !== 'transform') return most;
      return Math.max(
        most,
        one.name === 'moving_average' ? countArgument(one) : 1,
        windowsOf(one.args),
      );
    }, 0);
  return extended(range, BigInt(windowsOf(columns)) * every, isDescending);
}

/**
 * The scope of a call's argument. Its range has one more window, so that the first window of the
 * result has a predecessor.
 */
export function scopeOfArgument({ name }: Call, scope: Scope): Scope {
  const { windows, range, readable, isDescending } = scope;
  if (windows === undefined || name === 'cumulative_sum') return scope;
  return { ...scope, range: intersection(extended(range, windows.every, isDescending), readable) };
}

/** The results of calls; `input` has the argument of each. Rows without any result are left out. */
export function transformRows(calls: readonly Call[], input: Rows, scope: Scope): Rows {
  const given = { ...input, values: calls.map((call, i) => accepted(call, input.values[i]!)) };
  const rows = withoutRepeatedTimes(calls, given, scope);
  const values = calls.map((call, i) => transformOf(call, rows.values[i]!, rows, scope));
  const results = scope.query.step({ ...rows, values });
  return filtered(results, hasAny(results.values));
}

function orderBy({ time }: Rows, { isDescending }: Scope): string {
  return `order by ${time}${isDescending ? ' desc' : ''}`;
}

/** The ticks since the previous row that has the value. */
function elapsedTicks({ sql }: Value, rows: Rows, scope: Scope): string {
  const time = `case when ${sql} is not null then cast(${rows.time} as bigint) end`;
  return `diff(${time}) ${over(rows, orderBy(rows, scope))}`;
}

/** Of several values with one time, differences and derivatives take the first. */
function withoutRepeatedTimes(calls: readonly Call[], rows: Rows, scope: Scope): Rows {
  const skips = calls.map(({ name }) => /derivative|difference/u.test(name));
  if (rows.hasUniqueTimes || !skips.includes(true)) return rows;
  const values = rows.values.map((value, i) => {
    if (!skips[i] || isNull(value)) return value;
    const isRepeated = `${elapsedTicks(value, rows, scope)} = 0`;
    return { ...value, sql: `case when ${isRepeated} then null else ${value.sql} end` };
  });
  return scope.query.step({ ...rows, values });
}

function transformOf(call: Call, value: Value, rows: Rows, scope: Scope): Value {
  if (isNull(value)) return NULL;
  const { name, args } = call;
  const { sql, kind } = value;
  const { tick, windows } = scope;
  const series = over(rows, orderBy(rows, scope));
  const onlyGrowth = Number(name.startsWith('non_negative'));
  switch (name) {
    case 'cumulative_sum':
      return { sql: `csum(${sql}) ${series}`, kind };
    case 'moving_average':
      return { sql: movingAverage(sql, countArgument(call), rows, scope), kind: 'float' };
    case 'elapsed': {
      const unit = unitArgument(call) ?? 1n;
      const ticks = elapsedTicks(value, rows, scope);
      const units =
        tick % unit === 0n
          ? `(${ticks} * ${tick / unit})`
          : `cast(${ticks} / ${Number(unit) / Number(tick)} as bigint)`;
      return { sql: units, kind: 'integer' };
    }
    case 'difference':
    case 'non_negative_difference': {
      const [type, result] = kind === 'integer' ? ['bigint', kind] : ['double', 'float' as const];
      return { sql: `diff(cast(${sql} as ${type}), ${onlyGrowth}) ${series}`, kind: result };
    }
    default: {
      const ofWindows = args[0]!.kind === 'reference' ? undefined : windows?.every;
      const unit = unitArgument(call) ?? ofWindows ?? SECOND;
      const whole = unit % tick === 0n ? unit : tick;
      const rate = `derivative(${sql}, ${durationSql(whole)}, ${onlyGrowth}) ${series}`;
      const scaled = whole === unit ? rate : `(${rate} * ${Number(unit) / Number(tick)})`;
      return { sql: scaled, kind: 'float' };
    }
  }
}

function movingAverage(value: string, size: number, rows: Rows, scope: Scope): string {
  const order = orderBy(rows, scope);
  if (size <= MAX_MAVG) return `mavg(${value}, ${size}) ${over(rows, order)}`;
  const frame = over(rows, `${order} rows ${size - 1} preceding`, [`${value} is null`]);
  return `case when count(${value}) ${frame} = ${size} then avg(${value}) ${frame} end`;
}
