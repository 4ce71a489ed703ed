import {
  invalidOperation,
  isStateTableName,
  positionIn,
  sourceUidOf,
  type TaosError,
} from '@tdnode/common';
import {
  OWN_SCHEMA,
  type DbState,
  type SchemaState,
  type TableList,
  type VgroupPlace,
} from '@tdnode/mnode';
import { JobTables } from '../table-slices.ts';
import type { SeedTable } from './seed-catalog.ts';

/** The tables whose writes a split stops: those of the chosen ones that still exist, with their state tables. */
export class MovingTables {
  /** Ascending. */
  readonly uids: Float64Array;
  /** Without the state tables. */
  readonly count: number;
  /** The supertables that have one of the tables. */
  readonly supertables: readonly SchemaState[];
  readonly #db: DbState;
  /** The vgroup's tables at the start. */
  readonly #list: TableList;

  /**
   * `chosen` must ascend. The constructor does not yield, so no table can change before the caller
   * proposes their `release`.
   */
  constructor({ db, vgroup: { vgId } }: VgroupPlace, chosen: Float64Array) {
    const { tables } = db;
    this.#db = db;
    this.#list = tables.list({ vgId });
    const found: number[] = [];
    const schemaUids = new Set<number>();
    tables.locate(chosen, (ordinal) => {
      if (tables.vgId(ordinal) !== vgId) return;
      found.push(tables.uid(ordinal));
      schemaUids.add(tables.schemaUid(ordinal));
    });
    this.count = found.length;
    const sources = Float64Array.from(found).sort();
    const isOfStates = (uid: number): boolean =>
      isStateTableName(db.schemaByUid.get(uid)?.name ?? '');
    this.#list.where({ supertable: isOfStates }).visitAtOnce(({ uid, schemaUid, text }) => {
      // The states of a dropped table stay with it.
      if (positionIn(sources, sourceUidOf(text)) < 0) return;
      found.push(uid);
      schemaUids.add(schemaUid);
    });
    this.uids = found.length === sources.length ? sources : Float64Array.from(found).sort();
    this.supertables = [...db.supertables.values()].filter(({ uid }) => schemaUids.has(uid));
  }

  /** The tables, with the schemas that they have when they are read. Reading throws if one was dropped. */
  get all(): JobTables<SeedTable> {
    return new JobTables(this.#list, (table) => {
      const { uid } = table;
      if (positionIn(this.uids, uid) < 0) return undefined;
      const schema = this.#db.schemaByUid.get(table.schemaUid);
      if (schema === undefined) throw changedMeanwhile();
      return { uid, name: table.text, schema };
    });
  }

  /** Those that have schemas of their own. */
  get normals(): SeedTable[] {
    return this.all.where({ supertable: (uid) => uid === OWN_SCHEMA }).all();
  }

  /** Throws if a table has been dropped or renamed. It reads only the pages that have changed. */
  requireUnchanged(): void {
    const { tables, schemaByUid } = this.#db;
    if (this.supertables.some((one) => schemaByUid.get(one.uid) !== one)) throw changedMeanwhile();
    const unchanged = new Set(tables.list().pages);
    const changed = this.#list.inPages(this.#list.pages.filter((page) => !unchanged.has(page)));
    changed.visitAtOnce(({ uid, name }) => {
      if (positionIn(this.uids, uid) < 0) return;
      const ordinal = tables.find(name);
      if (ordinal < 0 || tables.uid(ordinal) !== uid) throw changedMeanwhile();
    });
  }
}

/** The error for a split whose tables can no longer move. */
export function changedMeanwhile(): TaosError {
  return invalidOperation(
    'split failed',
    'a table that was to move was dropped or renamed meanwhile',
  );
}
