/**
 * `cast`: converts values to another type. A value that cannot be converted (a non-numeric string,
 * a number outside the type's range) becomes NULL and never wraps. Strings longer than their type
 * are truncated at a character boundary.
 */
import {
  INVALID_HEX,
  MAX_TIMESTAMP_BYTES,
  SqlType,
  TimestampFormatter,
  f64Vector,
  formatTimestamp,
  invalidOperation,
  isFloatType,
  isNullString,
  isStringType,
  isTextType,
  shortestFloat,
  sqlTypes,
  ticksOfText,
  typeName,
  typeWidth,
  unsupportedType,
  varbinaryOf,
} from '@tdnode/common';
import type { StrVector, TagValue, TaosError, Vector } from '@tdnode/common';
import { isNull, valueOf } from '../functions/cells.ts';
import { asNumbers } from '../functions/ranges.ts';
import { isIntegral, isNumeric } from '../functions/types.ts';
import { ColumnBuilder } from '../column-builder.ts';
import { jsonValueOf } from './json-value.ts';
import type { Argument, Evaluation, ScalarFunction, ValueType } from './scalar-function.ts';
import { castShape } from './shape-arithmetic.ts';
import { TextBuilder, mapTexts } from './text-builder.ts';
import { afterCharacters, NCHAR_WIDTH } from './texts.ts';
import { DOUBLE, isText, typeOf } from './value-types.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder();
/** The width of a number or a timestamp as a string. */
const TEXT_BYTES = 64;

const byName = new Map<string, SqlType>([
  ...Object.values(SqlType).map((type) => [typeName(type).toLowerCase(), type] as const),
  ['varchar', SqlType.BINARY],
  ['integer', SqlType.INT],
]);

/**
 * The target type of `cast(… as name(length))`; undefined if there is no such type. Throws
 * TaosError if the cast is not supported.
 */
export function castType(
  name: string,
  length: number | undefined,
  from: ValueType,
): ValueType | undefined {
  const type = byName.get(name);
  const refusal = type === undefined ? unsupportedType(name) : refusalOf(from, type);
  if (refusal !== undefined) throw invalidOperation('invalid parameters', `cast: ${refusal}`);
  if (type === undefined) return undefined;
  if (!isStringType(type))
    return length === undefined ? { type, bytes: typeWidth(type) } : undefined;
  if (length !== undefined) return length > 0 ? { type, bytes: length } : undefined;
  if (!isStringType(from.type)) return { type, bytes: TEXT_BYTES };
  // NCHAR counts characters, BINARY bytes.
  const isWider = from.type === SqlType.NCHAR && type !== SqlType.NCHAR;
  return { type, bytes: isWider ? from.bytes * NCHAR_WIDTH : from.bytes };
}

function refusalOf(from: ValueType, to: SqlType): string | undefined {
  if (to === SqlType.JSON) return 'to_json converts a string literal to JSON';
  const isRefused =
    from.type === SqlType.VARBINARY ? !isStringType(to) : to === SqlType.VARBINARY && !isText(from);
  return isRefused ? 'VARBINARY converts only to and from BINARY and NCHAR' : undefined;
}

/** The bytes that a string literal stands for as VARBINARY. Throws TaosError for invalid hex digits. */
export function varbinaryLiteral(literal: Uint8Array): Uint8Array {
  const bytes = varbinaryOf(literal);
  if (bytes !== undefined) return bytes;
  throw invalidOperation(
    'invalid parameters',
    `'${decoder.decode(literal.subarray(0, 40))}' is ${INVALID_HEX}`,
  );
}

/** A cast to another type has no result for large values. */
const WIDE_TYPES: ReadonlySet<SqlType> = new Set([
  SqlType.BIGINT,
  SqlType.DOUBLE,
  SqlType.TIMESTAMP,
]);

