/** `date_part` and its short forms such as `hour`: one field of a time, by the clock of the evaluation's zone. */
import { civilDay, civilFromDays, civilMonth, isTextType, MS_PER_DAY } from '@tdnode/common';
import type { TagValue, Vector } from '@tdnode/common';
import {
  dayOfWeek,
  dayOfYear,
  daysSinceMonday,
  ISO_WEEKS,
  weekOfYear,
  yearOf,
} from './calendar.ts';
import { readInRuns } from './clock-runs.ts';
import { instantsOf, isTimeLike, ticksPerMs } from './instants.ts';
import { badArgument, literalChoice, literalOf, literalText } from './literals.ts';
import type { Argument, Evaluation, ScalarFunction } from './scalar-function.ts';
import { BIGINT, DOUBLE, isInteger } from './value-types.ts';
import { calendarGrid, fixedGrid, type Grid } from '../types/buckets.ts';
import { epochShape } from './shape-arithmetic.ts';
import {
  bucketsOnClock,
  constantOf,
  fieldOfClock,
  type ShapedCall,
  type TimeShape,
} from './time-shape.ts';
import type { Trend } from './trend.ts';

type Reader = (time: Argument, evaluation: Evaluation) => Vector;

/** How a field is read, and how it follows the time. */
interface Field {
  readonly read: Reader;
  readonly shapeOf: (time: TimeShape | undefined, call: ShapedCall) => TimeShape | undefined;
}

interface Part extends Field {
  readonly trend: Trend;
}

const DAYS = fixedGrid(MS_PER_DAY);

/** A field of the local date that changes with this grid, computed once for each run of rows in one day. */
function ofDate(field: (day: number) => number, grid: Grid = DAYS): Field {
  const read: Reader = (time, evaluation) => {
    let lastDay = NaN;
    let value = NaN;
    return readInRuns(time, evaluation, MS_PER_DAY, (local) => {
      const day = Math.floor(local / MS_PER_DAY);
      if (day !== lastDay) value = field(day);
      lastDay = day;
      return value;
    });
  };
  return { read, shapeOf: (time, call) => fieldOfClock(time, grid, call) };
}

/** Whole units of `unitUs` microseconds since the last multiple of `periodMs` on the local clock. */
function ofClock(periodMs: number, unitUs: number): Field {
  const unitMs = unitUs / 1000;
  const readRuns: Reader = (time, evaluation) =>
    readInRuns(time, evaluation, unitMs, (local) => {
      const elapsed = local - Math.floor(local / periodMs) * periodMs;
      return Math.floor(elapsed / unitMs);
    });
  const readRows: Reader = (time, evaluation) => {
    const { from, to, zone } = evaluation;
    const perMs = ticksPerMs(evaluation);
    const { ms, ticks } = instantsOf(time, evaluation);
    for (let i = from; i < to; i++) {
      const instant = ms[i]!;
      if (instant !== instant) continue;
      const local = instant + zone.offsetMs(instant);
      const elapsed = local - Math.floor(local / periodMs) * periodMs;
      ms[i] = Math.floor((elapsed * 1000 + Math.floor((ticks[i]! * 1000) / perMs)) / unitUs);
    }
    return { kind: 'f64', data: ms, nullCount: -1 };
  };
  const shapeOf: Field['shapeOf'] = (time, call) => {
    const period = bucketsOnClock(time, fixedGrid(periodMs), call);
    return period && { kind: 'elapsed', period, stepMs: Math.floor(unitUs / 1000), unitUs };
  };
  // Runs help only for units above a second, since rows seldom share a second.
  return { read: unitMs > 1000 ? readRuns : readRows, shapeOf };
}

const LAST_MICROSECOND = 0.999_999;

const epoch: Reader = (time, evaluation) => {
  const { from, to } = evaluation;
  const perMs = ticksPerMs(evaluation);
  const { ms, ticks } = instantsOf(time, evaluation);
  const isRounded = evaluation.precision === 'ns';
  for (let i = from; i < to; i++) {
    const seconds = (ms[i]! * perMs + ticks[i]!) / (perMs * 1000);
    // The last nanoseconds of a second must not be rounded into the next one.
    ms[i] = isRounded ? Math.min(seconds, Math.floor(ms[i]! / 1000) + LAST_MICROSECOND) : seconds;
  }
  return { kind: 'f64', data: ms, nullCount: -1 };
};

const PARTS = {
  year: { ...ofDate(yearOf, calendarGrid(12)), trend: { within: 'always' } },
  isoyear: {
    ...ofDate((day) => yearOf(day - daysSinceMonday(day) + 3)),
    trend: { within: 'always' },
  },
  quarter: {
    ...ofDate((day) => Math.ceil(civilMonth(civilFromDays(day)) / 3), calendarGrid(3)),
    trend: { within: 'year' },
  },
  month: {
    ...ofDate((day) => civilMonth(civilFromDays(day)), calendarGrid(1)),
    trend: { within: 'year' },
  },
  week: { ...ofDate((day) => weekOfYear(day, ISO_WEEKS)), trend: 'repeating' },
  day: { ...ofDate((day) => civilDay(civilFromDays(day))), trend: { within: 'month' } },
  dow: { ...ofDate(dayOfWeek), trend: 'repeating' },
  isodow: { ...ofDate((day) => daysSinceMonday(day) + 1), trend: 'repeating' },
  doy: { ...ofDate(dayOfYear), trend: { within: 'year' } },
  hour: { ...ofClock(MS_PER_DAY, 3600e6), trend: { within: 'day' } },
  minute: { ...ofClock(3_600_000, 60e6), trend: { within: 'hour' } },
  second: { ...ofClock(60_000, 1e6), trend: 'repeating' },
  millisecond: { ...ofClock(60_000, 1000), trend: 'repeating' },
  microsecond: { ...ofClock(60_000, 1), trend: 'repeating' },
  epoch: { read: epoch, shapeOf: epochShape, trend: { within: 'always' } },
} as const satisfies Record<string, Part>;

