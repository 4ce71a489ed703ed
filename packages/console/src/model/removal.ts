/** Recognizes statements that remove or overwrite something, and writes the statements that undo a drop or make it final. Pure. */
import type { AlterDatabase, AlterTable, Statement } from '@tdnode/sql';
import { verbOf } from './first-tokens.ts';
import { tryParse } from './parse.ts';
import { quoteName } from './quote.ts';

/** A database, supertable, table or rollup. */
export interface DataObject {
  readonly kind: 'database' | 'stable' | 'table' | 'tsma';
  /** The database of a table; undefined for a database, and if the statement names none. */
  readonly db: string | undefined;
  readonly name: string;
}

/** What a statement that must be confirmed removes. */
export type Removal =
  | { readonly kind: 'drop'; readonly objects: readonly DataObject[] }
  /** Without an object, everything that is dropped. */
  | { readonly kind: 'purge'; readonly object: DataObject | undefined }
  /** `source` is the statement's text after `from`. */
  | { readonly kind: 'delete' | 'dropTables'; readonly object: DataObject; readonly source: string }
  /** `source` is as for `delete`. `name` is the first column or tag that is set. */
  | {
      readonly kind: 'update';
      readonly object: DataObject;
      readonly source: string;
      readonly name: string;
    }
  | { readonly kind: 'dropView'; readonly object: DataObject }
  | { readonly kind: 'dropColumn' | 'dropTag'; readonly object: DataObject; readonly name: string }
  | { readonly kind: 'keep'; readonly object: DataObject; readonly days: number }
  /** `other` removes no rows of a table, or could not be parsed. */
  | { readonly kind: 'dropVgroup' | 'dropDnode' | 'split' | 'undoLast' | 'other' };

/** Any statement with one of these verbs is confirmed, even if this version does not know it. */
const REMOVING_VERBS: ReadonlySet<string> = new Set(['drop', 'purge', 'delete', 'update']);

/** Undefined if the statement needs no confirmation. `db` is the database of unqualified names. */
export function removalOf(sql: string, db?: string): Removal | undefined {
  const statement = tryParse(sql) ?? tryParse(sql, 3);
  const known = statement && removalOfParsed(statement, sql, db);
  return known ?? (REMOVING_VERBS.has(verbOf(sql)) ? { kind: 'other' } : undefined);
}

function objectOf(
  kind: DataObject['kind'],
  named: { readonly db?: string | undefined; readonly name: string },
  db?: string,
): DataObject {
  return { kind, db: kind === 'database' ? undefined : (named.db ?? db), name: named.name };
}

function removalOfParsed(statement: Statement, sql: string, db?: string): Removal | undefined {
  const { kind } = statement;
  if (kind === 'dropDatabase') return { kind: 'drop', objects: [objectOf('database', statement)] };
  if (kind === 'dropTable') {
    const what = statement.isSupertable ? 'stable' : 'table';
    return {
      kind: 'drop',
      objects: statement.entries.map(({ table }) => objectOf(what, table, db)),
    };
  }
  if (kind === 'dropView') return { kind, object: objectOf('table', statement.table, db) };
  if (kind === 'purge') {
    const { object } = statement;
    return { kind, object: object && objectOf(object.what, object, db) };
  }
  if (kind === 'delete' || kind === 'dropTables') {
    const { table, end } = statement;
    return { kind, object: objectOf('table', table, db), source: sql.slice(table.start, end) };
  }
  if (kind === 'update') {
    const { table, assignments, whereAt, end } = statement;
    const source = `${sql.slice(table.start, table.end)} ${sql.slice(whereAt, end)}`;
    return { kind, object: objectOf('table', table, db), source, name: assignments[0]!.name };
  }
  if (kind === 'alterTable') return removalInTable(statement, db);
  if (kind === 'alterDatabase') return removalInDatabase(statement);
  if (kind === 'dropVgroup' || kind === 'dropDnode') return { kind };
  if (kind === 'splitVgroup' || kind === 'balanceDatabase') return { kind: 'split' };
  // `undo last into …` only copies rows, so it needs no confirmation.
  if (kind === 'undo' && statement.id === 'last' && statement.into === undefined)
    return { kind: 'undoLast' };
  if (kind === 'alterRollup') return { kind: 'other' };
  if (kind === 'kill' && statement.what === 'stream') return { kind: 'other' };
  const resetsLog =
    (kind === 'alterDnode' || kind === 'alterLocal') && statement.name === 'resetlog';
  return resetsLog ? { kind: 'other' } : undefined;
}

function removalInTable({ table, action }: AlterTable, db?: string): Removal | undefined {
  const object = objectOf('table', table, db);
  if (action.kind === 'dropColumn' || action.kind === 'dropTag')
    return { kind: action.kind, object, name: action.name };
  const days = action.kind === 'setOptions' ? (action.keep ?? 0) : 0;
  return days > 0 ? { kind: 'keep', object, days } : undefined;
}

function removalInDatabase(statement: AlterDatabase): Removal | undefined {
  const values = statement.options.findLast(({ name }) => name === 'keep')?.values ?? [];
  const days = Math.max(0, ...values.map(({ text }) => Number(text)));
  if (days > 0) return { kind: 'keep', object: objectOf('database', statement), days };
  return statement.vgroups === undefined ? undefined : { kind: 'split' };
}

/** The statement that asks what a drop breaks; undefined for one that `explain drop` does not take. */
export function explainDropSql(sql: string): string | undefined {
  const explain = `explain ${sql}`;
  return tryParse(explain)?.kind === 'explainDrop' ? explain : undefined;
}

/** Brings the earlier values of a change back. `target` is a new table for rows, or another name for a column. */
export function undoSql(id: number, clause: 'into' | 'as', target = ''): string {
  return target === '' ? `undo ${id}` : `undo ${id} ${clause} ${quoteName(target)}`;
}

/** `d.t`, for display. */
export function fullName({ db, name }: DataObject): string {
  return db === undefined ? name : `${db}.${name}`;
}

/** `d.t`, for SQL. */
export function quotedName({ db, name }: DataObject): string {
  return `${db === undefined ? '' : `${quoteName(db)}.`}${quoteName(name)}`;
}

function objectSql(object: DataObject): string {
  return `${object.kind} ${quotedName(object)}`;
}

/** Undoes the latest drop of that name. */
export function undropSql(object: DataObject, newName = object.name): string {
  const rename = newName === object.name ? '' : ` as ${quoteName(newName)}`;
  return `undrop ${objectSql(object)}${rename}`;
}

/** Makes all drops of that name final. */
export function purgeSql(object: DataObject): string {
  return `purge ${objectSql(object)}`;
}
