/** The tables that a statement names without a database, once each. */
import type { TableName } from '../ast/name.ts';
import { objectsIn } from '../ast/objects-in.ts';
import type { FromTable } from '../ast/query.ts';
import type { Statement } from '../ast/statement.ts';
import { insertOutlineOf } from '../prepared/insert-outline.ts';

type Named = TableName | FromTable;

/** Those of a parsed statement. */
export function unqualifiedTablesOf(statement: Statement): string[] {
  return unqualified([...objectsIn(statement)].filter(namesTable));
}

/** Those of an insert of values, which has no syntax tree. */
export function unqualifiedTablesOfInsert(sql: string): string[] {
  return unqualified(insertOutlineOf(sql).tables);
}

function namesTable(node: object): node is Named {
  return 'kind' in node && (node.kind === 'tableName' || node.kind === 'table');
}

function unqualified(tables: readonly Named[]): string[] {
  const names = tables.filter(({ db }) => db === undefined).map(({ name }) => name);
  return [...new Set(names)];
}
