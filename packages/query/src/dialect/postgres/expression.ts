import type { Expression } from '@tdnode/sql';
import type { Site } from '../../bind/context.ts';
import { bindExpression } from '../../bind/expression.ts';
import type { Expr } from '../../logical/expr.ts';
import { POSTGRES_FUNCTIONS } from './functions.ts';

/** Binds the expressions to which PostgreSQL gives a meaning of its own; undefined for the others. */
export function bindPostgresExpression(expression: Expression, site: Site): Expr | undefined {
  if (expression.kind !== 'call') return undefined;
  const { name, args, over, distinct, filter, within, ignoresNulls } = expression;
  if ((over ?? distinct ?? filter ?? within ?? ignoresNulls) !== undefined) return undefined;
  return POSTGRES_FUNCTIONS.get(name)?.(
    args.map((arg) => bindExpression(arg, site)),
    site.context,
  );
}
