/** PostgreSQL's comparisons, `in` and `like`. */
import { SqlType, withEscape } from '@tdnode/common';
import type { Binary, Expression } from '@tdnode/sql';
import { constantBeside, textConstant } from '../../bind/comparison.ts';
import type { BindContext } from '../../bind/context.ts';
import { comparedForm } from '../../bind/equal-intervals.ts';
import { inStorageType } from '../../bind/storage-types.ts';
import type { Expr } from '../../logical/expr.ts';
import { literalText } from '../../scalar/literals.ts';
import { BOOL, INTERVAL, TIMESTAMP, isNullLiteral } from '../../scalar/value-types.ts';
import { asText, coerced, labelled, unified } from './coercion.ts';
import { asAnyNumber, comparedTicks, lostFraction, untypedText } from './literals.ts';
import {
  TEXT,
  categoryOf,
  isOpen,
  isWhole,
  mayBeTicks,
  noOperator,
  widestType,
} from './type-rules.ts';

/** `a op b`. Throws TaosError if their types do not compare. */
export function compared(op: string, a: Expr, b: Expr, context: BindContext): Expr {
  return context.exprs.call(op, comparable(op, a, b, context));
}

/** The same for operands as they are written, of which a time may lie between two ticks. */
export function comparedAsWritten(
  op: string,
  written: readonly [Expression, Expression],
  [a, b]: readonly [Expr, Expr],
  context: BindContext,
): Expr {
  const { exprs, environment } = context;
  const operands = comparable(op, a, b, context).map((one, i) => {
    const isTime = one.type === SqlType.TIMESTAMP && one.logical !== 'date';
    if (!isTime || one.kind !== 'constant' || typeof one.value !== 'number') return one;
    return exprs.constant(one.value + lostFraction(op, written[i]!, environment), one);
  });
  return exprs.call(op, operands);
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
      comparedForm(coerced(left, INTERVAL, context), context),
      comparedForm(coerced(right, INTERVAL, context), context),
    ];
  const type = widestType([left, right]);
  if (type === undefined) throw noOperator(op, a, b);
  return [coerced(left, type, context), coerced(right, type, context)];
}

/** Gives a constant the type of what it is compared with. */
function beside(value: Expr, other: Expr, context: BindContext): Expr {
  if (value.kind !== 'constant' || isNullLiteral(value)) return value;
  const { exprs, environment } = context;
  const isInstant = other.type === SqlType.TIMESTAMP && other.logical === undefined;
  // As in TDnode's other dialects, a time and a duration such as `_wduration` count ticks.
  if (isInstant && categoryOf(value) === 'number') return labelled(value, TIMESTAMP, exprs);
  if (value.logical === 'interval' && other.kind !== 'constant' && mayBeTicks(other))
    return inStorageType(value, context);
  if (!isOpen(value)) return value;
  const ticks = isInstant ? comparedTicks(untypedText(value) ?? '', environment) : undefined;
  if (ticks !== undefined) return exprs.constant(ticks, TIMESTAMP);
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
    else constants.getOrInsert(subject, []).push(other);
  }
  const lists = Array.from(constants, ([subject, some]) => exprs.call('in', [subject, ...some]));
  return exprs.or([...lists, ...tests]);
}

/** `like` or `ilike` of bound operands; undefined if TDnode's operator has the same result. */
export function like(expression: Binary, a: Expr, b: Expr, context: BindContext): Expr | undefined {
  const { op, escape = '\\' } = expression;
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
  return exprs.call('pg like', [text, textConstant(source, context)], BOOL);
}
