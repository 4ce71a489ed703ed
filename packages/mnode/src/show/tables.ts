/** `show stables`, `show comments`, `show ttls` and `show vgroups`. */
import { TABLE_COMMENT_MAX, runInSlices, sortInSteps } from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/contracts';
import type { Show } from '@tdnode/sql';
import { tableMeta } from '../catalog/tables.ts';
import { replicasInSync } from '../cluster/health.ts';
import { noSuchTable, requireShownDb, type Context } from '../context.ts';
import { shownRoleOf } from '../feed/log-filler.ts';
import { ListedTables } from '../rights/listed-tables.ts';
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

/** One row per supertable. */
export async function showSupertables(
  context: Context,
  statement: Show,
  session: Session,
): Promise<AdminResult> {
  const db = requireShownDb(context, statement.db, session);
  const listed = ListedTables.of(context, db, session);
  const accepts = nameFilter(statement.like);
  const rows: Cell[][] = [];
  for (const supertable of userSupertables(db)) {
    const { name, created, schema } = supertable;
    if (accepts?.(name) === false || listed?.hasSchema(supertable) === false) continue;
    const tables = listed === undefined ? supertable.tables : await listed.count(supertable);
    rows.push([name, created, schema.columns.length, schema.tags.length, tables]);
  }
  return rowsResult(supertableColumns, rows);
}

/** One row per supertable or table that has a comment. */
export async function showComments(
  context: Context,
  statement: Show,
  session: Session,
): Promise<AdminResult> {
  const db = requireShownDb(context, statement.db, session);
  const { comments, supertables } = db;
  const listed = ListedTables.of(context, db, session);
  const rows: Cell[][] = [];
  for (const supertable of supertables.values())
    if (comments.has(supertable.uid) && listed?.hasSchema(supertable) !== false)
      rows.push([supertable.name, comments.get(supertable.uid)!]);
  if (rows.length < comments.size)
    for (const row of await tablesWith(comments, db, listed)) rows.push(row);
  return rowsResult([text('table_name', 193), text('comment', TABLE_COMMENT_MAX)], rows);
}

/** One row per table that has a `ttl`. */
export async function showTtls(
  context: Context,
  statement: Show,
  session: Session,
): Promise<AdminResult> {
  const db = requireShownDb(context, statement.db, session);
  const listed = ListedTables.of(context, db, session);
  const tables = db.ttls.size === 0 ? [] : await tablesWith(db.ttls, db, listed);
  const rows = tables.map(([name, { days, setAt }]) => [name, days, Math.floor(setAt)]);
  return rowsResult([text('table_name', 193), int('ttl'), time('set_time')], rows);
}

/** One row per supertable that has `schema_lock 1`. */
export function showSchemaLocks(context: Context, statement: Show, session: Session): AdminResult {
  const db = requireShownDb(context, statement.db, session);
  const listed = ListedTables.of(context, db, session);
  const rows = [...db.supertables.values()]
    .filter((supertable) => supertable.isLocked === true && listed?.hasSchema(supertable) !== false)
    .map(({ name }) => [name, 1]);
  return rowsResult([text('table_name', 193), int('schema_lock')], rows);
}

/** The names of the listed tables whose uids have a value, each with that value. */
async function tablesWith<Value>(
  values: ReadonlyMap<number, Value>,
  { tables }: DbState,
  listed: ListedTables | undefined,
): Promise<[name: string, value: Value][]> {
  const isListed = await listed?.test();
  const found: [string, Value][] = [];
  const list = tables.list();
  const uids = await runInSlices(sortInSteps(Float64Array.from(values.keys())));
  const pages = list.pages.filter((page) => page.mayHaveAny(uids));
  await list.inPages(pages).visit((table) => {
    const value = values.get(table.uid);
    if (value !== undefined && isListed?.(table) !== false) found.push([table.text, value]);
  });
  return found;
}

/**
 * One row per vgroup. As in TDengine 2.1.2, `onlines` counts in-sync replicas, so a rolling restart
 * can proceed once all are counted.
 */
export async function showVgroups(
  context: Context,
  statement: Show,
  session: Session,
): Promise<AdminResult> {
  const db = requireShownDb(context, statement.db, session);
  const only = statement.table === undefined ? undefined : vgIdOf(db, statement.table);
  const listed = ListedTables.of(context, db, session);
  const counts = await listed?.countByVgroup();
  const { replica } = db.options;
  const width = Math.max(replica, ...shownVgroups(db).map(({ replicas }) => replicas.length));
  const columns = [int('vgId'), int('tables'), text('status', 8), int('onlines')];
  for (let i = 1; i <= width; i++) columns.push(smallint(`v${i}_dnode`), text(`v${i}_status`, 9));
  const rows: Cell[][] = [];
  for (const vgroup of shownVgroups(db)) {
    const { vgId, replicas } = vgroup;
    const tables = listed === undefined ? vgroup.tables : (counts?.get(vgId) ?? NaN);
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
