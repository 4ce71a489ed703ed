/** `date_trunc`, `date_bin` and `time_bucket`. A NULL unit, width or zone gives NULL. */
import { timeZone } from '@tdnode/common';
import { textConstant } from '../../bind/comparison.ts';
import type { BindContext } from '../../bind/context.ts';
import type { Expr } from '../../logical/expr.ts';
import { bucketWidth } from '../../scalar/bucket-width.ts';
import { ticksPerMs } from '../../scalar/instants.ts';
import { badArgument } from '../../scalar/literals.ts';
import { INTERVAL_ADJUSTMENTS } from '../../scalar/postgres/interval-functions.ts';
import { US_PER_DAY } from '../../types/interval.ts';
import { readInterval } from '../../scalar/postgres/read-interval.ts';
import { isLongWidth } from '../../scalar/postgres/zoned-bucket.ts';
import { changesClocks } from '../../scalar/postgres/zones.ts';
import type { ValueType } from '../../scalar/scalar-function.ts';
import { BIGINT, INTERVAL, LOCAL_TIMESTAMP, TIMESTAMP, typeOf } from '../../scalar/value-types.ts';
import { coerced, labelled } from './coercion.ts';
import { integerBucket, isNumberBucket } from './integer-buckets.ts';
import { knownInterval, untypedText } from './literals.ts';
import { optionOf, type CallArguments } from './named-options.ts';
import { asWidth } from './native.ts';
import { noSuchForm } from './signatures.ts';
import { argumentAs, asTimestamps, unitOf, zoneNameOf } from './time-arguments.ts';
import { timeArithmetic, zoneOf } from './time-operators.ts';
import { categoryOf, isOpen, TEXT } from './type-rules.ts';

/** The width and the origin of the units that TDnode's `date_trunc` lacks. */
const LONG_UNITS: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    decade: ['10 years', '2000-01-01'],
    century: ['100 years', '2001-01-01'],
    millennium: ['1000 years', '2001-01-01'],
  }),
);

/** `date_trunc(unit, value [, zone])`. */
export function truncated([field, value, named]: readonly Expr[], context: BindContext): Expr {
  const { exprs } = context;
  const unit = unitOf(field!, context);
  if (named === undefined && (value!.logical === 'interval' || value!.logical === 'time')) {
    if (unit === undefined) return exprs.constant(null, INTERVAL);
    if (!INTERVAL_ADJUSTMENTS.has(unit)) throw badArgument(`an interval has no unit '${unit}'`);
    return exprs.call(
      'pg interval adjust',
      [coerced(value!, INTERVAL, context), textConstant(unit, context)],
      INTERVAL,
    );
  }
  const time =
    named === undefined
      ? asTimestamps([value!], context)[0]!
      : argumentAs(value!, TIMESTAMP, context);
  const zone = named === undefined ? zoneOf(time, context) : zoneNameOf(named, context);
  if (unit === undefined || zone === undefined) return exprs.constant(null, time);
  const [width, origin] = (LONG_UNITS.get(unit) ?? [unit]).map((text) =>
    textConstant(text, context),
  );
  return origin === undefined
    ? startOf('date_trunc', [width!, time], zone, context)
    : startOf('time_bucket', [width!, time, origin], zone, context);
}

/** `date_bin(stride, time, origin)`, in which a day has 24 hours. */
export function binned([written, ...values]: readonly Expr[], context: BindContext): Expr {
  const stride = argumentAs(written!, INTERVAL, context);
  if ((knownInterval(stride)?.months ?? 0) !== 0)
    throw badArgument('the stride of date_bin cannot have months or years: use time_bucket');
  return startOf(
    'time_bucket',
    [asWidth(stride, context), ...asTimestamps(values, context)],
    'UTC',
    context,
  );
}

/**
 * `time_bucket` with named options. Each option is converted to the type by which `bucketed`
 * recognizes it.
 */
export function bucketedByName(args: CallArguments, context: BindContext): Expr {
  const [width, value, ...options] = args.positional as [Expr, Expr, ...Expr[]];
  if (isNumberBucket(width, value)) {
    const other = [...args.named.keys()].find((name) => name !== 'offset');
    if (other !== undefined) throw badArgument(`time_bucket of integers takes no ${other}`);
    const offset = optionOf(args, 'offset', options.shift())!;
    return integerBucket([width, value, offset, ...options], context);
  }
  if (!isOpen(value) && categoryOf(value) !== 'datetime')
    throw noSuchForm('time_bucket', [width, value]);
  const typed = (name: string, byPosition: Expr | undefined, type: ValueType): Expr[] => {
    const option = optionOf(args, name, byPosition);
    if (option === undefined) return [];
    return [option === byPosition ? option : argumentAs(option, type, context)];
  };
  const hasZone = options[0] !== undefined && isZone(options[0]);
  const zone = typed('timezone', hasZone ? options.shift() : undefined, TEXT);
  const offset = options.find(isOffset);
  const [origin, ...surplus] = options.filter((one) => one !== offset);
  if (surplus.length > 0) throw noSuchForm('time_bucket', args.positional);
  const timeType = zone.length > 0 || isOpen(value) ? TIMESTAMP : value;
  const rest = [...typed('origin', origin, timeType), ...typed('offset', offset, INTERVAL)];
  return bucketed([width, value, ...zone, ...rest], context)!;
}

