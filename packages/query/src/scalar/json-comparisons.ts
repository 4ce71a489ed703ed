/**
 * Comparisons with a JSON operand. An SQL number, string or BOOL stands for the JSON value of that
 * kind. NULL gives NULL, and a comparison of different kinds is false, `<>` included.
 */
import { SqlType, type Vector } from '@tdnode/common';
import { valueOf } from '../functions/cells.ts';
import { jsonReader, kindOf, type JsonValue } from './json-value.ts';
import type { Argument, Evaluation, ScalarFunction, ValueType } from './scalar-function.ts';
import { TextBuilder } from './text-builder.ts';
import { BOOL, isBool, isNumber, isText } from './value-types.ts';

type Evaluate = ScalarFunction['evaluate'];

const TESTS: ReadonlyMap<string, (order: number) => boolean> = new Map([
  ['=', (order: number) => order === 0],
  ['<>', (order: number) => order !== 0],
  ['<', (order: number) => order < 0],
  ['<=', (order: number) => order <= 0],
  ['>', (order: number) => order > 0],
  ['>=', (order: number) => order >= 0],
]);

const isJson = ({ type }: Pick<ValueType, 'type'>): boolean => type === SqlType.JSON;
const isComparable = (value: ValueType): boolean =>
  isJson(value) || isText(value) || isNumber(value) || isBool(value);

/** An operator that also takes JSON operands; one that has no meaning for them is returned as it is. */
export function withJson(operator: ScalarFunction): ScalarFunction {
  const { name } = operator;
  const test = TESTS.get(name);
  if (test !== undefined)
    return overloaded(operator, (args) => args.every(isComparable), comparing(test));
  if (name === 'is distinct from')
    return overloaded(operator, (args) => args.every(isComparable), isDistinct);
  if (name === 'in')
    return overloaded(operator, ([x, ...items]) => isJson(x!) && items.every(isComparable), isIn);
  if (name === 'like' || name === 'match')
    return overloaded(operator, ([, ...patterns]) => patterns.every(isText), matching(operator));
  return operator;
}

/**
 * The name under which a plan calls an operator. With a JSON operand it is another, so that no rule
 * turns the call into a range, an index lookup or a join key. Two JSON values are equal exactly if
 * their bytes are, so that `=` keeps its name.
 */
export function plannedName(name: string, args: readonly ValueType[]): string {
  if (!args.some(isJson) || (name === '=' && args.every(isJson))) return name;
  return TESTS.has(name) || name === 'in' || name === 'like' ? `json ${name}` : name;
}

function overloaded(
  operator: ScalarFunction,
  takes: (args: readonly ValueType[]) => boolean,
  evaluate: Evaluate,
): ScalarFunction {
  return {
    ...operator,
    aliases: [`json ${operator.name}`],
    result: (args) =>
      args.some(isJson) ? (takes(args) ? BOOL : undefined) : operator.result(args),
    evaluate: (args, evaluation) =>
      args.some(isJson) ? evaluate(args, evaluation) : operator.evaluate(args, evaluation),
  };
}

/** An operand's value in each row, as a JSON value. */
function readerOf(argument: Argument): (row: number) => JsonValue | null {
  const { type, constant } = argument;
  if (type === SqlType.JSON) return jsonReader(argument.vector, (value) => value);
  return (row) => {
    const value = constant === undefined ? valueOf(argument.vector, row) : constant;
    return type === SqlType.BOOL && value !== null ? value !== 0 : value;
  };
}

/** Negative, zero or positive; undefined for different kinds. */
function orderOf(a: JsonValue, b: JsonValue): number | undefined {
  if (kindOf(a) !== kindOf(b)) return undefined;
  if (a instanceof Uint8Array) return Buffer.compare(a, b as Uint8Array);
  const other = b as typeof a;
  return a < other ? -1 : a > other ? 1 : 0;
}

function truths(
  { from, to }: Evaluation,
  truthAt: (row: number) => boolean | number | null,
): Vector {
  const data = new Float64Array(to);
  for (let row = from; row < to; row++) data[row] = Number(truthAt(row) ?? NaN);
  return { kind: 'f64', data, nullCount: -1 };
}

function comparing(test: (order: number) => boolean): Evaluate {
  return (args, evaluation) => {
    const [left, right] = args.map(readerOf);
    return truths(evaluation, (row) => {
      const a = left!(row);
      const b = right!(row);
      if (a === null || b === null) return null;
      const order = orderOf(a, b);
      return order !== undefined && test(order);
    });
  };
}

const isDistinct: Evaluate = (args, evaluation) => {
  const [left, right] = args.map(readerOf);
  return truths(evaluation, (row) => {
    const a = left!(row);
    const b = right!(row);
    return a === null || b === null ? a !== b : orderOf(a, b) !== 0;
  });
};

const isIn: Evaluate = ([x, items], evaluation) => {
  const list = items!.list!;
  const isListed = (value: JsonValue): number => list.test(value);
  return truths(evaluation, jsonReader(x!.vector, isListed));
};

/** Applies a pattern operator to the JSON strings; values of other kinds do not match. */
function matching(operator: ScalarFunction): Evaluate {
  return ([x, ...patterns], evaluation) => {
    const { from, to } = evaluation;
    const valueAt = readerOf(x!);
    const builder = new TextBuilder(from, to, (to - from) * 16);
    const isOtherKind = new Uint8Array(to);
    for (let row = from; row < to; row++) {
      const value = valueAt(row);
      if (value instanceof Uint8Array) {
        builder.append(value, 0, value.length);
        builder.end();
      } else {
        builder.endNull();
        isOtherKind[row] = Number(value !== null);
      }
    }
    const strings = { type: SqlType.NCHAR, vector: builder.finish(), constant: undefined };
    const matches = operator.evaluate([strings, ...patterns], evaluation);
    return truths(evaluation, (row) => {
      if (isOtherKind[row] === 1) return false;
      const match = valueOf(matches, row);
      return match === null ? null : match === 1;
    });
  };
}
