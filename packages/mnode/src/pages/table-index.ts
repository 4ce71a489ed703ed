import { assert, type Steps } from '@tdnode/common';
import { REMOVED, TIME, UID, type Page, type ReadonlyPage } from './page.ts';
import { PagedRows, rowOf } from './paged-rows.ts';
import {
  LEFT_OUT,
  OWN_SCHEMA,
  TableGroups,
  type GroupDefinition,
  type Owner,
} from './table-groups.ts';
import { TableList, type NamedTable, type TableFilter, type TableRow } from './table-list.ts';
import { encodeName, hashName, nameBytes } from './table-names.ts';

/** The numbers of a table's row: its uid and its creation time. */
export const TABLE_NUMBERS = 2;

/** The rows that one call of `tidy` removes at most, in a few milliseconds, and the pages that it reads. */
const TIDIED_ROWS = 16_384;
const TIDIED_PAGES = 64;

/** An index as a checkpoint stores it. */
export interface FrozenIndex {
  readonly pages: readonly Page[];
  readonly groups: readonly (GroupDefinition | undefined)[];
}

/**
 * The child tables and normal tables of one database: a hash from name to uid, vgroup, schema and
 * creation time. There is no object or string per table, so one takes about 45 bytes and its name.
 *
 * It also holds tables that are not in the catalog, such as those of a dropped supertable (see
 * `Owner`). Methods that take no owner ignore those. An ordinal is valid until the next change.
 */
export class TableIndex {
  readonly #rows = new PagedRows(TABLE_NUMBERS, hashOfRow);
  #groups = new TableGroups();
  /** The position of the page at which `tidy` goes on. */
  #tidyFrom = 0;
  #handOvers = 0;
  /** What the running lookup seeks. These are fields, so that a lookup allocates nothing. */
  #soughtName: Uint8Array = nameBytes;
  #soughtLength = 0;
  #soughtOwner: Owner = 'catalog';
  #soughtSupertable: number | undefined;
  readonly #numbers = new Float64Array(TABLE_NUMBERS);

  /** Rebuilds an index that `freeze` has returned, a page at each step. */
  static *load({ pages, groups }: FrozenIndex): Steps<TableIndex> {
    const sizes = new Int32Array(groups.length);
    for (const page of pages) {
      page.countGroups(sizes);
      yield;
    }
    const index = new TableIndex();
    index.#groups = new TableGroups(groups, sizes);
    yield* index.#rows.load(pages);
    return index;
  }

  /** Number of tables. */
  get size(): number {
    return this.#groups.sizeOf('catalog');
  }

  /** Whether no owner has a table here. */
  get isEmpty(): boolean {
    return this.#rows.size === 0;
  }

  /** Memory usage in bytes. */
  get byteSize(): number {
    return this.#rows.byteSize;
  }

  /** Counts the calls of `handOver` that have added names to the catalog without changing a page. */
  get handOvers(): number {
    return this.#handOvers;
  }

  /** The ordinal of a name, or -1. */
  find(name: Uint8Array): number {
    return this.findOwned(name, 'catalog');
  }

  /** The ordinal of a name given as a string, or -1. */
  findText(name: string): number {
    const length = encodeName(name);
    return this.#find(hashName(nameBytes, 0, length), nameBytes, length, 'catalog');
  }

  /** Like `find`, among the tables of an owner, and optionally of one supertable. */
  findOwned(name: Uint8Array, owner: Owner, supertableUid?: number): number {
    return this.#find(hashName(name, 0, name.length), name, name.length, owner, supertableUid);
  }

  /** Adds a table, and copies its name. In the catalog, that name must be new. */
  add(name: Uint8Array, table: TableRow, owner: Owner = 'catalog'): void {
    const { uid, vgId, schemaUid, created } = table;
    const hash = hashName(name, 0, name.length);
    const isTaken = owner === 'catalog' && this.#find(hash, name, name.length, owner) >= 0;
    assert(!isTaken, 'a table name must not be added twice');
    const group = this.#groups.addTable(owner, schemaUid === uid ? OWN_SCHEMA : schemaUid);
    const numbers = this.#numbers;
    numbers[UID] = uid;
    numbers[TIME] = created;
    this.#rows.append(hash, { numbers, vgId, group, bytes: name });
  }

