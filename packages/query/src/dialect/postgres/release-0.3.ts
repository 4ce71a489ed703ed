/**
 * Dialect 4, which no session has. It stays for the views, streams, topics and alert rules that
 * releases up to 0.7.0 have stored under `postgresResults 0.3`, also in their dumps and backups.
 *
 * It is what release 0.3.0 added to dialect 3 for PostgreSQL's clients: literals take the type of their
 * place, and intervals and dates work where they are written. No logical type outlives its operator.
 */
import { SqlType, invalidOperation, isCalendarUnit, isUnsignedType } from '@tdnode/common';
import { someExpression, type Binary, type Cast, type Expression, type Unary } from '@tdnode/sql';
import type { BindContext, Site } from '../../bind/context.ts';
import { bindExpression } from '../../bind/expression.ts';
import { inStorageType } from '../../bind/storage-types.ts';
import { asNumber } from '../../bind/conversions.ts';
import { bareName } from '../../bind/syntax.ts';
import type { Expr } from '../../logical/expr.ts';
import { readValue } from '../../scalar/postgres/read-value.ts';
import { findScalar } from '../../scalar/table.ts';
import { BIGINT, BOOL, DATE, INTERVAL, TIMESTAMP } from '../../scalar/value-types.ts';
import { coercedBy, typeNamed } from './casts.ts';
import { coerced } from './coercion.ts';
import { POSTGRES_FUNCTIONS } from './functions.ts';
import {
  asAnyNumber,
  intervalConstant,
  intervalOfDuration,
  knownInterval,
  untypedConstant,
} from './literals.ts';
import { bindNative, bindNativeCall, isPlainCall } from './native.ts';
import { withoutRowValues } from './row-values.ts';
import { TIME_FUNCTIONS } from './time-functions.ts';
import { timeArithmetic } from './time-operators.ts';
import { categoryOf, isOpen, isWhole } from './type-rules.ts';

const TAKES_NUMBERS = /^(?:[-+*/%&|~]|<<|>>)$/;

/** Undefined for the expressions that mean what they do in dialect 3. */
export function bindAsIn03(expression: Expression, site: Site): Expr | undefined {
  const { context } = site;
  const ofFields = withoutRowValues(expression);
  if (ofFields !== undefined) return bindExpression(ofFields, site);
  switch (expression.kind) {
    case 'unary':
      return bindOperator(expression, [expression.operand], site);
    case 'binary':
      return (
        bindTimeArithmetic(expression, site) ??
        bindOperator(expression, [expression.left, expression.right], site)
      );
    case 'cast':
      return inStorageType(bindCast(expression, site), context);
    case 'call': {
      const { name, args } = expression;
      const isNative = findScalar(name) !== undefined;
      if (
        !isNative &&
        args.length > 0 &&
        (TIME_FUNCTIONS.has(name) || name === 'time_bucket_gapfill')
      )
        throw notInDialect(name);
      if (expression.argumentNames !== undefined) throw notInDialect(`${name} with named options`);
      if (!isPlainCall(expression)) return undefined;
      if (!isNative)
        return POSTGRES_FUNCTIONS.get(name)?.(
          args.map((arg) => bindOperand(arg, site)),
          context,
        );
      if (name === 'date_part') refuseFieldOfDifference(args);
      return bindNativeCall(
        expression,
        args.map((arg) => bindOperand(arg, site)),
        site,
      );
    }
    default:
      return undefined;
  }
}

function notInDialect(what: string): Error {
  return invalidOperation(
    'invalid parameters',
    `${what} is not in the dialect of this stored statement: create it again in a PostgreSQL session`,
  );
}

/** Binds an operand, but leaves a string without a type, and an interval with its months. */
function bindOperand(operand: Expression, site: Site): Expr {
  if (operand.kind === 'string') return untypedConstant(operand.value, site.context);
  if (operand.kind === 'cast' && operand.type === 'interval') return bindCast(operand, site);
  const interval =
    operand.kind === 'duration' && isCalendarUnit(operand.unit)
      ? intervalOfDuration(operand)
      : undefined;
  return interval === undefined
    ? bindExpression(operand, site)
    : intervalConstant(interval, site.context.exprs);
}

function bindOperator(
  expression: Binary | Unary,
  operands: readonly Expression[],
  site: Site,
): Expr | undefined {
  const { op } = expression;
  const { context } = site;
  const isLogical = op === 'and' || op === 'or' || op === 'not';
  // Before a duration, a string is a time.
  const isShift = (op === '+' || op === '-') && operands[1]?.kind === 'duration';
  const strings = operands.filter(({ kind }) => kind === 'string');
  if (strings.length === 0 || isShift || !(isLogical || TAKES_NUMBERS.test(op))) return undefined;
  const values = strings
    .map((string) => bindOperand(string, site))
    .map((value) => (isLogical ? coerced(value, BOOL, context) : asAnyNumber(value, context)));
  return bindNative(expression, strings, values, site);
}

