/** Chooses among the forms of a function by the types of its arguments. */
import { invalidOperation, isFloatType } from '@tdnode/common';
import type { BindContext } from '../../bind/context.ts';
import type { Expr } from '../../logical/expr.ts';
import type { ValueType } from '../../scalar/scalar-function.ts';
import { DOUBLE, INT, isText, NUMERIC } from '../../scalar/value-types.ts';
import { asText, coerced } from './coercion.ts';
import { categoryOf, isOpen, nameOfType } from './type-rules.ts';

/** A parameter. It converts an argument, or returns undefined if it takes none of that type. */
export type Parameter = (value: Expr, context: BindContext) => Expr | undefined;

/** One form of a function. It returns undefined if the arguments do not fit. */
export type Form = (args: readonly Expr[], context: BindContext) => Expr | undefined;

/** Any number as it is. `preferred` is the type of an argument that has none. */
function numberOr(preferred: ValueType): Parameter {
  return (value, context) => {
    if (isOpen(value)) return coerced(value, preferred, context);
    return categoryOf(value) === 'number' ? value : undefined;
  };
}

export const number = numberOr(DOUBLE);
export const decimal = numberOr(NUMERIC);

export const integer: Parameter = (value, context) => {
  const found = numberOr(INT)(value, context);
  return found !== undefined && isFloatType(found.type) ? coerced(found, INT, context) : found;
};

export const text: Parameter = (value, context) =>
  isText(value) ? asText(value, context) : undefined;

export const bytea: Parameter = (value) => (categoryOf(value) === 'bytes' ? value : undefined);

/** A form whose last `optional` arguments may be left out. */
export function form(
  parameters: readonly Parameter[],
  bind: (context: BindContext, ...args: Expr[]) => Expr | undefined,
  optional = 0,
): Form {
  return (args, context) => {
    if (args.length > parameters.length || args.length < parameters.length - optional)
      return undefined;
    // Converting gives a parameter its type, so the arguments that have one are tested first.
    if (args.some((arg, i) => !isOpen(arg) && parameters[i]!(arg, context) === undefined))
      return undefined;
    const converted = args.map((arg, i) => parameters[i]!(arg, context));
    return converted.every((arg) => arg !== undefined) ? bind(context, ...converted) : undefined;
  };
}

/** The first of these forms that fits. */
export function either(...forms: readonly Form[]): Form {
  return (args, context) =>
    forms.reduce<Expr | undefined>((found, one) => found ?? one(args, context), undefined);
}

export function noSuchForm(name: string, args: readonly Expr[]): Error {
  const types = args.map(nameOfType);
  return invalidOperation('invalid function', `there is no function ${name}(${types.join(', ')})`);
}
