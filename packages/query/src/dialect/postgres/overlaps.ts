import type { Expr } from '../../logical/expr.ts';
import { NULL } from '../../scalar/value-types.ts';
import { unified } from './coercion.ts';
import { arithmetic } from './operators.ts';
import type { Form } from './signatures.ts';
import { categoryOf } from './type-rules.ts';

interface Period {
  readonly start: Expr;
  /** NULL unless both bounds are known. */
  readonly end: Expr;
}

/** `(a, b) overlaps (c, d)`. The bounds of a period come in any order, and the second may be a length. */
export const overlaps: Form = (args, context) => {
  if (args.length !== 4) return undefined;
  const { exprs } = context;
  const written = args.map((arg, i) =>
    i % 2 === 1 && arg.logical === 'interval' ? arithmetic('+', args[i - 1]!, arg, context) : arg,
  );
  const times = unified(written, context);
  if (!['datetime', 'time'].includes(categoryOf(times[0]!))) return undefined;
  const periodOf = (bounds: readonly Expr[]): Period => ({
    start: exprs.call('pg least', bounds, bounds[0]),
    end: exprs.call('greatest', bounds, bounds[0]),
  });
  const [a, b] = [periodOf(times.slice(0, 2)), periodOf(times.slice(2))];
  // The tests of the ends only make the result NULL where the standard says so.
  const startsWithin = (late: Period, early: Period): Expr[] => [
    exprs.call('>', [late.start, early.start]),
    exprs.call(
      'or',
      [late.start, late.end].map((time) => exprs.call('<', [time, early.end])),
    ),
  ];
  return exprs.call('case', [
    ...startsWithin(a, b),
    ...startsWithin(b, a),
    exprs.call('=', [a.start, b.start]),
    exprs.call(
      'or',
      ['=', '<>'].map((op) => exprs.call(op, [a.end, b.end])),
    ),
    exprs.constant(null, NULL),
  ]);
};