/** TimescaleDB's `time_bucket(width, time [, zone] [, origin] [, offset])`. */
export function bucketed(args: readonly Expr[], context: BindContext): Expr | undefined {
  const [written, value, ...options] = args as readonly [Expr, Expr, ...Expr[]];
  if (isNumberBucket(written, value)) return integerBucket(args, context);
  if (!isOpen(value) && categoryOf(value) !== 'datetime') return undefined;
  const { exprs } = context;
  // TDnode reads some widths that are no intervals, such as '1 quarter'.
  const isInterval = isOpen(written) && readInterval(untypedText(written) ?? '0') !== undefined;
  const width = isInterval ? coerced(written, INTERVAL, context) : written;
  const [first, ...others] = options;
  if (first === undefined || !isZone(first)) {
    const time = isOpen(value) ? coerced(value, TIMESTAMP, context) : value;
    return coerced(bucketInOwnZone(width, time, options, context), time, context);
  }

  const time = coerced(value, TIMESTAMP, context);
  const zone = zoneNameOf(first, context);
  if (zone === undefined) return exprs.constant(null, TIMESTAMP);
  const given = others.filter((one) => one.kind !== 'constant' || one.value !== null);
  // TDnode's buckets of days follow the clock already, and bound the time of a scan.
  const isDaily = (knownInterval(width)?.micros ?? NaN) % US_PER_DAY === 0;
  if (isDaily && given.length === 0) return bucketIn(zone, width, time, [], context);
  return bucketOnClock(zone, width, time, given, context);
}

/**
 * Whether an option of `time_bucket` is a time zone. A literal that starts with a digit is an
 * origin or an offset instead, and so is one such as `-5 minutes`.
 */
export function isZone(option: Expr): boolean {
  if (option.logical !== 'unknown') return categoryOf(option) === 'text';
  return !/^\s*(?:\d|[+-][\d.]+\s*[a-z])/i.test(untypedText(option) ?? '');
}

export function isOffset(option: Expr): boolean {
  const text = untypedText(option) ?? '';
  return (
    option.logical === 'interval' || (/[a-z:]/i.test(text) && readInterval(text) !== undefined)
  );
}

/** The form without a zone, which uses the session's for an instant. */
function bucketInOwnZone(
  width: Expr,
  time: Expr,
  options: readonly Expr[],
  context: BindContext,
): Expr {
  const zone = zoneOf(time, context);
  const offset = options.find(isOffset);
  const shift = offset && knownInterval(coerced(offset, INTERVAL, context));
  const isOnClock = shift !== undefined && (shift.days !== 0 || shift.months !== 0);
  if (!isOnClock || !changesClocks(timeZone(zone)))
    return bucketIn(zone, width, time, options, context);
  // Going back by days and forward again could end in the other pass of a repeated hour.
  return bucketOnClock(zone, width, time, options, context);
}

/** Finds the bucket among the local times of a zone, and then the instant at which it has begun. */
function bucketOnClock(
  zone: string,
  width: Expr,
  time: Expr,
  options: readonly Expr[],
  context: BindContext,
): Expr {
  const { exprs } = context;
  const literal = asWidth(width, context);
  const local = (one: Expr): Expr =>
    exprs.call('pg local', [argumentAs(one, TIMESTAMP, context)], LOCAL_TIMESTAMP, zone);
  const offset = options.find(isOffset);
  const origins = options.filter((one) => one !== offset).map(local);
  const startAt = (one: Expr): Expr =>
    startOf('time_bucket', [literal, one, ...origins], 'UTC', context);
  const unmoved = startAt(moved(local(time), '-', offset, context));
  if (literal.kind !== 'constant') throw badArgument('the width of time_bucket must be a constant');
  if (literal.value === null) return exprs.constant(null, TIMESTAMP);
  const starts = [unmoved];
  const tickNs = BigInt(1e6 / ticksPerMs(exprs));
  if (isLongWidth(bucketWidth(literal.value, tickNs)))
    starts.push(startAt(exprs.call('-', [unmoved, exprs.constant(1, BIGINT)], LOCAL_TIMESTAMP)));
  const args = [literal, time, ...starts.map((start) => moved(start, '+', offset, context))];
  return exprs.call('pg zoned bucket', args, TIMESTAMP, zone);
}

function bucketIn(
  zone: string,
  width: Expr,
  time: Expr,
  options: readonly Expr[],
  context: BindContext,
): Expr {
  const offset = options.find(isOffset);
  const origins = options.filter((one) => one !== offset).map((one) => coerced(one, time, context));
  const args = [asWidth(width, context), moved(time, '-', offset, context), ...origins];
  return moved(startOf('time_bucket', args, zone, context), '+', offset, context);
}

function moved(time: Expr, op: '+' | '-', offset: Expr | undefined, context: BindContext): Expr {
  if (offset === undefined) return time;
  return timeArithmetic(op, time, coerced(offset, INTERVAL, context), context);
}

/** Calls TDnode's function, whose result has the type of its time. */
function startOf(name: string, args: readonly Expr[], zone: string, { exprs }: BindContext): Expr {
  const [width, time] = args as readonly [Expr, Expr];
  // A bucket of a date need not start at midnight.
  const type = time.logical === 'date' ? LOCAL_TIMESTAMP : typeOf(time);
  if (width.kind === 'constant' && width.value === null) return exprs.constant(null, type);
  return labelled(exprs.call(name, args, undefined, zone), type, exprs);
}
