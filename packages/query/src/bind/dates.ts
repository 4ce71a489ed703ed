/**
 * Arithmetic on dates, and the fields of a duration, in the dialects without logical types. The
 * results use only scalar functions that every release has.
 */
import { MS_PER_DAY, SqlType, invalidOperation, ticksPerSecond } from '@tdnode/common';
import type { Expression } from '@tdnode/sql';
import type { Expr, TimeMeaning } from '../logical/expr.ts';
import { literalText } from '../scalar/literals.ts';
import { BIGINT, isInteger, isNumber } from '../scalar/value-types.ts';
import type { Operand } from './bound-numbers.ts';
import type { BindContext, Site } from './context.ts';
import { isTickCount, meaningOf } from './time-meaning.ts';

/** The fields of a duration, as in PostgreSQL: whole units since the last multiple of the period. */
const DURATION_FIELDS: ReadonlyMap<
  string,
  { readonly unitMs: number; readonly periodMs?: number }
> = new Map([
  ['day', { unitMs: MS_PER_DAY }],
  ['hour', { unitMs: 3_600_000, periodMs: MS_PER_DAY }],
  ['minute', { unitMs: 60_000, periodMs: 3_600_000 }],
  ['second', { unitMs: 1000, periodMs: 60_000 }],
  ['millisecond', { unitMs: 1, periodMs: 60_000 }],
  ['microsecond', { unitMs: 0.001, periodMs: 60_000 }],
]);

/**
 * Whether an operand is a date, a number of days or a duration. Always undefined in PostgreSQL's
 * dialect, whose logical types say that.
 */
export function meaningAt(
  { written, value }: Operand,
  { context, scope }: Site,
): TimeMeaning | undefined {
  return context.dialect.typing === undefined ? meaningOf(written, value, scope) : undefined;
}

/** Like `meaningAt`, for an operand whose other side is a date or a number of days. */
function meaningBesideDays(operand: Operand, site: Site): TimeMeaning | undefined {
  const { value } = operand;
  const isTicks = value.kind === 'constant' && isNumber(value) && isTickCount(Number(value.value));
  return isTicks ? 'duration' : meaningAt(operand, site);
}

/** `date ± days`, `days + date` and `date - date`. Undefined for any other operation. Throws TaosError. */
export function dateArithmetic(
  op: string,
  left: Operand,
  right: Operand,
  site: Site,
): Expr | undefined {
  const hasTime = left.value.type === SqlType.TIMESTAMP || right.value.type === SqlType.TIMESTAMP;
  if (!hasTime || (op !== '+' && op !== '-')) return undefined;
  const { context } = site;
  const [a, b] = [meaningBesideDays(left, site), meaningBesideDays(right, site)];
  if (a === 'date' && b === 'date')
    return op === '-' ? daysBetween(left.value, right.value, context) : undefined;
  if (a === 'date' && b !== 'duration' && isNumber(right.value))
    return plusDays(left.value, op, right.value, context);
  if (b === 'date' && a !== 'duration' && isNumber(left.value) && op === '+')
    return plusDays(right.value, op, left.value, context);
  return undefined;
}

/**
 * Adds days to a date, or subtracts them. A day has 23 to 25 hours, so this starts at the date's
 * noon, moves by multiples of 24 hours, and takes the date there.
 */
function plusDays(date: Expr, op: string, days: Expr, context: BindContext): Expr {
  const { exprs } = context;
  if (days.kind === 'constant' && days.value !== null) requireDayCount(Number(days.value));
  const whole = isInteger(days) ? days : exprs.call('round', [days]);
  const noon = exprs.call('+', [date, ticksOfMs(MS_PER_DAY / 2, context)]);
  const offset = exprs.call('*', [whole, ticksOfMs(MS_PER_DAY, context)]);
  return exprs.call('date', [exprs.call(op, [noon, offset])]);
}

