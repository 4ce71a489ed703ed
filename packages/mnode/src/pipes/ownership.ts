/** Says who else writes a table that a pipe wants to fill. */
import type { Copy, CopyOwner } from '@tdnode/contracts';
import { copySetOf, type CopySet } from '../sdb/copies.ts';
import type { DbState } from '../sdb/db-state.ts';

/** One owner's view of a database. It is valid until the state changes. */
export class Ownership {
  readonly own: CopySet;
  /** The earlier servers of the same plant, whose copies it takes over. */
  readonly predecessors: readonly CopySet[];
  readonly others: readonly CopySet[];
  readonly #db: DbState;

  constructor(db: DbState, owner: CopyOwner) {
    this.#db = db;
    this.own = copySetOf(db.feed.copies, owner);
    const all = [...db.feed.copies.values()].filter((set) => set !== this.own);
    const isSamePlant = (set: CopySet): boolean =>
      owner.prefix !== '' && set.owner.prefix === owner.prefix;
    this.predecessors = all.filter(isSamePlant);
    this.others = all.filter((set) => !isSamePlant(set));
  }

  /** What a table is a copy of, for this owner or a predecessor. */
  copyOf(uid: number): Copy | undefined {
    const set = [this.own, ...this.predecessors].find(({ byUid }) => byUid.has(uid));
    return set?.byUid.get(uid);
  }

  /** The other owner of a child table or normal table, unless both bring the same rows. */
  rivalOf(uid: number): CopyOwner | undefined {
    return this.others.find(({ owner, byUid }) => byUid.has(uid) && !this.#isOnOnePath(owner))
      ?.owner;
  }

  /** The owner whose prefix fits a name better. Its table may be from a restore, or from release 0.3.0. */
  likelierOwnerOf(name: string): CopyOwner | undefined {
    const { length } = this.own.owner.prefix;
    return this.others.find(
      ({ owner }) =>
        owner.prefix.length > length && name.startsWith(owner.prefix) && !this.#isOnOnePath(owner),
    )?.owner;
  }

  /** Sources without a prefix may write one table together. */
  isShared(uid: number): boolean {
    return this.own.owner.prefix === '' && this.rivalOf(uid)?.prefix === '';
  }

  /** Whether one of the two passes on the other's tables, as when plants switch to their centre's standby. */
  #isOnOnePath(other: CopyOwner): boolean {
    const { id } = this.own.owner;
    if (other.id === id) return false;
    return [...this.#db.feed.inflows.values()].some(({ origins }) =>
      origins.some(({ path }) => path.includes(id) && path.includes(other.id)),
    );
  }
}
