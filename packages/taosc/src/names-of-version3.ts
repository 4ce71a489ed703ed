/**
 * The column names that TDengine 3's connectors expect for the few results that TDengine 2.1.2
 * names differently.
 */
import { printStatement, type Statement } from '@tdnode/sql';
import type { SqlResult } from './sql-service.ts';

/** Adds `tdengine3Names` to a statement's result if the names differ. */
export function withVersion3Names(statement: Statement, result: SqlResult): SqlResult {
  if (result.kind !== 'rows') return result;
  const { columns } = result;
  if (statement.kind === 'describe')
    return { ...result, version3Names: columns.map(({ name }) => name.toLowerCase()) };
  if (statement.kind === 'show' && statement.what === 'stables' && statement.db !== undefined)
    return { ...result, version3Names: ['stable_name'] };
  const isPing =
    statement.kind === 'select' &&
    columns[0]?.name === 'server_status()' &&
    printStatement(statement) === 'select 1';
  return isPing ? { ...result, version3Names: ['1'] } : result;
}

/** Renames the columns for a client that gets TDengine 3's response format. */
export function namedAsVersion3(result: SqlResult): SqlResult {
  if (result.kind !== 'rows' || result.version3Names === undefined) return result;
  const names = result.version3Names;
  const columns = result.columns.map((column, i) => ({ ...column, name: names[i] ?? column.name }));
  return { ...result, columns };
}
