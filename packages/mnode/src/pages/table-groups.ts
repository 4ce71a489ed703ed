/**
 * A *group* is the tables of one supertable that have one owner. A table's row names only its
 * group, so the state of many tables changes without touching their rows.
 *
 * For example, dropping a supertable with a million tables changes the owner of one group from
 * `catalog` to `dropped`. An undrop changes it back, and a purge changes it to `nobody`.
 */

/**
 * The state of a table:
 * - `catalog`: statements see it.
 * - `dropped`: its supertable is dropped, and can come back.
 * - `nobody`: it is gone, but its row has not been removed yet.
 * - any object: a stage, whose tables are about to enter the catalog.
 */
export type Owner = 'catalog' | 'dropped' | 'nobody' | object;

/** In place of a supertable's uid, for normal tables. The schema of each has the table's own uid. */
export const OWN_SCHEMA = 0;

/** In place of a supertable's uid, for a group whose tables are not in a list. */
export const LEFT_OUT = -1;

/** A group as a checkpoint stores it. */
export interface GroupDefinition {
  readonly owner: Owner;
  readonly supertableUid: number;
}

interface Group extends GroupDefinition {
  owner: Owner;
  size: number;
}

/** The groups of one `TableIndex`, by their ids. A group exists while it has a table. */
export class TableGroups {
  readonly #groups: (Group | undefined)[] = [];
  readonly #freeIds: number[] = [];
  /** The id of the group that takes new tables, by owner and then by supertable. */
  readonly #open = new Map<Owner, Map<number, number>>();
  readonly #sizes = new Map<Owner, number>();

  /** `sizes` has the number of tables of each group. */
  constructor(
    definitions: readonly (GroupDefinition | undefined)[] = [],
    sizes: ArrayLike<number> = [],
  ) {
    for (const [id, definition] of definitions.entries()) {
      const size = sizes[id]!;
      this.#groups.push(definition && size > 0 ? { ...definition, size } : undefined);
      if (this.#groups[id] === undefined) this.#freeIds.push(id);
      else this.#enter(id);
    }
  }

  /** The groups by id, with holes. This is no snapshot: a later `handOver` changes their owners. */
  get all(): readonly (GroupDefinition | undefined)[] {
    return this.#groups;
  }

  /** The number of an owner's tables. */
  sizeOf(owner: Owner): number {
    return this.#sizes.get(owner) ?? 0;
  }

  /** Counts a new table, and returns the id of its group. */
  addTable(owner: Owner, supertableUid: number): number {
    let id = this.#open.get(owner)?.get(supertableUid);
    if (id === undefined) {
      id = this.#freeIds.pop() ?? this.#groups.length;
      this.#groups[id] = { owner, supertableUid, size: 0 };
      this.#enter(id);
    }
    this.#groups[id]!.size++;
    this.#count(owner, 1);
    return id;
  }

  removeTable(id: number): void {
    const group = this.#groups[id]!;
    this.#count(group.owner, -1);
    if (--group.size > 0) return;
    this.#leave(id);
    this.#groups[id] = undefined;
    this.#freeIds.push(id);
  }

  /** Gives another owner the tables of one supertable, or all tables if none is named. */
  handOver(from: Owner, to: Owner, supertableUid?: number): void {
    for (const [id, group] of this.#groups.entries()) {
      if (group?.owner !== from) continue;
      if (supertableUid !== undefined && group.supertableUid !== supertableUid) continue;
      this.#leave(id);
      group.owner = to;
      this.#enter(id);
    }
  }

  #enter(id: number): void {
    const { owner, supertableUid, size } = this.#groups[id]!;
    const open = this.#open.get(owner) ?? new Map<number, number>();
    this.#open.set(owner, open.set(supertableUid, id));
    this.#count(owner, size);
  }

  #leave(id: number): void {
    const { owner, supertableUid, size } = this.#groups[id]!;
    const open = this.#open.get(owner);
    // After a handover, an owner may have two groups of one supertable.
    if (open?.get(supertableUid) === id) open.delete(supertableUid);
    if (open?.size === 0) this.#open.delete(owner);
    this.#count(owner, -size);
  }

  #count(owner: Owner, added: number): void {
    const size = this.sizeOf(owner) + added;
    if (size > 0) this.#sizes.set(owner, size);
    else this.#sizes.delete(owner);
  }
}
