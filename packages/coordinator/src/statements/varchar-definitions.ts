/** TDengine 3's name of the type BINARY in table definitions. */
import { vectorValue, type Batch } from '@tdnode/common';
import { stringVector } from '@tdnode/query';
import type { Statement } from '@tdnode/sql';
import type { SqlResult } from '../sql-service.ts';

/** The column with the types, both in `describe` and in `show create table`. */
const TYPES_AT = 1;
/** The word BINARY, or quoted text, within which it is no type. */
const BINARY_OR_QUOTED = /\bBINARY\b|`[^`]*`?|'(?:[^'\\]|\\[^])*'?|"(?:[^"\\]|\\[^])*"?/g;

/** Calls the type BINARY VARCHAR, if the result is a table's definition. */
export function withVarchar({ kind }: Statement, result: SqlResult): SqlResult {
  if (kind !== 'describe' && kind !== 'showCreateTable') return result;
  if (result.kind !== 'rows' || Symbol.asyncIterator in result.batches) return result;
  const column = result.columns[TYPES_AT]!;
  let { bytes } = column;
  const batches = result.batches.map(({ rows, columns }): Batch => {
    const texts = Array.from({ length: rows }, (_, row) =>
      renamed(vectorValue(columns[TYPES_AT]!, row) as Uint8Array),
    );
    for (const text of texts) bytes = Math.max(bytes, text.length);
    return { rows, columns: columns.with(TYPES_AT, stringVector(texts, rows)) };
  });
  return { ...result, batches, columns: result.columns.with(TYPES_AT, { ...column, bytes }) };
}

function renamed(definition: Uint8Array): Uint8Array {
  const text = Buffer.from(definition).toString();
  return Buffer.from(
    text.replaceAll(BINARY_OR_QUOTED, (part) => (part === 'BINARY' ? 'VARCHAR' : part)),
  );
}
