/**
 * Finds the cluster's grants on the *originals*: the database, tables and views from which a backup
 * was taken. It uses the current grants, not those at the time of the backup, so that a restore
 * brings back no revoked right. An original may have been renamed or dropped since the backup.
 */
import { databaseId } from '@tdnode/backup-store';
import type { Grant } from '@tdnode/common';
import type { SdbRecord, TableGrant, UserState, ViewDefinition } from '@tdnode/contracts';
import {
  decodeBatch,
  objectNamed,
  objectOfGrant,
  tableMeta,
  type DbState,
  type SdbState,
} from '@tdnode/mnode';
import type { RestorePoint } from './restore-point.ts';

/** A database that is dropped, but not purged. */
interface DroppedDatabase {
  readonly name: string;
  readonly droppedAt: number;
  readonly records: readonly SdbRecord[];
}

/** Relates the cluster's grants to the objects of one restore point. */
export class OriginalGrants {
  readonly #state: SdbState;
  readonly #source: DbState;
  readonly #sourceId: string;
  /** The database that was backed up, unless it is dropped. */
  readonly #original: DbState | undefined;
  /**
   * If `#original` is undefined, the dropped databases with the backup's database id, oldest first.
   * There can be several, because a restored copy may have been dropped too.
   */
  readonly #dropped: readonly DroppedDatabase[];

  constructor(state: SdbState, { db, backup }: RestorePoint) {
    this.#state = state;
    this.#source = db;
    this.#sourceId = databaseId(backup.clusterId, db);
    // Two databases have that id if the original was renamed, and a backup was then restored under
    // the old name.
    const originals = [...state.dbs.values()].filter((one) => this.#isOriginal(one));
    this.#original = originals.find(({ name }) => name === db.name) ?? originals[0];
    this.#dropped = this.#original === undefined ? this.#droppedOriginals() : [];
  }

  /**
   * By user, the grants on the whole original database. A dropped database keeps its grants until
   * it is purged.
   */
  onDatabase(): Map<string, Grant | undefined> {
    const { users } = this.#state;
    const name = this.#original?.name;
    const ownGrant = ({ grants }: UserState): Grant | undefined =>
      grants?.find(({ db }) => db === name);
    if (name !== undefined)
      return new Map(Array.from(users.values(), (user) => [user.name, ownGrant(user)]));
    const found = new Map<string, Grant | undefined>();
    // A revoke also applies to dropped databases, so none of them has a revoked grant, and the
    // grants of each count.
    for (const { records, droppedAt } of this.#dropped) {
      for (const record of records) {
        if (record.kind !== 'setGrants') continue;
        const user = users.get(record.user);
        // As for `undrop`, a user gets nothing if it was created after the drop, or now has a
        // privilege instead of grants.
        if (user?.grants !== undefined && user.created <= droppedAt)
          found.set(user.name, record.grants?.[0]);
      }
    }
    return found;
  }

  /**
   * Identifies a grant's object in the backup: a table by its uid, and a view by its name.
   * Undefined if the backup does not have the object.
   */
  objectOf(grant: TableGrant): number | string | undefined {
    const source = this.#source;
    const databases = [this.#original ?? source, ...this.#dropped];
    if (!databases.some(({ name }) => name === grant.db)) return undefined;
    const uid = this.#uidsOf(grant).find((one) => creationTimeOf(source, one) === grant.created);
    if (uid !== undefined) return uid;
    // Match by name and creation time instead. A view has no uid, that of a purged table is no
    // longer known, and a table that was restored before has a new one.
    if (objectNamed(source, grant.table)?.created !== grant.created) return undefined;
    return tableMeta(source, grant.table)?.uid ?? grant.table;
  }

  /**
   * The latest definition of an original view, for which its grants are meant. Undefined if the
   * view was dropped, or its database purged.
   */
  latestView(name: string): ViewDefinition | undefined {
    if (this.#original !== undefined) return this.#original.views.get(name);
    const views = this.#dropped.at(-1)?.records.filter((record) => record.kind === 'putView');
    return views?.find(({ view }) => view.name === name)?.view;
  }

  #droppedOriginals(): DroppedDatabase[] {
    const all = [...this.#state.dropped.values()].sort((a, b) => a.droppedAt - b.droppedAt);
    return all.flatMap(({ name, droppedAt, records: batch }) => {
      const records = decodeBatch(batch);
      const created = records.find((record) => record.kind === 'putDb')?.created;
      const inheritedId = records.find((record) => record.kind === 'setDbId')?.id;
      const isOriginal = created !== undefined && this.#isOriginal({ created, inheritedId });
      return isOriginal ? [{ name, droppedAt, records }] : [];
    });
  }

  /** The uid of a grant's table, or else those of the dropped tables of its name. */
  #uidsOf(grant: TableGrant): number[] {
    const db = this.#original;
    if (db === undefined) return [];
    if (objectOfGrant(this.#state, grant) === undefined)
      return Array.from(db.dropped.values({ name: grant.table }), ({ id }) => id);
    const table = tableMeta(db, grant.table);
    return table === undefined ? [] : [table.uid];
  }

  #isOriginal(db: Parameters<typeof databaseId>[1]): boolean {
    return databaseId(this.#state.clusterId, db) === this.#sourceId;
  }
}

/** In whole ms. Undefined if there is no such table or supertable. */
function creationTimeOf({ schemaByUid, tables }: DbState, uid: number): number | undefined {
  let created = schemaByUid.get(uid)?.created;
  tables.locate([uid], (ordinal) => (created = tables.created(ordinal)));
  return created === undefined ? undefined : Math.floor(created);
}
