/** `show views` and `show create view`. */
import { dialectName, isPostgresDialect, type SqlDialect } from '@tdnode/common';
import { STORED_SQL_BYTES, type AdminResult, type Session } from '@tdnode/contracts';
import type { Show, ShowCreateView } from '@tdnode/sql';
import { requireDb, stateOf, type Context } from '../context.ts';
import { TableRights } from '../rights/table-rights.ts';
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
  // Programs read this number. People read `dialect_name`.
  int('dialect'),
  text('sql', STORED_SQL_BYTES),
  text('dialect_name', 10),
];

/** The views that the user may read: in the named or current database, or else in all. */
export function showViews(context: Context, statement: Show, session: Session): AdminResult {
  const state = stateOf(context);
  const wanted = statement.db ?? session.db;
  const accepts = nameFilter(statement.like);
  const rows: Cell[][] = [];
  for (const db of state.dbs.values()) {
    if (db.name !== (wanted ?? db.name) || db.views.size === 0) continue;
    const rights = new TableRights(state, db, [session.user]);
    for (const view of db.views.values()) {
      const { name, user, created, sessionDb, timezone, dialect, sql } = view;
      if (accepts?.(name) !== false && rights.hasView(view, 'read'))
        rows.push([
          name,
          db.name,
          user,
          created,
          sessionDb,
          timezone,
          dialect,
          sql,
          shownName(dialect),
        ]);
    }
  }
  return rowsResult(COLUMNS, rows);
}

function shownName(dialect: SqlDialect): string {
  return isPostgresDialect(dialect) ? 'PostgreSQL' : dialectName(dialect);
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
