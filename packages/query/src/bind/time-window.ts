/** The clauses that cut rows into time windows, in ticks. */
import {
  MS_PER_DAY,
  SqlType,
  civilDay,
  civilFromDays,
  civilMonth,
  civilYear,
  durationTicks,
  invalidOperation,
  isCalendarUnit,
  isFloatType,
  ticksOfStored,
  ticksPerSecond,
  timeArithmetic,
  timeZone,
  type Precision,
} from '@tdnode/common';
import type { IntervalWindow, TimeRange } from '@tdnode/contracts';
import type { WindowDuration, Expression, SelectBranch, WindowClause } from '@tdnode/sql';
import type { Expr } from '../logical/expr.ts';
import type { WindowShape } from '../logical/nodes.ts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import type { PlanEnvironment } from '../types/metadata.ts';
import type { BindContext, Site } from './context.ts';
import { bindConjuncts, bindExpression } from './expression.ts';

/** The most windows that one row may belong to. */
const MAX_OVERLAP = 100;

type Duration = Pick<WindowDuration, 'amount' | 'unit'>;
type IntervalClause = Extract<WindowClause, { kind: 'interval' }>;

/** The windows of a select; undefined if it has no window clause. */
export function bindWindowShape(
  { window, sliding }: SelectBranch,
  site: Site,
  rangeOf: () => TimeRange,
): WindowShape | undefined {
  if (sliding !== undefined && window?.kind !== 'interval')
    throw invalidOperation('sliding cannot be used without interval');
  if (window === undefined) return undefined;
  const { scope, context } = site;
  const { environment, exprs } = context;
  if (scope.time === undefined)
    throw invalidOperation(
      'interval query not supported, since the result of sub query not include valid timestamp column',
    );
  switch (window.kind) {
    case 'interval': {
      const shape = bindInterval(window, sliding, context);
      const from = window.isAuto ? rangeOf().from : MIN_TIME;
      // An empty range may start after all times.
      return from > MIN_TIME && from < MAX_TIME ? startingAt(shape, from) : shape;
    }
    case 'session': {
      if (scope.resolve(window.column, 'invalid column name').role !== 'time')
        throw invalidOperation(
          'invalid column name',
          `session takes the time column, ${scope.time.name}`,
        );
      if (isCalendarUnit(window.gap.unit))
        throw invalidOperation('gap should be fixed time window');
      const gap = ticksOf(window.gap, environment);
      if (!(gap > 0)) throw invalidOperation('invalid time window');
      return { kind: 'session', gap, precision: environment.precision };
    }
    case 'state': {
      const state = bindExpression(window.state, site);
      // A subquery's DOUBLE may be a state: in dialect 2, `a % 2` is one.
      const isMeasured = isFloatType(state.type) && site.scope.table !== undefined;
      const isContinuous = isMeasured || state.type === SqlType.TIMESTAMP;
      if (isContinuous && window.state.kind === 'column')
        throw invalidOperation(
          'invalid column name',
          'a state is an integer, a boolean, a string, or an expression such as a > 0',
        );
      return { kind: 'state', state };
    }
    case 'event': {
      const conditionOf = (written: Expression): Expr =>
        exprs.and(bindConjuncts(written, site, 'event_window')) ?? exprs.boolean(true);
      return {
        kind: 'event',
        opens: conditionOf(window.opens),
        closes: conditionOf(window.closes),
      };
    }
    case 'count': {
      const { rows, step } = window;
      if (rows < 1 || rows >= 2 ** 31 || step < 1 || step > rows)
        throw invalidOperation(
          'invalid parameters',
          `count_window(${rows}, ${step}) needs 1 <= step <= rows < 2147483648`,
        );
      return { kind: 'count', rows, step };
    }
  }
}

function bindInterval(
  window: IntervalClause,
  sliding: WindowDuration | undefined,
  context: BindContext,
): IntervalWindow {
  const { environment, dialect } = context;
  if (isCalendarUnit(window.width.unit)) return bindCalendar(window, sliding, context);
  const width = ticksOf(window.width, environment);
  if (window.offset !== undefined && isCalendarUnit(window.offset.unit))
    throw invalidOperation(OFFSET_TOO_LONG, 'fixed-length windows cannot have an offset in months');
  const offset = window.offset === undefined ? 0 : ticksOf(window.offset, environment);
  if (width < dialect.minWindowTicks)
    throw invalidOperation(
      dialect.minWindowTicks === 1
        ? 'interval cannot be less than one tick'
        : 'interval cannot be less than 10 ms',
    );
  if (offset >= width) throw invalidOperation(OFFSET_TOO_LONG);
  const step = sliding === undefined ? width : bindSliding(sliding, width, context);
  const { precision, timeZone } = environment;
  if (window.isLocal && Math.min(width, step) < ticksPerSecond(precision) * 3600)
    throw invalidOperation('invalid time window', 'local windows are at least an hour long');
  // Windows of days follow the local clock, also if the step starts further ones at other hours.
  if (window.isLocal || isOfDays(window.width) || isOfDays(sliding))
    return { kind: 'days', width, step, offset, zone: timeZone.name, precision };
  return { kind: 'fixed', width, step, phase: offset, precision };
}

