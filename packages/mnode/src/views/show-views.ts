/** `show views` and `show create view`. */
import { mayAccess } from '@tdnode/common';
import { STORED_SQL_BYTES, type AdminResult, type Session } from '@tdnode/contracts';
import type { Show, ShowCreateView } from '@tdnode/sql';
import { requireDb, requireUser, stateOf, type Context } from '../context.ts';
import { nameFilter } from '../show/like.ts';
import { int, rowsResult, text, time, type Cell } from '../show/rows.ts';
import { requireView } from './views.ts';

const COLUMNS = [
  text('view_name', 192),
  text('db_name', 65),
  text('owner', 24),
  time('create_time'),
  text('default_db', 65),
  text('timezone', 256),
  int('dialect'),
  text('sql', STORED_SQL_BYTES),
];

/** The views that the user may read: in the named or current database, or else in all. */
export function showViews(context: Context, statement: Show, session: Session): AdminResult {
  const reader = requireUser(context, session.user);
  const wanted = statement.db ?? session.db;
  const accepts = nameFilter(statement.like);
  const rows: Cell[][] = [];
  for (const { name: db, views } of stateOf(context).dbs.values()) {
    if (db !== (wanted ?? db) || !mayAccess(reader, { db, right: 'read' })) continue;
    for (const { name, user, created, sessionDb, timezone, dialect, sql } of views.values())
      if (accepts?.(name) !== false)
        rows.push([name, db, user, created, sessionDb, timezone, dialect, sql]);
  }
  return rowsResult(COLUMNS, rows);
}

export function showCreateView(
  context: Context,
  { table }: ShowCreateView,
  session: Session,
): AdminResult {
  const { name, sql } = requireView(requireDb(context, table.db, session), table.name);
  return rowsResult(
    [text('View', 192), text('Create View', Buffer.byteLength(sql))],
    [[name, sql]],
  );
}
