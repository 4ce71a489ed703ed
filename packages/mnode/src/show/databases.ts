/** `show databases`, `show create database`. */
import { userTableCount } from '../sdb/rollups.ts';
import { shownDatabases } from '../sdb/stranded.ts';
import {
  DB_OPTIONS,
  ErrorCode,
  ROOT_USER,
  TaosError,
  exactSize,
  mayAccess,
  typeWidth,
  updateOf,
  type DbOption,
  type SeparateDbOption,
} from '@tdnode/common';
import type { AdminResult, ResultColumn, Session } from '@tdnode/contracts';
import { printName, type ShowCreateDatabase } from '@tdnode/sql';
import { requireUser, stateOf, type Context } from '../context.ts';
import { ListedTables } from '../rights/listed-tables.ts';
import { withGrantsInForce } from '../rights/logins.ts';
import { shownVgroups, type DbState } from '../sdb/db-state.ts';
import { int, rowsResult, text, time, type Cell } from './rows.ts';

interface DbColumn {
  readonly column: ResultColumn;
  /** Whether only root sees the column. */
  readonly rootOnly: boolean;
  /** `tables` is the number of those that the user may know of. */
  readonly cell: (db: DbState, tables: number) => Cell;
}

const columns: readonly DbColumn[] = [
  { column: text('name', 32), rootOnly: false, cell: (db) => db.name },
  { column: time('created_time'), rootOnly: false, cell: (db) => db.created },
  { column: int('ntables'), rootOnly: false, cell: (_db, tables) => tables },
  { column: int('vgroups'), rootOnly: true, cell: (db) => shownVgroups(db).length },
  ...DB_OPTIONS.flatMap(columnOf),
  { column: text('status', 10), rootOnly: false, cell: () => 'ready' },
];

const separateValues: Readonly<Record<SeparateDbOption, (db: DbState) => number>> = {
  wal_retention_period: ({ feed }) => feed.keep.ms / 1000,
  wal_retention_size: ({ feed }) => feed.keep.bytes / 1024,
  expire_tables: ({ expirySetAt }) => (expirySetAt === undefined ? 0 : 1),
};

function columnOf(option: DbOption): DbColumn[] {
  if (option.column === undefined) return [];
  const { name, type, bytes = typeWidth(type), isPublic = false } = option.column;
  const cell = (db: DbState): Cell =>
    option.syntax === 'keep' ? db.options.keep.join(',') : valueOf(db, option);
  return [{ column: { name, type, bytes }, rootOnly: !isPublic, cell }];
}

function valueOf(db: DbState, { name, field }: DbOption): Cell {
  if (field === undefined) return separateValues[name as SeparateDbOption](db);
  if (field === 'keep') return db.options.keep[2];
  return field === 'update' ? updateOf(db.options) : (db.options[field] ?? 0);
}

/** One row per database in which the user has any right. */
export async function showDatabases(context: Context, session: Session): Promise<AdminResult> {
  const shown = session.user === ROOT_USER ? columns : columns.filter((column) => !column.rootOnly);
  const user = withGrantsInForce(stateOf(context), requireUser(context, session.user));
  const seen = shownDatabases(stateOf(context)).filter(({ name }) =>
    mayAccess(user, { db: name, right: 'any', isPerTable: true }),
  );
  const rows: Cell[][] = [];
  for (const db of seen) {
    const listed = ListedTables.of(context, db, session);
    const tables = listed === undefined ? userTableCount(db) : await listed.count();
    rows.push(shown.map((column) => column.cell(db, tables)));
  }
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
  const printedIf = (when: DbOption['printed']): DbOption[] =>
    DB_OPTIONS.filter(({ printed }) => printed === when);
  const set = printedIf('if set').filter((option) => valueOf(db, option) !== 0);
  const options = [
    ...printedIf('always'),
    ...set.filter(({ field }) => field !== undefined),
    ...(dialect === 2 ? [] : printedIf('in dialect 3')),
    ...set.filter(({ field }) => field === undefined),
  ];
  const clauses = options.map((option) => clauseOf(option, valueOf(db, option)));
  const sql = `CREATE DATABASE ${printName(db.name)} ${clauses.join(' ')}`;
  return rowsResult(
    [text('Database', 32), text('Create Database', Buffer.byteLength(sql))],
    [[db.name, sql]],
  );
}

function clauseOf({ name, syntax }: DbOption, value: Cell): string {
  if (syntax === 'size') return `${name.toUpperCase()} ${exactSize(Number(value))}`;
  return `${name.toUpperCase()} ${typeof value === 'string' ? `'${value}'` : value}`;
}
