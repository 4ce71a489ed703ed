import { ErrorCode, TaosError, requireAccess, type TagValue } from '@tdnode/common';
import type { Session, TableMeta, TaggedStable } from '@tdnode/contracts';
import { noSuchTable, requireDb, requireUser, type Context } from '../context.ts';
import type { DbState } from '../sdb/db-state.ts';
import { addChildren, missingOf, namesOf, type NewChild } from './child-tables.ts';
import { checkTableName, requireTable, toldOf } from './tables.ts';

/** A request for child tables of one supertable. */
export interface WantedChildren {
  readonly db: string;
  readonly stable: TaggedStable;
  readonly tables: readonly { readonly name: string; readonly tags: readonly TagValue[] }[];
  readonly session: Session;
  /** See `MnodeService.ensureChildTables`. */
  readonly rowsFollow: boolean;
}

interface Call {
  readonly wanted: WantedChildren;
  readonly resolve: (tables: Promise<TableMeta[]>) => void;
}

/**
 * Creates the child tables that writes need. Requests that arrive before the next microtask share
 * one WAL record and one message per vgroup. This matters for Prometheus, whose first request has
 * hundreds of metrics and makes one call for each.
 */
export class ChildTableCalls {
  readonly #context: Context;
  #calls: Call[] = [];

  constructor(context: Context) {
    this.#context = context;
  }

  /**
   * Returns the tables, creating those that are missing. Throws what `create table` would, or the
   * reason why a vgroup cannot take their rows.
   */
  ensure(wanted: WantedChildren): Promise<TableMeta[]> {
    return new Promise((resolve) => {
      if (this.#calls.push({ wanted, resolve }) === 1) queueMicrotask(() => void this.#run());
    });
  }

  async #run(): Promise<void> {
    const calls = this.#calls;
    this.#calls = [];
    if (calls.length > 1) await this.#makeTogether(calls);
    for (const { wanted, resolve } of calls) resolve(this.#ensureOne(wanted));
  }

  /**
   * Creates the missing tables of all calls together. Errors are ignored here: each call then
   * retries alone and gets its own error.
   */
  async #makeTogether(calls: readonly Call[]): Promise<void> {
    const byDb = new Map<DbState, NewChild[]>();
    for (const { wanted } of calls) {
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
        if (missing.length > 0) await addChildren(this.#context, db, missing);
      }),
    );
  }

  async #ensureOne(wanted: WantedChildren): Promise<TableMeta[]> {
    const context = this.#context;
    const { db, children } = this.#childrenOf(wanted);
    const missing = missingOf(db, children);
    const [reason] =
      missing.length === 0
        ? await toldOf(context, db, namesOf(children))
        : await addChildren(context, db, missing, wanted.rowsFollow);
    // A vgroup that has not received its new table cannot take the rows that follow.
    if (reason !== undefined) throw reason;
    if (missing.length > 0) context.sdb.demandMaster(); // If leadership was lost, the new leader delivers the change.
    return wanted.tables.map(({ name }) => requireTable(db, name));
  }

  #childrenOf({ db: dbName, stable: known, tables, session }: WantedChildren): {
    readonly db: DbState;
    readonly children: NewChild[];
  } {
    const context = this.#context;
    context.sdb.demandMaster();
    requireAccess(requireUser(context, session.user), [{ db: dbName, right: 'write' }]);
    const db = requireDb(context, dbName, session);
    const stable = db.stables.get(known.name);
    if (stable === undefined) throw noSuchTable(known.name);
    if (stable.uid !== known.uid)
      throw new TaosError(ErrorCode.TDB_INVALID_TABLE_ID, undefined, {
        detail: `supertable ${known.name} was dropped and created again`,
      });
    for (const { name } of tables) checkTableName(name);
    // As if the table had been created just before the tags changed: a dropped tag's value is gone, an added tag is NULL.
    const { schema } = stable;
    const places = schema.tags.map(({ colId }) => known.tagIds.indexOf(colId));
    const children = tables.map(({ name, tags }) => {
      return { name, stable, schema, tags: places.map((at) => tags[at] ?? null) };
    });
    return { db, children };
  }
}
