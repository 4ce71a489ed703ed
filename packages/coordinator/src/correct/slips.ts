/**
 * Finds *slips*: times in a `delete` or `update` that are valid, but probably not what was meant.
 * For example, the 30 in `ts < now - 30` counts ticks, such as milliseconds, and not days. Pure.
 */
import {
  MS_PER_DAY,
  SqlType,
  formatTimestamp,
  type Precision,
  type Schema,
  type TimeZone,
} from '@tdnode/common';
import { isTickCount } from '@tdnode/query';
import {
  writtenNumber,
  asLiterals,
  expressionsOf,
  partsOf,
  printExpression,
  type Expression,
} from '@tdnode/sql';
import type { ChangeByCondition } from './correction.ts';

const MS_PER_MINUTE = 60_000;
const SECONDS_PER_DAY = 86_400;
/**
 * A bound before this time was probably written in a coarser unit, or as digits such as 20240303.
 */
const YEAR_1971_MS = 365 * MS_PER_DAY;
/** A bound that lies in this range when read in a finer unit was probably written in that unit. */
const LIKELY_MS = { from: Date.UTC(1990, 0), to: Date.UTC(2100, 0) };
/** The last time that can be printed as a date. */
const YEAR_9999_MS = Date.UTC(9999, 0);

const UNITS = {
  ms: { name: 'milliseconds', ticksPerMs: 1 },
  us: { name: 'microseconds', ticksPerMs: 1e3 },
  ns: { name: 'nanoseconds', ticksPerMs: 1e6 },
} as const;

/** Without parentheses, the clock's functions are parsed as columns too. */
const TIME_COLUMNS = /^(?:_c0|_rowts|current_timestamp|localtimestamp)$/;
const TIME_FUNCTIONS = /^(?:now|today|current_timestamp|localtimestamp|timetruncate|date_trunc)$/;
const CLOCK_COLUMNS = /^(?:current_date|current_timestamp|localtimestamp)$/;
/** The aggregates that return one of their argument's values. */
const SELECTORS = /^(?:min|max|first|last|last_row)$/;
const COMPARISONS = /^(?:[<>]=?|=|<>)$/;

/** How a statement's times are read. */
export interface SlipContext {
  readonly schema: Schema;
  readonly precision: Precision;
  readonly zone: TimeZone;
}

/** Returns a sentence for each likely slip, which says how it is read. */
export function findSlips(statement: ChangeByCondition, context: SlipContext): string[] {
  const assignments = statement.kind === 'update' ? statement.assignments : [];
  const slips = new Set<string>();
  const visit = (expression: Expression): void => {
    for (const slip of slipsAt(expression, context)) slips.add(slip);
    partsOf(expression).forEach(visit);
    if (!('select' in expression)) return;
    for (const branch of expression.select.branches) expressionsOf(branch).forEach(visit);
  };
  for (const { expression } of assignments) visit(expression);
  visit(statement.where);
  return [...slips];
}

function slipsAt(expression: Expression, context: SlipContext): string[] {
  const boundsOf = (operand: Expression, bounds: readonly Expression[]): string[] => {
    if (isAge(operand, context))
      return bounds.flatMap((bound) => offsetSlip(expression, bound, context) ?? []);
    return isTime(operand, context)
      ? bounds.flatMap((bound) => boundSlip(bound, context) ?? [])
      : [];
  };
  switch (expression.kind) {
    case 'duration': {
      const { amount, isCapitalM = false } = expression;
      return isCapitalM
        ? [`${amount}M is read as ${amount} minutes, and months are ${amount}n`]
        : [];
    }
    case 'between':
      return boundsOf(expression.operand, [expression.low, expression.high]);
    case 'binary': {
      const { op, left, right } = expression;
      if (COMPARISONS.test(op)) return [...boundsOf(left, [right]), ...boundsOf(right, [left])];
      if (op !== '+' && op !== '-') return [];
      const offsetsOf = (time: Expression, offset: Expression): string | never[] => {
        const isTicks =
          isTime(time, context) || (isDate(time) && isTickCount(writtenNumber(offset)));
        return (isTicks ? offsetSlip(expression, offset, context) : undefined) ?? [];
      };
      return [offsetsOf(left, right), offsetsOf(right, left)].flat();
    }
    default:
      return [];
  }
}

