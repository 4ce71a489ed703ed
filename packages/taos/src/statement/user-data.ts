import { TaosError, type SqlDialect } from '@tdnode/common';
import { SYSTEM_DATABASES, outlineOf, parseStatement, tablesOf } from '@tdnode/sql';

/**
 * Whether a statement's result is rows of users' tables, whose strings the shell may cut. Any other
 * result is the server's own answer: a token, a plan, a definition, a list, or a select from a
 * system table or from none. `db` is the database in use.
 */
export function returnsUserData(
  sql: string,
  db: string | undefined,
  dialect: SqlDialect = 2,
): boolean {
  if (outlineOf(sql).verb === 'subscribe') return true;
  try {
    const statement = parseStatement(sql, { dialect });
    if (statement.kind !== 'select') return false;
    const databases = tablesOf(statement).map((table) => table.db ?? db ?? '');
    return databases.length > 0 && !databases.some((name) => SYSTEM_DATABASES.includes(name));
  } catch (error) {
    // The server has run it, so it is the syntax of a newer release. Printing all loses nothing.
    if (error instanceof TaosError) return false;
    throw error;
  }
}
