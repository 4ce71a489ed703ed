/** PostgreSQL's functions of dates, times and intervals. */
import { textConstant } from '../../bind/comparison.ts';
import type { BindContext } from '../../bind/context.ts';
import type { Expr } from '../../logical/expr.ts';
import { badArgument, literalText } from '../../scalar/literals.ts';
import { US_PER_HOUR, US_PER_MINUTE, US_PER_SECOND } from '../../types/interval.ts';
import { parseFormat } from '../../scalar/time-format.ts';
import {
  DATE,
  DOUBLE,
  INT,
  INTERVAL,
  LOCAL_TIMESTAMP,
  TIME,
  TIMESTAMP,
} from '../../scalar/value-types.ts';
import { binned, bucketed, truncated } from './buckets.ts';
import { coerced, currentTime } from './coercion.ts';
import { extracted } from './extract.ts';
import type { PostgresFunction } from './functions.ts';
import { argumentAs, asTimestamps, constantText, zoneNameOf } from './time-arguments.ts';
import { timeArithmetic } from './time-operators.ts';
import { TEXT } from './type-rules.ts';

type Entry = readonly [least: number, most: number, bind: PostgresFunction];

function justify(name: string): Entry {
  const bind: PostgresFunction = ([value], context) =>
    context.exprs.call(
      'pg interval adjust',
      [argumentAs(value!, INTERVAL, context), textConstant(name, context)],
      INTERVAL,
    );
  return [1, 1, bind];
}

const ENTRIES: Readonly<Record<string, Entry>> = {
  age: [1, 2, age],
  date: [1, 1, ([value], context) => coerced(value!, DATE, context)],
  date_bin: [3, 3, binned],
  date_part: [2, 2, ([field, value], context) => extracted(field!, value!, context, DOUBLE)],
  date_trunc: [2, 3, truncated],
  justify_days: justify('justify_days'),
  justify_hours: justify('justify_hours'),
  justify_interval: justify('justify_interval'),
  localtimestamp: [0, 0, (_, context) => currentTime(LOCAL_TIMESTAMP, context)],
  make_date: [3, 3, makeDate],
  make_interval: [0, 7, makeInterval],
  make_time: [3, 3, makeTime],
  make_timestamp: [6, 6, makeTimestamp],
  make_timestamptz: [6, 7, makeInstant],
  // `extract`, under a name that can be printed as a call.
  pg_extract: [2, 2, ([field, value], context) => extracted(field!, value!, context)],
  time_bucket: [2, 5, bucketed],
  timezone: [0, 2, ([zone, time], context) => time && atTimeZone(time, zone!, context)],
  to_date: [2, 2, toDate],
  to_timestamp: [1, 2, toTimestamp],
};

export const TIME_FUNCTIONS: ReadonlyMap<string, PostgresFunction> = new Map(
  Object.entries(ENTRIES).map(([name, [least, most, bind]]): [string, PostgresFunction] => [
    name,
    (args, context) => {
      if (args.length >= least && args.length <= most) return bind(args, context);
      throw badArgument(
        `${name} takes ${least === most ? least : `${least} to ${most}`} arguments, not ${args.length}`,
      );
    },
  ]),
);

/** An instant as the local time of a zone, or the reverse. */
function atTimeZone(value: Expr, zone: Expr, context: BindContext): Expr {
  const { exprs } = context;
  const [time] = asTimestamps([value], context) as [Expr];
  const [name, type] =
    time.logical === undefined ? ['pg local', LOCAL_TIMESTAMP] : ['pg instant', TIMESTAMP];
  if (zone.kind !== 'constant')
    return exprs.call(name, [time, argumentAs(zone, TEXT, context)], type);
  const known = zoneNameOf(zone, context);
  return known === undefined ? exprs.constant(null, type) : exprs.call(name, [time], type, known);
}

function age(args: readonly Expr[], context: BindContext): Expr {
  const times = asTimestamps(
    args.length === 1 ? [currentTime(DATE, context), ...args] : args,
    context,
  );
  return context.exprs.call(
    'pg age',
    times.map((time) => coerced(time, LOCAL_TIMESTAMP, context)),
    INTERVAL,
  );
}

function makeDate(args: readonly Expr[], context: BindContext): Expr {
  const { exprs } = context;
  const days = exprs.call(
    'pg make date',
    args.map((arg) => argumentAs(arg, INT, context)),
    INT,
  );
  return timeArithmetic('+', exprs.constant(0, DATE), days, context);
}