/** Accepts any type. The planner sets the result type from the statement. */
export const cast: ScalarFunction = {
  name: 'cast',
  doc: {
    usage: 'cast(x as type), try_cast(x as type)',
    description:
      'Converts to `int`, `bigint unsigned`, `double`, `bool`, `timestamp`, `varchar(20)`, `nchar(20)` and so on. Unconvertible and out-of-range values become NULL, but in dialect 3.3 `cast` reads a string as the number that it starts with, or 0. `Infinity`, `+Inf` and `-inf`, in any case, are the infinities of `float` and `double`. Fractions and overlong strings are truncated.',
    example: "select cast(f as int), cast('12' as bigint), cast(a as varchar(8)) from t1 limit 1",
  },
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'all',
  trend: (_args, _at, { type }) => (WIDE_TYPES.has(type) ? 'monotonic' : 'none'),
  overTime: castShape,
  neverFails: true,
  result: ([x]) => typeOf(x!),
  evaluate: ([x], evaluation) => castRows(x!, evaluation, false),
};

/**
 * The cast of integer arithmetic to DOUBLE; see `bind/exact-integers.ts`. For the rows in
 * which the integers overflow, see `beyond-64-bits.ts`.
 */
export const asDouble: ScalarFunction = {
  name: 'as double',
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'all',
  trend: 'monotonic',
  overTime: castShape,
  neverFails: true,
  isVectorized: true,
  result: ([x]) => (isIntegral(x!.type) ? DOUBLE : undefined),
  evaluate: ([x], { from, to }) =>
    x!.vector.kind === 'f64' ? x!.vector : f64Vector(asNumbers(x!.vector, from, to)),
};

/** Dialect 3.3's cast of a string to a number: it reads the number that the string starts with, or 0. */
export const lenientCast: ScalarFunction = {
  name: 'lenient cast',
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: true,
  result: ([x]) => (isText(x!) ? DOUBLE : undefined),
  evaluate: ([x], evaluation) => castRows(x!, evaluation, true),
};

/**
 * The cast of a stream's result to the type of its column or tag, whose name is the second argument.
 * It fails where `cast` would give NULL or cut a string.
 */
export const storedCast: ScalarFunction = {
  name: 'stored as',
  arity: [2, 2],
  roles: ['value'],
  strictIn: 'first',
  trend: 'none',
  literalsFrom: 1,
  result: ([x]) => typeOf(x!),
  evaluate([x, column], evaluation) {
    const { from, to, type, bytes } = evaluation;
    const uncut = castRows(x!, { ...evaluation, bytes: Infinity }, false);
    const failure = (): TaosError => misfitError(column!.constant as Uint8Array, { type, bytes });
    for (let row = from; row < to; row++)
      if (!isNull(x!.vector, row) && !fitsAt(uncut, row, evaluation)) evaluation.fail(row, failure);
    return uncut;
  },
};

function fitsAt(vector: Vector, row: number, { type, bytes }: ValueType): boolean {
  if (isNull(vector, row)) return false;
  if (vector.kind !== 'str') return true;
  const start = vector.offsets[row]!;
  const end = vector.offsets[row + 1]!;
  if (type === SqlType.NCHAR) return afterCharacters(vector.bytes, start, end, bytes) === end;
  return end - start <= bytes;
}

function misfitError(column: Uint8Array, { type, bytes }: ValueType): TaosError {
  const declared = isStringType(type) ? `${typeName(type)}(${bytes})` : typeName(type);
  return invalidOperation(
    'invalid parameters',
    `a value does not fit ${decoder.decode(column)}, which is ${declared}: store the results in a wider type, or cast them in the select`,
  );
}

