import type { Schema } from '@tdnode/common';
import { NO_TAG_HASH, areSameTags } from '@tdnode/contracts';
import type { NewChild } from '../catalog/child-tables.ts';
import { checkTableName, nameTaken } from '../catalog/tables.ts';
import type { DbState } from '../sdb/db-state.ts';
import { userTableCount } from '../sdb/rollups.ts';
import type { Sought } from './search.ts';

/** Plans the tables of new series: one for each, however many writers want it. */
export class NewTables {
  readonly children: NewChild[] = [];
  readonly #db: DbState;
  readonly #names = new Set<string>();
  /** By supertable and tag hash, which may collide. */
  readonly #byHash = new Map<number, NewChild[]>();
  #suffix: number;

  /** `nextUid` starts the suffixes of names, because few tables can have it in theirs. */
  constructor(db: DbState, nextUid: number) {
    this.#db = db;
    this.#suffix = nextUid;
  }

  /** Returns the name of the series' table, or undefined if a new one would exceed `maxTables`. */
  plan({ wanted, supertable }: Sought, maxTables: number): string | undefined {
    const { schema } = supertable;
    const isNamed = wanted.tagHash === NO_TAG_HASH;
    if (isNamed && this.#isTaken(wanted.name)) return wanted.name;
    const key = wanted.tagHash ^ supertable.ordinal;
    const similar = isNamed ? [] : (this.#byHash.get(key) ?? []);
    const same = similar.find(
      (child) =>
        child.supertable === supertable && areSameTags(schema.tags, child.tags, wanted.tags),
    );
    if (same !== undefined) return same.name;
    if (userTableCount(this.#db) + this.children.length >= maxTables) return undefined;
    const name = this.#freeName(wanted.name);
    const child = { name, supertable, schema, tags: forAllTags(wanted.tags, schema) };
    this.children.push(child);
    this.#names.add(name);
    if (!isNamed) this.#byHash.set(key, [...similar, child]);
    return name;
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
