/** Functions that return one of their arguments: `coalesce`, `nullif`, `if`, `greatest` and their relatives. */
import { SqlType, f64Vector, isTextType, ticksOfText, timeZone } from '@tdnode/common';
import type { TagValue, Vector } from '@tdnode/common';
import { blend, compare, type Numbers, type Outcomes } from '@tdnode/kernels';
import { isNull } from '../functions/cells.ts';
import { asNumbers } from '../functions/ranges.ts';
import { asText, textType } from './cast.ts';
import { allNumbersOf, chooseNumbers, failureOfChoice, pick } from './choices.ts';
import { orderOf } from './comparisons.ts';
import { badArgument, literalText } from './literals.ts';
import { newTarget } from './numbers.ts';
import type {
  Argument,
  ArgumentType,
  Evaluation,
  ScalarFunction,
  ValueType,
} from './scalar-function.ts';
import { ticksOf } from './times.ts';
import {
  areMixedIntegers,
  commonType,
  isBool,
  isInteger,
  isNullLiteral,
  isNumber,
  isTemporal,
  isText,
  isTime,
  TIMESTAMP,
  typeOf,
} from './value-types.ts';

/** Results of `orderOf`. */
const [LESS, EQUAL, GREATER, UNKNOWN] = [0, 1, 2, 3];

/** Beside a timestamp, strings and integers are times. Beside a string, numbers and JSON values are strings. */
export function unifiedType(args: readonly ArgumentType[]): ValueType | undefined {
  const known = args.filter((arg) => !isNullLiteral(arg));
  if (known.some(isTemporal)) return commonType(known);
  if (known.some(isTime)) {
    if (!known.every((arg) => isTime(arg) || isText(arg) || isInteger(arg))) return undefined;
    for (const { value } of known) checkTime(value);
    return TIMESTAMP;
  }
  if (known.some(({ type }) => type === SqlType.VARBINARY)) return commonType(known);
  if (known.some(isText)) return commonType(known.map(textType));
  return commonType(known);
}

function checkTime(literal: TagValue | undefined): void {
  if (!(literal instanceof Uint8Array)) return;
  const text = literalText(literal);
  if (ticksOfText(text, 'ms', timeZone('UTC')) === undefined)
    throw badArgument(`'${text}' is used with a timestamp, but is not a time`);
}

/** The arguments' values, converted as `unifiedType` says. */
function unified(args: readonly Argument[], evaluation: Evaluation): Vector[] {
  if (args.some(({ type }) => type === SqlType.TIMESTAMP)) {
    for (const { constant } of args) checkTime(constant);
    return args.map((arg) => ticksOf(arg, evaluation));
  }
  const hasText = args.some(({ type }) => isTextType(type));
  return args.map((arg) => (hasText ? asText(arg, evaluation) : arg.vector));
}

function nulls(rows: number): Vector {
  return { kind: 'f64', data: new Float64Array(rows).fill(NaN), nullCount: -1 };
}

const coalesce: ScalarFunction = {
  name: 'coalesce',
  aliases: ['ifnull', 'nvl'],
  doc: {
    usage: 'coalesce(x, y, …)',
    description:
      'The first argument that is not NULL. Beside a timestamp, strings and integers are read as times; beside a string, numbers become strings. The same holds for `if`, `nvl2` and `nullif`.',
    example: 'select a, coalesce(a, 0) from t1',
  },
  arity: [1, Infinity],
  roles: ['alternative'],
  strictIn: 'none',
  trend: 'none',
  neverFails: (args) => !areMixedIntegers(args),
  failureAt(args, row) {
    for (let at = 0; at < args.length; at++) {
      const { vector, failures } = args[at]!;
      if (failures?.[row] !== undefined || !isNull(vector, row)) return failures?.[row];
    }
    return undefined;
  },
  isVectorized: true,
  result: unifiedType,
  evaluate(args, evaluation) {
    const numbers = allNumbersOf(args, evaluation);
    if (numbers !== undefined) return firstKnown(numbers, evaluation);
    const { from, to } = evaluation;
    const vectors = unified(args, evaluation);
    const chosen = new Uint32Array(to);
    for (let i = from; i < to; i++) {
      let at = 0;
      while (at < vectors.length - 1 && isNull(vectors[at]!, i)) at++;
      chosen[i] = at;
    }
    return pick(vectors, chosen, evaluation, args);
  },
};

/** A comparison with these outcomes is true unless an operand is NULL. */
const ALWAYS: Outcomes = { less: 1, equal: 1, greater: 1 };

/** `coalesce` of doubles. */
function firstKnown(alternatives: readonly Numbers[], evaluation: Evaluation): Vector {
  const isKnown = newTarget(evaluation);
  const target = newTarget(evaluation);
  let otherwise: Numbers = NaN;
  for (const numbers of alternatives.toReversed()) {
    compare(ALWAYS, numbers, 0, isKnown);
    blend(isKnown.out, numbers, otherwise, target);
    otherwise = target.out;
  }
  return f64Vector(target.out);
}

