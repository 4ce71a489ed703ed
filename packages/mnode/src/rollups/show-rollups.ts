/** `show tsmas` and `show create tsma`. */
import { STORED_SQL_BYTES, type AdminResult, type Session } from '@tdnode/contracts';
import { printRollupFunction, type Show, type ShowCreateRollup } from '@tdnode/sql';
import { requireDb, requireShownDb, type Context } from '../context.ts';
import { ListedTables } from '../rights/listed-tables.ts';
import { createSqlOf, namedCalls, rollupOf, rollupsOf } from '../sdb/rollups.ts';
import { bigint, int, rowsResult, text, time } from '../show/rows.ts';
import { noSuchRollup, requireRollup } from './rollup-statements.ts';

/** Those up to `func_list` are TDengine 3's. */
const COLUMNS = [
  text('tsma_name', 192),
  text('db_name', 65),
  text('table_name', 192),
  text('target_db', 65),
  text('target_stb', 192),
  text('stream_name', 192),
  time('create_time'),
  text('interval', 24),
  text('create_sql', STORED_SQL_BYTES),
  text('func_list', STORED_SQL_BYTES),
  text('base_tsma', 192),
  int('keep'),
  text('timezone', 256),
  bigint('uid'),
];

/** One row per rollup of a database, each after its base. */
export function showRollups(context: Context, statement: Show, session: Session): AdminResult {
  const db = requireShownDb(context, statement.db, session);
  const listed = ListedTables.of(context, db, session);
  const shown = rollupsOf(db).filter(({ source }) => listed?.hasSchema(source) !== false);
  const rows = shown.map((rollup) => {
    const { name, source, table, stream, definition } = rollup;
    return [
      name,
      db.name,
      source.name,
      db.name,
      table.name,
      name,
      stream.created,
      definition.interval,
      createSqlOf(db, rollup),
      namedCalls(source, definition.functions).map(printRollupFunction).join(', '),
      rollupOf(db, definition.baseUid)?.name ?? '',
      rollup.keepDays,
      stream.timezone,
      table.uid,
    ];
  });
  return rowsResult(COLUMNS, rows);
}

/** The statement has the current names and `keep`. */
export function showCreateRollup(
  context: Context,
  { rollup }: ShowCreateRollup,
  session: Session,
): AdminResult {
  const db = requireDb(context, rollup.db, session);
  const found = requireRollup(db, rollup.name);
  if (ListedTables.of(context, db, session)?.hasSchema(found.source) === false)
    throw noSuchRollup(db, rollup.name);
  const sql = createSqlOf(db, found);
  return rowsResult(
    [text('Tsma', 192), text('Create Tsma', Buffer.byteLength(sql))],
    [[rollup.name, sql]],
  );
}
