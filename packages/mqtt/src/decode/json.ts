/**
 * JSON with exact integers. `JSON.parse` rounds those beyond 2⁵³, so they are parsed as strings
 * that begin with half a surrogate pair, which no storable text has.
 */
import { parseShallowJson, replaceJsonNumbers } from '@tdnode/common';
import { MessageError } from './row.ts';

const MARK = '\ud800';
const MARKED = /^\ud800-?\d{16,40}$/;

/** An object or an array. */
export type Container = Readonly<Record<string, unknown>>;

/** Whether a value has members. */
export function isContainer(value: unknown): value is Container {
  return typeof value === 'object' && value !== null;
}

/** Whether a value is an object, and not an array. */
export function isObject(value: unknown): value is Container {
  return isContainer(value) && !Array.isArray(value);
}

/** Throws MessageError. */
export function parseExactJson(text: string): unknown {
  try {
    // The text as it was sent is parsed first, so that an error quotes that.
    const value = parseShallowJson(text);
    if (!/(?<![\d.])\d{16}/.test(text)) return value;
    return JSON.parse(
      replaceJsonNumbers(text, (number) => (isLong(number) ? `"${MARK}${number}"` : number)),
    );
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    const hint = /^\s*[[{]/.test(text) ? '' : '; other payloads need format value or format line';
    throw new MessageError(
      `the payload is not valid JSON: ${error.message.replace(/ is not valid JSON$/, '')}${hint}`,
    );
  }
}

/** Whether a number's text is an integer that a double might round. */
export function isLong(number: string): boolean {
  return /^[+-]?\d{16,40}$/.test(number) && !Number.isSafeInteger(Number(number));
}

/** A parsed value other than null as it is stored. A container becomes its JSON text. */
export function scalarOf(value: unknown): string | number | bigint | boolean {
  if (typeof value === 'string') return MARKED.test(value) ? BigInt(value.slice(1)) : value;
  if (isContainer(value)) return JSON.stringify(value).replaceAll(/"\\ud800(-?\d{16,40})"/g, '$1');
  return value as number | bigint | boolean;
}

/** The value at a path, or undefined. A dot separates two keys, or is part of one. */
export function valueAt(container: unknown, path: string): unknown {
  if (!isContainer(container)) return undefined;
  if (Object.hasOwn(container, path)) return container[path];
  for (let dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', dot + 1)) {
    const key = path.slice(0, dot);
    if (!Object.hasOwn(container, key)) continue;
    const value = valueAt(container[key], path.slice(dot + 1));
    if (value !== undefined) return value;
  }
  return undefined;
}
