/** What `show user privileges` allows a user. Pure. */
import { quoteName } from './quote.ts';
import type { Row } from './table.ts';

/** The server's own users, which cannot log in or be altered. */
export const INTERNAL_USERS: ReadonlySet<unknown> = new Set(['monitor', '_root']);

const WRITING: ReadonlySet<unknown> = new Set(['super', 'all', 'write']);

/** The object of a grant as SQL. `db` is `*` for all, and a condition is SQL already. */
export function grantObject(db: string, table: string, condition: string): string {
  const names = [db === '*' ? db : quoteName(db), table === '' ? '*' : quoteName(table)];
  return names.join('.') + (condition.trim() === '' ? '' : ` with ${condition.trim()}`);
}

/** Whether `user` may write to all of `db`; without one, to all databases, which statements about a whole database require. */
export function mayWrite(
  privileges: readonly Row[],
  user: string,
  db: string | undefined,
): boolean {
  return privileges.some(
    (row) =>
      row['user_name'] === user &&
      WRITING.has(row['privilege']) &&
      !row['table_name'] &&
      (row['db_name'] === 'all' || row['db_name'] === db),
  );
}

/** Whether `user` has grants, and all of them are on supertables, tables or views. */
export function hasOnlyTables(privileges: readonly Row[], user: string): boolean {
  const own = privileges.filter((row) => row['user_name'] === user);
  return own.length > 0 && own.every((row) => Boolean(row['table_name']));
}
