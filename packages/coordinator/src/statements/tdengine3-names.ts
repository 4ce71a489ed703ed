/**
 * The names that TDengine 3's connectors expect for the few results that TDengine 2.1.2
 * names differently.
 */
import { vectorValue, type Batch } from '@tdnode/common';
import { stringVector } from '@tdnode/query';
import { printStatement, type Statement } from '@tdnode/sql';
import type { SqlResult } from '../sql-service.ts';

/** Adds `tdengine3Names` to a statement's result if the names differ. */
export function withTdengine3Names(statement: Statement, result: SqlResult): SqlResult {
  if (result.kind !== 'rows') return result;
  const { columns } = result;
  if (statement.kind === 'describe')
    return { ...result, tdengine3Names: columns.map(({ name }) => name.toLowerCase()) };
  if (statement.kind === 'show' && statement.what === 'stables' && statement.db !== undefined)
    return { ...result, tdengine3Names: ['stable_name'] };
  const isPing =
    statement.kind === 'select' &&
    columns[0]?.name === 'server_status()' &&
    printStatement(statement) === 'select 1';
  return isPing ? { ...result, tdengine3Names: ['1'] } : result;
}

/** Renames the columns for a client that gets TDengine 3's response format. */
export function applyTdengine3Names(result: SqlResult): SqlResult {
  if (result.kind !== 'rows' || result.tdengine3Names === undefined) return result;
  const names = result.tdengine3Names;
  const columns = result.columns.map((column, i) => ({ ...column, name: names[i] ?? column.name }));
  return { ...result, columns };
}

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
