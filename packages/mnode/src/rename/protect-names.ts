/**
 * Refuses a rename that a stored statement cannot follow. Only views and pipes follow: the other
 * kinds run on dnodes, where the old name may meanwhile stand for another table.
 */
import { NO_STREAM_OWNER, type Session, type TableMeta } from '@tdnode/contracts';
import { parseStored, printName, printTableName, templateParts } from '@tdnode/sql';
import { stateOf, type Context } from '../context.ts';
import type { StoredEntry } from '../sdb/stored-statements.ts';
import type { Needs } from '../stored/needs.ts';
import { refuseConflicts } from '../stored/protect.ts';
import { StoredGraph } from '../stored/stored-graph.ts';

/** Throws TSC_INVALID_OPERATION, naming the statements that need the table's name. */
export function protectTableName(
  context: Context,
  table: TableMeta,
  newName: string,
  session: Session,
): void {
  const graph = new StoredGraph(stateOf(context));
  const ofSchema = graph.readers((needs) =>
    needs.reads(table.db, ({ uid }) => uid === table.schemaUid),
  );
  protect(context, graph, session, (needs) => {
    if (!needs.hasClaimOn(table.db)) return undefined;
    const use =
      needs.entry.kind === 'pipe'
        ? useByPipe(context, needs, table, newName)
        : useOfName(needs, table, ofSchema.has(needs));
    return use && `${use} ${printTableName(table)}`;
  });
}

/** Throws TSC_INVALID_OPERATION, naming the statements that need the database's name. */
export function protectDatabaseName(context: Context, name: string, session: Session): void {
  protect(context, new StoredGraph(stateOf(context)), session, (needs) => {
    const { entry, named } = needs;
    if (entry.kind === 'view' || entry.user === NO_STREAM_OWNER) return undefined;
    const isUsed =
      entry.db === name || (named.some(({ db }) => db === name) && needs.hasClaimOn(name));
    return isUsed ? `uses database ${printName(name)}` : undefined;
  });
}

function protect(
  context: Context,
  graph: StoredGraph,
  session: Session,
  reasonOf: (needs: Needs) => string | undefined,
): void {
  const conflicts = graph.all.flatMap((needs) => {
    const reason = reasonOf(needs);
    return reason === undefined ? [] : [{ needs, reason }];
  });
  refuseConflicts(context, conflicts, session);
}

/** Says what the statement does with the table, if that depends on its name. */
function useOfName(needs: Needs, table: TableMeta, readsSupertable: boolean): string | undefined {
  const { entry, target } = needs;
  if (entry.kind === 'source') return mayBeWritten(entry, table) ? 'writes' : undefined;
  if (target?.uid === table.schemaUid) return 'writes';
  if (entry.kind !== 'view' && needs.reads(table.db, ({ uid }) => uid === table.uid))
    return 'reads';
  if (table.kind !== 'child' || !readsSupertable) return undefined;
  // If the statement does not mention `tbname`, its partitions do not depend on the names of
  // tables.
  if (!entry.sql.toLowerCase().includes('tbname')) return undefined;
  if (target?.kind === 'stable') return 'names a result table after';
  return hasNameAsString(entry, table.name) ? 'compares tbname with the name of' : undefined;
}

/** A supertable that took the name in a pipe's statement would be copied without its earlier rows. */
function useByPipe(
  context: Context,
  { entry: pipe, named }: Needs,
  table: TableMeta,
  newName: string,
): string | undefined {
  if (pipe.db !== table.db) return undefined;
  const only = named[0]?.name;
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
  return isQuotedWith("'") || isQuotedWith('"');
}
