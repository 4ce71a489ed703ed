/**
 * Reads JSON values from their canonical text: a tag's object, or one of its strings, numbers and
 * booleans. JSON's null is SQL's NULL.
 */
import { isNullString, type Vector } from '@tdnode/common';

/** A JSON string is its UTF-8 bytes; an object is its canonical text, as a JavaScript string. */
export type JsonValue = boolean | number | bigint | Uint8Array | string;

const QUOTE = 34;
const COMMA = 44;
const BACKSLASH = 92;
const OPEN_BRACE = 123;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** The value that a canonical text spells. */
export function jsonValueOf(bytes: Uint8Array): JsonValue {
  if (bytes[0] === QUOTE && !bytes.includes(BACKSLASH)) return bytes.subarray(1, -1);
  const text = decoder.decode(bytes);
  if (bytes[0] === OPEN_BRACE) return text;
  const value = JSON.parse(text) as string | number | boolean;
  if (typeof value === 'string') return encoder.encode(value);
  return Number.isSafeInteger(value) || !/^-?\d+$/.test(text) ? value : BigInt(text);
}

/**
 * Reads a JSON vector through `convert`. The rows of one table repeat its tag, so a value equal to
 * the last is not decoded again.
 */
export function jsonReader<T>(
  vector: Vector,
  convert: (value: JsonValue) => T,
): (row: number) => T | null {
  if (vector.kind !== 'str') return () => null;
  const { bytes, offsets } = vector;
  let text: Uint8Array = new Uint8Array(0);
  let value: T | null = null;
  return (row) => {
    if (isNullString(vector, row)) return null;
    const [from, to] = [offsets[row]!, offsets[row + 1]!];
    if (!isSame(text, bytes, from, to)) {
      text = bytes.subarray(from, to);
      value = convert(jsonValueOf(text));
    }
    return value;
  };
}

/**
 * Where the value of a key begins in the JSON text `[from, to)`; -1 if it is not an object with
 * that key. The key is in quotes.
 */
export function findMember(bytes: Uint8Array, from: number, to: number, key: Uint8Array): number {
  if (bytes[from] !== OPEN_BRACE) return -1;
  for (let at = from + 1; at < to;) {
    const colon = endOfValue(bytes, at, to);
    if (isSame(key, bytes, at, colon)) return colon + 1;
    at = endOfValue(bytes, colon + 1, to) + 1;
  }
  return -1;
}

/** The position after the key or value at `from`, in an object that ends at `to`. */
export function endOfValue(bytes: Uint8Array, from: number, to: number): number {
  let at = from + 1;
  if (bytes[from] !== QUOTE) {
    while (at < to - 1 && bytes[at] !== COMMA) at++;
    return at;
  }
  while (at < to && bytes[at] !== QUOTE) at += bytes[at] === BACKSLASH ? 2 : 1;
  return at + 1;
}

function isSame(text: Uint8Array, bytes: Uint8Array, from: number, to: number): boolean {
  if (text.length !== to - from) return false;
  for (let i = 0; i < text.length; i++) if (text[i] !== bytes[from + i]) return false;
  return true;
}

/** Values of one kind can be compared; kinds sort in this order. */
export function kindOf(value: JsonValue): 0 | 1 | 2 | 3 {
  if (typeof value === 'boolean') return 0;
  if (typeof value === 'string') return 3;
  return value instanceof Uint8Array ? 2 : 1;
}
