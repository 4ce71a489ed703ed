/** Leaves an expression whose operands are bound to TDnode's own operators and functions. */
import type { Call, Expression } from '@tdnode/sql';
import { textConstant } from '../../bind/comparison.ts';
import type { BindContext, Site } from '../../bind/context.ts';
import { bindCommonExpression } from '../../bind/expression.ts';
import { lacksValue } from '../../bind/open-parameters.ts';
import { inStorageType } from '../../bind/storage-types.ts';
import type { Expr } from '../../logical/expr.ts';
import { isNumberText } from '../../scalar/postgres/read-value.ts';
import { roleAt, type ScalarFunction } from '../../scalar/scalar-function.ts';
import { findScalar } from '../../scalar/table.ts';
import { asAnyNumber, knownInterval, untypedText } from './literals.ts';
import { describedCall } from './parameters.ts';

/** `values` are those of the expression's `parts`, which are not bound again. */
export function bindNative(
  expression: Expression,
  parts: readonly Expression[],
  values: readonly Expr[],
  site: Site,
): Expr {
  const known = new Map(parts.map((part, i) => [part, inStorageType(values[i]!, site.context)]));
  return bindCommonExpression(expression, {
    ...site,
    special: (part) => known.get(part) ?? site.special(part),
  });
}

/** Whether a call has none of the clauses of aggregates. */
export function isPlainCall({ over, distinct, filter, within, ignoresNulls }: Call): boolean {
  return (over ?? distinct ?? filter ?? within ?? ignoresNulls) === undefined;
}

/** The same for a call. A string literal becomes a number where the function needs one. */
export function bindNativeCall(call: Call, values: readonly Expr[], site: Site): Expr {
  const { context } = site;
  const definition = findScalar(call.name);
  if (definition === undefined) return bindNative(call, call.args, values, site);
  const args = values.map((value, i) =>
    roleAt(definition, i) === 'width' ? asWidth(value, context) : inStorageType(value, context),
  );
  const described = args.some((arg) => lacksValue(arg, context))
    ? describedCall(definition, args, context)
    : undefined;
  return described ?? bindNative(call, call.args, withNumbers(definition, args, context), site);
}

/** An interval as the width of a bucket: ticks or, with months, text. */
export function asWidth(value: Expr, context: BindContext): Expr {
  const { months = 0, days, micros } = knownInterval(value) ?? {};
  if (months === 0) return inStorageType(value, context);
  return textConstant(`${months} months ${days} days ${micros} us`, context);
}

function withNumbers(
  definition: ScalarFunction,
  written: readonly Expr[],
  context: BindContext,
): readonly Expr[] {
  const [least, most] = definition.arity;
  if (written.length < least || written.length > most || most === Infinity) return written;
  const args = [...written];
  // From the last one on, since a function's text comes before its numbers.
  for (let at = args.length - 1; at >= 0; at--)
    if (isNumberText(untypedText(args[at]!) ?? '') && definition.result(args) === undefined)
      args[at] = asAnyNumber(args[at]!, context);
  return args;
}
