/**
 * Coerces a constant in a comparison to the type of the other side: a string compared with a
 * timestamp is parsed as one, and a number compared with a string becomes its digits.
 */
import { invalidOperation, sqlTypes, SqlType, isTextType } from '@tdnode/common';
import type { Expression } from '@tdnode/sql';
import type { Constant, Expr } from '../logical/expr.ts';
import { infinityOf, varbinaryLiteral } from '../scalar/cast.ts';
import type { ValueType } from '../scalar/scalar-function.ts';
import { BIGINT, BOOL, DOUBLE, TIMESTAMP, isNullLiteral } from '../scalar/value-types.ts';
import { foldNumber, hasFraction } from './constant.ts';
import type { BindContext } from './context.ts';
import { isOpenParameter, lacksValue, parameterAs } from './open-parameters.ts';
import { refuseBareDate, timeTicks } from './time-value.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const UNSUPPORTED = 'not supported filter condition';

export function textConstant(text: string, { exprs }: BindContext): Expr {
  const bytes = utf8Of(text);
  return exprs.constant(bytes, { type: SqlType.BINARY, bytes: Math.max(1, bytes.length) });
}

/** V8 keeps typed arrays of up to 64 bytes on its heap, where they cost a fraction of what the encoder returns. */
export function utf8Of(text: string): Uint8Array {
  if (text.length > 64) return encoder.encode(text);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code > 0x7f) return encoder.encode(text);
    bytes[i] = code;
  }
  return bytes;
}

/**
 * Binds a literal whose source text matters when compared with this type. Returns undefined if it
 * binds like any other expression.
 */
export function literalBeside(
  literal: Expression,
  { type }: ValueType,
  context: BindContext,
): Expr | undefined {
  const { family } = sqlTypes[type];
  if (family === 'string') {
    const text = spellingOf(literal);
    return text === undefined ? undefined : textConstant(text, context);
  }
  if (family !== 'timestamp' || !isWrittenTime(literal)) return undefined;
  refuseBareDate(literal);
  // Timestamps are integers: none equals 5.5, and those from 6 on are greater.
  const ticks = hasFraction(literal)
    ? foldNumber(literal)!.value
    : timeTicks(literal, context.environment);
  return context.exprs.constant(ticks, TIMESTAMP);
}

/** The text of a number or a BOOL as it was written; undefined for any other expression. */
export function spellingOf(literal: Expression): string | undefined {
  if (literal.kind === 'number') return literal.text;
  if (literal.kind === 'bool') return String(literal.value);
  if (literal.kind !== 'unary' || literal.operand.kind !== 'number') return undefined;
  if (literal.op === '-') return `-${literal.operand.text}`;
  return literal.op === '+' ? literal.operand.text : undefined;
}

function isWrittenTime(expression: Expression): boolean {
  const { kind } = expression;
  if (kind === 'string' || kind === 'bool' || kind === 'now' || kind === 'duration') return true;
  const isMoved = kind === 'binary' && expression.right.kind === 'duration';
  return isMoved ? isWrittenTime(expression.left) : foldNumber(expression) !== undefined;
}

