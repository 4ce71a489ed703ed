/** Parses the queries that the coordinator generates. */
import { assert } from '@tdnode/common';
import { parseStatement, type SelectStatement } from '@tdnode/sql';

/** The syntax tree of a text that is known to be a query. */
export function parseSelect(sql: string): SelectStatement {
  const statement = parseStatement(sql);
  assert(statement.kind === 'select', 'the text is a query');
  return statement;
}
