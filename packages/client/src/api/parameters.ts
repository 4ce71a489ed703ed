import { isUtf8 } from 'node:buffer';
import { isDate, isUint8Array } from 'node:util/types';
import { exactText, varbinaryText } from '@tdnode/common';
import { fillPlaceholders, type BoundLiteral } from '@tdnode/sql';
import { invalidCall, shown } from './errors.ts';
import { isJsonObject, printJson } from './json.ts';
import type { Parameter } from './types.ts';

/** Replaces each `?` with a literal. The server's own lexer finds them, and its printer quotes the values. */
export function bind(sql: string, parameters: readonly Parameter[] = []): string {
  if (typeof sql !== 'string') throw invalidCall(`a statement is a string, not ${shown(sql)}`);
  if (!Array.isArray(parameters))
    throw invalidCall(`parameters are an array with a value for each ?, not ${shown(parameters)}`);
  if (parameters.length === 0 && !sql.includes('?')) return sql;
  const literals = Array.from(parameters, (value: unknown, index) =>
    Array.isArray(value)
      ? Array.from(value, (item) => literalOf(item, index))
      : literalOf(value, index),
  );
  return fillPlaceholders(sql, literals);
}

function literalOf(value: unknown, index: number): BoundLiteral {
  if (value === null) return { form: 'null', text: 'null' };
  if (typeof value === 'string') return stringOf(value);
  if (typeof value === 'boolean') return { form: 'bool', text: String(value) };
  if (typeof value === 'bigint') return { form: 'integer', text: String(value) };
  if (typeof value === 'number' && !Number.isNaN(value)) return numberOf(value);
  // As text, a time is right in every precision.
  if (isDate(value) && !Number.isNaN(value.getTime())) return stringOf(value.toISOString());
  if (isUint8Array(value)) return bytesOf(value);
  if (isJsonObject(value)) return stringOf(printJson(value));
  throw invalidCall(`parameter ${index + 1} is ${shown(value)}, which is no SQL value`);
}

function stringOf(text: string): BoundLiteral {
  return { form: 'string', text };
}

function numberOf(value: number): BoundLiteral {
  if (Object.is(value, -0)) return { form: 'integer', text: '-0' };
  if (Number.isSafeInteger(value)) return { form: 'integer', text: String(value) };
  if (!Number.isFinite(value)) return stringOf(String(value));
  // Written in full, a large double would be read as a different integer.
  return { form: 'float', text: Number.isInteger(value) ? value.toExponential() : String(value) };
}

/** Only VARBINARY reads hex digits, whereas text stands for the same bytes in every string type. */
function bytesOf(bytes: Uint8Array): BoundLiteral {
  const text = exactText(bytes);
  return stringOf(isUtf8(bytes) && !text.startsWith('\\x') ? text : varbinaryText(bytes));
}