function castRows(x: Argument, evaluation: Evaluation, isLenient: boolean): Vector {
  const { from, to, type } = evaluation;
  const { vector } = x;
  if (vector.kind === 'f64' && isFloatType(type) && x.type !== SqlType.TIMESTAMP)
    return type === SqlType.FLOAT ? rounded(vector.data, from, to) : vector;
  if (vector.kind === 'f64' && x.type === SqlType.BOOL && isIntegral(type)) return vector;
  const texts = vector.kind === 'str' && isTextType(x.type) && isNumeric(type) ? vector : undefined;
  const builder = new ColumnBuilder(to, type);
  builder.appendValue(null, from);
  for (let i = from; i < to; i++) {
    const number = texts === undefined ? NaN : plainDecimal(texts, i);
    builder.appendValue(
      number === number ? numberIn(type, number) : converted(x, i, evaluation, isLenient),
      1,
    );
  }
  return builder.finish();
}

/** Up to this many digits, and the power of ten that scales them, are exact in a double. */
const EXACT_DIGITS = 15;
const [MINUS, POINT, ZERO] = [45, 46, 48];

/** Reads a short string such as `-12.5` without decoding it; NaN for any other. */
export function plainDecimal(texts: StrVector, row: number): number {
  const { bytes, offsets } = texts;
  const start = offsets[row]!;
  const end = offsets[row + 1]!;
  if (end - start > EXACT_DIGITS || isNullString(texts, row)) return NaN;
  const isNegative = bytes[start] === MINUS;
  let value = 0;
  let scale = 0;
  let digits = 0;
  for (let at = isNegative ? start + 1 : start; at < end; at++) {
    const digit = bytes[at]! - ZERO;
    if (digit >= 0 && digit <= 9) {
      value = value * 10 + digit;
      scale *= 10;
      digits++;
    } else if (bytes[at] === POINT && scale === 0) scale = 1;
    else return NaN;
  }
  return digits === 0 ? NaN : (isNegative ? 0 - value : value) / Math.max(1, scale);
}

const LEADING_NUMBER = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?/i;

/** The value of `Infinity`, or of `+Inf` and its other spellings; undefined for any other text. */
export function infinityOf(text: string): number | undefined {
  const [, sign] = /^\s*([+-]?)inf(?:inity)?\s*$/i.exec(text) ?? [];
  if (sign === undefined) return undefined;
  return sign === '-' ? -Infinity : Infinity;
}

function rounded(numbers: Float64Array, from: number, to: number): Vector {
  const data = new Float64Array(to);
  for (let i = from; i < to; i++) {
    const value = Math.fround(numbers[i]!);
    // A finite number that overflows is out of range.
    data[i] = value - value === 0 || value === numbers[i] ? value : NaN;
  }
  return { kind: 'f64', data, nullCount: -1 };
}

/**
 * A JSON string without its quotes, a boolean as a number unless the target is a string, and any
 * other value as its JSON text.
 */
function fromJson(text: Uint8Array, target: SqlType): number | Uint8Array {
  const value = jsonValueOf(text);
  if (typeof value === 'boolean' && !isStringType(target)) return Number(value);
  return value instanceof Uint8Array ? value : text;
}

function converted(
  { type: source, vector }: Argument,
  row: number,
  target: Evaluation,
  isLenient: boolean,
): TagValue {
  const given = valueOf(vector, row);
  if (given === null) return null;
  const value = source === SqlType.JSON ? fromJson(given as Uint8Array, target.type) : given;
  if (source === SqlType.VARBINARY || target.type === SqlType.VARBINARY) {
    const bytes = value as Uint8Array;
    if (target.type !== SqlType.NCHAR) return bytes.subarray(0, target.bytes);
    // A round trip through a string changes the bytes exactly if they are not valid UTF-8.
    if (!Buffer.from(Buffer.from(bytes).toString()).equals(bytes)) return null;
  }
  if (isStringType(target.type)) return textOf(value, source, target);
  if (!(value instanceof Uint8Array)) return numberIn(target.type, value);
  const text = decoder.decode(value).trim();
  if (target.type === SqlType.TIMESTAMP)
    return ticksOfText(text, target.precision, target.zone) ?? null;
  if (target.type === SqlType.BOOL && /^(true|false)$/i.test(text))
    return text.toLowerCase() === 'true' ? 1 : 0;
  const infinity = isFloatType(target.type) ? infinityOf(text) : undefined;
  if (infinity !== undefined) return infinity;
  const isNumber = text !== '' && !Number.isNaN(Number(text));
  if (!isNumber && !isLenient) return null;
  const digits = isNumber ? text : (LEADING_NUMBER.exec(text)?.[0] ?? '0');
  return numberIn(target.type, /^[+-]?\d+$/.test(digits) ? BigInt(digits) : Number(digits));
}