function makeTime(args: readonly Expr[], context: BindContext): Expr {
  const fields = args.map((arg, i) => argumentAs(arg, i === 2 ? DOUBLE : INT, context));
  return context.exprs.call('pg make time', fields, TIME);
}

function makeTimestamp(args: readonly Expr[], context: BindContext): Expr {
  return timeArithmetic(
    '+',
    makeDate(args.slice(0, 3), context),
    makeTime(args.slice(3, 6), context),
    context,
  );
}

function makeInstant(args: readonly Expr[], context: BindContext): Expr {
  const local = makeTimestamp(args, context);
  const zone = args[6];
  if (zone === undefined) return coerced(local, TIMESTAMP, context);
  // Here, unlike elsewhere, an offset counts east.
  const west = constantText(zone, 'the time zone', context)?.replace(/^[+-]/, (sign) =>
    sign === '+' ? '-' : '+',
  );
  return atTimeZone(local, west === undefined ? zone : textConstant(west, context), context);
}

/** From years, months, weeks, days, hours, minutes and seconds. */
function makeInterval(args: readonly Expr[], context: BindContext): Expr {
  const { exprs } = context;
  const amounts = args.map((arg, i) => argumentAs(arg, i === 6 ? DOUBLE : INT, context));
  const sum = (from: number, sizes: readonly number[]): Expr =>
    amounts
      .slice(from, from + sizes.length)
      .map((amount, i) => exprs.call('pg *', [amount, exprs.constant(sizes[i]!, DOUBLE)], DOUBLE))
      .reduce((a, b) => exprs.call('pg +', [a, b], DOUBLE), exprs.constant(0, DOUBLE));
  const fields = [
    sum(0, [12, 1]),
    sum(2, [7, 1]),
    sum(4, [US_PER_HOUR, US_PER_MINUTE, US_PER_SECOND]),
  ];
  return exprs.call('pg interval', fields, INTERVAL);
}

function toTimestamp([value, format]: readonly Expr[], context: BindContext): Expr {
  if (format === undefined)
    return context.exprs.call('to_timestamp', [argumentAs(value!, DOUBLE, context)]);
  return coerced(parsed(value!, format, context), TIMESTAMP, context);
}

function toDate([text, format]: readonly Expr[], context: BindContext): Expr {
  const time = parsed(text!, format!, context);
  if (time.logical === undefined)
    throw badArgument('the format of to_date cannot have a time zone');
  return coerced(time, DATE, context);
}

/** Reads text by a format: as an instant if that has a zone, and otherwise as a local time. */
function parsed(value: Expr, written: Expr, context: BindContext): Expr {
  const { exprs } = context;
  const text = argumentAs(value, TEXT, context);
  const format = constantText(written, 'the format', context);
  if (format === undefined) return exprs.constant(null, LOCAL_TIMESTAMP);
  const type = checkedFields(format).has('zoneHour') ? TIMESTAMP : LOCAL_TIMESTAMP;
  return exprs.call('to_timestamp', [text, textConstant(format, context)], type, 'UTC');
}

/** The fields of a format. Throws unless TDnode reads it as PostgreSQL does. */
function checkedFields(format: string): ReadonlySet<string> {
  const refusal = (reason: string): Error => badArgument(`the format '${format}' ${reason}`);
  const fields = new Set<string>();
  const unquoted = format.replaceAll(/\\"|"[^"]*"/g, ' ');
  for (const item of parseFormat(Buffer.from(unquoted))) {
    if (item.kind === 'text') {
      const [letters] = /[a-z]+/i.exec(literalText(item.bytes)) ?? [];
      if (letters !== undefined)
        throw refusal(`has '${letters}', which is not supported; put text in double quotes`);
    } else if (fields.has(item.field))
      throw refusal(`has ${item.pattern} twice, or in a pattern that is not supported`);
    else fields.add(item.field);
  }
  if (!fields.has('year')) throw refusal('needs a year');
  if (fields.has('zoneMinute') && !fields.has('zoneHour')) throw refusal('has TZM without TZH');
  // PostgreSQL may take the zone's sign for one of them.
  if (/\W\Wtzh/i.test(unquoted)) throw refusal('has several separators before TZH');
  return fields;
}
