/** TimescaleDB's `time_bucket(width, value [, offset])` of integers. */
import type { BindContext } from '../../bind/context.ts';
import { isOpenParameter } from '../../bind/open-parameters.ts';
import type { Expr } from '../../logical/expr.ts';
import { badArgument } from '../../scalar/literals.ts';
import { isIntegerText } from '../../scalar/postgres/read-value.ts';
import { BIGINT, isNullLiteral, typeOf } from '../../scalar/value-types.ts';
import { coerced, unified } from './coercion.ts';
import { untypedText } from './literals.ts';
import { arithmetic } from './operators.ts';
import { noSuchForm } from './signatures.ts';
import { categoryOf, isOpen, isWhole } from './type-rules.ts';

/** Whether a call has buckets of numbers. With an interval as the width, a number is a time in ticks. */
export function isNumberBucket(width: Expr, value: Expr): boolean {
  if (isOpenParameter(width) || isNullLiteral(width)) return categoryOf(value) === 'number';
  return isNumberOrDigits(width) && isNumberOrDigits(value);
}

function isNumberOrDigits(value: Expr): boolean {
  return categoryOf(value) === 'number' || isIntegerText(untypedText(value) ?? '');
}

/** The greatest `offset + n * width` that is not above the value, in the widest of their types. */
export function integerBucket(args: readonly Expr[], context: BindContext): Expr {
  const { exprs } = context;
  if (args.length > 3) throw noSuchForm('time_bucket', args);
  if (!args.every((arg) => isOpen(arg) || isWhole(arg)))
    throw badArgument(
      'time_bucket of numbers takes only integers: cast them to bigint, or use floor(x / width) * width',
    );
  const typed = args.every(isOpen) ? args.map((arg) => coerced(arg, BIGINT, context)) : args;
  const [width, value, offset] = unified(typed, context) as [Expr, Expr, Expr?];
  if (width.kind !== 'constant') throw badArgument('the width of time_bucket must be a constant');
  if (width.value !== null && Number(width.value) <= 0)
    throw badArgument(`the width '${Number(width.value)}' of time_bucket must be positive`);

  const zero = exprs.constant(0, BIGINT);
  const wideWidth = coerced(width, BIGINT, context);
  const floorMod = (dividend: Expr): Expr => {
    const rest = coerced(arithmetic('%', dividend, wideWidth, context), BIGINT, context);
    const addend = exprs.call('case', [exprs.call('<', [rest, zero]), wideWidth, zero], BIGINT);
    return arithmetic('+', rest, addend, context);
  };
  // Only remainders are subtracted, so nothing overflows unless the result does.
  const excess =
    offset === undefined
      ? floorMod(value)
      : floorMod(arithmetic('-', floorMod(value), floorMod(offset), context));
  return exprs.call('pg -', [value, excess], typeOf(value));
}

/** The least and the greatest value that comparisons with integer constants allow, as BIGINT constants. */
export function integerRange(
  conditions: readonly Expr[],
  value: Expr,
  context: BindContext,
): Readonly<Record<'from' | 'to', Expr | undefined>> {
  const { exprs } = context;
  const lows: Expr[] = [];
  const highs: Expr[] = [];
  for (const test of conditions) {
    if (test.kind !== 'call' || !/^(?:[<>]=?|=)$/.test(test.name)) continue;
    const [left, right] = test.args as readonly [Expr, Expr];
    const bound = left === value ? right : left;
    if (!test.args.includes(value) || bound.kind !== 'constant' || !isWhole(bound)) continue;
    const gap = exprs.constant(test.name.endsWith('=') ? 0 : 1, BIGINT);
    const wide = coerced(bound, BIGINT, context);
    const isEquality = test.name === '=';
    const isLow = test.name.startsWith(left === value ? '>' : '<');
    if (isEquality || isLow) lows.push(arithmetic('+', wide, gap, context));
    if (isEquality || !isLow) highs.push(arithmetic('-', wide, gap, context));
  }
  return {
    from: lows.length === 0 ? undefined : exprs.call('pg greatest', lows, BIGINT),
    to: highs.length === 0 ? undefined : exprs.call('pg least', highs, BIGINT),
  };
}
