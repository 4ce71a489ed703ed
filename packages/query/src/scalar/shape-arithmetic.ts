/**
 * The shapes (see `time-shape.ts`) of arithmetic on times, as in
 * `floor(extract(epoch from ts) / 300) * 300`.
 *
 * Such arithmetic is computed in doubles. So buckets are recognized only if their bounds are whole
 * seconds, where every intermediate value is an integer and no rounding moves a row across a bound.
 */
import { MS_PER_DAY, SqlType, isFloatType } from '@tdnode/common';
import { fixedGrid, type Buckets } from '../types/buckets.ts';
import { US_PER_SECOND } from '../types/interval.ts';
import {
  UTC,
  bucketsOfLine,
  constantOf,
  isInTicks,
  stepsOf,
  tickUs,
  wholeMs,
  type Elapsed,
  type Line,
  type Rising,
  type ShapeRule,
  type ShapedCall,
  type TimeShape,
} from './time-shape.ts';

const MS_PER_SECOND = 1000;
const US_PER_MS = 1000;
/** A shift of up to 60 years leaves a time exact to the microsecond. */
const MAX_SHIFT_MS = 60 * 365 * MS_PER_DAY;

/** A constant's value if that is an integer, and otherwise NaN. */
function integerOf(shape: TimeShape | undefined): number {
  const value = constantOf(shape);
  const number = typeof value === 'number' || typeof value === 'bigint' ? Number(value) : NaN;
  return Number.isSafeInteger(number) ? number : NaN;
}

/** The operands of `+` or `*`, with a constant in second place. */
function constantLast({ args: [a, b] }: ShapedCall): readonly [TimeShape, TimeShape] {
  return a!.kind === 'constant' ? [b!, a!] : [a!, b!];
}

function shifted(
  shape: TimeShape,
  amount: TimeShape,
  sign: 1 | -1,
  call: ShapedCall,
): TimeShape | undefined {
  if (shape.kind !== 'line' && shape.kind !== 'rising') return undefined;
  const ms =
    shape.unitUs === tickUs(call.precision)
      ? wholeMs(amount, call.precision)
      : (integerOf(amount) * shape.unitUs) / US_PER_MS;
  const shiftMs = shape.shiftMs + sign * ms;
  return Number.isInteger(shiftMs) && Math.abs(shiftMs) <= MAX_SHIFT_MS
    ? { ...shape, shiftMs }
    : undefined;
}

function isSameBuckets(a: Buckets, b: Buckets | undefined): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

/**
 * The shape of a period's start plus a rounded time within that period. For example, the start of
 * the hour plus the minutes since then, rounded down to a multiple of five, is the start of a
 * five-minute bucket.
 */
export function startPlusElapsed(
  start: TimeShape,
  elapsed: TimeShape,
  { precision }: ShapedCall,
): Rising | undefined {
  if (start.kind !== 'rising' || elapsed.kind !== 'elapsed' || elapsed.stepMs === 0)
    return undefined;
  const areTicks = start.unitUs === tickUs(precision) && elapsed.unitUs === start.unitUs;
  return areTicks && start.start !== 'neither' && isSameBuckets(start.buckets, elapsed.period)
    ? { ...start, buckets: stepsOf(elapsed) }
    : undefined;
}

const sum: ShapeRule = (call) => {
  const [a, b] = constantLast(call);
  return shifted(a, b, 1, call) ?? startPlusElapsed(a, b, call);
};

const difference: ShapeRule = (call) => {
  const [a, b] = call.args as readonly [TimeShape, TimeShape];
  if (a.kind !== 'line' || b.kind !== 'elapsed') return shifted(a, b, -1, call);
  // `x - x % n` is the start of a bucket, but only if `x` is in ticks. Fractions would leave
  // rounding errors, which differ from row to row.
  const buckets = truncatedBuckets(a, b.period.grid.widthMs);
  const isOwnRest = b.stepMs === 0 && b.unitUs === a.unitUs && isSameBuckets(b.period, buckets);
  return isOwnRest && isInTicks(a, call) ? startsOf(a, buckets) : undefined;
};

function multiplied(
  shape: TimeShape,
  factor: number,
  { precision }: ShapedCall,
): TimeShape | undefined {
  if (!('unitUs' in shape) || !(factor > 0)) return undefined;
  const unitUs = shape.unitUs / factor;
  // Units below a tick could overflow.
  if (unitUs < tickUs(precision)) return undefined;
  const staysExact =
    shape.kind === 'line'
      ? US_PER_SECOND % shape.unitUs === 0 && US_PER_SECOND % unitUs === 0
      : shape.kind === 'rising' || (shape.stepMs > 0 && isWhole(shape));
  return staysExact ? { ...shape, unitUs } : undefined;
}

const product: ShapeRule = (call) => {
  const [shape, factor] = constantLast(call);
  return multiplied(shape, integerOf(factor), call);
};

