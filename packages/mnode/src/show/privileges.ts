/** `show user privileges`, with the columns of TDengine 3. Only super users see other users. */
import { ALL_DATABASES } from '@tdnode/common';
import type { AdminResult, Session, UserState } from '@tdnode/contracts';
import { requireUser, stateOf, type Context } from '../context.ts';
import { rowsResult, text, type Cell } from './rows.ts';

const columns = [
  text('user_name', 24),
  text('privilege', 10),
  text('db_name', 65),
  text('table_name', 193),
  text('condition', 16),
  text('notes', 64),
];

export function showPrivileges(context: Context, session: Session): AdminResult {
  const caller = requireUser(context, session.user);
  const users = caller.privilege === 'super' ? [...stateOf(context).users.values()] : [caller];
  return rowsResult(
    columns,
    users.flatMap((user) =>
      rightsOf(user).map(([privilege, db]) => [
        user.name,
        privilege,
        db === ALL_DATABASES ? 'all' : db,
        '',
        '',
        '',
      ]),
    ),
  );
}

/** `super` allows everything; `all` means read and write. */
function rightsOf({ privilege, grants }: UserState): [privilege: Cell, db: string][] {
  if (privilege === 'super') return [['super', ALL_DATABASES]];
  if (grants === undefined) return [[privilege === 'writable' ? 'all' : 'read', ALL_DATABASES]];
  return grants.map(({ db, read, write }) => {
    if (read && write) return ['all', db];
    return [read ? 'read' : 'write', db];
  });
}