/** The entry for a unit, which may be in upper case or in the plural; throws if there is none. */
export function findUnit<T>(name: string, units: Readonly<Record<string, T>>, unit: TagValue): T {
  const text = literalText(unit);
  const key = text.trim().toLowerCase().replace(/s$/, '');
  if (Object.hasOwn(units, key)) return units[key]!;
  throw badArgument(`${name} has no unit '${text}'; use one of ${Object.keys(units).join(', ')}`);
}

const datePart: ScalarFunction = {
  name: 'date_part',
  doc: {
    usage: "date_part('unit', time)",
    description:
      'A field of the time: `year`, `quarter`, `month`, `day`, `doy` (1 to 366), `week` and `isoyear` (ISO 8601), `dow` (Sunday is 0), `isodow` (Monday is 1), `hour`, `minute` or `second`. `millisecond` and `microsecond` include the seconds. `epoch` is the seconds since 1970, with their fraction.',
    example: "select date_part('isodow', ts), date_part('epoch', ts) from t1 limit 1",
  },
  arity: [2, 2],
  roles: ['value', 'time'],
  strictIn: 'all',
  trend: ([unit]) =>
    unit!.value === undefined ? 'repeating' : findUnit('date_part', PARTS, unit!.value).trend,
  overTime(call) {
    const unit = constantOf(call.args[0]);
    if (!(unit instanceof Uint8Array)) return undefined;
    return findUnit('date_part', PARTS, unit).shapeOf(call.args[1], call);
  },
  neverFails: true,
  result([unit, time]) {
    if (!isTextType(unit!.type) || !isTimeLike(time!)) return undefined;
    if (unit!.value === undefined) return BIGINT;
    return findUnit('date_part', PARTS, unit!.value) === PARTS.epoch ? DOUBLE : BIGINT;
  },
  evaluate([unit, time], evaluation) {
    const part = findUnit('date_part', PARTS, literalOf(unit!, 'the unit of date_part'));
    return part.read(time!, evaluation);
  },
};

const WEEK_MODE = 'the mode of week';

const week: ScalarFunction = {
  name: 'week',
  doc: {
    usage: 'week(time), week(time, mode)',
    description:
      'Week of the year. Weeks start on Sunday in the even modes (the default is 0) and on Monday in the odd ones. Week 1 is the first with four days in the year in modes 1, 3, 4 and 6, otherwise the first that starts in the year. Earlier days are in week 0 in modes 0, 1, 4 and 5, otherwise in the last week of the previous year.',
    example: 'select week(ts), week(ts, 3) from t1 limit 1',
  },
  arity: [1, 2],
  roles: ['time', 'value'],
  strictIn: 'first',
  trend: 'repeating',
  overTime: (call) => fieldOfClock(call.args[0], DAYS, call),
  neverFails: true,
  literalsFrom: 1,
  result([time, mode]) {
    if (!isTimeLike(time!) || (mode !== undefined && !isInteger(mode))) return undefined;
    if (mode?.value !== undefined) literalChoice(mode.value, 7, WEEK_MODE);
    return BIGINT;
  },
  evaluate([time, mode], evaluation) {
    const chosen = mode === undefined ? 0 : literalChoice(literalOf(mode, WEEK_MODE), 7, WEEK_MODE);
    return ofDate((day) => weekOfYear(day, chosen)).read(time!, evaluation);
  },
};

function shortForm(name: string, part: Part, description: string): ScalarFunction {
  return {
    name,
    doc: { usage: `${name}(time)`, description, example: `select ts, ${name}(ts) from t2 limit 1` },
    arity: [1, 1],
    roles: ['time'],
    strictIn: 'all',
    trend: part.trend,
    overTime: (call) => part.shapeOf(call.args[0], call),
    neverFails: true,
    result: ([time]) => (isTimeLike(time!) ? BIGINT : undefined),
    evaluate: ([time], evaluation) => part.read(time!, evaluation),
  };
}

export const dateParts: readonly ScalarFunction[] = [
  datePart,
  week,
  shortForm('year', PARTS.year, 'The year.'),
  shortForm('quarter', PARTS.quarter, 'Quarter of the year, 1 to 4.'),
  shortForm('month', PARTS.month, 'Month, 1 to 12.'),
  shortForm('weekofyear', PARTS.week, 'ISO 8601 week, 1 to 53.'),
  { ...shortForm('day', PARTS.day, 'Day of the month, 1 to 31.'), aliases: ['dayofmonth'] },
  shortForm('dayofyear', PARTS.doy, 'Day of the year, 1 to 366.'),
  shortForm(
    'weekday',
    { ...ofDate(daysSinceMonday), trend: 'repeating' },
    '0 for Monday to 6 for Sunday.',
  ),
  shortForm(
    'dayofweek',
    { ...ofDate((day) => dayOfWeek(day) + 1), trend: 'repeating' },
    '1 for Sunday to 7 for Saturday.',
  ),
  shortForm('hour', PARTS.hour, 'Hour, 0 to 23.'),
  shortForm('minute', PARTS.minute, 'Minute, 0 to 59.'),
  shortForm('second', PARTS.second, 'Second, 0 to 59.'),
];
