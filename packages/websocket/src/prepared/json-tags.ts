import { replaceJsonNumbers, SqlType, invalidOperation, type Column } from '@tdnode/common';
import type { TextMessage } from '../messages.ts';
import type { BoundColumn } from './bound-column.ts';

/**
 * Reads the values of a JSON `set_tags`. Each is bound as text, which the write converts exactly to
 * its tag's type or refuses. Throws TaosError 512.
 */
export function readJsonTags({ args, text }: TextMessage, tags: readonly Column[]): BoundColumn[] {
  const values: unknown = args['tags'];
  if (!Array.isArray(values) || values.length !== tags.length)
    throw invalidOperation('invalid parameters', `tags must be a list of ${tags.length} values`);
  const digits = values.some((value) => typeof value === 'number') ? tagsAsWritten(text) : [];
  return tags.map((tag, i) => {
    const value: unknown = values[i];
    const data = bytesOf(typeof value === 'number' ? digits[i] : value, tag);
    const nulls = Uint8Array.of(value === null ? 1 : 0);
    return { type: SqlType.BINARY, rows: 1, nulls, data, ends: Uint32Array.of(data.length) };
  });
}

/** The request's tags with numbers as strings, because `JSON.parse` rounds long integers. */
function tagsAsWritten(text: string): unknown[] {
  const quoted = replaceJsonNumbers(text, (number) => `"${number}"`);
  return (JSON.parse(quoted) as { args: { tags: unknown[] } }).args.tags;
}

function bytesOf(value: unknown, { name, type }: Column): Uint8Array {
  if (value === null) return new Uint8Array(0);
  if (typeof value !== 'string' && typeof value !== 'boolean')
    throw invalidOperation(
      'invalid tag value',
      `tag "${name}" is an object or a list; send it as a string`,
    );
  if (type !== SqlType.VARBINARY) return Buffer.from(String(value));
  const bytes = Buffer.from(String(value), 'hex');
  if (bytes.length * 2 === String(value).length) return bytes;
  throw invalidOperation(
    'invalid tag value',
    `tag "${name}" is VARBINARY, and must be sent in hexadecimal`,
  );
}
