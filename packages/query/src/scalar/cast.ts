/**
 * `cast`: values in another type. What has no value there (a text that is no number, a number outside the type's range)
 * is NULL: nothing is wrapped or made up. Texts longer than their type are cut, between characters.
 */
import {
  formatTimestamp,
  isFloatType,
  isStringType,
  shortestFloat,
  isUnsignedType,
  SqlType,
  typeName,
  typeWidth,
} from '@tdnode/common';
import type { TagValue, Vector } from '@tdnode/common';
import { valueOf } from '../functions/cells.ts';
import { ColumnBuilder } from '../operators/column-builder.ts';
import type { Argument, Evaluation, ScalarFunction, ValueType } from './scalar-function.ts';
import { afterCharacters, NCHAR_WIDTH } from './texts.ts';
import { ticksOfText } from './times.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder();
/** Room for a number or a time as text. */
const TEXT_BYTES = 64;

const byName = new Map<string, SqlType>([
  ...Object.values(SqlType).map((type) => [typeName(type).toLowerCase(), type] as const),
  ['varchar', SqlType.BINARY],
  ['integer', SqlType.INT],
]);

/** The type that `cast(… as name(length))` means; undefined: there is none such. */
export function castType(
  name: string,
  length: number | undefined,
  from: ValueType,
): ValueType | undefined {
  const type = byName.get(name);
  if (type === undefined) return undefined;
  if (!isStringType(type))
    return length === undefined ? { type, bytes: typeWidth(type) } : undefined;
  if (length !== undefined) return length > 0 ? { type, bytes: length } : undefined;
  if (!isStringType(from.type)) return { type, bytes: TEXT_BYTES };
  // NCHAR counts characters, BINARY bytes.
  const isWider = from.type === SqlType.NCHAR && type === SqlType.BINARY;
  return { type, bytes: isWider ? from.bytes * NCHAR_WIDTH : from.bytes };
}

/** Takes everything; its result is what the statement says, so that the planner sets it. */
export const cast: ScalarFunction = {
  name: 'cast',
  doc: {
    usage: 'cast(x as type)',
    says: 'Converts to `int`, `bigint unsigned`, `double`, `bool`, `timestamp`, `varchar(20)`, `nchar(20)` and so on. Unconvertible and out-of-range values become NULL. Fractions and overlong strings are truncated.',
    example: "select cast(f as int), cast('12' as bigint), cast(a as varchar(8)) from t1 limit 1",
  },
  arity: [1, 1],
  result: ([x]) => x,
  evaluate([x], evaluation) {
    const { from, to, type } = evaluation;
    const { vector } = x!;
    if (vector.kind === 'f64' && isFloatType(type) && x!.type !== SqlType.TIMESTAMP)
      return type === SqlType.FLOAT ? rounded(vector.data, from, to) : vector;
    const builder = new ColumnBuilder(to, type);
    builder.appendValue(null, from);
    for (let i = from; i < to; i++) builder.appendValue(converted(x!, i, evaluation), 1);
    return builder.finish();
  },
};

function rounded(numbers: Float64Array, from: number, to: number): Vector {
  const data = new Float64Array(to);
  for (let i = from; i < to; i++) {
    const value = Math.fround(numbers[i]!);
    data[i] = value - value === 0 ? value : NaN;
  }
  return { kind: 'f64', data, nullCount: -1 };
}

function converted({ type: source, vector }: Argument, row: number, target: Evaluation): TagValue {
  const value = valueOf(vector, row);
  if (value === null) return null;
  if (isStringType(target.type)) return textOf(value, source, target);
  if (!(value instanceof Uint8Array)) return numberIn(target.type, value);
  const text = decoder.decode(value).trim();
  if (target.type === SqlType.TIMESTAMP)
    return ticksOfText(text, target.precision, target.zone) ?? null;
  if (target.type === SqlType.BOOL && /^(true|false)$/i.test(text))
    return text.toLowerCase() === 'true' ? 1 : 0;
  if (text === '' || Number.isNaN(Number(text))) return null;
  return numberIn(target.type, /^[+-]?\d+$/.test(text) ? BigInt(text) : Number(text));
}

/** A number as a value of a type; null where it has none such. */
function numberIn(type: SqlType, value: number | bigint): number | bigint | null {
  if (type === SqlType.BOOL) return Number(value) === 0 ? 0 : 1;
  if (isFloatType(type)) {
    const number = type === SqlType.FLOAT ? Math.fround(Number(value)) : Number(value);
    return Number.isFinite(number) ? number : null;
  }
  if (typeof value === 'number' && !Number.isFinite(value)) return null;
  const whole = typeof value === 'number' ? Math.trunc(value) : value;
  const bits = BigInt(typeWidth(type) * 8);
  // The last value of each type means NULL.
  const isUnsigned = isUnsignedType(type);
  const low = isUnsigned ? 0n : -(2n ** (bits - 1n)) + 1n;
  const high = isUnsigned ? 2n ** bits - 2n : 2n ** (bits - 1n) - 1n;
  if (whole < low || whole > high) return null;
  return Number.isSafeInteger(Number(whole)) ? Number(whole) + 0 : BigInt(whole);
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
  if (source === SqlType.BOOL) return value === 0 ? 'false' : 'true';
  if (source === SqlType.TIMESTAMP) return formatTimestamp(value, precision, zone);
  return source === SqlType.FLOAT ? shortestFloat(Number(value)) : String(value);
}
