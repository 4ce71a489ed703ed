/**
 * The column names that TDengine 3's connectors expect for the few results that TDengine 2.1.2
 * names differently.
 */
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
