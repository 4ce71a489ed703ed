import {
  ErrorCode,
  TaosError,
  isStateTableName,
  stateTableName,
  invalidOperation,
  type TagValue,
} from '@tdnode/common';
import type { Session, TableMeta, TaggedSupertable } from '@tdnode/contracts';
import { noSuchTable, requireDb, type Context } from '../context.ts';
import { insertLimitsOf, requireCreatable, requireOwnTables } from '../rights/new-tables.ts';
import { creatorOf } from '../rights/table-limits.ts';
import type { TableRights } from '../rights/table-rights.ts';
import type { DbState } from '../sdb/db-state.ts';
import { addChildren, missingOf, namesOf, type NewChild } from './child-tables.ts';
import { checkTableName, nameTaken, requireTable, awaitDelivery } from './tables.ts';

/** A request for child tables of one supertable. */
export interface ChildTableRequest {
  readonly db: string;
  readonly supertable: TaggedSupertable;
  readonly tables: readonly { readonly name: string; readonly tags: readonly TagValue[] }[];
  readonly session: Session;
  /** See `MnodeService.ensureChildTables`. */
  readonly rowsFollow: boolean;
}

interface Call {
  readonly wanted: ChildTableRequest;
  readonly resolve: (tables: Promise<TableMeta[]>) => void;
}

/**
 * Creates the child tables that writes need. Requests that arrive before the next microtask share
 * one WAL record and one message per vgroup. This matters for Prometheus, whose first request has
 * hundreds of metrics and makes one call for each.
 */
export class ChildTableBatcher {
  readonly #context: Context;
  #calls: Call[] = [];

  constructor(context: Context) {
    this.#context = context;
  }

  /**
   * Returns the tables, creating those that are missing. Throws what `create table` would, or the
   * reason why a vgroup cannot take their rows.
   */
  ensure(wanted: ChildTableRequest): Promise<TableMeta[]> {
    return new Promise((resolve) => {
      if (this.#calls.push({ wanted, resolve }) === 1) queueMicrotask(() => this.#run());
    });
  }

  #run(): void {
    const calls = this.#calls;
    this.#calls = [];
    if (calls.length > 1) void this.#createBatch(calls);
    for (const { wanted, resolve } of calls) resolve(this.#ensureOne(wanted));
  }

  /**
   * Proposes the missing tables of all calls together, before it returns its promise. Errors are
   * ignored here: each call then waits for its tables, or tries alone, and gets its own error.
   */
  async #createBatch(calls: readonly Call[]): Promise<void> {
    const byDb = new Map<DbState, NewChild[]>();
    for (const { wanted } of calls) {
      // State tables are placed by another rule, so they cannot share a record with other tables.
      if (isStateTableName(wanted.supertable.name)) continue;
      try {
        const { db, children } = this.#childrenOf(wanted);
        const all = byDb.get(db);
        if (all === undefined) byDb.set(db, children);
        else for (const child of children) all.push(child);
      } catch {
        // `#ensureOne` reports the error to the caller.
      }
    }
    await Promise.allSettled(
      Array.from(byDb, async ([db, children]) => {
        const missing = missingOf(db, children);
        if (missing.length > 0) await addChildren(this.#context, db, missing, 'held');
      }),
    );
  }

  async #ensureOne(wanted: ChildTableRequest): Promise<TableMeta[]> {
    const context = this.#context;
    const { db, children, limits } = this.#childrenOf(wanted);
    const missing = missingOf(db, children);
    // The vnodes test the tables against grants on single tables, and so must have them first.
    const stage = wanted.rowsFollow && limits === undefined ? 'held' : 'confirmed';
    const [reason] =
      missing.length === 0
        ? await awaitDelivery(context, db, namesOf(children), stage)
        : await addChildren(context, db, missing, stage);
    // A vgroup that has not received its new table cannot take the rows that follow.
    if (reason !== undefined) throw reason;
    // After a loss of leadership, the next leader has yet to deliver the tables.
    context.sdb.requireLeader();
    // A table that existed has expired, or was dropped or renamed, during the wait.
    if (children.some(({ name }) => !nameTaken(db, name))) return this.#ensureOne(wanted);
    const tables = wanted.tables.map(({ name }) => requireTable(db, name));
    if (limits !== undefined) await requireOwnTables(context, limits, tables);
    return tables;
  }

  #childrenOf({ db: dbName, supertable: known, tables, session }: ChildTableRequest): {
    readonly db: DbState;
    readonly children: NewChild[];
    readonly limits: TableRights | undefined;
  } {
    const context = this.#context;
    context.sdb.requireLeader();
    const limits = insertLimitsOf(context, dbName, session);
    const db = requireDb(context, dbName, session);
    const supertable = db.supertables.get(known.name);
    if (supertable === undefined) throw noSuchTable(known.name);
    if (supertable.uid !== known.uid)
      throw new TaosError(ErrorCode.TDB_INVALID_TABLE_ID, undefined, {
        detail: `supertable ${known.name} was dropped and created again`,
      });
    for (const table of tables)
      if (isStateTableName(supertable.name)) checkStateTable(supertable.uid, table);
      else checkTableName(table.name);
    // The caller may know older tags of the supertable. Values are matched by tag id, as if the
    // table had been created just before the tags changed: a dropped tag's value is gone, an added
    // tag is NULL.
    const { schema } = supertable;
    const places = schema.tags.map(({ colId }) => known.tagIds.indexOf(colId));
    const creator = isStateTableName(supertable.name) ? undefined : creatorOf(session);
    const children = tables.map(({ name, tags }) => {
      return { name, supertable, schema, creator, tags: places.map((at) => tags[at] ?? null) };
    });
    if (limits !== undefined) requireCreatable(limits, missingOf(db, children));
    return { db, children, limits };
  }
}

/** The mnode finds a state table's source by its name, and vnodes by its tag. */
function checkStateTable(
  supertableUid: number,
  { name, tags }: ChildTableRequest['tables'][number],
): void {
  if (name === stateTableName(supertableUid, Number(tags[0]))) return;
  throw invalidOperation(
    'invalid table name',
    `the state table ${name} is not named after its tag`,
  );
}
