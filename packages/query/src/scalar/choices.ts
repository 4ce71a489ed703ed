/** `case`: the result of the first condition that is true. */
import type { Vector } from '@tdnode/common';
import {
  f64Vector,
  invalidOperation,
  isFloatType,
  isNullString,
  isStringType,
} from '@tdnode/common';
import { blend, type Numbers } from '@tdnode/kernels';
import { valueOf } from '../functions/cells.ts';
import { asNumbers } from '../functions/ranges.ts';
import { ColumnBuilder } from '../column-builder.ts';
import { exactNumbersOf, newTarget, numbersOf } from './numbers.ts';
import type {
  Argument,
  Evaluation,
  Failure,
  ScalarFunction,
  ValueType,
} from './scalar-function.ts';
import { TextBuilder } from './text-builder.ts';
import { areMixedIntegers, commonType, isBool, isNumber } from './value-types.ts';

/** The arguments are condition, result, condition, result, …, and finally the `else` result. */
export const choose: ScalarFunction = {
  name: 'case',
  doc: {
    usage: 'case when condition then x … else y end, case x when value then y … end',
    description: 'Result of the first matching branch, otherwise the `else` value or NULL.',
    example:
      "select a, case when a > 3 then 'high' when a > 1 then 'middle' else 'low' end from t1",
  },
  arity: [3, Infinity],
  roles: ['value'],
  strictIn: 'none',
  trend: 'none',
  neverFails: (args) => !areMixedIntegers(resultsOf(args)),
  failureAt: failureOfChoice,
  isVectorized: true,
  result(args) {
    const conditions = args.filter((_, i) => i % 2 === 0 && i < args.length - 1);
    if (!conditions.every((condition) => isBool(condition) || isNumber(condition)))
      return undefined;
    return commonType(resultsOf(args));
  },
  evaluate(args, evaluation) {
    const { from, to } = evaluation;
    const results = resultsOf(args);
    const numbers = allNumbersOf(results, evaluation);
    if (numbers !== undefined) return chooseNumbers(args, numbers, evaluation);
    const chosen = new Uint32Array(to).fill(results.length - 1);
    // In reverse order, so that the first true condition wins.
    for (let c = results.length - 2; c >= 0; c--) {
      const condition = asNumbers(args[c * 2]!.vector, from, to);
      for (let i = from; i < to; i++) {
        const value = condition[i]!;
        if (value === value && value !== 0) chosen[i] = c;
      }
    }
    return pick(
      results.map(({ vector }) => vector),
      chosen,
      evaluation,
      results,
    );
  },
};

/** The values of alternatives, if all are doubles that the result takes as they are. */
export function allNumbersOf(
  alternatives: readonly Argument[],
  { type }: Evaluation,
): Numbers[] | undefined {
  if (isStringType(type)) return undefined;
  const numbers = alternatives.map(exactNumbersOf);
  return numbers.every((one) => one !== undefined) ? numbers : undefined;
}

/** `case` with results that are all doubles. */
export function chooseNumbers(
  args: readonly Argument[],
  results: readonly Numbers[],
  evaluation: Evaluation,
): Vector {
  const target = newTarget(evaluation);
  let otherwise = results.at(-1)!;
  // In reverse order, so that the first true condition wins.
  for (let c = results.length - 2; c >= 0; c--) {
    blend(numbersOf(args[c * 2]!, evaluation), results[c]!, otherwise, target);
    otherwise = target.out;
  }
  return f64Vector(target.out);
}

/** Whether a condition is true in a row. */
export function holdsAt({ vector }: Argument, row: number): boolean {
  return Number(valueOf(vector, row)) !== 0;
}

/** `case` needs its conditions up to the first that is true, and that one's result. */
export function failureOfChoice(args: readonly Argument[], row: number): Failure | undefined {
  for (let at = 0; at < args.length - 1; at += 2) {
    const failure = args[at]!.failures?.[row];
    if (failure !== undefined) return failure;
    if (holdsAt(args[at]!, row)) return args[at + 1]!.failures?.[row];
  }
  return args.at(-1)!.failures?.[row];
}

/** For each row, the value of the vector whose index `chosen` gives. The vectors are those of `args`, converted. */
export function pick(
  vectors: readonly Vector[],
  chosen: Uint32Array,
  evaluation: Evaluation,
  args: readonly Argument[],
): Vector {
  const { from, to, type } = evaluation;
  if (isFloatType(type) && !args.some((arg) => isFloatType(arg.type)))
    failRounded(vectors, chosen, evaluation);
  if (isStringType(type)) return pickTexts(vectors, chosen, from);
  // The inputs of a DOUBLE result may mix 64-bit integers and fractions.
  if (isFloatType(type) || vectors.every((vector) => vector.kind === 'f64'))
    return pickNumbers(vectors, chosen, evaluation);
  const builder = new ColumnBuilder(to, type);
  builder.appendValue(null, from);
  for (let i = from; i < to; i++) builder.appendRow(vectors[chosen[i]!]!, i);
  return builder.finish();
}

/** Integers are not rounded unless the statement asks for it. */
function failRounded(
  vectors: readonly Vector[],
  chosen: Uint32Array,
  { from, to, fail }: Evaluation,
): void {
  for (let i = from; i < to; i++) {
    const vector = vectors[chosen[i]!]!;
    const value = vector.kind === 'i64' ? valueOf(vector, i) : null;
    if (typeof value !== 'bigint' || BigInt(Number(value)) === value) continue;
    fail(i, () =>
      invalidOperation(
        'integer out of range',
        `${value} would be rounded to DOUBLE, the common type of BIGINT UNSIGNED and signed integers; cast them to one type`,
      ),
    );
  }
}

function pickTexts(vectors: readonly Vector[], chosen: Uint32Array, from: number): Vector {
  const builder = new TextBuilder(from, chosen.length, (chosen.length - from) * 16);
  for (let i = from; i < chosen.length; i++) {
    const vector = vectors[chosen[i]!]!;
    if (vector.kind !== 'str' || isNullString(vector, i)) builder.endNull();
    else {
      builder.append(vector.bytes, vector.offsets[i]!, vector.offsets[i + 1]!);
      builder.end();
    }
  }
  return builder.finish();
}

function resultsOf<T extends Argument | ValueType>(args: readonly T[]): T[] {
  return args.filter((_, i) => i % 2 === 1 || i === args.length - 1);
}

function pickNumbers(
  vectors: readonly Vector[],
  chosen: Uint32Array,
  { from, to, temporaries }: Evaluation,
): Vector {
  const numbers = vectors.map((vector) => asNumbers(vector, from, to));
  const data = temporaries.take(to);
  for (let i = from; i < to; i++) data[i] = numbers[chosen[i]!]![i]!;
  return f64Vector(data);
}
