/**
 * Predicates and logical operators: comparisons, `in`, `like`, `match`, `is null`, `and`, `or` and
 * `not`. Their result is 1, 0 or NULL.
 */
import type { StrVector, Vector } from '@tdnode/common';
import { isNullString } from '@tdnode/common';
import { compare, connect, type Outcomes, type RowBits } from '@tdnode/kernels';
import { isNull, valueOf, wideValue } from '../functions/cells.ts';
import { asNumbers } from '../functions/ranges.ts';
import { MAX_SEARCHED_ITEMS, MIN_SEARCHED_ROWS } from '../tuning/thresholds.ts';
import { holdsAt } from './choices.ts';
import { exactNumbersOf, newTarget, numbersOf } from './numbers.ts';
import { Pattern } from './pattern.ts';
import type { Evaluation, ScalarFunction, ValueType } from './scalar-function.ts';
import { markAmong, markEqual, markLike, truthsOf } from './text-search.ts';
import { BOOL, isBool, isNullLiteral, isNumber, isText, isTime } from './value-types.ts';

function flags(data: Float64Array): Vector {
  return { kind: 'f64', data, nullCount: -1 };
}

const OUTCOMES = {
  '=': { less: 0, equal: 1, greater: 0 },
  '<>': { less: 1, equal: 0, greater: 1 },
  '<': { less: 1, equal: 0, greater: 0 },
  '<=': { less: 1, equal: 1, greater: 0 },
  '>': { less: 0, equal: 0, greater: 1 },
  '>=': { less: 0, equal: 1, greater: 1 },
} as const satisfies Record<string, Outcomes>;

function areComparable([a, b]: readonly ValueType[]): boolean {
  const [left, right] = [a!, b!];
  if (isNullLiteral(left) || isNullLiteral(right)) return true;
  if (left.type === right.type || (isText(left) && isText(right))) return true;
  if (isTime(left) || isTime(right)) return isTime(left) && isTime(right);
  return (isNumber(left) || isBool(left)) && (isNumber(right) || isBool(right));
}

function comparison(op: string, outcomes: Outcomes): ScalarFunction {
  const { less, equal, greater } = outcomes;
  /** By the result of `orderOf`. */
  const results = Float64Array.of(less, equal, greater, NaN);
  const isEquality = less === greater;
  return {
    name: op,
    arity: [2, 2],
    roles: ['value'],
    strictIn: 'all',
    trend: 'none',
    neverFails: true,
    isVectorized: true,
    result: (args) => (areComparable(args) ? BOOL : undefined),
    evaluate([a, b], evaluation) {
      const [subject, { constant }] = a!.constant === undefined ? [a!, b!] : [b!, a!];
      if (isEquality && constant instanceof Uint8Array)
        return truthsOf(subject.vector, evaluation, (strings, rows) =>
          markEqual(strings, constant, equal === 0, rows),
        );
      const target = newTarget(evaluation);
      const { out, from, to } = target;
      const x = exactNumbersOf(a!);
      const y = exactNumbersOf(b!);
      if (x !== undefined && y !== undefined) compare(outcomes, x, y, target);
      else {
        const [left, right] = [a!.vector, b!.vector];
        for (let i = from; i < to; i++) out[i] = results[orderOf(left, right, i)]!;
      }
      return flags(out);
    },
  };
}

/** 0, 1, 2: less, equal, greater; 3: one is NULL. Integers are compared exactly. */
export function orderOf(left: Vector, right: Vector, row: number): number {
  if (isNull(left, row) || isNull(right, row)) return 3;
  if (left.kind !== 'str' && right.kind !== 'str') {
    const x = left.kind === 'f64' ? left.data[row]! : wideValue(left.data[row]!, left.unsigned);
    const y = right.kind === 'f64' ? right.data[row]! : wideValue(right.data[row]!, right.unsigned);
    return x < y ? 0 : x > y ? 2 : 1;
  }
  if (left.kind !== 'str' || right.kind !== 'str') return 3;
  const [a, b] = [left.bytes, right.bytes];
  let i = left.offsets[row]!;
  let j = right.offsets[row]!;
  const [endA, endB] = [left.offsets[row + 1]!, right.offsets[row + 1]!];
  while (i < endA && j < endB && a[i] === b[j]) {
    i++;
    j++;
  }
  if (i === endA || j === endB) return i === endA ? (j === endB ? 1 : 0) : 2;
  return a[i]! < b[j]! ? 0 : 2;
}

/**
 * `and` and `or` in three-valued logic: a decisive operand wins even if the other is NULL. Whichever comes
 * first, an operand is needed only if the other does not settle whether a filter keeps the row.
 */
function junction(name: 'and' | 'or'): ScalarFunction {
  return {
    name,
    arity: [2, 2],
    roles: ['value'],
    strictIn: 'none',
    trend: 'none',
    neverFails: true,
    isVectorized: true,
    failureAt(args, row) {
      const left = args[0]!.failures?.[row];
      const right = args[1]!.failures?.[row];
      if ((left === undefined) === (right === undefined)) return left;
      const isSettled = holdsAt(args[left === undefined ? 0 : 1]!, row) === (name === 'or');
      return isSettled ? undefined : (left ?? right);
    },
    result: (args) => (args.every((arg) => isBool(arg) || isNumber(arg)) ? BOOL : undefined),
    evaluate([a, b], evaluation) {
      const target = newTarget(evaluation);
      connect(name, numbersOf(a!, evaluation), numbersOf(b!, evaluation), target);
      return flags(target.out);
    },
  };
}