const nvl2: ScalarFunction = {
  name: 'nvl2',
  doc: {
    usage: 'nvl2(x, y, z)',
    description: 'y if x is not NULL, otherwise z.',
    example: "select a, nvl2(a, 'measured', 'missing') from t1",
  },
  arity: [3, 3],
  roles: ['value'],
  strictIn: 'none',
  trend: 'none',
  neverFails: (args) => !areMixedIntegers(args.slice(1)),
  failureAt: (args, row) =>
    args[0]!.failures?.[row] ?? args[isNull(args[0]!.vector, row) ? 2 : 1]!.failures?.[row],
  result: ([, ...results]) => unifiedType(results),
  evaluate([x, ...results], evaluation) {
    const { from, to } = evaluation;
    const { vector } = x!;
    const chosen = new Uint32Array(to);
    for (let i = from; i < to; i++) chosen[i] = isNull(vector, i) ? 1 : 0;
    return pick(unified(results, evaluation), chosen, evaluation, results);
  },
};

const iif: ScalarFunction = {
  name: 'iif',
  aliases: ['if'],
  doc: {
    usage: 'iif(condition, x, y)',
    description: 'x if the condition is true; y if it is false or NULL.',
    example: "select a, iif(a > 3, 'high', 'low') from t1",
  },
  arity: [3, 3],
  roles: ['condition', 'value'],
  strictIn: 'none',
  trend: 'none',
  neverFails: (args) => !areMixedIntegers(args.slice(1)),
  failureAt: failureOfChoice,
  result: ([condition, ...results]) =>
    isBool(condition!) || isNumber(condition!) ? unifiedType(results) : undefined,
  isVectorized: true,
  evaluate([condition, ...results], evaluation) {
    const numbers = allNumbersOf(results, evaluation);
    if (numbers !== undefined) return chooseNumbers([condition!, ...results], numbers, evaluation);
    const { from, to } = evaluation;
    const values = asNumbers(condition!.vector, from, to);
    const chosen = new Uint32Array(to);
    for (let i = from; i < to; i++) chosen[i] = Math.abs(values[i]!) > 0 ? 0 : 1;
    return pick(unified(results, evaluation), chosen, evaluation, results);
  },
};

const nullif: ScalarFunction = {
  name: 'nullif',
  doc: {
    usage: 'nullif(x, y)',
    description: 'NULL if x equals y, otherwise x.',
    example: 'select a, nullif(a, 4) from t1',
  },
  arity: [2, 2],
  roles: ['alternative'],
  strictIn: 'first',
  trend: 'none',
  neverFails: true,
  result: (args) => unifiedType(args) && typeOf(args[0]!),
  evaluate(args, evaluation) {
    const { from, to } = evaluation;
    const [x, y] = args;
    const [left, other] = unified(args, evaluation);
    // As in a comparison, a literal beside a FLOAT is rounded to a FLOAT.
    const right: Vector =
      x!.type === SqlType.FLOAT && typeof y!.constant === 'number'
        ? { kind: 'f64', data: new Float64Array(to).fill(Math.fround(y!.constant)), nullCount: 0 }
        : other!;
    const chosen = new Uint32Array(to);
    for (let i = from; i < to; i++) chosen[i] = orderOf(left!, right, i) === EQUAL ? 1 : 0;
    return pick([x!.vector, nulls(to)], chosen, evaluation, args);
  },
};

function extremeOf(better: number, skipsNull: boolean): ScalarFunction['evaluate'] {
  return (args, evaluation) => {
    const { from, to } = evaluation;
    const vectors = unified(args, evaluation);
    const chosen = new Uint32Array(to);
    for (let at = 1; at < vectors.length; at++) {
      const vector = vectors[at]!;
      for (let i = from; i < to; i++) {
        const order = orderOf(vector, vectors[chosen[i]!]!, i);
        if (order === better || (order === UNKNOWN && isNull(vector, i) !== skipsNull))
          chosen[i] = at;
      }
    }
    return pick(vectors, chosen, evaluation, args);
  };
}

/** PostgreSQL's form, which skips NULL. */
function skippingNull(name: string, better: number): ScalarFunction {
  const { doc: _, ...plain } = extreme(name, better, '');
  return { ...plain, strictIn: 'none', trend: 'none', evaluate: extremeOf(better, true) };
}

function extreme(name: string, better: number, description: string): ScalarFunction {
  return {
    name,
    doc: {
      usage: `${name}(x, y, …)`,
      description: `${description} NULL if any is NULL, as in TDengine 3; PostgreSQL skips NULL.`,
      example: `select a, f, ${name}(a, f, 3) from t1`,
    },
    arity: [1, Infinity],
    roles: ['alternative'],
    strictIn: 'all',
    trend: 'none',
    neverFails: (args) => !areMixedIntegers(args),
    ordersArguments: true,
    result: (args) =>
      args.some(({ type }) => type === SqlType.JSON) ? undefined : unifiedType(args),
    evaluate: extremeOf(better, false),
  };
}

export const conditionals: readonly ScalarFunction[] = [
  coalesce,
  nvl2,
  iif,
  nullif,
  extreme('greatest', GREATER, 'The largest argument.'),
  extreme('least', LESS, 'The smallest argument.'),
  skippingNull('pg greatest', GREATER),
  skippingNull('pg least', LESS),
];