/** A constant converted for comparison with a value of this type. Throws TaosError if it cannot be such a value. */
export function constantBeside(
  constant: Constant,
  other: ValueType | Expr,
  context: BindContext,
): Expr {
  const { type } = other;
  const { exprs } = context;
  const { value } = constant;
  // A member of a JSON tag is compared with values of any type.
  if (lacksValue(constant, context) && type !== SqlType.JSON) {
    parameterAs(constant, other, context);
    return exprs.constant(null, literalTypeBeside(other));
  }
  if (value === null || constant.type === SqlType.JSON || constant.type === SqlType.VARBINARY)
    return constant;
  if (type === SqlType.VARBINARY) return varbinaryConstant(constant, context);
  const { family } = sqlTypes[type];
  if (family === 'string')
    return value instanceof Uint8Array ? constant : textConstant(String(value), context);
  if (family === 'timestamp' && constant.type === SqlType.TIMESTAMP) return constant;
  const text = value instanceof Uint8Array ? decoder.decode(value) : undefined;
  if (family === 'json') {
    if ('kind' in other && other.kind === 'field' && text?.trimStart().startsWith('{') === true)
      throw invalidOperation(
        UNSUPPORTED,
        `a JSON object never equals a string: compare ${other.name}->'key', or use to_json`,
      );
    return constant;
  }
  if (family === 'timestamp') {
    const literal: Expression | undefined =
      text === undefined ? undefined : { kind: 'string', value: text, start: 0, end: 0 };
    return exprs.constant(
      literal === undefined ? value : timeTicks(literal, context.environment),
      TIMESTAMP,
    );
  }
  if (constant.type === SqlType.TIMESTAMP) return constant;
  if (family === 'bool' && text !== undefined && /^(t|true|f|false)$/i.test(text.trim()))
    return exprs.constant(/t/i.test(text) ? 1 : 0, BOOL);
  const digits = text !== undefined && context.dialect.isLenient ? leadingNumber(text) : text;
  const number = value instanceof Uint8Array ? (infinityOf(text!) ?? numberOf(digits!)) : value;
  // A literal is compared as the value that it would be stored as: `f > 0.3` does not find a FLOAT's 0.3.
  if (type === SqlType.FLOAT) return exprs.constant(Math.fround(Number(number)), DOUBLE);
  if (family === 'float') return exprs.constant(Number(number), DOUBLE);
  return text === undefined ? constant : exprs.constant(number, typeOfNumber(number));
}

/** The type that `constantBeside` gives a string that spells a value of this type. */
export function literalTypeBeside(other: ValueType): ValueType {
  const { family } = sqlTypes[other.type];
  if (family === 'signed' || family === 'unsigned') return BIGINT;
  return family === 'float' ? DOUBLE : other;
}

/** Gives the parameters without a type that of the first other value. */
export function asAlternatives(
  values: readonly Expr[],
  written: readonly (Expression | undefined)[],
  context: BindContext,
): readonly Expr[] {
  const isUntyped = (i: number): boolean =>
    (written[i]?.kind === 'string' && written[i].isUntyped === true) || isOpenParameter(values[i]!);
  const typed = values.find((value, i) => !isUntyped(i) && !isNullLiteral(value));
  return values.map((value, i) =>
    typed && isUntyped(i) && value.kind === 'constant'
      ? constantBeside(value, typed, context)
      : value,
  );
}

/** A string constant as the VARBINARY value that it spells. Throws TaosError for any other constant. */
export function varbinaryConstant({ type, value }: Constant, { exprs }: BindContext): Expr {
  if (!isTextType(type) || !(value instanceof Uint8Array))
    throw invalidOperation(
      UNSUPPORTED,
      `VARBINARY is compared with a string such as '\\x7f82', not with ${String(value)}`,
    );
  const bytes = varbinaryLiteral(value);
  return exprs.constant(bytes, { type: SqlType.VARBINARY, bytes: Math.max(1, bytes.length) });
}

/** The type of a numeric literal. */
export function typeOfNumber(value: number | bigint): ValueType {
  if (typeof value === 'number') return Number.isSafeInteger(value) ? BIGINT : DOUBLE;
  return value >= 2n ** 63n ? { type: SqlType.UBIGINT, bytes: 8 } : BIGINT;
}

/** The number that a string starts with, or `0`. */
export function leadingNumber(text: string): string {
  if (text.trim() !== '' && !Number.isNaN(Number(text))) return text;
  return /^\s*[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?/iu.exec(text)?.[0] ?? '0';
}

function numberOf(written: string): number | bigint {
  const text = written.trim();
  const number = Number(text);
  if (text === '' || Number.isNaN(number))
    throw invalidOperation(UNSUPPORTED, `'${written}' is not a number`);
  const isWide = !Number.isSafeInteger(number) && /^[+-]?\d{1,20}$/.test(text);
  const wide = isWide ? BigInt(text.replace('+', '')) : undefined;
  return wide !== undefined && wide > -(2n ** 63n) && wide < 2n ** 64n - 1n ? wide : number;
}
