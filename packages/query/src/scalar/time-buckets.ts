/** Calendar arithmetic in the evaluation's zone: `date_trunc`, `date`, `time_bucket`, and adding months. */
import {
  MS_PER_DAY,
  addMonths,
  daysFromCivil,
  isTextType,
  localToUtcMs,
  ticksOfText,
  timeZone,
} from '@tdnode/common';
import type { TagValue, TimeZone, Vector } from '@tdnode/common';
import { asNumbers } from '../functions/ranges.ts';
import { calendarGrid, fixedGrid } from '../types/buckets.ts';
import { bucketWidth, NS_PER_DAY } from './bucket-width.ts';
import type { BucketWidth } from './bucket-width.ts';
import { firstDayOfMonth, monthNumber } from './calendar.ts';
import { findUnit } from './date-parts.ts';
import { floorMod, instantsOf, isTimeLike, ticksPerMs, timestampsOf } from './instants.ts';
import type { Instants } from './instants.ts';
import { literalOf, literalText } from './literals.ts';
import type { Argument, Evaluation, ScalarFunction } from './scalar-function.ts';
import { isInteger, isNumber, TIMESTAMP } from './value-types.ts';
import {
  UTC,
  constantOf,
  startOfBucket,
  wholeMs,
  type Bucketing,
  type ShapeRule,
} from './time-shape.ts';
import { monotonicIn } from './trend.ts';

/** Buckets that follow the local clock. Arguments and results are local times in milliseconds. */
interface Grid {
  /** The number of the bucket that holds `local`. */
  index(local: number, origin: number): number;
  start(index: number, origin: number): number;
}

function dayGrid(days: number): Grid {
  const width = days * MS_PER_DAY;
  return {
    index: (local, origin) => Math.floor((local - origin) / width),
    start: (index, origin) => origin + index * width,
  };
}

function monthGrid(months: number): Grid {
  const monthOf = (local: number): number => monthNumber(Math.floor(local / MS_PER_DAY));
  return {
    index: (local, origin) => Math.floor((monthOf(local) - monthOf(origin)) / months),
    start: (index, origin) => firstDayOfMonth(monthOf(origin) + index * months) * MS_PER_DAY,
  };
}

/** DuckDB's and TimescaleDB's default origin: a Monday, in a January. */
const LOCAL_ORIGIN = daysFromCivil(2000, 1, 3) * MS_PER_DAY;

/** Finds bucket starts in a zone, and remembers the last bucket because rows mostly ascend in time. */
class LocalBuckets {
  readonly #grid: Grid;
  readonly #zone: TimeZone;
  #origin = NaN;
  #start = NaN;
  #end = NaN;

  constructor(grid: Grid, zone: TimeZone) {
    this.#grid = grid;
    this.#zone = zone;
  }

