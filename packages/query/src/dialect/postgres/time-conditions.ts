/** Lets the planner find the time ranges that conditions with intervals imply. */
import { ticksPerSecond } from '@tdnode/common';
import type { Expression } from '@tdnode/sql';
import type { BindContext } from '../../bind/context.ts';
import { timeTicks } from '../../bind/time-value.ts';
import type { Call, Expr, Exprs } from '../../logical/expr.ts';
import { MIRRORED, narrowed } from '../../logical/ranges.ts';
import { ticksPerMs } from '../../scalar/instants.ts';
import { literalText } from '../../scalar/literals.ts';
import { US_PER_DAY, US_PER_SECOND } from '../../scalar/postgres/interval.ts';
import { readValue } from '../../scalar/postgres/read-value.ts';
import { shiftedMs } from '../../scalar/postgres/time-arithmetic.ts';
import { BIGINT, TIMESTAMP } from '../../scalar/value-types.ts';
import type { PlanEnvironment } from '../../types/metadata.ts';
import { intervalOfDuration, knownInterval } from './literals.ts';

/** No month differs from 30 days by more. */
const MONTH_SLACK_DAYS = 3;

/** Conditions that together mean the same as this one. */
export function withTimeBounds(condition: Expr, { exprs }: BindContext): readonly Expr[] {
  if (condition.kind !== 'call' || !MIRRORED.has(condition.name)) return [condition];
  const isMirrored = condition.args[0]!.kind === 'constant';
  const [operand, constant] = (isMirrored ? condition.args.toReversed() : condition.args) as [
    Expr,
    Expr,
  ];
  if (operand.kind !== 'call' || constant.kind !== 'constant') return [condition];
  const op = isMirrored ? MIRRORED.get(condition.name)! : condition.name;
  if (operand.name === 'pg shift')
    return [condition, ...boundsOfShift(operand, op, constant, exprs)];
  return [differenceInTicks(operand, op, constant, exprs) ?? condition];
}

/** `a - b < interval` as a comparison of ticks. */
function differenceInTicks(
  { name, args: [difference, how] }: Call,
  op: string,
  constant: Expr,
  exprs: Exprs,
): Expr | undefined {
  const isCompared =
    name === 'pg interval adjust' &&
    how?.kind === 'constant' &&
    literalText(how.value) === 'justify_interval';
  if (!isCompared || difference?.kind !== 'call' || difference.name !== 'pg difference')
    return undefined;
  const ticks = ticksOf(knownInterval(constant)?.length ?? NaN, exprs);
  return ticks && exprs.call(op, [exprs.call('-', difference.args), ticks]);
}

/** Days and months differ in length, so `time + interval` lies between two plain sums. */
function boundsOfShift(
  { args: [time, shift] }: Call,
  op: string,
  constant: Expr,
  exprs: Exprs,
): Expr[] {
  const interval = knownInterval(shift!);
  if (interval === undefined || op === '<>') return [];
  // One day for the zone's offset, and one for the rounding.
  const slack = Math.abs(interval.months) * MONTH_SLACK_DAYS + 2;
  const days = Math.round(interval.length / US_PER_DAY);
  const bound = (name: string, moved: number): Expr[] => {
    const ticks = ticksOf(moved * US_PER_DAY, exprs);
    return ticks === undefined
      ? []
      : [exprs.call(name, [time!, exprs.call('-', [constant, ticks])])];
  };
  return [
    ...(op.startsWith('<') ? [] : bound('>=', days + slack)),
    ...(op.startsWith('>') ? [] : bound('<=', days - slack)),
  ];
}

/** Undefined unless the microseconds are an exact number of ticks. */
function ticksOf(micros: number, exprs: Exprs): Expr | undefined {
  if (!Number.isSafeInteger(micros) || (exprs.precision === 'ms' && micros % 1000 !== 0))
    return undefined;
  const ticks = (BigInt(micros) * BigInt(ticksPerSecond(exprs.precision))) / BigInt(US_PER_SECOND);
  return exprs.constant(narrowed(ticks), BIGINT);
}

/** Evaluates a string, ticks or `now`, plus or minus a duration. Undefined if that needs the binder. */
export function writtenTicks(
  time: Expression,
  environment: PlanEnvironment,
): number | bigint | undefined {
  const { precision, timeZone: zone } = environment;
  if (time.kind === 'string')
    return readValue(time.value, TIMESTAMP, { precision, zone }) as number | bigint;
  if (time.kind !== 'binary') return timeTicks(time, environment);
  const { op, left, right } = time;
  const interval = right.kind === 'duration' ? intervalOfDuration(right) : undefined;
  if (left.kind !== 'now' || interval === undefined || !Number.isSafeInteger(interval.length))
    return undefined;
  if (interval.micros !== 0) return timeTicks(time, environment);
  if (op === '-') interval.set(-interval.months, -interval.days, 0);
  const perMs = BigInt(ticksPerMs(environment));
  const now = BigInt(timeTicks(left, environment));
  return narrowed(BigInt(shiftedMs(Number(now / perMs), interval, zone)) * perMs + (now % perMs));
}