/** The windows of `interval(width)` without further clauses. */
export function plainInterval(width: Duration, zone: string, precision: Precision): IntervalWindow {
  if (isCalendarUnit(width.unit))
    return {
      kind: 'calendar',
      months: monthsOf(width),
      offsetMonths: 0,
      offset: 0,
      zone,
      precision,
    };
  const step = durationTicks(width.amount, width.unit, precision);
  if (isOfDays(width)) return { kind: 'days', width: step, step, offset: 0, zone, precision };
  return { kind: 'fixed', width: step, step, phase: 0, precision };
}

/** The same windows, with the offset at which one of them starts at `from`. */
function startingAt(window: IntervalWindow, from: number): IntervalWindow {
  const { precision } = window;
  const ticks = precision === 'ns' ? ticksOfStored(from) : BigInt(from);
  if (window.kind === 'fixed') return { ...window, phase: modulo(ticks, window.step) };
  const perMs = ticksPerSecond(precision) / 1000;
  const ms = timeArithmetic(precision).toMs(from);
  const ahead = timeZone(window.zone).offsetMs(ms);
  const clock = ticks + BigInt(ahead * perMs);
  if (window.kind === 'days') return { ...window, offset: modulo(clock, window.step) };
  if (window.step !== undefined) return { ...window, offset: modulo(clock, window.step) };
  const civil = civilFromDays(Math.floor((ms + ahead) / MS_PER_DAY));
  const day = civilDay(civil);
  if (day > 28)
    throw invalidOperation(
      OFFSET_TOO_LONG,
      `auto cannot start windows of months on day ${day}, which some months lack`,
    );
  const month = BigInt(civilYear(civil) * 12 + civilMonth(civil) - 1);
  const perDay = MS_PER_DAY * perMs;
  const offset = (day - 1) * perDay + modulo(clock, perDay);
  return { ...window, offsetMonths: modulo(month, window.months), offset };
}

function modulo(value: bigint, divisor: number): number {
  const by = BigInt(divisor);
  return Number(((value % by) + by) % by);
}

function isOfDays(duration: Duration | undefined): boolean {
  return duration?.unit === 'd' || duration?.unit === 'w';
}

const OFFSET_TOO_LONG = 'interval offset should be shorter than interval';
const NO_SLIDING = 'does not support sliding when interval is natural month/year';
const SHORTEST_MONTH_DAYS = 28;

function bindCalendar(
  window: IntervalClause,
  sliding: WindowDuration | undefined,
  context: BindContext,
): IntervalWindow {
  const { environment, dialect } = context;
  if (sliding !== undefined && !dialect.isLenient) throw invalidOperation(NO_SLIDING);
  const months = monthsOf(window.width);
  if (months < 1) throw invalidOperation('interval cannot be less than 10 ms');
  const isCalendarOffset = window.offset !== undefined && isCalendarUnit(window.offset.unit);
  const offsetMonths = isCalendarOffset ? monthsOf(window.offset) : 0;
  const offset =
    window.offset === undefined || isCalendarOffset ? 0 : ticksOf(window.offset, environment);
  const { precision, timeZone } = environment;
  const day = durationTicks(1, 'd', precision);
  const shortest = months * SHORTEST_MONTH_DAYS * day;
  const mostOffsetMonths = dialect.isLenient ? months : months - 1;
  if (offsetMonths > mostOffsetMonths || offset >= shortest)
    throw invalidOperation(OFFSET_TOO_LONG);
  const shape = {
    kind: 'calendar',
    months,
    offsetMonths: offsetMonths % months,
    offset,
    zone: timeZone.name,
    precision,
  } as const;
  if (sliding === undefined) return shape;
  // With other steps, a window that starts on the 31st could end before one that starts on the 30th.
  if (!isOfDays(sliding) || offsetMonths > 0)
    throw invalidOperation(NO_SLIDING, 'months slide by days or weeks, with no offset in months');
  return { ...shape, step: bindSliding(sliding, shortest, context) };
}

/** The months of a duration in months or years. */
export function monthsOf(duration: Duration): number {
  return duration.unit === 'y' ? duration.amount * 12 : duration.amount;
}

function bindSliding(
  sliding: WindowDuration,
  width: number,
  { environment, dialect }: BindContext,
): number {
  const step = ticksOf(sliding, environment);
  if (step < dialect.minWindowTicks) throw invalidOperation('sliding value too small');
  if (step > width) throw invalidOperation('sliding value no larger than the interval value');
  if (step * MAX_OVERLAP < width)
    throw invalidOperation('sliding value can not less than 1% of interval value');
  return step;
}

function ticksOf(duration: WindowDuration, environment: PlanEnvironment): number {
  return durationTicks(duration.amount, duration.unit, environment.precision);
}
