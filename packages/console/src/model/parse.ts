/** What the console needs to know about a statement that the user typed. Pure. */
import { TaosError, type SqlDialect } from '@tdnode/common';
import { parseStatement, printTableName, tablesOf, type Statement } from '@tdnode/sql';

/**
 * Parses a statement with the server's parser. Returns undefined if it is invalid, which the server
 * reports when it runs. The dialects differ in the values of strings, and in `delete` without `where`.
 */
export function tryParse(sql: string, dialect: SqlDialect = 2): Statement | undefined {
  try {
    return parseStatement(sql, { dialect });
  } catch (error) {
    if (error instanceof TaosError) return undefined;
    throw error;
  }
}

/** The tables that a select reads, as SQL; none for other statements. */
export function tablesReadBy(sql: string): string[] {
  const statement = tryParse(sql);
  return statement?.kind === 'select' ? tablesOf(statement).map(printTableName) : [];
}
