import { TABLE_NAME_MAX } from '@tdnode/common';
import {
  NO_RESULTS,
  RESULT_OWNERS_MAX,
  asideName,
  type MnodeService,
  type ResultOwner,
  type TableMeta,
} from '@tdnode/contracts';
import { OwnerList } from './owner-list.ts';
import { fingerprint, type TaggedTable } from './result-batch.ts';
import type { ResultChildTables } from './result-child-tables.ts';
import { SourceChangedError } from './source-changed.ts';
import { inSelects, type SourcePartitions } from './source-partitions.ts';
import type { TimeSlice } from './stream-reads.ts';

/** A source table that is to become the owner of `child`, the table for its results. */
interface Claim extends ResultOwner {
  readonly table: TaggedTable;
}

/** What `settle` has found, by the names of source tables. */
export interface Settlement {
  /**
   * Tables that were dropped, replaced or given other tags since the select read them. Their
   * results must not be stored.
   */
  readonly changed: Set<string>;
  /** Tables whose result table name has just passed to another table, by a rename. */
  readonly moved: Set<string>;
}

/**
 * Tracks which source table owns each result table, for a query that is partitioned by table.
 * Result tables are named after source tables, but a name can be reused, so ownership goes by uid.
 *
 * For example, `hourly_d1` has the results of `d1`. Then `d1` is dropped and created again:
 * - If the new `d1` has the same tags, it continues the results in `hourly_d1`.
 * - Otherwise `hourly_d1` is renamed (*set aside*) with its tags, and the new `d1` gets a new one.
 * - If the old `d1` is undropped, the results that were set aside are renamed to match it.
 */
export class ResultOwners {
  readonly #source: TableMeta;
  readonly #partitions: SourcePartitions;
  readonly #children: ResultChildTables;
  readonly #mnode: MnodeService;
  readonly #key: { readonly db: string; readonly uid: number };
  /** Undefined until it is read, and after a change whose outcome is unknown. */
  #list: OwnerList | undefined;

  constructor(source: TableMeta, partitions: SourcePartitions) {
    const { table, reader } = partitions.parts;
    const { db, uid } = table.layout.meta;
    this.#source = source;
    this.#partitions = partitions;
    this.#children = table.childTables!;
    this.#mnode = reader.environment.mnode;
    this.#key = { db, uid };
  }

