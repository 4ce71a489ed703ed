/** `show stables`, `show comments`, `show ttls` and `show vgroups`. */
import { TABLE_COMMENT_MAX, exactText } from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/contracts';
import type { Show } from '@tdnode/sql';
import { tableMeta } from '../catalog/tables.ts';
import { replicasInSync } from '../cluster/health.ts';
import { noSuchTable, requireShownDb, type Context } from '../context.ts';
import { shownRoleOf } from '../feed/log-filler.ts';
import { shownVgroups, userSupertables, type DbState } from '../sdb/db-state.ts';
import { nameFilter } from './like.ts';
import { int, rowsResult, smallint, text, time, type Cell } from './rows.ts';

const supertableColumns = [
  text('name', 193),
  time('created_time'),
  smallint('columns'),
  smallint('tags'),
  int('tables'),
];

export function showSupertables(context: Context, statement: Show, session: Session): AdminResult {
  const db = requireShownDb(context, statement.db, session);
  const accepts = nameFilter(statement.like);
  const rows: Cell[][] = [];
  for (const { name, created, schema, tables } of userSupertables(db)) {
    if (accepts !== undefined && !accepts(name)) continue;
    rows.push([name, created, schema.columns.length, schema.tags.length, tables]);
  }
  return rowsResult(supertableColumns, rows);
}

/** One row per supertable or table that has a comment. */
export function showComments(context: Context, statement: Show, session: Session): AdminResult {
  const { comments, supertables, tables } = requireShownDb(context, statement.db, session);
  const rows: Cell[][] = [];
  for (const { uid, name } of supertables.values())
    if (comments.has(uid)) rows.push([name, comments.get(uid)!]);
  if (rows.length < comments.size)
    tables.forEach((name, ordinal) => {
      const comment = comments.get(tables.uid(ordinal));
      if (comment !== undefined) rows.push([exactText(name), comment]);
    });
  return rowsResult([text('table_name', 193), text('comment', TABLE_COMMENT_MAX)], rows);
}

/** One row per table that has a `ttl`. */
export function showTtls(context: Context, statement: Show, session: Session): AdminResult {
  const { ttls, tables } = requireShownDb(context, statement.db, session);
  const rows: Cell[][] = [];
  if (ttls.size > 0)
    tables.forEach((name, ordinal) => {
      const ttl = ttls.get(tables.uid(ordinal));
      if (ttl !== undefined) rows.push([exactText(name), ttl.days, Math.floor(ttl.setAt)]);
    });
  return rowsResult([text('table_name', 193), int('ttl'), time('set_time')], rows);
}

/**
 * One row per vgroup. As in TDengine 2.1.2, `onlines` counts in-sync replicas, so a rolling restart
 * can proceed once all are counted.
 */
export function showVgroups(context: Context, statement: Show, session: Session): AdminResult {
  const db = requireShownDb(context, statement.db, session);
  const only = statement.table === undefined ? undefined : vgIdOf(db, statement.table);
  const { replica } = db.options;
  const width = Math.max(replica, ...shownVgroups(db).map(({ replicas }) => replicas.length));
  const columns = [int('vgId'), int('tables'), text('status', 8), int('onlines')];
  for (let i = 1; i <= width; i++) columns.push(smallint(`v${i}_dnode`), text(`v${i}_status`, 9));
  const rows: Cell[][] = [];
  for (const vgroup of shownVgroups(db)) {
    const { vgId, tables, replicas } = vgroup;
    if (only !== undefined && vgId !== only) continue;
    const roles = replicas.map((id) => shownRoleOf(context, { db, vgroup }, id));
    const onlines = replicasInSync(context, { db, vgroup });
    const row: Cell[] = [vgId, tables, 'ready', onlines];
    for (let i = 0; i < width; i++) row.push(replicas[i] ?? 0, roles[i] ?? 'offline');
    rows.push(row);
  }
  return rowsResult(columns, rows);
}

function vgIdOf(db: DbState, name: string): number {
  const meta = tableMeta(db, name);
  if (meta === undefined) throw noSuchTable(name);
  return meta.vgId;
}