/** Converts a number to a type; null if it is out of range. */
function numberIn(type: SqlType, value: number | bigint): number | bigint | null {
  if (type === SqlType.BOOL) return Number(value) === 0 ? 0 : 1;
  if (isFloatType(type)) {
    const number = type === SqlType.FLOAT ? Math.fround(Number(value)) : Number(value);
    return Number.isFinite(number) ? number : null;
  }
  if (typeof value === 'number' && !Number.isFinite(value)) return null;
  const integer = typeof value === 'number' ? Math.trunc(value) : value;
  const [low, high] = sqlTypes[type].range!;
  if (integer < low || integer > high) return null;
  return Number.isSafeInteger(Number(integer)) ? Number(integer) + 0 : BigInt(integer);
}

function textOf(value: Exclude<TagValue, null>, source: SqlType, target: Evaluation): Uint8Array {
  const bytes =
    value instanceof Uint8Array ? value : encoder.encode(printed(value, source, target));
  if (target.type === SqlType.NCHAR)
    return bytes.subarray(0, afterCharacters(bytes, 0, bytes.length, target.bytes));
  let end = Math.min(bytes.length, target.bytes);
  if (end < bytes.length) while (end > 0 && (bytes[end]! & 0xc0) === 0x80) end--;
  return bytes.subarray(0, end);
}

function printed(value: number | bigint, source: SqlType, { precision, zone }: Evaluation): string {
  switch (sqlTypes[source].family) {
    case 'bool':
      return value === 0 ? 'false' : 'true';
    case 'timestamp':
      return formatTimestamp(value, precision, zone);
    case 'float':
      return source === SqlType.FLOAT ? shortestFloat(Number(value)) : String(value);
    case 'signed':
    case 'unsigned':
    case 'string':
    case 'bytes':
    case 'json':
      return String(value);
  }
}

/** The type of `asText`. */
export function textType(value: ValueType): ValueType {
  if (isText(value)) return typeOf(value);
  return { type: SqlType.BINARY, bytes: isStringType(value.type) ? value.bytes : TEXT_BYTES };
}

/** The argument's values as `cast` prints them; strings stay as they are. */
export function asText({ type, vector }: Argument, evaluation: Evaluation): Vector {
  if (type === SqlType.JSON)
    return mapTexts(vector, evaluation, (builder, bytes, start, end) => {
      const text = fromJson(bytes.subarray(start, end), SqlType.BINARY) as Uint8Array;
      builder.append(text, 0, text.length);
    });
  if (vector.kind === 'str') return vector;
  const { from, to, zone, precision } = evaluation;
  const builder = new TextBuilder(from, to, (to - from) * 16);
  const formatter = new TimestampFormatter(zone, precision, 'local');
  const scratch = new Uint8Array(Math.max(TEXT_BYTES, MAX_TIMESTAMP_BYTES));
  const isInteger = isIntegral(type);
  for (let i = from; i < to; i++) {
    const value = valueOf(vector, i) as number | bigint | null;
    if (value === null) {
      builder.endNull();
      continue;
    }
    if (typeof value === 'number' && isInteger) builder.appendInteger(value, 1);
    else if (type !== SqlType.TIMESTAMP)
      builder.append(
        scratch,
        0,
        encoder.encodeInto(printed(value, type, evaluation), scratch).written,
      );
    else if (typeof value === 'number')
      builder.append(scratch, 0, formatter.write(scratch, 0, value));
    else builder.append(scratch, 0, formatter.writeWide(scratch, 0, value));
    builder.end();
  }
  return builder.finish();
}
