/**
 * Conversions between instants and local times, and their arithmetic with intervals. Only a time
 * at the very end of the range can overflow by a zone or a constant, and plans disregard that.
 */
import {
  MS_PER_DAY,
  addMonths,
  civilDay,
  civilFromDays,
  civilMonth,
  civilYear,
  lastDayOf,
  timeZone,
  localToLaterUtcMs,
  type TimeZone,
  type Vector,
} from '@tdnode/common';
import { valueOf } from '../../functions/cells.ts';
import { asNumbers } from '../../functions/ranges.ts';
import { monthNumber } from '../calendar.ts';
import { floorMod, instantsOf, ticksPerMs, timestampsOf, type Instants } from '../instants.ts';
import { literalText } from '../literals.ts';
import type { Argument, Evaluation, ScalarFunction } from '../scalar-function.ts';
import { roundToEven } from '../../types/round-to-even.ts';
import { outOfRange } from '../../types/data-errors.ts';
import { fixedGrid } from '../../types/buckets.ts';
import { startPlusElapsed } from '../shape-arithmetic.ts';
import { asOtherMidnight, isInTicks, startOfBucket, type ShapeRule } from '../time-shape.ts';
import { INTERNAL } from './internal.ts';
import { intervalRows, justifyHours } from './interval-functions.ts';
import {
  Interval,
  US_PER_DAY,
  US_PER_HOUR,
  US_PER_MINUTE,
  US_PER_SECOND,
} from '../../types/interval.ts';
import { dayOf } from './read-time.ts';
import { zonedBucket } from './zoned-bucket.ts';
import { steadyOffset, unknownZone, zoneNamed } from './zones.ts';

const UTC = timeZone('UTC');
/** In every precision, a timestamp up to this is valid, and exact as a double. */
const MAX_PLAIN_TICKS = 8e15;

function localMs(zone: TimeZone, ms: number): number {
  return ms + zone.offsetMs(ms);
}

/** The zone that a row names; undefined for NULL and after a failure. */
function zoneAt({ vector }: Argument, row: number, { fail }: Evaluation): TimeZone | undefined {
  const value = valueOf(vector, row);
  if (value === null) return undefined;
  const name = literalText(value);
  const zone = zoneNamed(name);
  if (zone === undefined) fail(row, () => unknownZone(name));
  return zone;
}

/** Converts in the zone of the call, or in that of a second argument. */
function conversion(
  name: string,
  convert: typeof localMs,
  trend: ScalarFunction['trend'],
): ScalarFunction {
  return {
    ...INTERNAL,
    name,
    arity: [1, 2],
    trend,
    neverFails: (args) => args.length === 1,
    evaluate([time, zones], evaluation) {
      const times = instantsOf(time!, evaluation);
      const { ms } = times;
      for (let row = evaluation.from; row < evaluation.to; row++) {
        if (Number.isNaN(ms[row])) continue;
        const zone = zones === undefined ? evaluation.zone : zoneAt(zones, row, evaluation);
        if (zone === undefined) ms[row] = NaN;
        else ms[row] = convert(zone, ms[row]!);
      }
      return timestampsOf('at time zone', times, evaluation);
    },
  };
}

const localShape: ShapeRule = (call) => {
  const { args, zone } = call;
  const [time, named] = args;
  if (named !== undefined || !isInTicks(time, call)) return undefined;
  if (zone === UTC.name) return time;
  if (time.kind === 'rising') return asOtherMidnight(time, zone);
  return time.zone === UTC.name && time.shiftMs === 0 ? { ...time, zone } : undefined;
};

/**
 * The shape of a conversion from local time to instant. Local starts of buckets stay in order as
 * instants, wherever interval windows can reproduce those buckets.
 */
const instantShape: ShapeRule = (call) => {
  const { args, zone } = call;
  const [time, named] = args;
  if (named !== undefined || !isInTicks(time, call)) return undefined;
  if (zone === UTC.name) return time;
  if (time.kind !== 'rising' || time.start !== 'local' || time.shiftMs !== 0) return undefined;
  return time.buckets.zone === zone ? { ...time, start: 'neither' } : undefined;
};

const dateShape: ShapeRule = (call) => {
  const [time] = call.args;
  const isRising = time!.kind === 'rising';
  const local = localShape(call);
  const days = { grid: fixedGrid(MS_PER_DAY), zone: UTC.name, reading: 'bounds' } as const;
  // A bucket that starts at a local midnight is a date already.
  return isRising && call.zone !== UTC.name ? local : startOfBucket(local, days, call);
};