function bindCast(cast: Cast, site: Site): Expr {
  const { context } = site;
  const { exprs } = context;
  const { type: name, length, operand } = cast;
  const value = bindOperand(operand, site);
  if (name === 'time') throw notInDialect('the type time');
  if (name === 'interval' && operand.kind === 'number')
    return coerced(untypedConstant(operand.text, context), INTERVAL, context);
  if (name === 'interval')
    return operand.kind === 'duration' ? value : coerced(value, INTERVAL, context);
  if (name === 'numeric') {
    const number = asNumber(asAnyNumber(inStorageType(value, context), context), context);
    const wide = exprs.call(isWhole(number) ? 'integer +' : '+', [
      number,
      exprs.constant(0, BIGINT),
    ]);
    return length === undefined
      ? wide
      : exprs.call('round', [wide, exprs.constant(length, BIGINT)]);
  }
  const type = typeNamed(name);
  const category = cast.isTry || isUnsignedType(type.type) ? undefined : categoryOf(type);
  // Only a literal that is no value of the type is an error.
  if (operand.kind === 'string' && category === 'datetime') {
    const { precision, timeZone: zone } = context.environment;
    return exprs.constant(
      readValue(operand.value, type, { precision, zone, isAsIn03: true }),
      TIMESTAMP,
    );
  }
  const isLiteral =
    operand.kind === 'string' || (operand.kind === 'number' && isWhole(value) && isWhole(type));
  if (isLiteral && (category === 'number' || category === 'bool'))
    return coercedBy(cast, value, type, context);
  return bindNative(cast, [operand], [value], site);
}

/** Whether it is written as a date. */
export function isDate(expression: Expression): boolean {
  if (expression.kind === 'cast') return expression.type === 'date';
  if (expression.kind === 'call') return expression.name === 'date';
  if (expression.kind === 'binary')
    return isDateArithmetic(expression) && !isDate(expression.right);
  return bareName(expression) === 'current_date';
}

function isInterval(expression: Expression): boolean {
  return (
    expression.kind === 'duration' || (expression.kind === 'cast' && expression.type === 'interval')
  );
}

/** Whether it adds days to a date, or subtracts days or a date from one. */
export function isDateArithmetic({ op, left, right }: Binary): boolean {
  return (op === '+' || op === '-') && isDate(left) && !someExpression(right, isInterval);
}

/** `date ± days`, `date - date`, and `time ± interval`, in which a day has 24 hours. */
function bindTimeArithmetic(expression: Binary, site: Site): Expr | undefined {
  const { op, left, right } = expression;
  const { context } = site;
  if (op !== '+' && op !== '-') return undefined;
  if (isDateArithmetic(expression)) {
    const date = coerced(bindExpression(left, site), DATE, context);
    const other = asAnyNumber(bindOperand(right, site), context);
    if (other.type === SqlType.TIMESTAMP && !isDate(right)) throw notInDialect('date - timestamp');
    return inStorageType(
      timeArithmetic(op, date, coerced(other, isDate(right) ? DATE : BIGINT, context), context),
      context,
    );
  }
  if (right.kind !== 'cast' || !isInterval(right)) return undefined;
  const time = bindOperand(left, site);
  const operands = afterMonths(
    isOpen(time) ? coerced(time, TIMESTAMP, context) : time,
    op,
    bindOperand(right, site),
    context,
  );
  return bindNative(expression, [left, right], operands, site);
}

/** Moves a time by an interval's months. Returns it, and the rest of the interval. */
function afterMonths(time: Expr, op: '+' | '-', interval: Expr, { exprs }: BindContext): Expr[] {
  const known = knownInterval(interval);
  if (known === undefined || known.months === 0 || time.type !== SqlType.TIMESTAMP)
    return [time, interval];
  const { months, days, micros } = known;
  const moved = exprs.call('add months', [
    time,
    exprs.constant(op === '-' ? -months : months, BIGINT),
  ]);
  return [moved, intervalConstant(known.set(0, days, micros), exprs)];
}

/** A duration is a number here, which `date_part` would read as a time in 1970. */
function refuseFieldOfDifference([field, value]: readonly Expression[]): void {
  if (value === undefined || (field?.kind === 'string' && field.value.toLowerCase() === 'epoch'))
    return;
  const isDifference =
    value.kind === 'binary' &&
    value.op === '-' &&
    !isDate(value) &&
    !someExpression(value.right, isInterval);
  if (isDifference) throw notInDialect('a field of a difference of times, other than epoch,');
}
