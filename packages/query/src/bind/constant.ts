/** Constant folding of numeric literals and arithmetic on them, following TDengine's rules. */
import { durationTicks, isPostgresDialect } from '@tdnode/common';
import type { Expression } from '@tdnode/sql';
import { readInterval } from '../scalar/postgres/read-interval.ts';
import { isIntegerText, isNumberText } from '../scalar/postgres/read-value.ts';
import type { PlanEnvironment } from '../types/metadata.ts';
import { hasParametersOf } from './open-parameters.ts';

/** A folded number. Integers beyond ±2⁵³ are bigints. */
export interface Constant {
  /** True for a BIGINT. A value that does not fit in 64 bits is a DOUBLE. */
  readonly isInteger: boolean;
  readonly value: number | bigint;
}

/**
 * Folds an expression to a number. Returns undefined unless it consists only of numeric literals
 * and arithmetic.
 */
export function foldNumber(expression: Expression): Constant | undefined {
  switch (expression.kind) {
    case 'number':
      return readNumber(expression.text, expression.form === 'float');
    case 'unary': {
      if (expression.op === 'not') return undefined;
      const operand = foldNumber(expression.operand);
      if (operand === undefined || expression.op === '+') return operand;
      return foldedNumber(operand.isInteger, -operand.value);
    }
    case 'binary': {
      const left = foldNumber(expression.left);
      const right = foldNumber(expression.right);
      if (left === undefined || right === undefined) return undefined;
      return foldBinary(expression.op, left, right);
    }
    default:
      return undefined;
  }
}

/** Whether the expression folds to a finite number that is not an integer. */
export function hasFraction(expression: Expression): boolean {
  const value = foldNumber(expression)?.value;
  return typeof value === 'number' && Number.isFinite(value) && !Number.isInteger(value);
}

function readNumber(text: string, isFloat: boolean): Constant {
  if (isFloat) return { isInteger: false, value: Number(text) };
  const value = Number(text);
  if (Number.isSafeInteger(value)) return { isInteger: true, value };
  return /^[0-9a-fx]+$/i.test(text)
    ? foldedNumber(true, BigInt(text))
    : { isInteger: false, value };
}

function foldedNumber(isInteger: boolean, value: number | bigint): Constant {
  // The negation also accepts the NaN of a remainder by 0.
  const overflows = typeof value === 'bigint' ? !isInt64(value) : !(Math.abs(value) < 2 ** 63);
  return { isInteger: isInteger && !overflows, value };
}

function isInt64(value: bigint): boolean {
  return BigInt.asIntN(64, value) === value;
}

function foldBinary(op: string, left: Constant, right: Constant): Constant | undefined {
  const a = Number(left.value);
  const b = Number(right.value);
  const isInteger = left.isInteger && right.isInteger;
  const exact = isInteger ? foldIntegers(op, BigInt(left.value), BigInt(right.value)) : undefined;
  if (exact !== undefined && isInt64(exact))
    return { isInteger, value: Number.isSafeInteger(Number(exact)) ? Number(exact) : exact };
  switch (op) {
    case '+':
      return foldedNumber(isInteger, a + b);
    case '-':
      return foldedNumber(isInteger, a - b);
    case '*':
      return foldedNumber(isInteger, a * b);
    case '/':
      return { isInteger: false, value: a / b };
    case '%':
      return foldedNumber(isInteger, a % b);
    default:
      return undefined;
  }
}

/** Undefined if the result is no integer. */
function foldIntegers(op: string, a: bigint, b: bigint): bigint | undefined {
  switch (op) {
    case '+':
      return a + b;
    case '-':
      return a - b;
    case '*':
      return a * b;
    case '%':
      return b === 0n ? undefined : a % b;
    default:
      return undefined;
  }
}

/** For PostgreSQL's clients, a string is a number where a function's constant must be one. */
export function asNumberLiteral(
  argument: Expression,
  environment: PlanEnvironment,
  type: 'int4' | 'float8' = 'float8',
): Expression {
  const { dialect } = environment;
  const { start, end } = argument;
  // The statement is only described, and the result's type does not depend on the number.
  if (hasParametersOf(type, argument, environment))
    return { kind: 'number', form: 'integer', text: '1', start, end };
  if (argument.kind !== 'string' || !isPostgresDialect(dialect) || !isNumberText(argument.value))
    return argument;
  const { value } = argument;
  return {
    kind: 'number',
    form: isIntegerText(value) ? 'integer' : 'float',
    text: value.trim(),
    start,
    end,
  };
}

/** For PostgreSQL's clients, the ticks of an interval without months, such as `'-00:30'`. NaN for anything else. */
export function intervalTicks(
  argument: Expression,
  { dialect, precision }: PlanEnvironment,
): number {
  const text =
    argument.kind === 'cast' && argument.type === 'interval' ? argument.operand : argument;
  const interval =
    text.kind === 'string' && isPostgresDialect(dialect) ? readInterval(text.value) : undefined;
  return interval?.months === 0 ? durationTicks(interval.length, 'u', precision) : NaN;
}
