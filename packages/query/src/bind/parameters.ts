/**
 * Validates the constant arguments that follow a function's column, and converts them to numbers.
 */
import { assert, durationTicks, invalidOperation, type PostgresTypeName } from '@tdnode/common';
import type { Expression } from '@tdnode/sql';
import type { FunctionDefinition, ParameterKind } from '../functions/aggregator.ts';
import { STATE_OPERATORS } from '../functions/state-series.ts';
import { asNumberLiteral, foldNumber, intervalTicks } from './constant.ts';
import { hasParametersOf } from './open-parameters.ts';
import type { PlanEnvironment } from '../types/metadata.ts';

/**
 * The most entries that `top` and similar functions return or skip, and the most rows of a moving
 * average or a sample.
 */
const MAX_ENTRIES = 100;
const MAX_ROWS = 1000;

/** The type of a statement's parameter in the place of such an argument. */
const PARAMETER_TYPES: Readonly<Record<ParameterKind, PostgresTypeName>> = {
  algorithm: 'text',
  duration: 'interval',
  entries: 'int4',
  flag: 'int4',
  number: 'float8',
  operator: 'text',
  percent: 'float8',
  rows: 'int4',
  skipped: 'int4',
  text: 'text',
};

/** Throws if a call has too many or too few constant arguments. */
export function checkCount(
  { parameters, optional = 0, doc }: FunctionDefinition,
  count: number,
): void {
  if (count <= parameters.length && count >= parameters.length - optional) return;
  throw invalidOperation('invalid parameters', `usage: ${doc.usage}`);
}

/** Converts the arguments to numbers. Omitted trailing arguments get no default. */
export function bindParameters(
  { parameters, parse, doc }: FunctionDefinition,
  args: readonly Expression[],
  environment: PlanEnvironment,
): readonly number[] {
  const open = args.filter((arg, i) =>
    hasParametersOf(PARAMETER_TYPES[parameters[i]!], arg, environment),
  );
  // The statement is only described, and the result's type does not depend on these.
  if (open.length > 0) return [];
  if (parse !== undefined) return parse(args.map((arg) => literalOf(arg, doc.usage)));
  return args.map((arg, i) => parameterOf(parameters[i]!, arg, environment));
}

function literalOf(argument: Expression, usage: string): string | number {
  if (argument.kind === 'string') return argument.value;
  const number = foldNumber(argument);
  if (number === undefined) throw invalidOperation('invalid parameters', `usage: ${usage}`);
  return Number(number.value);
}

function parameterOf(
  kind: ParameterKind,
  argument: Expression,
  environment: PlanEnvironment,
): number {
  if (kind === 'duration') return ticksOf(argument, environment);
  assert(kind !== 'text', 'a function parses its own texts');
  if (kind === 'operator') return operatorOf(argument);
  if (kind === 'algorithm') return algorithmOf(argument);
  const constant = foldNumber(asNumberLiteral(argument, environment));
  const value = constant === undefined ? NaN : Number(constant.value);
  switch (kind) {
    case 'entries':
      return within(value, 1, MAX_ENTRIES);
    case 'skipped':
      return within(value, 0, MAX_ENTRIES);
    case 'rows':
      return within(value, 1, MAX_ROWS);
    case 'flag':
      if (value !== 0 && value !== 1) throw invalidOperation('invalid parameters', '0 or 1');
      return value;
    case 'percent':
      if (!(value >= 0 && value <= 100)) throw outOfRange(0, 100);
      return value;
    case 'number':
      if (value !== value) throw invalidOperation('invalid parameters');
      if (typeof constant?.value === 'bigint')
        throw invalidOperation('invalid parameters', `${constant.value} has more than 53 bits`);
      return value;
  }
}

function within(value: number, min: number, max: number): number {
  const integer = Math.trunc(value);
  if (integer >= min && integer <= max) return integer;
  throw outOfRange(min, max);
}

function outOfRange(min: number, max: number): Error {
  // 2.1.2 reports [0, 100] for every parameter.
  return invalidOperation('parameter is out of range [0, 100]', `from ${min} to ${max}`);
}

function ticksOf(argument: Expression, environment: PlanEnvironment): number {
  const ticks =
    argument.kind === 'duration'
      ? durationTicks(argument.amount, argument.unit, environment.precision)
      : intervalTicks(argument, environment);
  if (ticks > 0) return ticks;
  throw invalidOperation('invalid parameters', 'a duration such as 1s, no shorter than a tick');
}

function operatorOf(argument: Expression): number {
  const name = argument.kind === 'string' ? argument.value.toLowerCase() : '';
  const at = STATE_OPERATORS.indexOf(name);
  if (at >= 0) return at;
  throw invalidOperation('invalid parameters', `one of '${STATE_OPERATORS.join("', '")}'`);
}

function algorithmOf(argument: Expression): number {
  const name = argument.kind === 'string' ? argument.value.toLowerCase() : '';
  if (name === 'default' || name === 't-digest') return 0;
  throw invalidOperation('invalid parameters', "'default' or 't-digest'");
}
