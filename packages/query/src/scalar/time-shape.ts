/**
 * A *shape* describes how the value of an expression depends on the time of its row. A function
 * that reads or preserves a shape declares a rule in `overTime`, so the planner recognizes buckets
 * of time however they are written.
 *
 * For example, in `floor(extract(epoch from ts) / 300) * 300`, `ts` is a `Line` in ticks, `extract`
 * makes it a line in seconds, and the division one in units of 300 s. `floor` makes that `Rising`,
 * with buckets of five minutes, and the product only changes its unit.
 *
 * Shapes are exact. An expression has no shape wherever rounding, an overflow or a time zone could
 * make it untrue.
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

/**
 * A value that is linear in time: the time on the clock of `zone`, plus `shiftMs`, in units of
 * `unitUs`.
 */
export interface Line {
  readonly kind: 'line';
  readonly zone: string;
  readonly shiftMs: number;
  readonly unitUs: number;
}

/**
 * An integer that is constant within each bucket and grows from one to the next. It is roughly the
 * bucket's start plus `shiftMs`, in units of `unitUs`.
 */
export interface Rising {
  readonly kind: 'rising';
  readonly buckets: Buckets;
  /**
   * Whether the value is exactly the start as an instant, exactly the start on the zone's clock, or
   * neither.
   */
  readonly start: 'instant' | 'local' | 'neither';
  readonly shiftMs: number;
  readonly unitUs: number;
}

/** The time since the start of the current period, in units of `unitUs`, such as `ts % 3600000`. */
export interface Elapsed {
  readonly kind: 'elapsed';
  readonly period: Buckets;
  /** The value is rounded down to a multiple of this; 0 means no rounding. */
  readonly stepMs: number;
  readonly unitUs: number;
}

/** What is known of a value. */
export type TimeShape =
  | Line
  | Rising
  | Elapsed
  | { readonly kind: 'constant'; readonly value: TagValue }
  /** Within a table, the value changes only where one of these buckets ends, as `year(ts)` does. */
  | { readonly kind: 'steady'; readonly buckets: readonly Buckets[] };

/** A call whose arguments all have a shape. */
export interface ShapedCall {
  readonly args: readonly TimeShape[];
  readonly type: SqlType;
  readonly zone: string;
  readonly precision: Precision;
}

/**
 * Gives the shape of a call's result. Undefined means that nothing is known, except that the result
 * is determined by the arguments.
 */
export type ShapeRule = (call: ShapedCall) => TimeShape | undefined;

/** The zone of a value that is an instant, and not a local time. */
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

/** Whether a shape is a time in ticks, and not in another unit such as seconds. */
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

/** The buckets of length `stepMs` into which an `Elapsed` value divides its period. */
export function stepsOf({ period, stepMs }: Elapsed): Buckets {
  return { ...period, grid: fixedGrid(stepMs, period.grid.offsetMs) };
}

/** A grid on the clock of a zone, and how a function reads it. */
export type Bucketing = Pick<Buckets, 'grid' | 'zone' | 'reading'>;

/**
 * The buckets, in terms of the rows' own times, that result from applying a `Bucketing` to a line.
 * Undefined if they cannot be described exactly.
 */
export function bucketsOfLine(line: Line, { grid, zone, reading }: Bucketing): Buckets | undefined {
  const { months, widthMs, offsetMs } = grid;
  if (![months, widthMs, offsetMs].every(Number.isSafeInteger) || months + widthMs < 1)
    return undefined;
  if (zone !== UTC)
    // If the line is a local time already, the function would apply a zone's offset a second time.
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

/**
 * The shape of a bucket's start after conversion to a date or local time of `zone`. It is still
 * `Rising` if the starts are midnights of that same zone, and is otherwise unknown.
 */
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