  remove(ordinal: number): void {
    this.#groups.removeTable(this.#groupIdOf(ordinal));
    this.#rows.remove([ordinal]);
  }

  /** Gives an existing table an unused name, which makes it the newest. Returns its new ordinal. */
  rename(name: string, newName: string): number {
    const ordinal = this.findText(name);
    assert(ordinal >= 0, 'a renamed table must exist');
    const table = this.tableAt(ordinal);
    this.remove(ordinal);
    this.add(Buffer.from(newName), table);
    return this.findText(newName);
  }

  setVgroup(ordinal: number, vgId: number): void {
    this.#rows.writablePageOf(ordinal).vgIds[rowOf(ordinal)] = vgId;
  }

  /**
   * Gives another owner the tables of one supertable, or all tables if none is named. It changes no
   * row. The caller has checked that the names which enter the catalog are free.
   */
  handOver(from: Owner, to: Owner, supertableUid?: number): void {
    this.#groups.handOver(from, to, supertableUid);
    if (to === 'catalog') this.#handOvers++;
  }

  /**
   * Removes from the catalog the tables in one vgroup, or only those of one supertable there.
   * `tidy` removes their rows later.
   */
  discardVgroup(vgId: number, supertableUid?: number): void {
    this.#forEachPage((page, first) => {
      for (let row = 0; row < page.rows; row++) {
        const group = page.vgIds[row] === vgId ? this.#groups.all[page.groups[row]!] : undefined;
        if (group?.owner !== 'catalog') continue;
        if (supertableUid !== undefined && group.supertableUid !== supertableUid) continue;
        this.#groups.removeTable(page.groups[row]!);
        this.#rows.writablePageOf(first).groups[row] = this.#groups.addTable('nobody', OWN_SCHEMA);
      }
    });
  }

  /**
   * Removes some of the rows whose owner is `nobody`. This only frees memory, so it may run at any
   * time.
   */
  tidy(): void {
    const rows = this.#rows;
    let removed = 0;
    for (let left = TIDIED_PAGES; left > 0 && removed < TIDIED_ROWS; left--) {
      if (this.#groups.sizeOf('nobody') === 0) return;
      // From the last page backwards, because a compaction moves rows into the page before.
      if (this.#tidyFrom <= 0 || this.#tidyFrom > rows.pageCount) this.#tidyFrom = rows.pageCount;
      const first = rows.firstOrdinalAt(--this.#tidyFrom);
      const page = rows.pageOf(first);
      const ordinals: number[] = [];
      for (let row = 0; row < page.rows; row++)
        if (this.#ownerAt(page, row) === 'nobody') ordinals.push(first + row);
      for (const ordinal of ordinals) this.#groups.removeTable(this.#groupIdOf(ordinal));
      rows.remove(ordinals);
      removed += ordinals.length;
    }
  }

  /**
   * Calls `visit` with the ordinal of each table that has one of these uids, which must ascend. Tables
   * are created in the order of their uids, so few pages are read for few uids.
   */
  locate(uids: ArrayLike<number>, visit: (ordinal: number) => void): void {
    this.#forEachPage((page, first) =>
      page.findUids(uids, (row) => {
        if (this.#ownerAt(page, row) === 'catalog') visit(first + row);
      }),
    );
  }

  /** Calls `visit` with the ordinals of at most `count` tables that were added around this one. */
  forEachNear(ordinal: number, count: number, visit: (ordinal: number) => void): void {
    const page = this.#rows.pageOf(ordinal);
    const first = ordinal - rowOf(ordinal);
    const from = rowOf(ordinal) - (rowOf(ordinal) % count);
    for (let row = from; row < Math.min(page.rows, from + count); row++)
      if (this.#ownerAt(page, row) === 'catalog') visit(first + row);
  }

  uid(ordinal: number): number {
    return this.#rows.pageOf(ordinal).uid(rowOf(ordinal));
  }

  vgId(ordinal: number): number {
    return this.#rows.pageOf(ordinal).vgIds[rowOf(ordinal)]!;
  }

  schemaUid(ordinal: number): number {
    const { supertableUid } = this.#groups.all[this.#groupIdOf(ordinal)]!;
    return supertableUid === OWN_SCHEMA ? this.uid(ordinal) : supertableUid;
  }

  created(ordinal: number): number {
    return this.#rows.pageOf(ordinal).number(rowOf(ordinal), TIME);
  }

  /** UTF-8, as a view that stays valid. */
  name(ordinal: number): Uint8Array {
    return this.#rows.pageOf(ordinal).bytesOf(rowOf(ordinal));
  }

  tableAt(ordinal: number): NamedTable {
    return {
      name: this.name(ordinal),
      uid: this.uid(ordinal),
      vgId: this.vgId(ordinal),
      schemaUid: this.schemaUid(ordinal),
      created: this.created(ordinal),
    };
  }

  /** Returns the tables of an owner as they are now. */
  list(filter: TableFilter = {}, owner: Owner = 'catalog'): TableList {
    return listOf({ pages: this.#rows.freeze(), groups: this.#groups.all }, owner).where(filter);
  }

  /** Returns the tables of one supertable as they are now. */
  childrenOf(supertableUid: number, owner: Owner = 'catalog'): TableList {
    return this.list({ supertable: (uid) => uid === supertableUid }, owner);
  }

  /** Returns the tables of all owners as they are now. */
  freeze(): FrozenIndex {
    const groups = this.#groups.all.map((group) => group && { ...group });
    return { pages: this.#rows.freeze(), groups };
  }

  #forEachPage(visit: (page: ReadonlyPage, firstOrdinal: number) => void): void {
    for (let position = 0; position < this.#rows.pageCount; position++) {
      const first = this.#rows.firstOrdinalAt(position);
      visit(this.#rows.pageOf(first), first);
    }
  }

  #groupIdOf(ordinal: number): number {
    return this.#rows.pageOf(ordinal).groups[rowOf(ordinal)]!;
  }

  #ownerAt({ groups }: ReadonlyPage, row: number): Owner | undefined {
    return groups[row] === REMOVED ? undefined : this.#groups.all[groups[row]!]!.owner;
  }

  #find(
    hash: number,
    name: Uint8Array,
    length: number,
    owner: Owner,
    supertableUid?: number,
  ): number {
    this.#soughtName = name;
    this.#soughtLength = length;
    this.#soughtOwner = owner;
    this.#soughtSupertable = supertableUid;
    const ordinal = this.#rows.find(hash, this.#isSought);
    // The name may be a view of a large request, which must not be kept alive.
    this.#soughtName = nameBytes;
    return ordinal;
  }

  readonly #isSought = (ordinal: number): boolean => {
    const page = this.#rows.pageOf(ordinal);
    const row = rowOf(ordinal);
    const { owner, supertableUid } = this.#groups.all[page.groups[row]!]!;
    if (owner !== this.#soughtOwner) return false;
    if (supertableUid !== (this.#soughtSupertable ?? supertableUid)) return false;
    const start = page.start(row);
    const length = this.#soughtLength;
    if (page.ends[row]! - start !== length) return false;
    for (let i = 0; i < length; i++)
      if (page.bytes[start + i] !== this.#soughtName[i]) return false;
    return true;
  };
}

/** Returns the tables that an owner has in a frozen index. */
export function listOf({ pages, groups }: FrozenIndex, owner: Owner = 'catalog'): TableList {
  const supertableUids = Float64Array.from(groups, (group) =>
    group?.owner === owner ? group.supertableUid : LEFT_OUT,
  );
  return new TableList(pages, supertableUids);
}

function hashOfRow(page: ReadonlyPage, row: number): number {
  return hashName(page.bytes, page.start(row), page.ends[row]!);
}
