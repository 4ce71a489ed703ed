/**
 * Converts the values of a query's result to the types of a table, as `insert … values` converts
 * their literals. Pure.
 */
import {
  NULL_BIGINT,
  SqlType,
  f64Vector,
  invalidOperation,
  isStringType,
  isTextType,
  stringText,
  shortestFloat,
  sqlTypes,
  ticksPerSecond,
  typeName,
  vectorValue,
  type Column,
  type Precision,
  type TagValue,
  type Vector,
} from '@tdnode/common';
import { stringVector } from '@tdnode/query';
import { convertInserted, type Literal, type ValueContext } from '@tdnode/sql';

/** A column of the result. */
export interface Source {
  readonly type: SqlType;
  /** The precision of its timestamps. */
  readonly precision: Precision;
}

/** The maximum number of characters of a value that an error message quotes. */
const QUOTED_CHARACTERS = 64;

/**
 * Whether the typed write (`writeRows`) gives the same result as SQL for every value of this
 * source, so that the values can be passed to it unconverted. The typed write stores numbers
 * exactly or refuses them, whereas SQL rounds fractions and large integers, and accepts any number
 * as a BOOL.
 */
export function needsNoConversion({ type }: Source, { type: target }: Column): boolean {
  if (type === target) return true;
  const { family: from, range } = sqlTypes[type];
  const to = sqlTypes[target].family;
  if (isStringType(type) || isStringType(target)) return from === to;
  if (from === 'timestamp' || to === 'timestamp' || to === 'bool') return false;
  if (range === undefined) return to === 'float';
  return to !== 'float' || range[1] <= Number.MAX_SAFE_INTEGER;
}

/**
 * Converts one value to the type of a column or tag, copying a string. Throws TSC_INVALID_OPERATION
 * if the value does not fit.
 */
export function convertValue(
  value: TagValue,
  source: Source,
  target: Column,
  context: ValueContext,
): TagValue {
  if (value === null) return null;
  const isText = value instanceof Uint8Array;
  if (isText && needsNoConversion(source, target)) return Uint8Array.from(value);
  if (!isText && source.type === SqlType.TIMESTAMP && target.type === SqlType.TIMESTAMP)
    return rescaled(BigInt(value), source.precision, target, context.precision);
  const literal = literalOfValue(value, source.type, target.type);
  const converted = convertInserted(literal, target, context);
  if (converted.reason !== undefined)
    throw misfit(target, `'${literal.text.slice(0, QUOTED_CHARACTERS)}' (${converted.reason})`);
  return converted.value instanceof Uint8Array ? Uint8Array.from(converted.value) : converted.value;
}

/** Converts the first `rows` values of a vector to the type of a column. */
export function convertVector(
  vector: Vector,
  rows: number,
  { source, target }: { readonly source: Source; readonly target: Column },
  context: ValueContext,
): Vector {
  const { family } = sqlTypes[target.type];
  const values = Array.from({ length: rows }, (_, row) =>
    convertValue(vectorValue(vector, row), source, target, context),
  );
  if (isStringType(target.type))
    return stringVector(
      values.map((value) => (value as Uint8Array | null) ?? undefined),
      rows,
    );
  if (!values.some((value) => typeof value === 'bigint'))
    return f64Vector(Float64Array.from(values, (value) => (value as number | null) ?? NaN));
  const unsigned = family === 'unsigned';
  const missing = unsigned ? -1n : NULL_BIGINT;
  const data = BigInt64Array.from(values, (value) => BigInt((value as number | null) ?? missing));
  return { kind: 'i64', data, unsigned, nullCount: -1 };
}

/** The literal that stands for a value of `type` in a column of type `target`. */
export function literalOfValue(
  value: NonNullable<TagValue>,
  type: SqlType,
  target: SqlType,
): Pick<Literal, 'form' | 'text'> {
  if (value instanceof Uint8Array) {
    const text = stringText(value, type);
    return { form: type === SqlType.JSON ? formOfJson(value, text) : 'string', text };
  }
  const isText = isTextType(target);
  if (type === SqlType.BOOL && isText) return { form: 'bool', text: String(value !== 0) };
  if (type === SqlType.FLOAT && isText)
    return { form: 'float', text: shortestFloat(Number(value)) };
  if (value === Infinity || value === -Infinity) return { form: 'string', text: String(value) };
  const isInteger = typeof value === 'bigint' || Number.isSafeInteger(value);
  return { form: isInteger ? 'integer' : 'float', text: String(value) };
}

/** A JSON number or boolean converts like the same literal in SQL. */
function formOfJson(json: Uint8Array, text: string): Literal['form'] {
  if ('"{'.includes(String.fromCharCode(json[0]!))) return 'string';
  if (text === 'true' || text === 'false') return 'bool';
  if (text === 'null') return 'null';
  return /^-?\d+$/u.test(text) ? 'integer' : 'float';
}

function rescaled(ticks: bigint, from: Precision, target: Column, to: Precision): TagValue {
  const scaled = ticks * BigInt(ticksPerSecond(to));
  const divisor = BigInt(ticksPerSecond(from));
  if (scaled % divisor !== 0n)
    throw misfit(
      target,
      `${ticks} (${from}), which is finer than the database's precision '${to}'`,
    );
  const exact = scaled / divisor;
  if (BigInt.asIntN(64, exact) !== exact)
    throw misfit(target, `${ticks} (${from}), which is outside the range of precision '${to}'`);
  return Number.isSafeInteger(Number(exact)) ? Number(exact) : exact;
}

function misfit({ name, type }: Column, value: string): Error {
  return invalidOperation(
    'invalid value',
    `"${name}" is ${typeName(type)} and cannot hold ${value}`,
  );
}
