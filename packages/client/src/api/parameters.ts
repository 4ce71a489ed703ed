import { isDate, isUint8Array } from 'node:util/types';
import type { BoundLiteral, BoundValue } from '@tdnode/sql';
import { invalidCall, shown } from './errors.ts';
import { isJsonObject, printJson } from './json.ts';
import type { Parameter } from './types.ts';

/** Converts a program's parameters. Returns undefined if the statement has nothing to bind. */
export function boundValuesOf(
  sql: string,
  parameters: readonly Parameter[] = [],
): BoundValue[] | undefined {
  if (typeof sql !== 'string') throw invalidCall(`a statement is a string, not ${shown(sql)}`);
  if (!Array.isArray(parameters))
    throw invalidCall(`parameters are an array with a value for each ?, not ${shown(parameters)}`);
  if (parameters.length === 0 && !sql.includes('?')) return undefined;
  return Array.from(parameters, (value: unknown, index) => {
    if (!Array.isArray(value)) return literalOf(value, index);
    if (value.length === 0) throw invalidCall(`parameter ${index + 1} is an empty list`);
    return Array.from(value, (item) => literalOf(item, index));
  });
}

function literalOf(value: unknown, index: number): BoundLiteral {
  if (value === null) return { form: 'null', text: 'null' };
  if (typeof value === 'string') return stringOf(value);
  if (typeof value === 'boolean') return { form: 'bool', text: String(value) };
  if (typeof value === 'bigint') return { form: 'integer', text: String(value) };
  if (typeof value === 'number' && !Number.isNaN(value)) return numberOf(value);
  // As text, a time is right in every precision.
  if (isDate(value) && !Number.isNaN(value.getTime())) return stringOf(value.toISOString());
  if (isUint8Array(value)) return { form: 'bytes', text: Buffer.from(value).toString('latin1') };
  if (isJsonObject(value)) return stringOf(printJson(value));
  throw invalidCall(`parameter ${index + 1} is ${shown(value)}, which is no SQL value`);
}

function stringOf(text: string): BoundLiteral {
  return { form: 'string', text };
}

function numberOf(value: number): BoundLiteral {
  if (Object.is(value, -0)) return { form: 'number', text: '-0' };
  if (Number.isSafeInteger(value)) return { form: 'number', text: String(value) };
  if (!Number.isFinite(value)) return stringOf(String(value));
  // Written in full, a large double would be read as a different integer.
  return { form: 'float', text: Number.isInteger(value) ? value.toExponential() : String(value) };
}
