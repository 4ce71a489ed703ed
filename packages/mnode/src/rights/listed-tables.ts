/** What the lists of a database show to a user who has grants on only some of its tables. */
import {
  TaosError,
  decodeOwnBatch,
  exactText,
  isStateTableName,
  vectorValue,
  type VgId,
} from '@tdnode/common';
import type { Condition, Session, TagsFragment } from '@tdnode/contracts';
import { stateOf, type Context } from '../context.ts';
import type { NamedTable } from '../pages/table-list.ts';
import { shownVgroups, type DbState, type SchemaState } from '../sdb/db-state.ts';
import { awaitVgroup } from './permitted-tables.ts';
import { TableRights } from './table-rights.ts';

/** Whether a table is listed. */
export type ListingTest = (table: Pick<NamedTable, 'name' | 'schemaUid'>) => boolean;

/** The tables of one database that a session may know of. */
export class ListedTables {
  readonly #context: Context;
  readonly #rights: TableRights;

  /** Undefined if the user may know of all. */
  static of(context: Context, db: DbState, { user }: Session): ListedTables | undefined {
    const rights = new TableRights(stateOf(context), db, [user]);
    return rights.hasAll('any') ? undefined : new ListedTables(context, rights);
  }

  private constructor(context: Context, rights: TableRights) {
    this.#context = context;
    this.#rights = rights;
  }

  /** Whether a supertable or normal table is listed. */
  hasSchema(schema: SchemaState): boolean {
    return this.#rights.scopeOf(schema, 'any') !== false;
  }

  /**
   * Returns the test for a table of this database. Throws if a vgroup cannot tell
   * the tags of its tables. With `skipsChildren`, no child table passes, and no vgroup is asked.
   */
  async test(skipsChildren = false): Promise<ListingTest> {
    const listed = new Map<number, true | ReadonlySet<string>>();
    for (const schema of this.#schemas())
      if (!skipsChildren || !schema.isStable) listed.set(schema.uid, await this.#names(schema));
    return (table) => {
      const names = listed.get(table.schemaUid);
      return names === true || names?.has(exactText(table.name)) === true;
    };
  }

  /** The number of listed tables of one schema, or of all. NaN while a vgroup cannot tell. */
  count(schema?: SchemaState): Promise<number> {
    const counting = async (): Promise<number> => {
      let count = 0;
      for (const one of schema === undefined ? this.#schemas() : [schema]) {
        const names = await this.#names(one);
        count += names === true ? one.tables : names.size;
      }
      return count;
    };
    return counting().catch((error: unknown) => unknownIn(error, NaN));
  }

  /** The number of listed tables by vgroup. Undefined while a vgroup cannot tell. */
  async countByVgroup(): Promise<ReadonlyMap<number, number> | undefined> {
    const isListed = await this.test().catch((error: unknown) => unknownIn(error, undefined));
    if (isListed === undefined) return undefined;
    const { db } = this.#rights;
    const counts = new Map(db.vgroups.map(({ vgId }) => [vgId, 0]));
    await db.tables.list().visit((table) => {
      if (isListed(table)) counts.set(table.vgId, counts.get(table.vgId)! + 1);
    });
    return counts;
  }

  #schemas(): SchemaState[] {
    const all = [...this.#rights.db.schemaByUid.values()];
    return all.filter((schema) => !isStateTableName(schema.name) && this.hasSchema(schema));
  }

  /** The listed tables of a schema, or true for all. */
  async #names(schema: SchemaState): Promise<true | ReadonlySet<string>> {
    const { db } = this.#rights;
    const scope = this.#rights.scopeOf(schema, 'any');
    const names = new Set<string>();
    if (typeof scope === 'boolean') return scope || names;
    const fragment = namesFragment(schema.uid, scope);
    // Take each `lastSplit` at the same moment as the list of vgroups, so that no table is missed
    // if a split moves it meanwhile.
    const places = shownVgroups(db).map((vgroup) => ({ vgroup, ...vgroup.marks }));
    const reading = places.map(async ({ vgroup, lastSplit }) => {
      await awaitVgroup(this.#context, { db, vgroup });
      const request = { vgId: vgroup.vgId as VgId, fragment, lastSplit };
      for await (const frame of this.#context.vnodes.query(request)) {
        const { rows, columns } = decodeOwnBatch(frame);
        for (let row = 0; row < rows; row++)
          names.add(exactText(vectorValue(columns[0]!, row) as Uint8Array));
      }
    });
    await Promise.all(reading);
    return names;
  }
}

/**
 * Returns `unknown` in place of a TaosError, and rethrows any other error. Clients list databases
 * and supertables when they connect, so an unavailable vgroup must not make those listings fail.
 */
function unknownIn<T>(error: unknown, unknown: T): T {
  if (error instanceof TaosError) return unknown;
  throw error;
}

function namesFragment(stableUid: number, filter: Condition): TagsFragment {
  return {
    kind: 'tags',
    tables: { kind: 'children', stableUid },
    filter,
    outputs: [{ kind: 'tbname' }],
    distinct: false,
    order: 'none',
    descending: false,
    limit: undefined,
    memoryBudgetBytes: Infinity,
  };
}