/** The date of an instant in the zone of the call. */
const localDate: ScalarFunction = {
  ...INTERNAL,
  name: 'pg date',
  arity: [1, 1],
  trend: { within: 'always' },
  overTime: dateShape,
  neverFails: true,
  evaluate([time], evaluation) {
    const { from, to, zone } = evaluation;
    const { ms, ticks } = instantsOf(time!, evaluation);
    const { first, last } = extent(ms, from, to);
    const steady = steadyOffset(zone, first, last);
    for (let row = from; row < to; row++) {
      const instant = ms[row]!;
      if (Number.isNaN(instant)) continue;
      const local = instant + (steady ?? zone.offsetMs(instant));
      ms[row] = Math.floor(local / MS_PER_DAY) * MS_PER_DAY;
    }
    return timestampsOf('date', { ms, ticks: ticks.fill(0) }, evaluation);
  },
};

/** The shifted times, if the interval adds the same number of ticks to all, and doubles hold the sums. */
function shiftedAlike(
  times: Vector,
  interval: Interval,
  evaluation: Evaluation,
): Vector | undefined {
  const { from, to, zone } = evaluation;
  if (times.kind !== 'f64' || interval.months !== 0 || interval.micros % 1000 !== 0)
    return undefined;
  const perMs = ticksPerMs(evaluation);
  const source = times.data;
  const { first, last } = extent(source, from, to);
  const ticks = (interval.days * MS_PER_DAY + interval.micros / 1000) * perMs;
  if (Math.max(-first, last) + Math.abs(ticks) > MAX_PLAIN_TICKS) return undefined;
  // A result within a day of a clock change may be a local time that occurs twice.
  const margin = (Math.abs(interval.days) + 1) * MS_PER_DAY;
  if (steadyOffset(zone, first / perMs - margin, last / perMs + margin) === undefined)
    return undefined;
  const data = new Float64Array(to);
  for (let row = from; row < to; row++) data[row] = source[row]! + ticks;
  return { kind: 'f64', data, nullCount: -1 };
}

/** The earliest and the latest time. If all are NULL, `first` is after `last`. */
function extent(times: Float64Array, from: number, to: number): { first: number; last: number } {
  let first = Infinity;
  let last = -Infinity;
  for (let row = from; row < to; row++) {
    const time = times[row]!;
    if (time < first) first = time;
    if (time > last) last = time;
  }
  return { first, last };
}

/** Moves a time by an interval's months and then by its days, each on the zone's clock. */
export function shiftedMs(ms: number, { months, days }: Interval, zone: TimeZone): number {
  const moved =
    months === 0 ? ms : localToLaterUtcMs(zone, addMonths(localMs(zone, ms), months, 'ms', UTC));
  return days === 0 ? moved : localToLaterUtcMs(zone, localMs(zone, moved) + days * MS_PER_DAY);
}

const shift: ScalarFunction = {
  ...INTERNAL,
  name: 'pg shift',
  arity: [2, 2],
  // The ends of months and skipped hours make it step back.
  trend: 'none',
  overTime: (call) => startPlusElapsed(call.args[0]!, call.args[1]!, call),
  neverFails: ([, interval]) => interval!.value !== undefined,
  evaluate([time, intervals], evaluation) {
    const { from, to, zone } = evaluation;
    const perMs = ticksPerMs(evaluation);
    const interval = new Interval();
    const { constant } = intervals!;
    const isConstant = constant instanceof Uint8Array;
    if (isConstant) interval.unpack(constant);
    const shifted = isConstant ? shiftedAlike(time!.vector, interval, evaluation) : undefined;
    if (shifted !== undefined) return shifted;
    const { ms, ticks } = instantsOf(time!, evaluation);
    for (let row = from; row < to; row++) {
      if (Number.isNaN(ms[row]) || !(isConstant || interval.load(intervals!.vector, row))) {
        ms[row] = NaN;
        continue;
      }
      ms[row] = shiftedMs(ms[row]!, interval, zone);
      const { micros } = interval;
      if (micros === 0) continue;
      const rest = ticks[row]! + Math.trunc(((micros % 1000) * perMs) / 1000);
      ms[row]! += Math.trunc(micros / 1000) + Math.floor(rest / perMs);
      ticks[row] = floorMod(rest, perMs);
    }
    return timestampsOf('adding an interval', { ms, ticks }, evaluation);
  },
};

/** Times as days since 1970 and microseconds since midnight. NULL is NaN in both. */
interface Days {
  readonly days: Float64Array;
  readonly micros: Float64Array;
}

