/** Checks that tables can enter the catalog under their names, without a long pause. */
import { exactText, runSteps, type Steps } from '@tdnode/common';
import type { Page } from '../pages/page.ts';
import type { Owner } from '../pages/table-groups.ts';
import type { TableIndex } from '../pages/table-index.ts';
import type { TableList } from '../pages/table-list.ts';
import type { DbState } from './db-state.ts';

/** Tables that wait in the index of their database. */
export interface Entering {
  readonly owner: Owner;
  /** Undefined for all tables of that owner. */
  readonly supertableUid?: number;
  /** What will be put before each name. */
  readonly prefix?: string;
}

/**
 * Checks the names in two parts. `checkAll` looks up each entering name, in time slices.
 * `checkRest` then looks only at the names that the database has gained meanwhile, which is quick
 * enough to run in the same event loop iteration as the commit. Both return a name that is taken,
 * if there is one.
 */
export class FreeNames {
  readonly #db: DbState;
  readonly #tables: TableIndex;
  readonly #entering: Entering;
  readonly #prefix: Uint8Array;
  /** The pages that have been compared, by the arrays of their names, each with its number of rows. */
  #compared = new Map<Uint8Array, number>();
  #handOvers = -1;

  constructor(db: DbState, entering: Entering) {
    this.#db = db;
    this.#tables = db.tables;
    this.#entering = entering;
    this.#prefix = Buffer.from(entering.prefix ?? '');
  }

  *checkAll(): Steps<string | undefined> {
    const { owner, supertableUid } = this.#entering;
    const tables = this.#tables;
    const entering = tables.list({ supertable: (uid) => uid === (supertableUid ?? uid) }, owner);
    this.#takeUncompared();
    const taken = yield* firstName(entering, (name) => {
      const full = this.#prefix.length === 0 ? name : Buffer.concat([this.#prefix, name]);
      return tables.find(full) >= 0 ? full : undefined;
    });
    // Writers may have created many tables by now, which would make `checkRest` slow.
    return taken ?? (yield* this.#checkNewTables());
  }

  checkRest(): string | undefined {
    const { supertables, views } = this.#db;
    const others = [...supertables.keys(), ...views.keys()];
    return (
      others.find((name) => this.isEntering(Buffer.from(name))) ?? runSteps(this.#checkNewTables())
    );
  }

  /** Whether an entering table will have this name. */
  isEntering(name: Uint8Array): boolean {
    const prefix = this.#prefix;
    if (prefix.some((byte, at) => name[at] !== byte)) return false;
    const { owner, supertableUid } = this.#entering;
    return this.#tables.findOwned(name.subarray(prefix.length), owner, supertableUid) >= 0;
  }

  #checkNewTables(): Steps<string | undefined> {
    return firstName(this.#takeUncompared(), (name) => (this.isEntering(name) ? name : undefined));
  }

  /** Returns the catalog's tables in the pages that may have new names since the last call. */
  #takeUncompared(): TableList {
    const all = this.#tables.list();
    // A handover brings tables into the catalog in pages that have not changed.
    const compared = this.#handOvers === this.#tables.handOvers ? this.#compared : undefined;
    const isNew = ({ bytes, rows }: Page): boolean => compared?.get(bytes) !== rows;
    this.#handOvers = this.#tables.handOvers;
    this.#compared = new Map(all.pages.map(({ bytes, rows }) => [bytes, rows]));
    return all.inPages(all.pages.filter(isNew));
  }
}

function* firstName(
  list: TableList,
  takenAs: (name: Uint8Array) => Uint8Array | undefined,
): Steps<string | undefined> {
  let taken: Uint8Array | undefined;
  for (const pause of list.steps(({ name }) => (taken ??= takenAs(name)))) {
    if (taken !== undefined) break;
    yield pause;
  }
  return taken && exactText(taken);
}
