/**
 * Child tables that rows wait for. Calls that come in one moment have their new tables made as one change, with one record of the log
 * and one message to a vgroup: a first request of Prometheus has hundreds of metrics, and makes a call for each.
 */
import { ErrorCode, TaosError, requireAccess, type TagValue } from '@tdnode/common';
import type { Session, TableMeta, TaggedStable } from '@tdnode/contracts';
import { noSuchTable, requireDb, requireUser, type Context } from '../context.ts';
import type { DbState } from '../sdb/db-state.ts';
import { addChildren, missingOf, namesOf, type NewChild } from './child-tables.ts';
import { checkTableName, requireTable, toldOf } from './tables.ts';

/** Tables of one stable, and who wants them. */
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

/** See the head of this file. */
export class ChildTableCalls {
  readonly #context: Context;
  #calls: Call[] = [];

  constructor(context: Context) {
    this.#context = context;
  }

  /** The tables, made where they are missing; throws what `create table` would, or why a vgroup cannot take their rows. */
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

  /** Makes what is missing. What fails is left to each call, which tries again and gets an error of its own. */
  async #makeTogether(calls: readonly Call[]): Promise<void> {
    const byDb = new Map<DbState, NewChild[]>();
    for (const { wanted } of calls) {
      try {
        const { db, children } = this.#childrenOf(wanted);
        const all = byDb.get(db);
        if (all === undefined) byDb.set(db, children);
        else for (const child of children) all.push(child);
      } catch {
        // As said above.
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
    // A vgroup that does not know its new table yet cannot take the rows that follow, and says why.
    if (reason !== undefined) throw reason;
    if (missing.length > 0) context.sdb.demandMaster(); // whoever is master now tells the vgroups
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
