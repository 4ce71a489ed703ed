/** `show statements`: all that is needed to create each stored statement again. */
import { mayAccess, yieldToEventLoop, type UserRights } from '@tdnode/common';
import { STORED_SQL_BYTES, type AdminResult, type Session } from '@tdnode/contracts';
import { printName, printTableName } from '@tdnode/sql';
import { requireUser, stateOf, type Context } from '../context.ts';
import type { SdbState } from '../sdb/state.ts';
import { accessesOfStored, storedStatements, type StoredEntry } from '../sdb/stored-statements.ts';
import { int, rowsResult, text, time, tinyint, type Cell } from '../show/rows.ts';
import { Needs } from './needs.ts';

const LIST_CHARACTERS = 4096;
/** Room for what precedes the select of a continuous query. */
const HEAD_BYTES = 1024;

const COLUMNS = [
  text('kind', 6),
  text('name', 520),
  text('db_name', 65),
  text('owner', 24),
  tinyint('owner_may_run'),
  text('default_db', 65),
  text('timezone', 256),
  int('dialect'),
  time('create_time'),
  text('needs', LIST_CHARACTERS * 3),
  text('missing_tables', LIST_CHARACTERS * 3),
  text('sql', HEAD_BYTES + STORED_SQL_BYTES),
];

/** One row per statement that the user may list. Other work runs between them, since each is parsed. */
export async function showStatements(context: Context, session: Session): Promise<AdminResult> {
  const user = requireUser(context, session.user);
  const rows: Cell[][] = [];
  for (const entry of storedStatements(stateOf(context))) {
    await yieldToEventLoop();
    if (!mayList(user, entry)) continue;
    const state = stateOf(context);
    const { kind, name, db, sessionDb = '', timezone, dialect, created, sql } = entry;
    const owner = [entry.user, Number(ownerMayRun(state, entry))];
    const needs = new Needs(state, entry);
    const lists = [columnsOf(needs, user), needs.missing.map(printTableName)].map(listText);
    rows.push([kind, name, db, ...owner, sessionDb, timezone, dialect, created, ...lists, sql]);
  }
  return rowsResult(COLUMNS, rows);
}

/** Whether the user may read the statement's database and, for a continuous query, its source. */
export function mayList(user: UserRights, entry: StoredEntry): boolean {
  const databases = entry.kind === 'stream' ? accessesOfStored(entry) : [entry];
  return databases.every(({ db }) => mayAccess(user, { db, right: 'read' }));
}

/** System databases, which are not in the catalog, need no right. */
function ownerMayRun({ users, dbs }: SdbState, entry: StoredEntry): boolean {
  const owner = users.get(entry.user);
  if (owner === undefined) return entry.kind === 'topic' || entry.kind === 'view';
  return accessesOfStored(entry).every((one) => !dbs.has(one.db) || mayAccess(owner, one));
}

function columnsOf(needs: Needs, user: UserRights): string[] {
  return [...new Set([...needs.reads().flatMap((use) => use ?? []), ...needs.writes()])]
    .filter(({ table: { db } }) => mayAccess(user, { db, right: 'any' }))
    .map(({ table, name }) => {
      const schema = printTableName({ db: table.db, name: table.stableName ?? table.name });
      return `${schema}.${printName(name)}`;
    });
}

function listText(names: readonly string[]): string {
  const all = names.join(', ');
  return all.length <= LIST_CHARACTERS ? all : `${all.slice(0, LIST_CHARACTERS - 1)}…`;
}
