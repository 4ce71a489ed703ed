/**
 * While a statement is described, a parameter is a NULL of its type. One that has no type yet is
 * open: like a string literal, it gets the first type to which it is converted.
 */
import { postgresTypeOf, type PostgresTypeName } from '@tdnode/common';
import { someExpression, type Expression } from '@tdnode/sql';
import type { Expr } from '../logical/expr.ts';
import type { ValueType } from '../scalar/scalar-function.ts';
import type { PlanEnvironment } from '../types/metadata.ts';
import type { BindContext } from './context.ts';

export function isOpenParameter(value: Expr): boolean {
  return value.kind === 'constant' && value.parameter !== undefined;
}

/** Whether a constant has no value because the statement is only described. */
export function lacksValue(value: Expr, { environment }: BindContext): boolean {
  return (
    environment.parameterTypes !== undefined && value.kind === 'constant' && value.value === null
  );
}

/** Gives an open parameter this type. Other values stay as they are. */
export function parameterAs(value: Expr, type: ValueType, context: BindContext): Expr {
  if (value.kind !== 'constant' || value.parameter === undefined) return value;
  context.environment.parameterTypes!.infer(value.parameter, nameOf(type));
  return context.exprs.constant(null, type);
}

/** For a constant that is read from the syntax: gives its parameters this type, and returns whether it has any. */
export function hasParametersOf(
  type: PostgresTypeName,
  constant: Expression,
  { parameterTypes }: PlanEnvironment,
): boolean {
  if (parameterTypes === undefined) return false;
  let hasAny = false;
  someExpression(constant, (part) => {
    if (part.kind !== 'parameter') return false;
    parameterTypes.infer(part, type);
    hasAny = true;
    return false;
  });
  return hasAny;
}

function nameOf({ type, logical }: ValueType): PostgresTypeName {
  if (logical === 'numeric') return logical;
  const { name } = postgresTypeOf(type, logical);
  // PostgreSQL's operators and functions take `text`.
  return name === 'varchar' ? 'text' : name;
}
