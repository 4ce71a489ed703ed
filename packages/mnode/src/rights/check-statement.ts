/** The rights check of the statements that the mnode runs. */
import { mayAccess, requireAccess, type Access, type NeededRight } from '@tdnode/common';
import type { Session, TableMeta } from '@tdnode/contracts';
import {
  accessesOf,
  printTableName,
  type AlterTable,
  type CreateChildTables,
  type DropTable,
  type Statement,
  type TableName,
} from '@tdnode/sql';
import { tableMeta } from '../catalog/tables.ts';
import { noSuchTable, requireDb, requireUser, stateOf, type Context } from '../context.ts';
import { withGrantsInForce } from './logins.ts';
import { usableTables } from './permitted-tables.ts';
import { TableRights } from './table-rights.ts';

type Name = Pick<TableName, 'db' | 'name'>;

/** The changes by which a schemaless write makes room for its points. */
const GROWTH: ReadonlySet<AlterTable['action']['kind']> = new Set([
  'addColumn',
  'addTag',
  'modifyColumn',
  'modifyTag',
] as const);

/**
 * Throws MND_NO_RIGHTS unless the session's user has the rights for the statement. Returns true if
 * some of them are only on tables, which `checkTables` must then look at.
 */
export function checkDatabases(context: Context, statement: Statement, session: Session): boolean {
  const user = withGrantsInForce(stateOf(context), requireUser(context, session.user));
  const accesses = accessesFor(statement, session);
  requireAccess(user, accesses);
  return accesses.some(({ db, right }) => !mayAccess(user, { db, right }));
}

function accessesFor(statement: Statement, session: Session): readonly Access[] {
  const accesses = accessesOf(statement, session.db);
  if (!growsSchema(statement, session)) return accesses;
  return accesses.map((access): Access => ({ ...access, right: 'insert' }));
}

function growsSchema(statement: Statement, { isSchemaless }: Session): boolean {
  if (isSchemaless !== true) return false;
  if (statement.kind === 'alterTable') return GROWTH.has(statement.action.kind);
  return statement.kind === 'createStable';
}

/**
 * Checks each table that a statement names, for a user who has no right on its whole database. A
 * table that no grant covers does not exist for that user. Returns the statement to run.
 */
export async function checkTables(
  context: Context,
  statement: Statement,
  session: Session,
): Promise<Statement> {
  const rule = ruleOf(statement.kind);
  if (rule !== undefined) {
    const changed = await rule(statement, new NamedTables(context, session), session);
    return changed ?? statement;
  }
  const whole = accessesFor(statement, session).map(({ db, right }) => ({ db, right }));
  requireAccess(requireUser(context, session.user), whole);
  return statement;
}

type ByKind = { [S in Statement as S['kind']]: S };

function ruleOf<K extends keyof ByKind>(kind: K): TableRule<ByKind[K]> | undefined {
  return RULES[kind];
}

/** Throws unless the user may run the statement. May return another to run in its place. */
type TableRule<S> = (statement: S, named: NamedTables, session: Session) => Promise<S | void>;

/** For a statement that names no table, or checks it itself. */
const passes = (): Promise<void> => Promise.resolve();

const needs =
  (right: NeededRight) =>
  async ({ table }: { readonly table: Name }, named: NamedTables): Promise<void> => {
    await named.require(table, right);
  };

/** A statement that has no rule here needs its rights on whole databases. */
const RULES: { readonly [K in keyof ByKind]?: TableRule<ByKind[K]> } = {
  describe: needs('any'),
  showCreateTable: needs('any'),
  showCreateView: needs('read'),
  async alterTable(statement, named, session) {
    if (growsSchema(statement, session)) await named.require(statement.table, 'insert');
    else named.requireWhole(await named.require(statement.table, 'write'));
  },
  dropTable: withoutHidden,
  async createChildTables(statement, named) {
    for (const supertable of supertablesOf(statement)) await named.require(supertable, 'insert');
  },
  async show({ db, table }, named) {
    if (table !== undefined) await named.require({ db, name: table }, 'any');
  },
  use: passes,
  showCreateDatabase: passes,
  showCreateRollup: passes,
  // The coordinator has planned its select with the user's rights.
  createView: passes,
};

/** The distinct supertables of a statement, which may create thousands of tables. */
function supertablesOf({ entries }: CreateChildTables): Iterable<TableName> {
  const names = entries.map((entry) => entry.stable);
  return new Map(names.map((name) => [printTableName(name), name])).values();
}

/**
 * Checks `drop table`. A table that no grant covers counts as missing: with `if exists` it is
 * removed from the statement, and otherwise it causes the same error as a missing table.
 */
async function withoutHidden(statement: DropTable, named: NamedTables): Promise<DropTable> {
  const entries: DropTable['entries'][number][] = [];
  for (const entry of statement.entries) {
    const table = await named.find(entry.table, 'write');
    if (table === undefined && entry.ifExists) continue;
    if (table === undefined) throw noSuchTable(entry.table.name);
    named.requireWhole(table);
    entries.push(entry);
  }
  return { ...statement, entries };
}

/** Looks up the names of one statement for its user. */
class NamedTables {
  readonly #context: Context;
  readonly #session: Session;

  constructor(context: Context, session: Session) {
    this.#context = context;
    this.#session = session;
  }

  /** Undefined if the user knows of no such table or view. */
  async find(name: Name, right: NeededRight): Promise<TableMeta | 'view' | undefined> {
    const rights = this.#rightsIn(name.db);
    const view = rights.db.views.get(name.name);
    if (view !== undefined) {
      if (rights.hasView(view, right)) return 'view';
      if (rights.hasView(view, 'any')) throw rights.refusal(view.name, right);
    }
    const table = tableMeta(rights.db, name.name);
    return (await usableTables(this.#context, rights, [right], [table]))[0];
  }

  async require(name: Name, right: NeededRight): Promise<TableMeta | 'view'> {
    const table = await this.find(name, right);
    if (table === undefined) throw noSuchTable(name.name);
    return table;
  }

  /**
   * Throws if the user's grants cover only some child tables of a supertable, because altering or
   * dropping the supertable affects them all.
   */
  requireWhole(table: TableMeta | 'view'): void {
    if (table === 'view' || table.kind !== 'stable' || table.permitted === undefined) return;
    throw this.#rightsIn(table.db).refusal(table.name, 'write', 'all tables of ');
  }

  #rightsIn(db: string | undefined): TableRights {
    const context = this.#context;
    const { user } = this.#session;
    return new TableRights(stateOf(context), requireDb(context, db, this.#session), [user]);
  }
}
