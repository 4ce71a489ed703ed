import type { Schema } from '@tdnode/common';
import { NO_TAG_HASH, areSameTags, type SeriesTable } from '@tdnode/contracts';
import type { NewChild } from '../catalog/child-tables.ts';
import { checkTableName, nameTaken } from '../catalog/tables.ts';
import { TableBudget } from '../rights/table-limits.ts';
import type { DbState } from '../sdb/db-state.ts';
import { userTableCount } from '../sdb/rollups.ts';
import type { SdbState } from '../sdb/state.ts';
import { seriesKey } from './pending-tables.ts';
import type { Sought } from './search.ts';

/** The name of a series' table, or the limit that refuses it. */
export type PlannedTable =
  | string
  | Extract<SeriesTable, { kind: 'overLimit' | 'overUserLimit' | 'overMemory' }>;

/** Plans the tables of new series: one for each, however many writers want it. */
export class NewTables {
  readonly children: NewChild[] = [];
  readonly #db: DbState;
  readonly #budget: TableBudget;
  readonly #names = new Set<string>();
  /** By supertable and tag hash. A child whose key is taken by another has the next free one. */
  readonly #byHash = new Map<number, NewChild>();
  #suffix: number;

  constructor(state: SdbState, db: DbState) {
    this.#db = db;
    this.#budget = new TableBudget(state);
    // The suffix for a name that is taken. It starts at the next uid, which few existing names can
    // have as their suffix.
    this.#suffix = state.nextUid;
  }

  /** `maxTables` is the limit of the database. */
  plan(sought: Sought, maxTables: number, creator: string | undefined): PlannedTable {
    const { wanted, supertable } = sought;
    const { schema } = supertable;
    const isNamed = wanted.tagHash === NO_TAG_HASH;
    if (isNamed && this.#isTaken(wanted.name)) return wanted.name;
    const key = isNamed ? undefined : this.#keyOf(sought);
    const same = key === undefined ? undefined : this.#byHash.get(key);
    if (same !== undefined) return same.name;
    if (userTableCount(this.#db) + this.children.length >= maxTables) return { kind: 'overLimit' };
    const limit = this.#budget.take(creator);
    if (limit !== undefined) return { kind: 'overUserLimit', maxTables: limit };
    const name = this.#freeName(wanted.name);
    const child = { name, supertable, schema, creator, tags: forAllTags(wanted.tags, schema) };
    this.children.push(child);
    this.#names.add(name);
    if (key !== undefined) this.#byHash.set(key, child);
    return name;
  }

  /** The key in `#byHash` that the series has, or would get. */
  #keyOf({ wanted, supertable }: Sought): number {
    for (let key = seriesKey(supertable.uid, wanted.tagHash); ; key++) {
      const child = this.#byHash.get(key);
      if (child === undefined) return key;
      const { tags } = supertable.schema;
      if (child.supertable === supertable && areSameTags(tags, child.tags, wanted.tags)) return key;
    }
  }

  /** A hashed name is taken if its table has got other tags since. */
  #freeName(wanted: string): string {
    let name = wanted;
    while (this.#isTaken(name)) name = `${wanted}_${this.#suffix++}`;
    checkTableName(name);
    return name;
  }

  #isTaken(name: string): boolean {
    return this.#names.has(name) || nameTaken(this.#db, name);
  }
}

/** The tags that were added after the writer read the schema are NULL. */
function forAllTags(values: NewChild['tags'], { tags }: Schema): NewChild['tags'] {
  return values.length === tags.length ? values : tags.map((_, i) => values[i] ?? null);
}