const quotient: ShapeRule = ({ args: [shape, divisor], type }) => {
  const by = integerOf(divisor);
  if ((shape!.kind !== 'line' && shape!.kind !== 'elapsed') || !(by > 0)) return undefined;
  const divided = { ...shape!, unitUs: shape!.unitUs * by };
  return isFloatType(type) ? divided : roundedDown(divided, 'towards zero');
};

const remainder: ShapeRule = ({ args: [shape, divisor] }) => {
  if (shape!.kind !== 'line') return undefined;
  const { unitUs } = shape!;
  const period = truncatedBuckets(shape!, (integerOf(divisor) * unitUs) / US_PER_MS);
  return period && { kind: 'elapsed', period, stepMs: 0, unitUs };
};

/** The rule of each operator, in all dialects. */
export const OPERATOR_SHAPES = {
  '+': sum,
  '-': difference,
  '*': product,
  '/': quotient,
  '%': remainder,
} as const;

function flooredBuckets(line: Line, widthMs: number): Buckets | undefined {
  if (widthMs % MS_PER_SECOND !== 0 || line.shiftMs % MS_PER_SECOND !== 0) return undefined;
  return bucketsOfLine(line, { grid: fixedGrid(widthMs), zone: UTC, reading: 'own offset' });
}

/**
 * Like `flooredBuckets`, for rounding towards zero. That rounds negative numbers up, so the buckets
 * are valid only from 1970 on, with a day's margin for the offset of any zone.
 */
function truncatedBuckets(line: Line, widthMs: number): Buckets | undefined {
  const buckets = flooredBuckets(line, widthMs);
  return buckets && { ...buckets, fromMs: MS_PER_DAY - line.shiftMs };
}

function startsOf(
  { zone, shiftMs, unitUs }: Line,
  buckets: Buckets | undefined,
): Rising | undefined {
  const start = zone === UTC ? 'instant' : 'local';
  return buckets && { kind: 'rising', buckets, start, shiftMs, unitUs };
}

function isWhole({ stepMs, unitUs }: Elapsed): boolean {
  return stepMs > 0 && (stepMs * US_PER_MS) % unitUs === 0;
}

function roundedDown(shape: TimeShape, how: 'floor' | 'towards zero'): TimeShape | undefined {
  if (shape.kind !== 'line' && shape.kind !== 'elapsed') return unrounded(shape);
  const widthMs = shape.unitUs / US_PER_MS;
  if (shape.kind === 'line')
    return startsOf(shape, (how === 'floor' ? flooredBuckets : truncatedBuckets)(shape, widthMs));
  const isOfWholeSteps = shape.stepMs === 0 || widthMs % shape.stepMs === 0;
  const fits = widthMs % MS_PER_SECOND === 0 && shape.period.grid.widthMs % widthMs === 0;
  return isOfWholeSteps && fits ? { ...shape, stepMs: widthMs } : unrounded(shape);
}

/** Rounding does not change integers. */
function unrounded(shape: TimeShape): TimeShape | undefined {
  return shape.kind === 'rising' || (shape.kind === 'elapsed' && isWhole(shape))
    ? shape
    : undefined;
}

/** The rule of `floor`. */
export const floorShape: ShapeRule = ({ args: [x] }) => roundedDown(x!, 'floor');

/** The rule of functions that drop the fraction, unless they are given decimal places. */
export const truncationShape: ShapeRule = ({ args: [x, places] }) =>
  places === undefined ? roundedDown(x!, 'towards zero') : undefined;

/** The rule of other functions that round to integers. */
export const roundingShape: ShapeRule = ({ args: [x, places] }) =>
  places === undefined ? unrounded(x!) : undefined;

/** The rule of a cast, which drops the fraction for an integer or a time. */
export const castShape: ShapeRule = (call) => {
  const x = call.args[0]!;
  // Doubles do not hold nanoseconds.
  if (x.kind === 'line' && isInTicks(x, call)) return call.precision === 'ns' ? undefined : x;
  return call.type === SqlType.DOUBLE ? x : roundedDown(x, 'towards zero');
};

/** The shape of a time's seconds since 1970. */
export function epochShape(time: TimeShape | undefined, call: ShapedCall): TimeShape | undefined {
  if (!isInTicks(time, call)) return undefined;
  const seconds = { ...time, unitUs: US_PER_SECOND };
  if (time.kind === 'line') return seconds;
  const { grid, shiftMs } = time.buckets;
  const sizes = [grid.widthMs, grid.offsetMs, shiftMs, time.shiftMs];
  return sizes.every((ms) => ms % MS_PER_SECOND === 0) ? seconds : undefined;
}

/** The rule of a function that converts seconds since 1970 to a time. */
export const timeOfEpochShape: ShapeRule = ({ args: [seconds], precision }) =>
  seconds!.kind === 'rising' && seconds!.unitUs === US_PER_SECOND
    ? { ...seconds!, unitUs: tickUs(precision) }
    : undefined;
