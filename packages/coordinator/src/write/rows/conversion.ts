/**
 * Whether a value can be stored in a column or tag without changing it. Rounding to FLOAT is the
 * one change allowed.
 */
import { isUtf8 } from 'node:buffer';
import {
  SqlType,
  holdsNumber,
  isStringType,
  jsonTagOf,
  lengthAs,
  sqlTypes,
  typeName,
  type Column,
  type TagValue,
} from '@tdnode/common';

/**
 * Returns why a column of this type cannot hold a number, as a phrase to follow its name, or
 * undefined if it can.
 */
export function numberMismatch(value: number | bigint, type: SqlType): string | undefined {
  if (holdsNumber(type, value, 'as-written')) return undefined;
  const { range, name } = sqlTypes[type];
  const isInteger = typeof value === 'bigint' || Number.isInteger(value);
  return range !== undefined && isInteger
    ? `takes ${range[0]} to ${range[1]}, not ${value}`
    : `is ${name} and cannot hold ${value}`;
}

/** Like `numberMismatch`, for a string. */
export function stringMismatch(text: Uint8Array, { type, bytes }: Column): string | undefined {
  if (type === SqlType.NCHAR && !isUtf8(text)) return 'is NCHAR, and the value is not valid UTF-8';
  const length = lengthAs(type, text);
  return length > bytes
    ? `is ${typeName(type)}(${bytes}), and the value has length ${length}: string data overflow`
    : undefined;
}

/** A tag's value as it is stored, or the reason why it cannot be. */
export type ConvertedTag = { readonly value: TagValue } | { readonly reason: string };

/**
 * Converts a value to a tag's type. Protocols send all tags as strings, so a string may spell a
 * number or a boolean.
 */
export function convertTag(value: TagValue | string, tag: Column): ConvertedTag {
  if (value === null) return { value };
  if (isStringType(tag.type)) {
    const text = value instanceof Uint8Array ? value : Buffer.from(String(value));
    if (tag.type !== SqlType.JSON) return checked(text, stringMismatch(text, tag), tag);
    const json = jsonTagOf(text);
    return json.reason === undefined ? json : { reason: `tag "${tag.name}": ${json.reason}` };
  }
  const given = value instanceof Uint8Array ? Buffer.from(value).toString() : value;
  const number = typeof given === 'string' ? numberIn(given, tag.type) : given;
  if (number === undefined)
    return checked(null, `is ${typeName(tag.type)} and cannot hold "${given}"`, tag);
  const misfit = numberMismatch(number, tag.type);
  return checked(misfit === undefined ? storedNumber(number, tag.type) : null, misfit, tag);
}

function checked(value: TagValue, misfit: string | undefined, { name }: Column): ConvertedTag {
  return misfit === undefined ? { value } : { reason: `tag "${name}" ${misfit}` };
}

function storedNumber(value: number | bigint, type: SqlType): TagValue {
  const double = Number(value);
  if (Number.isNaN(double)) return null;
  if (type === SqlType.FLOAT) return Math.fround(double);
  if (type === SqlType.DOUBLE) return double;
  return Number.isSafeInteger(double) ? double + 0 : BigInt(value);
}

function numberIn(text: string, type: SqlType): number | bigint | undefined {
  if (type === SqlType.BOOL && /^(t|true|f|false)$/iu.test(text)) return /^t/iu.test(text) ? 1 : 0;
  const integer = /^\+?(-?\d{1,40})(\.0*)?$/u.exec(text)?.[1];
  if (integer !== undefined) return BigInt(integer);
  if (sqlTypes[type].family !== 'float') return undefined;
  const isDecimal = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/iu.test(text);
  return isDecimal && Number.isFinite(Number(text)) ? Number(text) : undefined;
}
