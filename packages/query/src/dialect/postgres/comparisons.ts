/** PostgreSQL's comparisons, `in` and `like`. */
import { SqlType, withEscape } from '@tdnode/common';
import type { Binary } from '@tdnode/sql';
import { constantBeside, textConstant } from '../../bind/comparison.ts';
import type { BindContext, Site } from '../../bind/context.ts';
import { anyOf } from '../../bind/expression.ts';
import { isTagOrName } from '../../bind/scope.ts';
import { comparedInterval } from '../../bind/sort-keys.ts';
import type { Expr } from '../../logical/expr.ts';
import { literalText } from '../../scalar/literals.ts';
import { BOOL, INTERVAL, TIMESTAMP, isNullLiteral } from '../../scalar/value-types.ts';
import { asText, coerced, labelled, unified } from './coercion.ts';
import { asAnyNumber, untypedText } from './literals.ts';
import { TEXT, categoryOf, isOpen, isWhole, noOperator, widestType } from './type-rules.ts';

/** `a op b`. Throws TaosError if their types do not compare. */
export function compared(op: string, a: Expr, b: Expr, context: BindContext): Expr {
  return context.exprs.call(op, comparable(op, a, b, context));
}

/** The operands as TDnode's comparisons take them. Numbers stay as they are, so that scans can test them. */
export function comparable(
  op: string,
  a: Expr,
  b: Expr,
  context: BindContext,
): readonly [Expr, Expr] {
  const left = beside(a, b, context);
  const right = beside(b, left, context);
  if (isNullLiteral(left) || isNullLiteral(right)) return [left, right];
  const categories = [categoryOf(left), categoryOf(right)];
  if (categories.includes('json')) return [left, right];
  if (categories.every((one) => one === 'number' || one === 'bool')) return [left, right];
  if (
    categories.includes('interval') &&
    categories.every((one) => one === 'interval' || one === 'time')
  )
    return [
      comparedInterval(coerced(left, INTERVAL, context), context),
      comparedInterval(coerced(right, INTERVAL, context), context),
    ];
  const type = widestType([left, right]);
  if (type === undefined) throw noOperator(op, a, b);
  return [coerced(left, type, context), coerced(right, type, context)];
}

/** Gives a constant the type of what it is compared with. */
function beside(value: Expr, other: Expr, context: BindContext): Expr {
  if (value.kind !== 'constant' || isNullLiteral(value)) return value;
  if (!isOpen(value)) {
    // As in TDnode's other dialects, a number beside a timestamp counts ticks.
    const isTicks =
      other.type === SqlType.TIMESTAMP &&
      other.logical === undefined &&
      categoryOf(value) === 'number';
    return isTicks ? labelled(value, TIMESTAMP, context.exprs) : value;
  }
  if (other.type === SqlType.JSON) return asText(constantBeside(value, other, context), context);
  // It need not fit the integer's type to be compared with it.
  if (isWhole(other) && untypedText(value) !== undefined) return asAnyNumber(value, context);
  return coerced(value, isOpen(other) ? TEXT : other, context);
}

/** `value in (items)`. */
export function isAmong(value: Expr, items: readonly Expr[], context: BindContext): Expr {
  const { exprs } = context;
  const constants = new Map<Expr, Expr[]>();
  const tests: Expr[] = [];
  // Several constants get a common type with the value, which makes a difference only for `real`.
  const isRounded = value.type === SqlType.FLOAT && items.length > 1;
  for (const written of items) {
    const item =
      isRounded && written.kind === 'constant' ? unified([written, value], context)[0]! : written;
    const [subject, other] = comparable('=', value, item, context);
    if (other.kind !== 'constant') tests.push(exprs.call('=', [subject, other]));
    else if (constants.get(subject)?.push(other) === undefined) constants.set(subject, [other]);
  }
  const lists = Array.from(constants, ([subject, some]) => exprs.call('in', [subject, ...some]));
  return anyOf([...lists, ...tests], exprs);
}

/** `like` or `ilike` of bound operands; undefined if TDnode's operator has the same result. */
export function like(
  expression: Binary,
  a: Expr,
  b: Expr,
  { context, scope }: Site,
): Expr | undefined {
  const { op, left, escape = '\\' } = expression;
  const { exprs } = context;
  const isString = (value: Expr): boolean => ['open', 'text', 'json'].includes(categoryOf(value));
  if (!isString(a) || !isString(b)) throw noOperator(op, a, b);
  const [text, pattern] = [asText(a, context), asText(b, context)];
  if (pattern.kind !== 'constant' || pattern.value === null) {
    const args = [text, pattern, textConstant(escape, context)];
    return exprs.call(
      'pg like',
      op === 'like' ? args : args.map((arg) => exprs.call('lower', [arg])),
      BOOL,
    );
  }
  const source = withEscape(literalText(pattern.value), escape);
  if (op === 'ilike' || !/[a-z]/i.test(source)) return undefined;
  const wildcards = textConstant(source, context);
  const exact = exprs.call('pg like', [text, wildcards], BOOL);
  // TDnode's `like` rules out most tables without running a program for each.
  return isTagOrName(scope.find(left))
    ? exprs.call('and', [exprs.call('like', [a, wildcards]), exact])
    : exact;
}