  startOf(ms: number, localOrigin: number): number {
    if (!(ms >= this.#start && ms < this.#end && localOrigin === this.#origin))
      this.#find(ms, localOrigin);
    return this.#start;
  }

  #find(ms: number, localOrigin: number): void {
    this.#origin = localOrigin;
    let index = this.#grid.index(ms + this.#zone.offsetMs(ms), localOrigin);
    // A boundary in a skipped or repeated hour is not where the local time suggests.
    if (this.#border(index) > ms) index--;
    else if (this.#border(index + 1) <= ms) index++;
    this.#start = this.#border(index);
    this.#end = this.#border(index + 1);
  }

  #border(index: number): number {
    return localToUtcMs(this.#zone, this.#grid.start(index, this.#origin));
  }
}

/** Overwrites the times with the starts of their buckets. */
type Truncation = (times: Instants, evaluation: Evaluation) => void;

function byGrid(grid: Grid): Truncation {
  return ({ ms, ticks }, { from, to, zone }) => {
    const buckets = new LocalBuckets(grid, zone);
    for (let i = from; i < to; i++)
      if (ms[i] === ms[i]) ms[i] = buckets.startOf(ms[i]!, LOCAL_ORIGIN);
    ticks.fill(0);
  };
}

/** Keeps the zone offset of each time, so that the two passes of a repeated hour stay apart. */
function byClock(unitMs: number): Truncation {
  return ({ ms, ticks }, { from, to, zone }) => {
    for (let i = from; i < to; i++) {
      const instant = ms[i]!;
      if (instant === instant) ms[i] = instant - floorMod(instant + zone.offsetMs(instant), unitMs);
    }
    ticks.fill(0);
  };
}

const TRUNCATIONS = {
  year: byGrid(monthGrid(12)),
  quarter: byGrid(monthGrid(3)),
  month: byGrid(monthGrid(1)),
  week: byGrid(dayGrid(7)),
  day: byGrid(dayGrid(1)),
  hour: byClock(3_600_000),
  minute: byClock(60_000),
  second: byClock(1000),
  millisecond({ ticks }: Instants): void {
    ticks.fill(0);
  },
  microsecond({ ticks }: Instants, { from, to, precision }: Evaluation): void {
    if (precision === 'ns') for (let i = from; i < to; i++) ticks[i]! -= ticks[i]! % 1000;
  },
} as const;

/** The buckets of each truncation. Those below a millisecond are too short to be worth windows. */
const TRUNCATED_BUCKETS: Readonly<
  Record<keyof typeof TRUNCATIONS, Omit<Bucketing, 'zone'> | undefined>
> = {
  year: { grid: calendarGrid(12), reading: 'bounds' },
  quarter: { grid: calendarGrid(3), reading: 'bounds' },
  month: { grid: calendarGrid(1), reading: 'bounds' },
  week: { grid: fixedGrid(7 * MS_PER_DAY, LOCAL_ORIGIN), reading: 'bounds' },
  day: { grid: fixedGrid(MS_PER_DAY), reading: 'bounds' },
  hour: { grid: fixedGrid(3_600_000), reading: 'own offset' },
  minute: { grid: fixedGrid(60_000), reading: 'own offset' },
  second: { grid: fixedGrid(1000), reading: 'own offset' },
  millisecond: { grid: fixedGrid(1), reading: 'own offset' },
  microsecond: undefined,
};

const truncationShape: ShapeRule = (call) => {
  const unit = constantOf(call.args[0]);
  if (!(unit instanceof Uint8Array)) return undefined;
  const buckets = findUnit('date_trunc', TRUNCATED_BUCKETS, unit);
  return buckets && startOfBucket(call.args[1], { ...buckets, zone: call.zone }, call);
};

function truncated(name: string, truncate: Truncation, time: Argument, rows: Evaluation): Vector {
  const times = instantsOf(time, rows);
  truncate(times, rows);
  return timestampsOf(name, times, rows);
}

/** Only a time within a year of the earliest one could fail to be truncated, and plans disregard that. */
const dateTrunc: ScalarFunction = {
  name: 'date_trunc',
  doc: {
    usage: "date_trunc('unit', time)",
    description:
      'Start of the `year`, `quarter`, `month`, `week` (Monday), `day`, `hour`, `minute`, `second`, `millisecond` or `microsecond`.',
    example: "select date_trunc('week', ts), date_trunc('minute', ts) from t2 limit 1",
  },
  arity: [2, 2],
  roles: ['value', 'time'],
  strictIn: 'all',
  trend: monotonicIn(1),
  overTime: truncationShape,
  neverFails: true,
  result([unit, time]) {
    if (!isTextType(unit!.type) || !isTimeLike(time!)) return undefined;
    if (unit!.value !== undefined) findUnit<Truncation>('date_trunc', TRUNCATIONS, unit!.value);
    return TIMESTAMP;
  },
  evaluate([unit, time], evaluation) {
    const name = literalOf(unit!, 'the unit of date_trunc');
    const truncate = findUnit<Truncation>('date_trunc', TRUNCATIONS, name);
    return truncated('date_trunc', truncate, time!, evaluation);
  },
};

const date: ScalarFunction = {
  name: 'date',
  doc: {
    usage: 'date(time)',
    description:
      "Start of the day, as a TIMESTAMP. For the string that TDengine 3 returns, use `to_char(time, 'yyyy-mm-dd')`.",
    example: "select date(ts), date('2024-03-01 12:30:00') from t2 limit 1",
  },
  arity: [1, 1],
  roles: ['time'],
  strictIn: 'all',
  trend: 'monotonic',
  overTime: (call) =>
    startOfBucket(call.args[0], { ...TRUNCATED_BUCKETS.day!, zone: call.zone }, call),
  neverFails: true,
  result: ([time]) => (isTimeLike(time!) ? TIMESTAMP : undefined),
  evaluate: ([time], evaluation) => truncated('date', TRUNCATIONS.day, time!, evaluation),
};

/** Buckets of whole days or months. Months ignore the day and time of the origin. */
function calendarBuckets(
  { months, nanoseconds }: BucketWidth,
  times: Instants,
  origins: Instants | undefined,
  evaluation: Evaluation,
): void {
  const grid = months > 0 ? monthGrid(months) : dayGrid(Number(nanoseconds / NS_PER_DAY));
  if (origins === undefined) return byGrid(grid)(times, evaluation);
  const { from, to, zone } = evaluation;
  const { ms, ticks } = times;
  const buckets = new LocalBuckets(grid, zone);
  for (let i = from; i < to; i++) {
    const origin = origins.ms[i]!;
    const originTicks = months > 0 ? 0 : origins.ticks[i]!;
    const instant = ms[i]! - (ticks[i]! < originTicks ? 1 : 0);
    const isNull = instant !== instant || origin !== origin;
    ms[i] = isNull ? NaN : buckets.startOf(instant, origin + zone.offsetMs(origin));
    ticks[i] = originTicks;
  }
}

/** Buckets of `width` ticks, regardless of zone transitions. */
export function fixedBuckets(
  width: bigint,
  { ms, ticks }: Instants,
  origins: Instants | undefined,
  evaluation: Evaluation,
): void {
  const { from, to, zone } = evaluation;
  const perMs = ticksPerMs(evaluation);
  const widthMs = width % BigInt(perMs) === 0n ? Number(width / BigInt(perMs)) : 0;
  const widthTicks = Number(width);
  const defaultOrigin = localToUtcMs(zone, LOCAL_ORIGIN);
  for (let i = from; i < to; i++) {
    const originTicks = origins === undefined ? 0 : origins.ticks[i]!;
    const sinceMs = ms[i]! - (origins === undefined ? defaultOrigin : origins.ms[i]!);
    const sinceTicks = ticks[i]! - originTicks;
    if (sinceMs !== sinceMs) ms[i] = NaN;
    else if (widthMs > 0) {
      const borrowed = sinceTicks < 0 ? 1 : 0;
      ms[i]! -= borrowed + floorMod(sinceMs - borrowed, widthMs);
      ticks[i] = originTicks;
    } else if (widthTicks * perMs < 2 ** 52) {
      const excess = floorMod(floorMod(sinceMs, widthTicks) * perMs + sinceTicks, widthTicks);
      const moved = ticks[i]! - excess;
      ms[i]! += Math.floor(moved / perMs);
      ticks[i] = floorMod(moved, perMs);
    } else {
      const since = BigInt(sinceMs) * BigInt(perMs) + BigInt(sinceTicks);
      const excess = ((since % width) + width) % width;
      const moved = ticks[i]! - Number(excess % BigInt(perMs));
      ms[i]! += Math.floor(moved / perMs) - Number(excess / BigInt(perMs));
      ticks[i] = floorMod(moved, perMs);
    }
  }
}

/** The buckets of `calendarBuckets` and `fixedBuckets`. An origin of NaN gives none. */
function bucketingOf(
  { months, nanoseconds }: BucketWidth,
  originMs: number | undefined,
  zoneName: string,
): Bucketing | undefined {
  if (Number.isNaN(originMs)) return undefined;
  const zone = timeZone(zoneName);
  const widthMs = Number(nanoseconds) / 1e6;
  if (nanoseconds % NS_PER_DAY !== 0n) {
    const grid = fixedGrid(widthMs, originMs ?? localToUtcMs(zone, LOCAL_ORIGIN));
    return { grid, zone: UTC, reading: 'own offset' };
  }
  const local = originMs === undefined ? LOCAL_ORIGIN : originMs + zone.offsetMs(originMs);
  const grid =
    months > 0
      ? calendarGrid(months, monthNumber(Math.floor(local / MS_PER_DAY)))
      : fixedGrid(widthMs, local);
  return { grid, zone: zoneName, reading: 'bounds' };
}

const bucketShape: ShapeRule = (call) => {
  const { args, zone, precision } = call;
  const [literal, time, origin] = args;
  const written = constantOf(literal) ?? null;
  if (written === null) return undefined;
  const width = bucketWidth(written, BigInt(1e6 / ticksPerMs(call)));
  const text = constantOf(origin);
  const given =
    text instanceof Uint8Array
      ? ({
          kind: 'constant',
          value: ticksOfText(literalText(text), precision, timeZone(zone)) ?? null,
        } as const)
      : origin;
  const bucketing = bucketingOf(width, given && wholeMs(given, precision), zone);
  return bucketing && startOfBucket(time, bucketing, call);
};

/**
 * Whether a width is at most a year. Such buckets fail no sooner than `date_trunc` does, and so
 * count as never failing. A plain number counts ticks, and is read as the shortest ones,
 * nanoseconds.
 */
function isAtMostYear(literal: TagValue): boolean {
  if (literal === null) return false;
  const { months, nanoseconds } = bucketWidth(literal, 1n);
  return months <= 12 && nanoseconds <= 366n * NS_PER_DAY;
}

const timeBucket: ScalarFunction = {
  name: 'time_bucket',
  doc: {
    usage: 'time_bucket(width, time), time_bucket(width, time, origin)',
    description:
      "Start of the bucket that holds the time. The width is a duration (`15m`) or a string (`'15 minutes'`, `'1 day'`, `'3 months'`). Whole days and months follow the local clock; other widths are fixed. Buckets are aligned to the origin, by default local midnight of Monday, 2000-01-03. Buckets of months start on the first, counted from the month of the origin.",
    example:
      "select ts, time_bucket(2s, ts), time_bucket('1 day', ts, '2020-01-01 06:00:00') from t2",
  },
  arity: [2, 3],
  roles: ['width', 'time'],
  strictIn: 'all',
  trend: monotonicIn(1),
  overTime: bucketShape,
  neverFails: ([width]) => isAtMostYear(width!.value ?? null),
  result([width, ...times]) {
    if (!(isTextType(width!.type) || isNumber(width!)) || !times.every(isTimeLike))
      return undefined;
    if (width!.value !== undefined) bucketWidth(width!.value, 1n);
    return TIMESTAMP;
  },
  evaluate([literal, time, origin], evaluation) {
    const tickNs = BigInt(1e6 / ticksPerMs(evaluation));
    const width = evaluation.compiled(() =>
      bucketWidth(literalOf(literal!, 'the width of time_bucket'), tickNs),
    );
    const times = instantsOf(time!, evaluation);
    const origins = origin === undefined ? undefined : instantsOf(origin, evaluation);
    if (width.nanoseconds % NS_PER_DAY === 0n) calendarBuckets(width, times, origins, evaluation);
    else fixedBuckets(width.nanoseconds / tickNs, times, origins, evaluation);
    return timestampsOf('time_bucket', times, evaluation);
  },
};

/** Enough months to overflow any timestamp, and few enough to count exactly. */
const MAX_MONTHS = 1e8;

const plusMonths: ScalarFunction = {
  name: 'add months',
  arity: [2, 2],
  roles: ['time', 'value'],
  strictIn: 'all',
  trend: 'none',
  result: ([time, months]) => (isTimeLike(time!) && isInteger(months!) ? TIMESTAMP : undefined),
  evaluate([time, months], evaluation) {
    const { from, to, zone } = evaluation;
    const times = instantsOf(time!, evaluation);
    const { ms } = times;
    const counts = asNumbers(months!.vector, from, to);
    for (let i = from; i < to; i++) {
      const count = Math.max(-MAX_MONTHS, Math.min(MAX_MONTHS, counts[i]!));
      if (count !== count) ms[i] = NaN;
      else if (count !== 0 && ms[i] === ms[i]) ms[i] = addMonths(ms[i]!, count, 'ms', zone);
    }
    return timestampsOf('adding months', times, evaluation);
  },
};

export const timeBuckets: readonly ScalarFunction[] = [dateTrunc, date, timeBucket, plusMonths];
