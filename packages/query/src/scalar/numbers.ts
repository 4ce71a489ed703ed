/** The arguments and results of numeric functions, in the form that the operators of package kernels take. */
import { f64Vector, isStringType, type Vector } from '@tdnode/common';
import { calculate, type Numbers, type Operation, type Target } from '@tdnode/kernels';
import { asNumbers } from '../functions/ranges.ts';
import type { Argument, Evaluation } from './scalar-function.ts';

/** The argument's values if they are doubles without a conversion. A constant needs no vector. */
export function exactNumbersOf(arg: Argument): Numbers | undefined {
  const { constant } = arg;
  if (typeof constant === 'number') return constant;
  if (constant === null && !isStringType(arg.type)) return NaN;
  const { vector } = arg;
  return vector.kind === 'f64' ? vector.data : undefined;
}

/** The argument's values as doubles. */
export function numbersOf(arg: Argument, { from, to }: Evaluation): Numbers {
  return exactNumbersOf(arg) ?? asNumbers(arg.vector, from, to);
}

/** A place for the evaluation's result. */
export function newTarget({ from, to, temporaries }: Evaluation): Target {
  return { out: temporaries.take(to), from, to };
}

/** The results of an operation, of which an infinite one is NULL. */
export function finiteResults(
  operation: Operation,
  a: Numbers,
  b: Numbers,
  evaluation: Evaluation,
): Vector {
  const target = newTarget(evaluation);
  calculate(operation, a, b, target, Number.MAX_VALUE);
  return f64Vector(target.out);
}
