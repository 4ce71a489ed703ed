import { tableKey } from '@tdnode/common';
import { tableMeta } from '../catalog/tables.ts';
import type { SdbState } from '../sdb/state.ts';
import { storedStatements, type StoredEntry } from '../sdb/stored-statements.ts';
import { outlineOf } from '../stored/needs.ts';

/** A table or view. */
export interface ObjectName {
  readonly db: string;
  readonly name: string;
}

/**
 * Finds the tables behind a view or a continuous query's results. A reader of those gets data from
 * these tables without needing a right on them.
 */
export class RowOrigins {
  readonly #state: SdbState;
  /** The stored statements, by their records in the sdb. */
  readonly #statements: ReadonlyMap<object | undefined, StoredEntry>;
  readonly #known = new Map<string, ReadonlySet<string>>();

  constructor(state: SdbState) {
    this.#state = state;
    this.#statements = new Map(storedStatements(state).map((entry) => [entry.record, entry]));
  }

  /** The `tableKey`s of the object itself and of what it reads, at any depth. */
  of(object: ObjectName): ReadonlySet<string> {
    const key = tableKey(object.db, object.name);
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    // The loop also visits what it adds, and each name once, so a cycle of views ends.
    const found = new Map([[key, object]]);
    for (const reader of found.values())
      for (const source of this.#sourcesOf(reader))
        found.set(tableKey(source.db, source.name), source);
    const keys = new Set(found.keys());
    this.#known.set(key, keys);
    return keys;
  }

  #sourcesOf({ db, name }: ObjectName): readonly ObjectName[] {
    const database = this.#state.dbs.get(db);
    if (database === undefined) return [];
    const view = database.views.get(name);
    // A view with `sql security invoker` exposes nothing: its reader needs rights on the tables
    // that it names.
    if (view?.isInvoker === true) return [];
    const table = tableMeta(database, name);
    if (table?.stableName !== undefined) return [{ db, name: table.stableName }];
    const statement = this.#statements.get(view ?? (table && database.streams.get(table.uid)));
    return statement === undefined ? [] : outlineOf(statement).named;
  }
}