function requireDayCount(days: number): void {
  if (Number.isInteger(days)) return;
  throw invalidOperation(
    'invalid expression',
    `beside a date, ${days} counts days, and must be an integer; for another unit, write a duration such as 12h`,
  );
}

function daysBetween(later: Expr, earlier: Expr, context: BindContext): Expr {
  const { exprs } = context;
  const days = exprs.call('/', [exprs.call('-', [later, earlier]), ticksOfMs(MS_PER_DAY, context)]);
  return exprs.call('cast', [exprs.call('round', [days])], BIGINT);
}

/**
 * The value of an operand. If it is the difference of two dates, and `other` is a duration or a
 * time, it is converted from days to ticks.
 */
export function besideTicks(operand: Operand, other: Operand, site: Site): Expr {
  const { value } = operand;
  // Most operands are excluded by their types, without a look at how they are written.
  if (value.type !== SqlType.BIGINT || meaningAt(operand, site) !== 'days') return value;
  const isTicks =
    other.value.type === SqlType.TIMESTAMP || meaningBesideDays(other, site) === 'duration';
  return isTicks ? daysInTicks(value, site.context) : value;
}

/**
 * Binds `date_part(field, duration)`, or a short form such as `hour(duration)`. The ordinary
 * functions would read the duration's ticks as a time in 1970. Undefined for any other call. Throws
 * TaosError.
 */
export function fieldOfDuration(
  name: string,
  written: readonly Expression[],
  args: readonly Expr[],
  site: Site,
): Expr | undefined {
  const isShortForm = DURATION_FIELDS.has(name);
  if (name !== 'date_part' && !isShortForm) return undefined;
  const { context } = site;
  const [unit] = args;
  const value = args.at(-1)!;
  const meaning = meaningAt({ written: written.at(-1)!, value }, site);
  if (meaning !== 'duration' && meaning !== 'days') return undefined;
  const ticks = meaning === 'days' ? daysInTicks(value, context) : value;
  if (isShortForm) return durationField(name, ticks, context);
  if (unit?.kind !== 'constant' || unit.value === null) return undefined;
  const field = literalText(unit.value).trim().toLowerCase().replace(/s$/u, '');
  return field === 'epoch'
    ? context.exprs.call(name, [unit, ticks])
    : durationField(field, ticks, context);
}

function durationField(name: string, ticks: Expr, context: BindContext): Expr {
  const { exprs } = context;
  const field = DURATION_FIELDS.get(name);
  if (field === undefined)
    throw invalidOperation(
      'invalid parameters',
      `a duration has no field '${name}'; use one of ${[...DURATION_FIELDS.keys()].join(', ')} or epoch`,
    );
  const { unitMs, periodMs } = field;
  const whole = exprs.call('cast', [ticks], BIGINT);
  const rest =
    periodMs === undefined ? whole : exprs.call('integer %', [whole, ticksOfMs(periodMs, context)]);
  const unitTicks = (unitMs * ticksPerSecond(exprs.precision)) / 1000;
  if (unitTicks < 1)
    return exprs.call('integer *', [rest, exprs.constant(Math.round(1 / unitTicks), BIGINT)]);
  // Subtracting the remainder first makes the division exact, so it cannot round up to the next
  // unit.
  const unit = exprs.constant(unitTicks, BIGINT);
  const multiple = exprs.call('integer -', [rest, exprs.call('integer %', [rest, unit])]);
  return exprs.call('cast', [exprs.call('round', [exprs.call('/', [multiple, unit])])], BIGINT);
}

function daysInTicks(days: Expr, context: BindContext): Expr {
  const day = ticksOfMs(MS_PER_DAY, context);
  return context.exprs.call(isInteger(days) ? 'integer *' : '*', [days, day]);
}

function ticksOfMs(ms: number, { exprs }: BindContext): Expr {
  return exprs.constant((ms * ticksPerSecond(exprs.precision)) / 1000, BIGINT);
}
