/**
 * How a value follows the time of its row. A function that reads or keeps such a shape declares
 * `overTime`, and so the planner finds buckets of time however they are written.
 *
 * Shapes are exact. Wherever rounding, an overflow or a zone could make one untrue, there is none.
 */
import {
  MS_PER_DAY,
  ticksPerSecond,
  type Precision,
  type SqlType,
  type TagValue,
} from '@tdnode/common';
import { fixedGrid, type Buckets, type ClockReading, type Grid } from '../types/buckets.ts';
import { US_PER_SECOND } from '../types/interval.ts';

/** The time on some clock, plus `shiftMs`, in units of `unitUs`. */
export interface Line {
  readonly kind: 'line';
  readonly zone: string;
  readonly shiftMs: number;
  readonly unitUs: number;
}

/** An integer that grows from each bucket to the next: about its start plus `shiftMs`, in units of `unitUs`. */
export interface Rising {
  readonly kind: 'rising';
  readonly buckets: Buckets;
  /** Which start that is exactly: the instant, or the time on the zone's clock. */
  readonly start: 'instant' | 'local' | 'neither';
  readonly shiftMs: number;
  readonly unitUs: number;
}

/** How far a line is into its current period, in units of `unitUs`. */
export interface Elapsed {
  readonly kind: 'elapsed';
  readonly period: Buckets;
  /** It is rounded down to multiples of this, or with 0 not at all. */
  readonly stepMs: number;
  readonly unitUs: number;
}

/** What is known of a value. */
export type TimeShape =
  | Line
  | Rising
  | Elapsed
  | { readonly kind: 'constant'; readonly value: TagValue }
  /** Within a table, it changes only where one of these buckets ends. */
  | { readonly kind: 'steady'; readonly buckets: readonly Buckets[] };

/** A call whose arguments all have a shape. */
export interface ShapedCall {
  readonly args: readonly TimeShape[];
  readonly type: SqlType;
  readonly zone: string;
  readonly precision: Precision;
}

/** The shape of a function's result, if more is known than that it follows from its arguments. */
export type ShapeRule = (call: ShapedCall) => TimeShape | undefined;

/** The clock of instants. */
export const UTC = 'UTC';

/** The length of a tick in microseconds. */
export function tickUs(precision: Precision): number {
  return US_PER_SECOND / ticksPerSecond(precision);
}

/** The value of a constant; undefined for any other shape. */
export function constantOf(shape: TimeShape | undefined): TagValue | undefined {
  return shape?.kind === 'constant' ? shape.value : undefined;
}

/** A constant number of ticks in milliseconds; NaN unless that is an integer. */
export function wholeMs(shape: TimeShape | undefined, precision: Precision): number {
  const ticks = constantOf(shape);
  if (typeof ticks !== 'bigint' && !Number.isSafeInteger(ticks)) return NaN;
  const perMs = BigInt(ticksPerSecond(precision) / 1000);
  const wide = BigInt(ticks as number | bigint);
  return wide % perMs === 0n ? Number(wide / perMs) : NaN;
}

/** Whether a shape is a time in ticks, and not a number that was made of one. */
export function isInTicks(shape: TimeShape | undefined, call: ShapedCall): shape is Line | Rising {
  const isTime = shape?.kind === 'line' || shape?.kind === 'rising';
  return isTime && shape.unitUs === tickUs(call.precision);
}

/** The buckets within which a value is constant; undefined if it may change with any row. */
export function steadyWithin(shape: TimeShape): readonly Buckets[] | undefined {
  switch (shape.kind) {
    case 'constant':
      return [];
    case 'steady':
      return shape.buckets;
    case 'rising':
      return [shape.buckets];
    case 'elapsed':
      return shape.stepMs === 0 ? undefined : [stepsOf(shape)];
    case 'line':
      return undefined;
  }
}

/** The buckets into which the steps cut a period. */
export function stepsOf({ period, stepMs }: Elapsed): Buckets {
  return { ...period, grid: fixedGrid(stepMs, period.grid.offsetMs) };
}

/** A grid on the clock of a zone, and how a function reads it. */
export type Bucketing = Pick<Buckets, 'grid' | 'zone' | 'reading'>;

/** The buckets of the rows' times, if a function puts a line into these. */
export function bucketsOfLine(line: Line, { grid, zone, reading }: Bucketing): Buckets | undefined {
  const { months, widthMs, offsetMs } = grid;
  if (![months, widthMs, offsetMs].every(Number.isSafeInteger) || months + widthMs < 1)
    return undefined;
  if (zone !== UTC)
    // A local time that is taken for an instant would get two offsets.
    return line.zone === UTC
      ? { grid, zone, reading, shiftMs: line.shiftMs, fromMs: -Infinity }
      : undefined;
  const lineReading: ClockReading = line.zone === UTC ? reading : 'wall clock';
  return {
    grid: { ...grid, offsetMs: offsetMs - line.shiftMs },
    zone: line.zone,
    reading: lineReading,
    shiftMs: 0,
    fromMs: -Infinity,
  };
}

/** The shape of the start of a time's bucket. */
export function startOfBucket(
  time: TimeShape | undefined,
  bucketing: Bucketing,
  call: ShapedCall,
): Rising | undefined {
  if (!isInTicks(time, call)) return undefined;
  if (time.kind === 'rising') {
    const { widthMs, offsetMs } = bucketing.grid;
    const isDate = widthMs === MS_PER_DAY && offsetMs % MS_PER_DAY === 0;
    return isDate ? asOtherMidnight(time, bucketing.zone) : undefined;
  }
  const buckets = bucketsOfLine(time, bucketing);
  if (buckets === undefined) return undefined;
  const isInstant = buckets.zone === UTC || buckets.reading !== 'wall clock';
  const start = isInstant ? 'instant' : time.zone === UTC ? 'neither' : 'local';
  return { kind: 'rising', buckets, start, shiftMs: time.shiftMs, unitUs: time.unitUs };
}

/** Starts at midnights of a zone still rise as dates or local times of that zone. */
export function asOtherMidnight(time: Rising, zone: string): Rising | undefined {
  const { grid, zone: own, shiftMs } = time.buckets;
  const isMidnight = grid.widthMs % MS_PER_DAY === 0 && grid.offsetMs % MS_PER_DAY === 0;
  const isStart = time.start === 'instant' && time.shiftMs === 0 && shiftMs === 0;
  return isMidnight && isStart && own === zone ? { ...time, start: 'neither' } : undefined;
}

/** The shape of a field of the local date or time, which is constant within the buckets of a grid. */
export function fieldOfClock(
  time: TimeShape | undefined,
  grid: Grid,
  call: ShapedCall,
): TimeShape | undefined {
  const buckets = bucketsOnClock(time, grid, call);
  return buckets && { kind: 'steady', buckets: [buckets] };
}

/** The buckets of a time by the clock of the call's zone. */
export function bucketsOnClock(
  time: TimeShape | undefined,
  grid: Grid,
  call: ShapedCall,
): Buckets | undefined {
  if (!isInTicks(time, call) || time.kind !== 'line') return undefined;
  const reading = grid.months === 0 && grid.widthMs < MS_PER_DAY ? 'own offset' : 'wall clock';
  return bucketsOfLine(time, { grid, zone: call.zone, reading });
}
