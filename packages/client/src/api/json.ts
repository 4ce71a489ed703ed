/** JSON values with exact integers. A value is a scalar, or an object of scalars. */
import { replaceJsonNumbers } from '@tdnode/common';
import { invalidCall, shown } from './errors.ts';
import type { JsonObject, Value } from './types.ts';

/** The integers that the server keeps exactly, and a double may not. */
const LONG_INTEGER = /^-?\d{16,20}$/u;

/** Like `JSON.parse`, but an integer beyond ±2⁵³ becomes a bigint. */
export function parseJson(text: string): Value {
  // No value has arrays, so one can mark such an integer.
  const marked = replaceJsonNumbers(text, (number) =>
    LONG_INTEGER.test(number) && !Number.isSafeInteger(Number(number)) ? `["${number}"]` : number,
  );
  return JSON.parse(marked, (_key, value: unknown) =>
    Array.isArray(value) ? BigInt(value[0] as string) : value,
  ) as Value;
}

/** Whether a value is an object with nothing but properties, unlike a Map or a Promise. */
export function isJsonObject(value: unknown): value is JsonObject {
  return Object.prototype.toString.call(value) === '[object Object]';
}

/** Like `JSON.stringify`, but members may be bigints, and no number turns into `null`. */
export function printJson(object: JsonObject): string {
  const members: string[] = [];
  for (const [key, value] of Object.entries(object)) {
    if (typeof value === 'number' && !Number.isFinite(value))
      throw invalidCall(`the JSON key ${shown(key)} cannot hold ${value}`);
    const text = typeof value === 'bigint' ? String(value) : JSON.stringify(value);
    if (text !== undefined) members.push(`${JSON.stringify(key)}:${text}`);
  }
  return `{${members.join(',')}}`;
}