const not: ScalarFunction = {
  name: 'not',
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: true,
  isVectorized: true,
  result: ([a]) => (isBool(a!) || isNumber(a!) ? BOOL : undefined),
  evaluate([a], evaluation) {
    const target = newTarget(evaluation);
    compare(OUTCOMES['='], numbersOf(a!, evaluation), 0, target);
    return flags(target.out);
  },
};

/** Whether a condition is true or fails. It can exclude rows early, where the condition itself must wait. */
const mayHold: ScalarFunction = {
  name: 'may hold',
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'none',
  trend: 'none',
  neverFails: true,
  failureAt: () => undefined,
  result: () => BOOL,
  evaluate([condition], { from, to }) {
    const { vector, failures } = condition!;
    const values = asNumbers(vector, from, to);
    const data = new Float64Array(to);
    for (let i = from; i < to; i++) data[i] = +(values[i] === 1 || failures?.[i] !== undefined);
    return flags(data);
  },
};

const isNullTest: ScalarFunction = {
  name: 'is null',
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'none',
  trend: 'none',
  neverFails: true,
  result: () => BOOL,
  evaluate([a], { from, to, temporaries }) {
    const { vector } = a!;
    const data = temporaries.take(to);
    for (let i = from; i < to; i++) data[i] = isNull(vector, i) ? 1 : 0;
    return flags(data);
  },
};

/** `<>` that treats NULL as a value, and so is never NULL itself. */
const isDistinctFrom: ScalarFunction = {
  name: 'is distinct from',
  arity: [2, 2],
  roles: ['value'],
  strictIn: 'none',
  trend: 'none',
  neverFails: true,
  result: (args) => (areComparable(args) ? BOOL : undefined),
  evaluate([a, b], { from, to }) {
    const [left, right] = [a!.vector, b!.vector];
    const data = new Float64Array(to);
    for (let i = from; i < to; i++)
      data[i] = orderOf(left, right, i) === 1 || (isNull(left, i) && isNull(right, i)) ? 0 : 1;
    return flags(data);
  },
};

/** `x in (…)` with literals only: one set lookup per row, or one search for each of a few strings. */
const isIn: ScalarFunction = {
  name: 'in',
  arity: [1, Infinity],
  roles: ['value'],
  strictIn: 'first',
  trend: 'none',
  neverFails: true,
  result: ([x, ...items]) => (items.every((item) => areComparable([x!, item])) ? BOOL : undefined),
  evaluate([x, items], evaluation) {
    const { from, to, temporaries } = evaluation;
    const list = items!.list!;
    const { vector } = x!;
    const isSearched =
      vector.kind === 'str' &&
      to - from >= MIN_SEARCHED_ROWS.value &&
      list.values.length <= MAX_SEARCHED_ITEMS.value;
    if (isSearched) {
      const texts = list.values.filter((value) => value instanceof Uint8Array);
      const mark = (strings: StrVector, rows: RowBits): void => markAmong(strings, texts, rows);
      return truthsOf(vector, evaluation, mark, list.outside);
    }
    const data = temporaries.take(to).fill(NaN, from, to);
    if (vector.kind === 'f64') {
      const numbers = vector.data;
      for (let i = from; i < to; i++) {
        const value = numbers[i]!;
        if (value === value) data[i] = list.test(value);
      }
      return flags(data);
    }
    for (let i = from; i < to; i++) {
      const value = valueOf(vector, i);
      if (value !== null) data[i] = list.test(value);
    }
    return flags(data);
  },
};

/** Defines a pattern operator such as `like` or `match`. */
function patternOperator(
  name: string,
  role: 'wildcards' | 'regex',
  truths: (strings: Vector, pattern: Uint8Array, evaluation: Evaluation) => Vector,
): ScalarFunction {
  return {
    name,
    arity: [2, 2],
    roles: ['value', role],
    strictIn: 'first',
    trend: 'none',
    neverFails: true,
    result: (args) => (args.every(isText) ? BOOL : undefined),
    evaluate([text, pattern], evaluation) {
      const { from, to, temporaries } = evaluation;
      const { constant } = pattern!;
      if (constant instanceof Uint8Array) return truths(text!.vector, constant, evaluation);
      if (isNull(pattern!.vector, from)) return flags(temporaries.take(to).fill(NaN, from, to));
      return truths(text!.vector, EMPTY, evaluation);
    },
  };
}

const EMPTY = new Uint8Array(0);

function like(name: string, characters: boolean): ScalarFunction {
  return patternOperator(name, 'wildcards', (vector, pattern, evaluation) =>
    truthsOf(vector, evaluation, (strings, rows) =>
      markLike(strings, { pattern, characters }, rows),
    ),
  );
}

const match = patternOperator('match', 'regex', (vector, pattern, evaluation) => {
  const { from, to, temporaries, compiledPattern } = evaluation;
  const data = temporaries.take(to).fill(NaN, from, to);
  if (vector.kind !== 'str') return flags(data);
  const machine = compiledPattern(
    (memory) => new Pattern(new TextDecoder().decode(pattern), memory),
  );
  const { bytes, offsets } = vector;
  for (let i = from; i < to; i++)
    if (!isNullString(vector, i))
      data[i] = machine.matches(bytes, offsets[i]!, offsets[i + 1]!) ? 1 : 0;
  return flags(data);
});

export const comparisons: readonly ScalarFunction[] = [
  ...Object.entries(OUTCOMES).map(([op, outcomes]) => comparison(op, outcomes)),
  junction('and'),
  junction('or'),
  not,
  mayHold,
  isNullTest,
  isDistinctFrom,
  isIn,
  like('like', true),
  like('bytewise like', false),
  match,
];