  /** Returns the owners that the mnode has stored. */
  async list(): Promise<OwnerList> {
    if (this.#list !== undefined) return this.#list;
    const list = new OwnerList();
    for (let offset = 0; this.#list === undefined; offset += RESULT_OWNERS_MAX) {
      const page = await this.#mnode.feed.resultOwners({ ...this.#key, offset });
      list.add(page);
      if (page.length < RESULT_OWNERS_MAX) this.#list = list;
    }
    return list;
  }

  /**
   * Forgets the owners of result tables that were dropped, so that the list does not grow forever.
   */
  async forgetDropped(): Promise<void> {
    const list = await this.list();
    const gone = [...list.children].filter((child) => !this.#children.has(child));
    for (const some of inSelects(gone))
      await this.#store(some.flatMap((child) => list.renaming(child, NO_RESULTS)));
  }

  /**
   * Call this before storing the results of these tables. Throws SourceChangedError if the step
   * must be repeated.
   */
  async claim(tables: readonly TaggedTable[], slice: TimeSlice): Promise<void> {
    const { changed, moved } = await this.settle(tables, slice);
    // After a rename, the stored results that the caller has read belong to another table.
    const [outdated] = [...changed, ...moved];
    if (outdated !== undefined) throw new SourceChangedError(outdated);
  }

  /** Makes each of these tables, as a select has returned them, the owner of its child table. */
  async settle(tables: readonly TaggedTable[], slice: TimeSlice): Promise<Settlement> {
    const settlement = { changed: new Set<string>(), moved: new Set<string>() };
    for (const some of inSelects(tables)) {
      const claims = await this.#confirmed(
        await this.#newClaims(some, settlement),
        settlement,
        slice,
      );
      const list = await this.list();
      // Tables that already have results go first. A renamed table thus takes its results along
      // before a new table with its former name can continue them.
      const returning = claims.filter(({ uid }) => ownResults(list, uid) !== undefined);
      const others = claims.filter(({ uid }) => ownResults(list, uid) === undefined);
      for (const claim of returning) await this.#bringBack(claim, settlement, slice);
      for (const claim of others) await this.#makeWay(claim, settlement, slice);
      await this.#store(others.map(({ uid, child }) => ({ uid, child })));
    }
    return settlement;
  }

  /** The tables that do not own their child tables yet. */
  async #newClaims(tables: readonly TaggedTable[], { changed }: Settlement): Promise<Claim[]> {
    const list = await this.list();
    const metas = await this.#mnode.tables(
      this.#source.db,
      tables.map(({ name }) => name),
    );
    return tables.flatMap((table, at) => {
      const meta = metas[at];
      const child = this.#children.nameOf(table.name, table.label);
      if (meta?.schemaUid === this.#source.uid)
        return list.ownerOf(child) === meta.uid ? [] : { table, child, uid: meta.uid };
      // The table was dropped after the select. Its last results may still be stored, unless that
      // would overwrite the tags of the existing result table.
      if (this.#children.has(child) && !this.#children.hasTagsOf(table)) changed.add(table.name);
      return [];
    });
  }

  /**
   * Returns the claims whose tables still have the tags that the select returned. The uids were
   * looked up after the select, so other tags may mean that the name belongs to another table.
   */
  async #confirmed(
    claims: readonly Claim[],
    { changed }: Settlement,
    slice: TimeSlice,
  ): Promise<Claim[]> {
    if (claims.length === 0) return [];
    const current = new Map<string, string>();
    for await (const tables of this.#partitions.tables(
      slice,
      claims.map(({ table }) => table.name),
    ))
      for (const { name, tags } of tables) current.set(name, fingerprint(tags));
    for (const { table } of claims)
      if (current.get(table.name) !== fingerprint(table.tags)) changed.add(table.name);
    return claims.filter(({ table }) => !changed.has(table.name));
  }

  /** Renames the results of a table that was undropped or renamed. */
  async #bringBack(
    { table, uid, child }: Claim,
    { moved }: Settlement,
    slice: TimeSlice,
  ): Promise<void> {
    const holder = await this.#find(child);
    // The name is taken by a table outside the result supertable. The write then reports that as a
    // failure of this source table.
    if (holder !== undefined && holder.schemaUid !== this.#key.uid) return;
    await this.#setAside(child, holder);
    await this.#rename(ownResults(await this.list(), uid)!, child);
    moved.add(table.name);
    slice.onProgress();
  }

  /** Sets the results of an earlier table aside, unless this one continues them. */
  async #makeWay(
    { table, uid, child }: Claim,
    { moved }: Settlement,
    slice: TimeSlice,
  ): Promise<void> {
    const hasOwner = (await this.list()).ownerOf(child) !== undefined;
    const isUnused = !hasOwner && !this.#children.has(child);
    if (isUnused || this.#children.hasTagsOf(table)) return;
    const holder = await this.#find(child);
    // Results from a dump or an earlier release have no recorded owner. If the source table is
    // older than they are (its uid is lower), they are its own, and only its tags have changed.
    if (!hasOwner && (holder === undefined || uid < holder.uid)) return;
    await this.#setAside(child, holder);
    moved.add(table.name);
    slice.onProgress();
  }

  async #setAside(child: string, holder: TableMeta | undefined): Promise<void> {
    const id = holder?.uid ?? (await this.list()).ownerOf(child);
    if (id !== undefined) await this.#rename(child, asideName(child, id, TABLE_NAME_MAX));
  }

  async #rename(name: string, newName: string): Promise<void> {
    await this.#store((await this.list()).renaming(name, newName), { name, newName });
    this.#children.noteRename(name, newName);
  }

  async #store(
    owners: readonly ResultOwner[],
    rename?: { readonly name: string; readonly newName: string },
  ): Promise<void> {
    if (owners.length === 0 && rename === undefined) return;
    const list = await this.list();
    this.#list = undefined;
    await this.#mnode.feed.placeResults({ ...this.#key, owners, rename });
    list.add(owners);
    this.#list = list;
  }

  async #find(child: string): Promise<TableMeta | undefined> {
    const [meta] = await this.#mnode.tables(this.#key.db, [child]);
    return meta;
  }
}

/** The child table with a table's results, unless another table has continued them. */
function ownResults(list: OwnerList, uid: number): string | undefined {
  const child = list.childOf(uid);
  return child !== undefined && list.ownerOf(child) === uid ? child : undefined;
}
