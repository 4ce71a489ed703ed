import { isCalendarUnit, isTextType, SqlType, ticksOfText } from '@tdnode/common';
import type { Expression } from '@tdnode/sql';
import { isIntegral, isNumeric } from '../functions/types.ts';
import type { Expr } from '../logical/expr.ts';
import { badArgument, literalText } from '../scalar/literals.ts';
import { roleAt, type ArgumentRole, type ScalarFunction } from '../scalar/scalar-function.ts';
import { DOUBLE, TIMESTAMP } from '../scalar/value-types.ts';
import { asAlternatives, textConstant } from './comparison.ts';
import type { BindContext } from './context.ts';
import { asCondition } from './conversions.ts';
import { notATimestamp } from './time-value.ts';

/** Binds the arguments of a scalar function, and converts each as its role requires. */
export function bindArguments(
  definition: ScalarFunction,
  written: readonly Expression[],
  bind: (argument: Expression) => Expr,
  context: BindContext,
): readonly Expr[] {
  const args = written.map((argument, position) => {
    const role = roleAt(definition, position);
    // Months have no length in ticks, so such a width is passed as text.
    if (role === 'width' && argument.kind === 'duration' && isCalendarUnit(argument.unit))
      return textConstant(
        `${argument.amount} ${argument.unit === 'n' ? 'months' : 'years'}`,
        context,
      );
    return converted(bind(argument), role, context);
  });
  const misuse = context.environment.isStored ? undefined : definition.misuse?.(args);
  if (misuse !== undefined) throw badArgument(`${definition.name}: ${misuse}`);
  if (definition.roles[0] !== 'alternative') return args;
  const alternatives = asAlternatives(args, written, context);
  const ordersNumbers =
    definition.ordersArguments === true && !context.dialect.isLenient && areNumbers(alternatives);
  return ordersNumbers ? alternatives.map((one) => withoutText(one, context)) : alternatives;
}

/** Whether values are compared as numbers. Beside a time, strings and numbers are times. */
function areNumbers(values: readonly Expr[]): boolean {
  const types = values.map(({ type }) => type);
  return types.some(isNumeric) && !types.includes(SqlType.TIMESTAMP);
}

function withoutText(value: Expr, { exprs }: BindContext): Expr {
  return isTextType(value.type) ? exprs.call('cast', [value], DOUBLE) : value;
}

function converted(value: Expr, role: ArgumentRole, context: BindContext): Expr {
  if (role === 'condition') return asCondition(value, context);
  if (role === 'epoch' && context.dialect.convertsOperands && isIntegral(value.type))
    return context.exprs.call('epoch time', [value]);
  return role === 'time' || role === 'epoch' ? asTime(value, context) : value;
}

/** Reads a constant string as a time. In a stored statement, one that is no time means NULL. */
function asTime(value: Expr, { environment, exprs }: BindContext): Expr {
  if (value.kind !== 'constant' || value.value === null || !isTextType(value.type)) return value;
  const text = literalText(value.value);
  const ticks = ticksOfText(text, environment.precision, environment.timeZone);
  if (ticks === undefined && !environment.isStored) throw notATimestamp(text);
  return exprs.constant(ticks ?? null, TIMESTAMP);
}
