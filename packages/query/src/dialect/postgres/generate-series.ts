import { invalidOperation, SqlType } from '@tdnode/common';
import type { BindContext } from '../../bind/context.ts';
import { newField, type Expr } from '../../logical/expr.ts';
import type { SequenceNode } from '../../logical/nodes.ts';
import { commonType, INT, INTERVAL } from '../../scalar/value-types.ts';
import { unified } from './coercion.ts';
import { arithmetic } from './operators.ts';
import { noSuchForm, number } from './signatures.ts';
import { argumentAs, asTimestamps } from './time-arguments.ts';
import { isOpen } from './type-rules.ts';

export type Sequence = Omit<SequenceNode, 'kind' | 'input'>;

const NAME = 'generate_series';

/** Binds `generate_series` of numbers or of times. Throws TaosError. */
export function bindSeries(args: readonly Expr[], context: BindContext): Sequence {
  const [start, stop, step, surplus] = args;
  if (start === undefined || stop === undefined || surplus !== undefined)
    throw noSuchForm(NAME, args);
  const isTime = ({ type }: Expr): boolean => type === SqlType.TIMESTAMP;
  const areTimes = isTime(start) || isTime(stop) || step?.logical === 'interval';
  if (!areTimes && args.every((arg) => isOpen(arg) || number(arg, context) !== undefined))
    return ofNumbers([start, stop, step ?? context.exprs.constant(1, INT)], context);
  if (step === undefined) throw noSuchForm(NAME, args);
  return ofTimes([start, stop], argumentAs(step, INTERVAL, context), context);
}

function ofNumbers(args: readonly Expr[], context: BindContext): Sequence {
  // The result is at least an integer, also if no argument has a type.
  const values = unified([...args, context.exprs.constant(0, INT)], context);
  const [start, stop, amount] = values as [Expr, Expr, Expr];
  return { field: newField(NAME, commonType(values)!), start, stop, step: { amount } };
}

function ofTimes(bounds: readonly Expr[], interval: Expr, context: BindContext): Sequence {
  if (interval.kind !== 'constant')
    throw invalidOperation('invalid parameters', `the interval of ${NAME} must be a constant`);
  const [start, stop] = asTimestamps(bounds, context) as [Expr, Expr];
  const field = newField(NAME, start);
  const next = arithmetic('+', field, interval, context);
  const isFixed = next.kind === 'call' && next.name === '+' && next.args[0] === field;
  return { field, start, stop, step: isFixed ? { amount: next.args[1]! } : { next } };
}