/**
 * Warns of a number without a unit that is added to a time, unless it looks intended. A program
 * that counts ticks on purpose adds whole minutes, or at least a day.
 */
function offsetSlip(
  whole: Expression,
  offset: Expression,
  { precision }: SlipContext,
): string | undefined {
  const ticks = Math.abs(writtenNumber(offset) ?? 0);
  const { name, ticksPerMs } = UNITS[precision];
  const ms = ticks / ticksPerMs;
  const isDaysInSeconds = ms % SECONDS_PER_DAY === 0 && ms % MS_PER_DAY !== 0;
  const isMeant = ms >= MS_PER_DAY || (ms % MS_PER_MINUTE === 0 && !isDaysInSeconds);
  if (ticks === 0 || isMeant) return undefined;
  return `in ${printExpression(asLiterals(whole))}, the number is read as ${ticks} ${name}, and other units need a letter, as in ${ticks}s or ${ticks}d`;
}

function boundSlip(bound: Expression, { precision, zone }: SlipContext): string | undefined {
  const ticks = writtenNumber(bound) ?? 0;
  const { name, ticksPerMs } = UNITS[precision];
  const ms = ticks / ticksPerMs;
  const isLikelyIn = (finer: number): boolean =>
    ms / finer >= LIKELY_MS.from && ms / finer < LIKELY_MS.to;
  const isTooEarly = ticks > 0 && ms < YEAR_1971_MS;
  if (!isTooEarly && !isLikelyIn(1e3) && !isLikelyIn(1e6)) return undefined;
  const time =
    ms < YEAR_9999_MS
      ? `'${formatTimestamp(BigInt(Math.round(ticks)), precision, zone)}'`
      : 'a time after the year 9999';
  return `the bound ${printExpression(asLiterals(bound))} is read as ${name} since 1970, which is ${time}`;
}

function isTime(expression: Expression, context: SlipContext): boolean {
  switch (expression.kind) {
    case 'now':
      return true;
    case 'column': {
      const { columns, tags } = context.schema;
      const found = [...columns, ...tags].find(({ name }) => name === expression.name);
      return found?.type === SqlType.TIMESTAMP || TIME_COLUMNS.test(expression.name);
    }
    case 'call':
      return SELECTORS.test(expression.name)
        ? expression.args.some((arg) => isTime(arg, context))
        : TIME_FUNCTIONS.test(expression.name);
    case 'subquery':
      return expression.select.branches.every(
        ({ items: [item] }) => item !== undefined && isTime(item.expression, context),
      );
    case 'cast':
      return expression.type.startsWith('timestamp');
    case 'string':
      return /^\d{4}-\d\d?-\d/.test(expression.value);
    case 'binary': {
      const { op, left, right } = expression;
      // A number that is added to a date counts days. A date plus a duration is a timestamp,
      // though, so a number that is added to that counts ticks.
      if (right.kind === 'duration' && isDate(left)) return op === '+' || op === '-';
      // The difference of two times is no time.
      return (op === '+' || op === '-') && isTime(left, context) && !isTime(right, context);
    }
    default:
      return false;
  }
}

/** Whether it is the ticks from a time to the present, as in `now - ts`. Two dates would give days. */
function isAge(expression: Expression, context: SlipContext): boolean {
  if (expression.kind !== 'binary' || expression.op !== '-') return false;
  const { left, right } = expression;
  const isClock =
    left.kind === 'now' ||
    (left.kind === 'call' && TIME_FUNCTIONS.test(left.name)) ||
    (left.kind === 'column' && CLOCK_COLUMNS.test(left.name));
  return isClock && (isTime(right, context) || (isDate(right) && !isDate(left)));
}

function isDate(expression: Expression): boolean {
  if (expression.kind === 'cast') return expression.type === 'date';
  if (expression.kind === 'call') return expression.name === 'date';
  return expression.kind === 'column' && expression.name === 'current_date';
}
