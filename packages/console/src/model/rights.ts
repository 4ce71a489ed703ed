/** What `show user privileges` allows a user. Pure. */
import type { Row } from './table.ts';

/** The server's own users, which cannot log in or be altered. */
export const INTERNAL_USERS: ReadonlySet<unknown> = new Set(['monitor', '_root']);

/** Whether `user` may write to `db`; without one, to all databases, which statements about a whole database require. */
export function mayWrite(
  privileges: readonly Row[],
  user: string,
  db: string | undefined,
): boolean {
  return privileges.some(
    (row) =>
      row['user_name'] === user &&
      row['privilege'] !== 'read' &&
      (row['db_name'] === 'all' || row['db_name'] === db),
  );
}
