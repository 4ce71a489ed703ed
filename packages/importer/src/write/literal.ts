/** Values as SQL literals. */
import { SqlType, varbinaryText } from '@tdnode/common';
import { quoteEscaped } from '@tdnode/sql';
import type { Value } from '../values/converters.ts';

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** The literal that stores a value in a column or tag of this type. */
export function literalOf(value: Value, type: SqlType): string {
  if (value === null) return 'NULL';
  if (value instanceof Uint8Array)
    return quoteEscaped(type === SqlType.VARBINARY ? varbinaryText(value) : decoder.decode(value));
  // A time that is left to the server is SQL already.
  if (typeof value === 'string') return type === SqlType.TIMESTAMP ? value : quoteEscaped(value);
  if (type === SqlType.BOOL) return String(value !== 0);
  if (value === Infinity || value === -Infinity) return `'${value}'`;
  return Object.is(value, -0) ? '-0.0' : String(value);
}
