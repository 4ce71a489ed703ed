/** PostgreSQL's conversions between types. */
import { constantBeside } from '../../bind/comparison.ts';
import type { BindContext } from '../../bind/context.ts';
import { asResults } from '../../bind/conversions.ts';
import type { Expr, Exprs } from '../../logical/expr.ts';
import { textType } from '../../scalar/cast.ts';
import type { ValueType } from '../../scalar/scalar-function.ts';
import { isText } from '../../scalar/value-types.ts';

/** Converts a value as a cast does. A literal without a type is read as one of this type. */
export function coerced(value: Expr, type: ValueType, context: BindContext): Expr {
  const read = value.kind === 'constant' ? constantBeside(value, type, context) : value;
  return context.exprs.call('cast', [read], type);
}

/** `value::text`. */
export function asText(value: Expr, { exprs }: BindContext): Expr {
  return isText(value) ? value : exprs.call('cast', [value], textType(value));
}

/** The values in their common type, as the results of a `case` are. */
export function unified(values: readonly Expr[], context: BindContext): readonly Expr[] {
  return asResults(values, context);
}

/** The same values under another type, which must hold them in the same way. */
export function labelled(value: Expr, type: ValueType, exprs: Exprs): Expr {
  if (value.kind === 'constant') return exprs.constant(value.value, type);
  return exprs.call('coalesce', [value], type);
}
