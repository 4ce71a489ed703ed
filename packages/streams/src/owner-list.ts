import { NO_RESULTS, type ResultOwner } from '@tdnode/contracts';

/** Which source tables have their results in which child table, searchable both ways. Pure. */
export class OwnerList {
  readonly #childByUid = new Map<number, string>();
  readonly #uidsByChild = new Map<string, readonly number[]>();

  get children(): Iterable<string> {
    return this.#uidsByChild.keys();
  }

  childOf(uid: number): string | undefined {
    return this.#childByUid.get(uid);
  }

  /**
   * The source tables that have written their results to this child table in turn, oldest first.
   */
  uidsOf(child: string): readonly number[] {
    return this.#uidsByChild.get(child) ?? [];
  }

  ownerOf(child: string): number | undefined {
    return this.uidsOf(child).at(-1);
  }

  /** The entries that give a child table a new name. */
  renaming(child: string, newName: string): ResultOwner[] {
    return this.uidsOf(child).map((uid) => ({ uid, child: newName }));
  }

  add(owners: readonly ResultOwner[]): void {
    for (const { uid, child } of owners) {
      this.#remove(uid);
      if (child === NO_RESULTS) continue;
      this.#childByUid.set(uid, child);
      this.#uidsByChild.set(child, [...this.uidsOf(child), uid]);
    }
  }

  #remove(uid: number): void {
    const child = this.childOf(uid);
    if (child === undefined) return;
    const others = this.uidsOf(child).filter((one) => one !== uid);
    this.#childByUid.delete(uid);
    if (others.length === 0) this.#uidsByChild.delete(child);
    else this.#uidsByChild.set(child, others);
  }
}
