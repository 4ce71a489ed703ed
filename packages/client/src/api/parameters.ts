import { isUtf8 } from 'node:buffer';
import { isDate, isUint8Array } from 'node:util/types';
import { exactText, varbinaryText } from '@tdnode/common';
import { fillPlaceholders, isInsertSelect, outlineOf, type BoundLiteral } from '@tdnode/sql';
import { invalidCall, shown } from './errors.ts';
import { isJsonObject, printJson } from './json.ts';
import type { Parameter } from './types.ts';

const HEX_PREFIX = '\\x';
/** These take no cast, or would put its hex digits into a BINARY column. */
const STORING_VERBS = new Set(['insert', 'import', 'update', 'create', 'alter']);

/** Replaces each `?` with a literal. The server's own lexer finds them, and its printer quotes the values. */
export function bind(sql: string, parameters: readonly Parameter[] = []): string | Buffer {
  if (typeof sql !== 'string') throw invalidCall(`a statement is a string, not ${shown(sql)}`);
  if (!Array.isArray(parameters))
    throw invalidCall(`parameters are an array with a value for each ?, not ${shown(parameters)}`);
  if (parameters.length === 0 && !sql.includes('?')) return sql;
  if (parameters.some(isUint8Array) && isInsertOfValues(sql)) return bindRaw(sql, parameters);
  const literals = Array.from(parameters, (value: unknown, index) =>
    Array.isArray(value)
      ? Array.from(value, (item) => literalOf(item, index))
      : literalOf(value, index),
  );
  const hasCast = literals.flat().some(({ form }) => form === 'expression');
  if (hasCast && STORING_VERBS.has(outlineOf(sql).verb))
    throw invalidCall(
      'only "insert … values" and writers store bytes that are not text; for VARBINARY, pass a string of \\x and hex digits',
    );
  return fillPlaceholders(sql, literals);
}

function isInsertOfValues(sql: string): boolean {
  return ['insert', 'import'].includes(outlineOf(sql).verb) && !isInsertSelect(sql);
}

/**
 * Such an insert takes no cast, but the server reads it as bytes, so its strings can hold any. It
 * is put together in Latin-1, where each character is one byte.
 */
function bindRaw(sql: string, parameters: readonly unknown[]): Buffer {
  const latin1 = (value: string | Uint8Array): string => Buffer.from(value).toString('latin1');
  const literals = Array.from(parameters, (value, index) => {
    if (!isUint8Array(value)) {
      const { form, text } = literalOf(value, index);
      return { form, text: latin1(text) };
    }
    const text = latin1(value);
    if (!text.startsWith(HEX_PREFIX)) return stringOf(text);
    throw invalidCall(
      `the bytes of parameter ${index + 1} begin with \\x, which an insert may read as hex digits: use a writer`,
    );
  });
  return Buffer.from(fillPlaceholders(latin1(sql), literals), 'latin1');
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

/** Text stands for the same bytes in every string type. Without a cast, hex digits would be text too. */
function bytesOf(bytes: Uint8Array): BoundLiteral {
  const text = exactText(bytes);
  if (isUtf8(bytes) && !text.startsWith(HEX_PREFIX)) return stringOf(text);
  const digits = varbinaryText(bytes);
  return { form: 'expression', text: `cast('${digits}' as varbinary(${digits.length}))` };
}