function daysOf(time: Argument, evaluation: Evaluation): Days {
  const perMs = ticksPerMs(evaluation);
  const { ms, ticks }: Instants = instantsOf(time, evaluation);
  for (let row = evaluation.from; row < evaluation.to; row++) {
    const day = Math.floor(ms[row]! / MS_PER_DAY);
    ticks[row] = (ms[row]! - day * MS_PER_DAY) * 1000 + Math.floor((ticks[row]! * 1000) / perMs);
    ms[row] = day;
  }
  return { days: ms, micros: ticks };
}

/** An interval between two times. `measure` gets their days, and the difference of their clocks. */
function between(
  name: string,
  measure: (result: Interval, end: number, start: number, micros: number) => void,
): ScalarFunction {
  return {
    ...INTERNAL,
    name,
    arity: [2, 2],
    trend: 'none',
    neverFails: true,
    evaluate([a, b], evaluation) {
      const end = daysOf(a!, evaluation);
      const start = daysOf(b!, evaluation);
      return intervalRows(evaluation, (result, row) => {
        const micros = end.micros[row]! - start.micros[row]!;
        if (micros !== micros) return false;
        measure(result, end.days[row]!, start.days[row]!, micros);
        return true;
      });
    },
  };
}

function measureDays(result: Interval, end: number, start: number, micros: number): void {
  justifyHours(result.set(0, end - start, micros));
}

/** Subtracts field by field. A borrowed month has the days of the earlier time's month. */
function measureAge(result: Interval, end: number, start: number, micros: number): void {
  if (end < start || (end === start && micros < 0)) {
    measureAge(result, start, end, -micros);
    result.set(-result.months, -result.days, -result.micros);
    return;
  }
  const first = civilFromDays(start);
  const days = civilDay(civilFromDays(end)) - civilDay(first) - (micros < 0 ? 1 : 0);
  result.set(monthNumber(end) - monthNumber(start), days, floorMod(micros, US_PER_DAY));
  if (days >= 0) return;
  result.months--;
  result.days += lastDayOf(civilYear(first), civilMonth(first));
}

/** The time of day of a local time. */
const clock: ScalarFunction = {
  ...INTERNAL,
  name: 'pg clock',
  arity: [1, 1],
  trend: 'repeating',
  neverFails: true,
  evaluate: ([time], evaluation) => ({
    kind: 'f64',
    data: daysOf(time!, evaluation).micros,
    nullCount: -1,
  }),
};

/** Combines three fields to one number, which is undefined if one is out of its range. */
function fromFields(
  type: string,
  combine: (a: number, b: number, c: number) => number | undefined,
): ScalarFunction {
  return {
    ...INTERNAL,
    name: `pg make ${type}`,
    arity: [3, 3],
    trend: 'none',
    evaluate(args, { from, to, fail }) {
      const [a, b, c] = args.map(({ vector }) => asNumbers(vector, from, to));
      const data = new Float64Array(to).fill(NaN);
      for (let row = from; row < to; row++) {
        if (Number.isNaN(a![row]! + b![row]! + c![row]!)) continue;
        const value = combine(a![row]!, b![row]!, c![row]!);
        if (value !== undefined) {
          data[row] = value;
          continue;
        }
        const given = `(${a![row]}, ${b![row]}, ${c![row]})`;
        fail(row, () => outOfRange(given, type));
      }
      return { kind: 'f64', data, nullCount: -1 };
    },
  };
}

function microsOf(hour: number, minute: number, second: number): number | undefined {
  const micros = hour * US_PER_HOUR + minute * US_PER_MINUTE + roundToEven(second * US_PER_SECOND);
  const isValid = Math.min(hour, minute, second) >= 0 && minute < 60 && second <= 60;
  return isValid && micros <= US_PER_DAY ? micros : undefined;
}

export const timeArithmetic: readonly ScalarFunction[] = [
  { ...conversion('pg local', localMs, { within: 'always' }), overTime: localShape },
  {
    // Not monotonic in general, since the result steps back after a skipped hour. Dates stay in
    // order.
    ...conversion('pg instant', localToLaterUtcMs, ([local]) =>
      local!.logical === 'date' ? 'monotonic' : 'none',
    ),
    overTime: instantShape,
  },
  zonedBucket,
  localDate,
  shift,
  between('pg difference', measureDays),
  between('pg age', measureAge),
  clock,
  fromFields('date', dayOf),
  fromFields('time', microsOf),
];
