/**
 * Refuses a rename that a stored statement cannot follow. Only views and pipes follow: the other
 * kinds run on dnodes, where the old name may meanwhile stand for another table.
 */
import { NO_STREAM_OWNER, type Session, type TableMeta } from '@tdnode/contracts';
import {
  parseStored,
  printName,
  printTableName,
  queryOfStored,
  tablesOf,
  templateParts,
} from '@tdnode/sql';
import { stateOf, type Context } from '../context.ts';
import { storedStatements, type StoredEntry } from '../sdb/stored-statements.ts';
import { Needs } from '../stored/needs.ts';
import { refuseConflicts } from '../stored/protect.ts';

/** Throws TSC_INVALID_OPERATION, naming the statements that need the table's name. */
export function protectTableName(
  context: Context,
  table: TableMeta,
  newName: string,
  session: Session,
): void {
  protect(context, session, (needs) => {
    const { entry } = needs;
    const use =
      entry.kind === 'pipe' ? useByPipe(context, entry, table, newName) : useOfName(needs, table);
    return use && `${use} ${printTableName(table)}`;
  });
}

/** Throws TSC_INVALID_OPERATION, naming the statements that need the database's name. */
export function protectDatabaseName(context: Context, name: string, session: Session): void {
  protect(context, session, ({ entry }) => {
    if (entry.kind === 'view') return undefined;
    const isUsed = entry.db === name || namedTables(entry).some(({ db }) => db === name);
    return isUsed ? `uses database ${printName(name)}` : undefined;
  });
}

function protect(
  context: Context,
  session: Session,
  reasonOf: (needs: Needs) => string | undefined,
): void {
  const state = stateOf(context);
  const conflicts = storedStatements(state)
    .filter(({ user }) => user !== NO_STREAM_OWNER)
    .flatMap((entry) => {
      const needs = new Needs(state, entry);
      const reason = reasonOf(needs);
      return reason === undefined ? [] : [{ needs, reason }];
    });
  refuseConflicts(context, conflicts, session);
}

/** Says what the statement does with the table, if that depends on its name. */
function useOfName(needs: Needs, table: TableMeta): string | undefined {
  const { entry, sources, target } = needs;
  if (entry.kind === 'source') return mayBeWritten(entry, table) ? 'writes' : undefined;
  if (target?.uid === table.schemaUid) return 'writes';
  const isRead = (uid: number): boolean => sources.some((source) => source.uid === uid);
  if (entry.kind !== 'view' && isRead(table.uid)) {
    // An alert rule may read the table only through a view.
    const isNamed = namedTables(entry).some(
      ({ db, name }) => db === table.db && name === table.name,
    );
    if (isNamed) return 'reads';
  }
  if (table.kind !== 'child' || !isRead(table.schemaUid)) return undefined;
  if (target?.kind === 'stable') return 'names a result table after';
  return hasNameAsString(entry, table.name) ? 'compares tbname with the name of' : undefined;
}

/** The tables and views that a statement's own text reads. */
function namedTables(entry: StoredEntry): Pick<TableMeta, 'db' | 'name'>[] {
  const select = queryOfStored(parseStored(entry));
  if (select === undefined) return [];
  return tablesOf(select).map(({ db = entry.sessionDb ?? '', name }) => ({ db, name }));
}

/** A supertable that took the name in a pipe's statement would be copied without its earlier rows. */
function useByPipe(
  context: Context,
  pipe: StoredEntry,
  table: TableMeta,
  newName: string,
): string | undefined {
  if (pipe.db !== table.db) return undefined;
  const only = namedTables(pipe)[0]?.name;
  if (only === table.name || only === newName) return 'copies';
  if (only !== undefined && only !== table.stableName) return undefined;
  const notes = stateOf(context).dbs.get(pipe.db)!.feed.pipeNotes.get(pipe.uid);
  return notes?.hasIds === true
    ? undefined
    : 'has not reached a target that follows renames, and copies';
}

/** A source would create its supertable again, and a child table whose name it chooses. */
function mayBeWritten(source: StoredEntry, { db, kind, name, stableName }: TableMeta): boolean {
  const statement = parseStored(source);
  if (statement.kind !== 'createSource' || source.db !== db || kind === 'normal') return false;
  if (!mayMatch(statement.into.name, stableName ?? name)) return false;
  return kind === 'stable' || statement.table !== undefined;
}

function mayMatch(template: string, name: string): boolean {
  const parts = templateParts(template);
  if (parts.length === 1) return name === template;
  return name.startsWith(parts[0]!) && name.endsWith(parts.at(-1)!);
}

/** Finds `tbname = 'd1'` and `tbname in (…)`. Patterns are meant for whichever tables match. */
function hasNameAsString({ sql }: StoredEntry, name: string): boolean {
  const text = sql.toLowerCase();
  const isQuotedWith = (quote: string): boolean =>
    text.includes(quote + name.toLowerCase() + quote);
  return text.includes('tbname') && (isQuotedWith("'") || isQuotedWith('"'));
}
