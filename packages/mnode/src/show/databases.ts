/** `show databases`, `show create database`. */
import { userTableCount } from '../sdb/rollups.ts';
import { shownDatabases } from '../sdb/stranded.ts';
import {
  ErrorCode,
  ROOT_USER,
  TaosError,
  mayAccess,
  updateOf,
  type DbOptions,
} from '@tdnode/common';
import type { AdminResult, ResultColumn, Session } from '@tdnode/contracts';
import { printName, type ShowCreateDatabase } from '@tdnode/sql';
import { printRetention } from '../catalog/feed-retention.ts';
import { requireUser, stateOf, type Context } from '../context.ts';
import { printExpiry } from '../expiry/expiry-option.ts';
import { shownVgroups, type DbState } from '../sdb/db-state.ts';
import { int, rowsResult, smallint, text, time, tinyint, type Cell } from './rows.ts';

interface DbColumn {
  readonly column: ResultColumn;
  /** Whether only root sees the column. */
  readonly rootOnly: boolean;
  readonly cell: (db: DbState) => Cell;
}

const columns: readonly DbColumn[] = [
  { column: text('name', 32), rootOnly: false, cell: (db) => db.name },
  { column: time('created_time'), rootOnly: false, cell: (db) => db.created },
  { column: int('ntables'), rootOnly: false, cell: userTableCount },
  { column: int('vgroups'), rootOnly: true, cell: (db) => shownVgroups(db).length },
  { column: smallint('replica'), rootOnly: true, cell: (db) => db.options.replica },
  { column: smallint('quorum'), rootOnly: true, cell: (db) => db.options.quorum },
  { column: smallint('days'), rootOnly: true, cell: (db) => db.options.days },
  {
    column: text('keep0,keep1,keep(D)', 24),
    rootOnly: false,
    cell: (db) => db.options.keep.join(','),
  },
  { column: int('cache(MB)'), rootOnly: true, cell: (db) => db.options.cache },
  { column: int('blocks'), rootOnly: true, cell: (db) => db.options.blocks },
  { column: int('minrows'), rootOnly: true, cell: (db) => db.options.minRows },
  { column: int('maxrows'), rootOnly: true, cell: (db) => db.options.maxRows },
  { column: tinyint('wallevel'), rootOnly: true, cell: (db) => db.options.walLevel },
  { column: int('fsync'), rootOnly: true, cell: (db) => db.options.fsync },
  { column: tinyint('comp'), rootOnly: true, cell: (db) => db.options.comp },
  { column: tinyint('cachelast'), rootOnly: true, cell: (db) => db.options.cacheLast },
  { column: text('precision', 3), rootOnly: false, cell: (db) => db.options.precision },
  { column: tinyint('update'), rootOnly: false, cell: (db) => updateOf(db.options) },
  { column: text('status', 10), rootOnly: false, cell: () => 'ready' },
];

export function showDatabases(context: Context, session: Session): AdminResult {
  const shown = session.user === ROOT_USER ? columns : columns.filter((column) => !column.rootOnly);
  const user = requireUser(context, session.user);
  const seen = shownDatabases(stateOf(context)).filter(({ name }) =>
    mayAccess(user, { db: name, right: 'any' }),
  );
  const rows = seen.map((db) => shown.map((column) => column.cell(db)));
  return rowsResult(
    shown.map((column) => column.column),
    rows,
  );
}

/**
 * Dialect 2 lists the same options as TDengine 2.1. Dialect 3 lists all, so that the statement
 * depends on no defaults.
 */
export function showCreateDatabase(
  context: Context,
  statement: ShowCreateDatabase,
  { dialect }: Session,
): AdminResult {
  const db = stateOf(context).dbs.get(statement.name);
  if (db === undefined) {
    throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED, undefined, {
      detail: `there is no database ${statement.name}`,
    });
  }
  const { replica, quorum, days, blocks, future, vgroups } = db.options;
  const ahead = future === undefined ? '' : ` FUTURE ${future}`;
  const spread = vgroups === undefined ? '' : ` VGROUPS ${vgroups}`;
  const others = dialect !== 2 ? otherOptionsSql(db.options) : '';
  const sql = `CREATE DATABASE ${printName(db.name)} REPLICA ${replica} QUORUM ${quorum} DAYS ${days} BLOCKS ${blocks}${ahead}${spread}${others}${printRetention(db.feed)}${printExpiry(db)}`;
  return rowsResult(
    [text('Database', 32), text('Create Database', Buffer.byteLength(sql))],
    [[db.name, sql]],
  );
}

function otherOptionsSql(options: DbOptions): string {
  const { keep, cache, minRows, maxRows, walLevel, fsync, comp, cacheLast, precision } = options;
  return (
    ` KEEP ${keep[2]} CACHE ${cache} MINROWS ${minRows} MAXROWS ${maxRows} WAL ${walLevel} FSYNC ${fsync}` +
    ` COMP ${comp} CACHELAST ${cacheLast} PRECISION '${precision}' UPDATE ${updateOf(options)}`
  );
}
