/** `date_trunc`, `date_bin` and `time_bucket`. A NULL unit, width or zone gives NULL. */
import { textConstant } from '../../bind/comparison.ts';
import type { BindContext } from '../../bind/context.ts';
import type { Expr } from '../../logical/expr.ts';
import { badArgument } from '../../scalar/literals.ts';
import { INTERVAL_ADJUSTMENTS } from '../../scalar/postgres/interval-functions.ts';
import { US_PER_DAY } from '../../types/interval.ts';
import { readInterval } from '../../scalar/postgres/read-interval.ts';
import { INTERVAL, LOCAL_TIMESTAMP, TIMESTAMP, typeOf } from '../../scalar/value-types.ts';
import { coerced, labelled } from './coercion.ts';
import { knownInterval, untypedText } from './literals.ts';
import { asWidth } from './native.ts';
import { argumentAs, asTimestamps, unitOf, zoneNameOf } from './time-arguments.ts';
import { timeArithmetic, zoneOf } from './time-operators.ts';
import { categoryOf, isOpen } from './type-rules.ts';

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

/** TimescaleDB's `time_bucket(width, time [, zone] [, origin] [, offset])`. */
export function bucketed(
  [written, value, ...options]: readonly Expr[],
  context: BindContext,
): Expr | undefined {
  if (!isOpen(value!) && categoryOf(value!) !== 'datetime') return undefined;
  const { exprs } = context;
  // TDnode reads some widths that are no intervals, such as '1 quarter'.
  const isInterval = isOpen(written!) && readInterval(untypedText(written!) ?? '0') !== undefined;
  const width = isInterval ? coerced(written!, INTERVAL, context) : written!;
  const [first, ...others] = options;
  if (first === undefined || !isZone(first)) {
    const time = isOpen(value!) ? coerced(value!, TIMESTAMP, context) : value!;
    return coerced(bucketIn(zoneOf(time, context), width, time, options, context), time, context);
  }

  const time = coerced(value!, TIMESTAMP, context);
  const zone = zoneNameOf(first, context);
  if (zone === undefined) return exprs.constant(null, TIMESTAMP);
  // TDnode's buckets of days follow the clock already, and bound the time of a scan.
  const isDaily = (knownInterval(width)?.micros ?? NaN) % US_PER_DAY === 0;
  if (isDaily && others.length === 0) return bucketIn(zone, width, time, [], context);
  const local = (one: Expr): Expr =>
    isOffset(one)
      ? one
      : exprs.call('pg local', [argumentAs(one, TIMESTAMP, context)], LOCAL_TIMESTAMP, zone);
  const given = others.filter((one) => one.kind !== 'constant' || one.value !== null);
  return exprs.call(
    'pg instant',
    [bucketIn('UTC', width, local(time), given.map(local), context)],
    TIMESTAMP,
    zone,
  );
}

/** A literal that starts with a digit is an origin or an offset. */
function isZone(option: Expr): boolean {
  return (
    categoryOf(option) === 'text' ||
    (option.logical === 'unknown' && !/^\s*\d/.test(untypedText(option) ?? ''))
  );
}

function isOffset(option: Expr): boolean {
  const text = untypedText(option) ?? '';
  return (
    option.logical === 'interval' || (/[a-z:]/i.test(text) && readInterval(text) !== undefined)
  );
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
  const moved = (op: '+' | '-', one: Expr): Expr =>
    offset === undefined
      ? one
      : timeArithmetic(op, one, coerced(offset, INTERVAL, context), context);
  return moved(
    '+',
    startOf('time_bucket', [asWidth(width, context), moved('-', time), ...origins], zone, context),
  );
}

/** Calls TDnode's function, whose result has the type of its time. */
function startOf(name: string, args: readonly Expr[], zone: string, { exprs }: BindContext): Expr {
  const [width, time] = args as readonly [Expr, Expr];
  // A bucket of a date need not start at midnight.
  const type = time.logical === 'date' ? LOCAL_TIMESTAMP : typeOf(time);
  if (width.kind === 'constant' && width.value === null) return exprs.constant(null, type);
  return labelled(exprs.call(name, args, undefined, zone), type, exprs);
}
