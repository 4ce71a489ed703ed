/**
 * In PostgreSQL, a string literal or a parameter without a type takes the type that its place needs.
 * The binder does that in comparisons. This does it where only a number or a condition fits.
 */
import type { Call, Expression } from '@tdnode/sql';
import { boolOf } from '../types/parameters.ts';
import { invalidInput, literal } from './nodes.ts';

const NUMBER = /^([+-]?)((?:\d+(?:\.\d+)?|\.\d+)(?:e[+-]?\d+)?)$/i;

/** The positions, from 0, of the arguments that are numbers. */
const NUMERIC_ARGUMENTS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    '0': 'abs ceil ceiling exp floor ln ntile percentile_cont percentile_disc sign sqrt',
    '01': 'log mod pow power round trunc truncate',
    '1': 'apercentile bottom lag lead left mavg nth_value percentile repeat right sample top',
    '12': 'substr substring tail',
    '2': 'split_part',
  }).flatMap(([positions, names]) => names.split(' ').map((name) => [name, positions])),
);

/** A string as a number. Other expressions stay as they are. Throws TaosError if it is not one. */
export function asNumber(value: Expression): Expression {
  if (value.kind !== 'string') return value;
  const { start, end } = value;
  const [, sign, text] = NUMBER.exec(value.value.trim()) ?? [];
  if (text === undefined) throw invalidInput(value, 'number');
  const form = /^\d+$/.test(text) ? 'integer' : 'float';
  const operand: Expression = { kind: 'number', form, text, isBound: true, start, end };
  return sign === '-' ? { kind: 'unary', op: '-', operand, start, end } : operand;
}

/** Like `asNumber`, for a condition. */
export function asCondition(value: Expression): Expression {
  if (value.kind !== 'string') return value;
  const truth = boolOf(value.value);
  if (truth === undefined) throw invalidInput(value, 'boolean');
  return literal(truth, value);
}

/** The call with numbers in place of the strings that must be such. */
export function withNumbers(call: Call): Call {
  const positions = NUMERIC_ARGUMENTS.get(call.name);
  if (positions === undefined) return call;
  return {
    ...call,
    args: call.args.map((arg, i) => (positions.includes(String(i)) ? asNumber(arg) : arg)),
  };
}
