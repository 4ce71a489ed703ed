import { hasOnlyTables, mayWrite } from '../model/rights.ts';
import type { Row } from '../model/table.ts';
import type { Session } from '../net/session.ts';
import { useRows } from './list.tsx';

const EVERY_MS = 15_000;

/**
 * Returns whether to offer changes to a listed object, by the user's rights on its `db_name`. If
 * those cannot be read, changes are offered, and the server decides.
 */
export function useMayWrite(session: Session): (object: Row) => boolean {
  const { rows, errorMessage } = useRows(session, 'show user privileges', EVERY_MS);
  return (object) =>
    rows === undefined
      ? errorMessage !== ''
      : mayWrite(rows, session.user, String(object['db_name']));
}

/** The same for creating and dropping databases; undefined until the rights have been read. */
export function useMayManageDatabases(session: Session): boolean | undefined {
  const { rows, errorMessage } = useRows(session, 'show user privileges');
  if (errorMessage !== '') return true;
  return rows && mayWrite(rows, session.user, undefined);
}

/** Whether the user is known to have no right on any whole database. Such a user sees no vnode, and can undo nothing. */
export function useHasOnlyTables(session: Session): boolean {
  const { rows = [] } = useRows(session, 'show user privileges');
  return hasOnlyTables(rows, session.user);
}
