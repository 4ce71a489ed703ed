/** What `show user privileges` allows a user. Pure. */
import type { Row } from './table.ts';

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
